import { scalingLimits } from '../base/shard-limits.ts';
import { scalarCell } from '../metrics/cell-layout.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { Pulse } from '../threads/pulse.ts';
import type { LoopTimes } from './shard-start.ts';

/** Derives metrics from a shard's event loop times, including the usage that drives shard scaling. */
export class LoopMeter {
  private last: (LoopTimes & { readonly recordBytes: number }) | undefined;

  update(times: LoopTimes, metrics: Metrics, pulse: Pulse): void {
    const { last } = this;
    const { cells } = metrics;
    const recordBytes =
      cells[scalarCell.producedBytes] + cells[scalarCell.copiedBytes] + cells[scalarCell.fetchedBytes];
    const busyMs = times.busyMs - (last?.busyMs ?? 0);
    const idleMs = times.idleMs - (last?.idleMs ?? 0);
    metrics.add('busyMs', busyMs);
    metrics.add('idleMs', idleMs);
    this.last = { ...times, recordBytes };
    // The first interval includes the thread's startup, so it is reported as no load.
    const before = last ?? this.last;
    const elapsedMs = Math.max(1, busyMs + idleMs);
    pulse.publishUsage({
      load: (times.cpuMs - before.cpuMs) / elapsedMs,
      saturation: Math.min(1, (times.saturatedMs - before.saturatedMs) / elapsedMs),
      bytesPerSecond: (1000 * (recordBytes - before.recordBytes)) / elapsedMs,
    });
  }
}

/**
 * Adds up the time in which requests queue for a thread. Its event loop sleeps as soon as no work is left, so work has
 * been waiting throughout a window without sleep. A thread that is merely busy catches up many times in each window.
 */
export class SaturationTimer {
  saturatedMs = 0;
  private readonly readIdleMs: () => number;
  private windowStartMs = 0;
  private idleMs = 0;

  /** `readIdleMs` returns how long the event loop has slept so far. */
  constructor(readIdleMs: () => number) {
    this.readIdleMs = readIdleMs;
  }

  turnEnded(nowMs: number): void {
    const windowMs = nowMs - this.windowStartMs;
    if (windowMs < scalingLimits.windowMs) return;
    const idleMs = this.readIdleMs();
    if (idleMs - this.idleMs < scalingLimits.windowIdleShare * windowMs) this.saturatedMs += windowMs;
    this.windowStartMs = nowMs;
    this.idleMs = idleMs;
  }
}

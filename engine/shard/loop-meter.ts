import type { Metrics } from '../metrics/metrics.ts';
import type { Pulse } from '../threads/pulse.ts';
import type { LoopTimes } from './shard-start.ts';

/** Derives metrics from a shard's event loop times, including the load that drives shard scaling. */
export class LoopMeter {
  private last: LoopTimes | undefined;

  update(times: LoopTimes, metrics: Metrics, pulse: Pulse): void {
    const { last } = this;
    const busyMs = times.busyMs - (last?.busyMs ?? 0);
    const idleMs = times.idleMs - (last?.idleMs ?? 0);
    metrics.add('busyMs', busyMs);
    metrics.add('idleMs', idleMs);
    // The first interval includes the thread's startup, so it is reported as no load.
    pulse.publishLoad(last === undefined ? 0 : (times.cpuMs - last.cpuMs) / Math.max(1, busyMs + idleMs));
    this.last = times;
  }
}

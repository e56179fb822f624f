import type { Logger } from '../../base/logger.ts';

/** Producers may be an hour ahead by default. */
const toleranceMs = 2 * 3_600_000;
const repeatMs = 3_600_000;
const maxNamed = 5;

/** Finds the partitions whose retention waits for a timestamp in the future, as after a clock was set back. */
export class FutureTimestamps {
  private partitions: string[] = [];
  private count = 0;
  private maxAheadMs = 0;
  private warnedMs = Number.NEGATIVE_INFINITY;

  note(partition: string, aheadMs: number): void {
    if (aheadMs <= toleranceMs) return;
    if (this.count++ < maxNamed) this.partitions.push(partition);
    this.maxAheadMs = Math.max(this.maxAheadMs, aheadMs);
  }

  /** Call this after each retention check. */
  report(logger: Logger, monotonicMs: number): void {
    const { count, partitions, maxAheadMs } = this;
    this.partitions = [];
    this.count = 0;
    this.maxAheadMs = 0;
    if (count === 0 || monotonicMs - this.warnedMs < repeatMs) return;
    this.warnedMs = monotonicMs;
    logger.warn(
      { count, partitions, hoursAhead: Math.round(maxAheadMs / 3_600_000) },
      'retention.ms deletes nothing while the oldest segment has a timestamp in the future: check the clocks, ' +
        'and free the space with kafka-delete-records.sh or retention.bytes',
    );
  }
}

import type { Clock } from '../../base/clock.ts';
import type { Partition } from './partition.ts';

/**
 * Quiesces a partition: holds it until nothing changes its log any more, and keeps it held for the caller.
 * A log move and a leader's truncation may both ask for that, so the later one waits until the earlier has released it.
 * `done(false)` means that this took longer than `maxMs`, and the caller does not hold the partition.
 */
export function quiesce(partition: Partition, clock: Clock, maxMs: number, done: (isQuiescent: boolean) => void): void {
  const untilMs = clock.monotonicMs() + maxMs;
  let isHolding = false;
  const check = (): void => {
    isHolding ||= partition.hold();
    if (isHolding && partition.isQuiescent) done(true);
    else if (clock.monotonicMs() < untilMs) clock.schedule(1, check);
    else {
      if (isHolding) partition.release();
      done(false);
    }
  };
  check();
}

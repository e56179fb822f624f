import type { Clock } from '../base/clock.ts';
import type { Partition } from './partition.ts';

/**
 * Quiesces a partition: holds it until nothing changes its log any more, and keeps it held for the caller.
 * `done(false)` means that this took longer than `maxMs`, and the partition was released.
 */
export function quiesce(partition: Partition, clock: Clock, maxMs: number, done: (isQuiescent: boolean) => void): void {
  const untilMs = clock.monotonicMs() + maxMs;
  const check = (): void => {
    if (partition.isQuiescent) done(true);
    else if (clock.monotonicMs() < untilMs) clock.schedule(1, check);
    else {
      partition.release();
      done(false);
    }
  };
  partition.hold();
  check();
}

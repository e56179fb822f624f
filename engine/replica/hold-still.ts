import type { Clock } from '../base/clock.ts';
import type { Partition } from './partition.ts';

/**
 * Quiesces a partition: holds it until nothing changes its log any more, and keeps it held for the caller.
 * `done(false)` means that this took longer than `maxMs`, and the partition was released.
 */
export function holdStill(partition: Partition, clock: Clock, maxMs: number, done: (isStill: boolean) => void): void {
  const untilMs = clock.monotonicMs() + maxMs;
  const look = (): void => {
    if (partition.isStill) done(true);
    else if (clock.monotonicMs() < untilMs) clock.schedule(1, look);
    else {
      partition.release();
      done(false);
    }
  };
  partition.hold();
  look();
}

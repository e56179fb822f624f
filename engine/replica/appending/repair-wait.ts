import type { Clock } from '../../base/clock.ts';

/**
 * A repair verifies a segment twice, which takes over four minutes for 1 GiB at the default rate. The wait must end,
 * because no replica may have an intact copy, and a producer that retries indefinitely would then never go on.
 */
export const maxRepairWaitMs = 300_000;

/**
 * A replay that has met corrupt batches may have a wrong epoch or sequence number for a producer. Its next batch could
 * then fail with a fatal error, or be acknowledged as a duplicate and never be written. So the producer is told to retry
 * until the repair has restored the state.
 */
export class RepairWait {
  readonly #clock: Clock;
  #leaderEpoch = -1;
  #endMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The wait begins with the first call in each leader epoch, and is the same for all producers. */
  isPending(leaderEpoch: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (leaderEpoch !== this.#leaderEpoch) this.#endMs = nowMs + maxRepairWaitMs;
    this.#leaderEpoch = leaderEpoch;
    return nowMs < this.#endMs;
  }
}

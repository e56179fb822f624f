import type { LeaderEpoch, Offset } from '../base/brands.ts';
import type { LogSample } from './types.ts';

/**
 * Chooses the batches that a starting replica compares with the leader's (rolled-back-leader.ts): the one at the commit
 * checkpoint or else the first after the snapshot, the first of each later epoch, and the last. One process writes all
 * batches of an epoch, so one stands for the others. The last is needed if the leader has deleted the earlier ones.
 */
export class LogSampler {
  readonly #committedOffset: Offset;
  #epoch: LeaderEpoch;
  #chosen: LogSample[] = [];
  #last: LogSample | undefined;

  /** @param epochBefore the epoch of the snapshot that precedes the batches. */
  constructor(committedOffset: Offset, epochBefore: LeaderEpoch) {
    this.#committedOffset = committedOffset;
    this.#epoch = epochBefore;
  }

  /** In the order of the log. */
  get samples(): LogSample[] {
    return this.#last === undefined ? [] : [...new Set([...this.#chosen, this.#last])];
  }

  take(baseOffset: Offset, epoch: LeaderEpoch, header: Uint8Array): void {
    const sample = { before: { offset: baseOffset, epoch: this.#epoch }, epoch, header };
    if (baseOffset < this.#committedOffset || this.#last === undefined) this.#chosen = [sample];
    else if (epoch !== this.#epoch) this.#chosen.push(sample);
    this.#epoch = epoch;
    this.#last = sample;
  }
}

import type { LeaderEpoch, Offset } from '../base/brands.ts';
import type { BatchIdentity } from '../base/fork-search.ts';
import type { LogSample } from './types.ts';

/**
 * Remembers the batches that a replica compares with its leader's (leader-comparison.ts): the first that this process
 * has seen of each epoch, and the last of the log.
 */
export class LogSampler {
  #epoch: LeaderEpoch;
  #firsts: LogSample[] = [];
  #last: LogSample | undefined;

  /** @param epochBefore the epoch of the snapshot that precedes the batches. */
  constructor(epochBefore: LeaderEpoch) {
    this.#epoch = epochBefore;
  }

  /** In the order of the log. */
  get samples(): readonly LogSample[] {
    return this.#last === undefined ? this.#firsts : [...this.#firsts, this.#last];
  }

  appended(baseOffset: Offset, { epoch, crc }: BatchIdentity): void {
    const before = { offset: baseOffset, epoch: this.#epoch };
    const sample = { before, epoch, crc, isFirstOfEpoch: epoch !== before.epoch };
    this.#epoch = epoch;
    this.#last = epoch === this.#firsts.at(-1)?.epoch ? sample : undefined;
    if (this.#last === undefined) this.#firsts.push(sample);
  }

  truncated(offset: Offset): void {
    const removed = this.samples.find(({ before }) => before.offset >= offset);
    if (removed === undefined) return;
    this.#firsts = this.#firsts.filter(({ before }) => before.offset < offset);
    this.#last = undefined;
    this.#epoch = removed.before.epoch;
  }

  /** The log is empty, and continues after a snapshot of this epoch. */
  reset(epoch: LeaderEpoch): void {
    this.#firsts = [];
    this.#last = undefined;
    this.#epoch = epoch;
  }
}

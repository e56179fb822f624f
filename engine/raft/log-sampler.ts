import type { LeaderEpoch, Offset } from '../base/brands.ts';
import type { BatchIdentity } from '../base/fork-search.ts';
import type { LogSample } from './types.ts';

const maxRecentCount = 256;

/**
 * Remembers the batches that a replica compares with its leader's (leader-comparison.ts): the first that this process
 * has seen of each epoch, and the last of the log.
 */
export class LogSampler {
  #epoch: LeaderEpoch;
  #firsts: LogSample[] = [];
  #last: LogSample | undefined;
  /** The latest batches, and ever fewer of the earlier ones. */
  #recent: LogSample[] = [];

  /** @param epochBefore the epoch of the snapshot that precedes the batches. */
  constructor(epochBefore: LeaderEpoch) {
    this.#epoch = epochBefore;
  }

  /** In the order of the log. */
  get samples(): readonly LogSample[] {
    return this.#last === undefined ? this.#firsts : [...this.#firsts, this.#last];
  }

  sampleBefore(offset: Offset): LogSample | undefined {
    return this.#recent.findLast(({ before }) => before.offset < offset);
  }

  appended(baseOffset: Offset, { epoch, crc }: BatchIdentity): void {
    const before = { offset: baseOffset, epoch: this.#epoch };
    const sample = { before, epoch, crc, isFirstOfEpoch: epoch !== before.epoch };
    this.#epoch = epoch;
    this.#last = epoch === this.#firsts.at(-1)?.epoch ? sample : undefined;
    if (this.#last === undefined) this.#firsts.push(sample);
    if (this.#recent.push(sample) > maxRecentCount)
      this.#recent = this.#recent.filter((_, at) => at >= maxRecentCount / 2 || at % 2 === 0);
  }

  truncated(offset: Offset): void {
    this.#recent = this.#recent.filter(({ before }) => before.offset < offset);
    const removed = this.samples.find(({ before }) => before.offset >= offset);
    if (removed === undefined) return;
    this.#firsts = this.#firsts.filter(({ before }) => before.offset < offset);
    this.#last = undefined;
    this.#epoch = removed.before.epoch;
  }

  /** The log is empty, and continues after a snapshot of this epoch. */
  reset(epoch: LeaderEpoch): void {
    this.#firsts = [];
    this.#recent = [];
    this.#last = undefined;
    this.#epoch = epoch;
  }
}

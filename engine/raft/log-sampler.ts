import type { LeaderEpoch, Offset, TimestampMs } from '../base/brands.ts';
import type { BatchIdentity } from '../forks/fork-search.ts';
import type { LogSample, OffsetAndEpoch, SnapshotSample } from './types.ts';

const maxRecentCount = 256;

/**
 * Remembers the batches that a replica compares with its leader's (leader-comparison.ts): the first that this process
 * has seen of each epoch, the last of the log, and the last of the snapshot that precedes them.
 */
export class LogSampler {
  #epoch: LeaderEpoch = 0;
  #ofSnapshot: SnapshotSample | undefined;
  #firsts: LogSample[] = [];
  #last: LogSample | undefined;
  /** The latest batches, and ever fewer of the earlier ones. */
  #recent: LogSample[] = [];

  get snapshotSample(): SnapshotSample | undefined {
    return this.#ofSnapshot;
  }

  /** In the order of the log. */
  get samples(): readonly LogSample[] {
    return this.#last === undefined ? this.#firsts : [...this.#firsts, this.#last];
  }

  sampleBefore(offset: Offset): LogSample | undefined {
    return this.#recent.findLast(({ before }) => before.offset < offset);
  }

  appended(baseOffset: Offset, lastOffset: Offset, { epoch, crc }: BatchIdentity): void {
    const before = { offset: baseOffset, epoch: this.#epoch };
    const sample = { before, lastOffset, epoch, crc, isFirstOfEpoch: epoch !== before.epoch };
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

  /** The log is empty, and continues after this snapshot, whose header has the timestamp. */
  reset({ offset, epoch }: OffsetAndEpoch, timestampMs: TimestampMs): void {
    const sample = { before: { offset: offset - 1, epoch }, epoch, timestampMs, isFirstOfEpoch: false };
    this.#ofSnapshot = offset > 0 && timestampMs > 0 ? sample : undefined;
    this.#firsts = [];
    this.#recent = [];
    this.#last = undefined;
    this.#epoch = epoch;
  }
}

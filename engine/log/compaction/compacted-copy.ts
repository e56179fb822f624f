import {
  afterCopying,
  afterEmptying,
  type CompactionState,
  isSameCompaction,
  truncatedEpoch,
} from '../../protocol/compaction-state.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { deletedDirectoryName, randomDirectoryId, strayDirectoryName } from '../files/file-names.ts';
import type { ListedStray } from '../manifest/manifest.ts';
import { StrayLog } from '../recovery/stray-log.ts';
import { truncateWholeLog } from '../recovery/truncation.ts';
import { compactionOf, storeCompactionState } from '../state/compaction-history.ts';
import { exclusivelyUnlessClosed } from '../state/log-locks.ts';
import type { LogState } from '../state/log-state.ts';

export type OldCopy = Pick<ListedStray, 'id'> & NonNullable<ListedStray['oldCopy']>;

const none: readonly OldCopy[] = [];

/** A log as one of several copies that are compacted separately. */
export class CompactedCopy {
  readonly #state: LogState;

  constructor(state: LogState) {
    this.#state = state;
  }

  get state(): CompactionState {
    return compactionOf(this.#state);
  }

  get oldCopies(): readonly OldCopy[] {
    const { strays } = this.#state.manifest;
    // Every fetch of a follower asks, and nearly no log has any.
    return strays.length === 0 ? none : strays.flatMap(({ id, oldCopy }) => (oldCopy ? { id, ...oldCopy } : []));
  }

  /** See `setAside`. */
  get isSettingAside(): boolean {
    return this.#state.manifest.isSettingAside;
  }

  /** The state for a replica that copies this log. A truncation concerns it only as a purge. */
  get sourceState(): CompactionState {
    const { state } = this;
    if (state.compactedEpoch !== truncatedEpoch) return state;
    return { ...state, compactedEpoch: this.#state.epochs.epochForOffset(state.compactedOffset - 1) };
  }

  /** Whether the log can append records of `source` without `takeOver`. */
  hasStateOf(source: CompactionState): boolean {
    return isSameCompaction(this.#afterCopying(source), this.state);
  }

  takeOver(source: CompactionState, done: Finished): void {
    this.#state.whileOpen((finish) => storeCompactionState(this.#state, this.#afterCopying(source), finish), done);
  }

  #afterCopying(source: CompactionState): CompactionState {
    const { logStartOffset, logEndOffset } = this.#state.offsets;
    return afterCopying(this.state, source, logEndOffset, logEndOffset === logStartOffset);
  }

  /** For a future log, which is an exact copy. */
  store(next: CompactionState, done: Finished): void {
    this.#state.whileOpen((finish) => storeCompactionState(this.#state, next, finish), done);
  }

  /**
   * Moves all segments to a stray log. The empty log expects their offsets again, so that it does not lead without them.
   * If a crash interrupts that, call this again when the log has been opened.
   */
  setAside(done: Finished): void {
    const state = this.#state;
    const { offsets, epochs, manifest, environment } = state;
    const begin = (next: Finished): void => {
      const endOffset = offsets.logEndOffset;
      const oldCopy = { endOffset, lastEpoch: epochs.epochForOffset(endOffset - 1), sizeBytes: state.sizeBytes };
      manifest.addStrays([{ id: randomDirectoryId(environment.random), oldCopy }], true, next);
    };
    const expect = (next: Finished) => manifest.expectEnd(offsets.logEndOffset, offsets.highWatermark, next);
    const move: ((next: Finished) => void)[] = [
      (next) => storeCompactionState(state, afterEmptying(state.compaction.value), next),
      (next) =>
        truncateWholeLog(
          state,
          offsets.logStartOffset,
          next,
          new StrayLog(state, () => 'oldCopy', this.oldCopies.at(-1)!.id),
        ),
      (next) => manifest.endSettingAside(next),
    ];
    exclusivelyUnlessClosed(
      state,
      (finish) => inOrder(manifest.isSettingAside ? move : [expect, begin, ...move], finish),
      done,
    );
  }

  directoryOf({ id }: OldCopy): string {
    return strayDirectoryName(this.#state.topic, this.#state.partition, id);
  }

  /** Whether this log continues the history of the old copy, which then has no record that a consumer needs. */
  supersedes({ endOffset, lastEpoch }: OldCopy): boolean {
    const { logStartOffset, logEndOffset } = this.#state.offsets;
    const end = this.#state.epochs.endOffsetFor(lastEpoch, logEndOffset);
    const { compactedOffset, lossOffset } = this.state;
    // Without the records that replaced them, the old copy's values are the latest that remain.
    const isComplete = logEndOffset >= compactedOffset && lossOffset <= endOffset;
    return endOffset <= logStartOffset || (isComplete && end.epoch === lastEpoch && end.endOffset >= endOffset);
  }

  /** Deletes `deleted`, and leaves `kept` to the operator. */
  forgetOldCopies(deleted: readonly OldCopy[], kept: readonly OldCopy[], done: Finished): void {
    const state = this.#state;
    const forget = (next: Finished) => state.manifest.forgetStrays([...deleted, ...kept], next);
    const deleteAll = (next: Finished) => eachInOrder(deleted, (old, each) => this.#delete(old, each), next);
    inOrder([(next) => next(state.violation()), deleteAll, (next) => this.#state.whileOpen(forget, next)], done);
  }

  /** The new name makes the next start finish an interrupted deletion. */
  #delete(old: OldCopy, done: Finished): void {
    const { disk, topic, partition } = this.#state;
    const deleted = deletedDirectoryName(topic, partition, old.id);
    disk.rename(this.directoryOf(old), deleted, (error) => {
      if (error === null) disk.removeDirectory(deleted, done);
      else done(error.code === 'ENOENT' ? null : error);
    });
  }
}

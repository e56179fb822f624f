import {
  afterCopying,
  type CompactionState,
  isSameCompaction,
  truncatedEpoch,
} from '../../protocol/compaction-state.ts';
import type { Finished } from '../common/log-error.ts';
import { strayDirectoryName } from '../files/file-names.ts';
import type { OldCopy } from '../manifest/manifest.ts';
import { setAside } from '../recovery/set-aside.ts';
import { compactionOf, storeCompactionState } from '../state/compaction-history.ts';
import { exclusivelyUnlessClosed } from '../state/log-locks.ts';
import type { LogState } from '../state/log-state.ts';

const none: readonly never[] = [];

/** A log as one of several copies that are compacted separately. */
export class CompactedCopy {
  readonly #state: LogState;

  constructor(state: LogState) {
    this.#state = state;
  }

  get state(): CompactionState {
    return compactionOf(this.#state);
  }

  /** Each has the name of its stray log. */
  get oldCopies(): readonly (OldCopy & { readonly stray: string })[] {
    const { manifest, topic, partition } = this.#state;
    // Every fetch of a follower asks, and nearly no log has any.
    if (manifest.strays.length === 0) return none;
    return manifest.strays.flatMap(({ id, oldCopy }) =>
      oldCopy ? { ...oldCopy, stray: strayDirectoryName(topic, partition, id) } : [],
    );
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

  /** See `setAside`. */
  setAside(done: Finished): void {
    const state = this.#state;
    const task = (finish: Finished): void => {
      const { logEndOffset: endOffset, highWatermark } = state.offsets;
      const lastEpoch = state.epochs.epochForOffset(endOffset - 1);
      setAside(state, { endOffset, lastEpoch, sizeBytes: state.sizeBytes }, highWatermark, finish);
    };
    exclusivelyUnlessClosed(state, task, done);
  }
}

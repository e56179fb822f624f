import type { ByteRanges } from '../../base/byte-ranges.ts';
import type { Disk } from '../../base/disk.ts';
import { Fifo } from '../../base/fifo.ts';
import { journalLimits } from '../../base/io-limits.ts';
import type { LogConfig } from '../../base/log-config.ts';
import { isDurable } from '../../base/log-config.ts';
import type { Finished, LogFailure } from '../common/log-error.ts';
import type { Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { RecordSyncs } from './record-syncs.ts';

/** The batches of one write to one segment. */
export interface SegmentWrite {
  readonly segment: Segment;
  readonly positionBytes: number;
  readonly batches: ByteRanges;
}

/** Records that are on their way to the disk. */
interface PendingCommit {
  endOffset: number;
  /** The segment that has the last of them. */
  segment: Segment | null;
  config: LogConfig;
  readonly waiting: Finished[];
  /** How many writes of the journal, or fsyncs, it waits for. */
  openCount: number;
}

/**
 * Makes the appends of a durable log reach the disk: by the shard's journal if possible, otherwise by an fsync.
 * The two finish in any order, so commits complete in that of their offsets.
 */
export class Committer {
  readonly #state: LogState;
  readonly #syncs: RecordSyncs;
  readonly #pending = new Fifo<PendingCommit>();
  /** The commit that has last asked for an fsync. */
  #lastSynced: PendingCommit | null = null;
  #failure: LogFailure | null = null;
  #isStoringId = false;
  #isStoringDurability = false;

  constructor(state: LogState, disk: Disk) {
    this.#state = state;
    this.#syncs = new RecordSyncs(state, disk);
  }

  get isIdle(): boolean {
    return this.#pending.length === 0;
  }

  /** The records below this offset are durable, or will be when the pending commits have completed. */
  get #coveredOffset(): number {
    return Math.max(this.#pending.newest()?.endOffset ?? 0, this.#state.offsets.flushedOffset);
  }

  /** `writes` have just extended the log from `fromOffset`. Their memory is not used after this call. */
  commit(fromOffset: number, writes: readonly SegmentWrite[]): void {
    const state = this.#state;
    // Only the former shard's journal knows that a segment is new. This one's checkpoint would not sync its name, and a
    // replay would create it again without the records that the checkpoint has freed.
    const isCovered = fromOffset <= this.#coveredOffset && !state.files.inheritsDirtyNames;
    state.files.noteInheritedNames(false);
    const isSmall = writes.every(({ batches }) => batches.totalBytes < journalLimits.largeAppendBytes);
    const journal = isSmall ? (state.environment.journalOf?.(state.disk.root) ?? null) : null;
    const journalId = state.journalId.value;
    const commit = this.#begin();
    const ended: Finished = (error) => this.#ended(commit, error);
    let isJournaled = journal !== null && typeof journalId === 'number' && isCovered;
    for (const { segment, positionBytes, batches } of writes) {
      isJournaled &&= journal!.tryAppend(journalId as number, segment.file.path, positionBytes, batches, ended);
      if (isJournaled) commit.openCount += 1;
    }
    if (isJournaled) ended(null);
    else this.#sync(commit, journal !== null);
  }

  /** Calls `done` when everything that is written now is durable. */
  whenDurable(done: Finished): void {
    const state = this.#state;
    const newest = this.#pending.newest();
    if (newest?.endOffset === state.offsets.logEndOffset) newest.waiting.push(done);
    else {
      const commit = this.#begin();
      commit.waiting.push(done);
      this.#sync(commit, false);
    }
  }

  #sync(commit: PendingCommit, wantsId: boolean): void {
    // The fsync that it has asked for before has not begun, so that one covers the new records too.
    if (commit === this.#lastSynced && this.#syncs.hasWaiting) commit.openCount -= 1;
    else {
      this.#lastSynced = commit;
      this.#syncs.sync((error) => {
        if (error === null && wantsId) this.#storeId();
        this.#ended(commit, error);
      });
    }
  }

  #begin(): PendingCommit {
    const { offsets, activeSegment: segment, config } = this.#state;
    const endOffset = offsets.logEndOffset;
    if (this.#pending.length >= journalLimits.pendingCommits) {
      const newest = this.#pending.newest()!;
      return Object.assign(newest, { endOffset, segment, config, openCount: newest.openCount + 1 });
    }
    const commit: PendingCommit = { endOffset, segment, config, waiting: [], openCount: 1 };
    this.#pending.push(commit);
    return commit;
  }

  #ended(commit: PendingCommit, error: LogFailure | null): void {
    const state = this.#state;
    this.#failure ??= error;
    commit.openCount -= 1;
    while (this.#pending.first?.openCount === 0) {
      const { endOffset, segment, config, waiting } = this.#pending.shift()!;
      // After a truncation, these offsets belong to other records, which would be acknowledged without being durable.
      if (this.#failure === null && segment?.isGone === false) {
        state.offsets.flush(endOffset);
        this.#failure = state.violation();
        // Under another config, later records may have been acknowledged from the page cache.
        if (config === state.config && this.#isDurabilityStale) this.#storeDurability();
      }
      for (const done of waiting) done(this.#failure);
    }
  }

  /** Whether the manifest disagrees with the topic's config. A log that may lack records is not called durable yet. */
  get #isDurabilityStale(): boolean {
    const { config, manifest } = this.#state;
    return isDurable(config)
      ? manifest.durability !== 'durable' && manifest.expectedEnd === null
      : manifest.durability !== 'cached';
  }

  /** If this fails, the log stays durable, and the next commit tries again. */
  #storeDurability(): void {
    const state = this.#state;
    if (this.#isStoringDurability) return;
    this.#isStoringDurability = true;
    state.manifest.doubtDurability();
    const change = (done: Finished) => state.manifest.storeDurability(isDurable(state.config), done);
    this.#update(change, 'the durability of a log was not recorded', () => (this.#isStoringDurability = false));
  }

  /** If this fails, fsyncs go on making the log durable, and the next one tries again. */
  #storeId(): void {
    const state = this.#state;
    const { journalId, environment } = state;
    if (typeof journalId.value === 'number' || this.#isStoringId) return;
    this.#isStoringId = true;
    const store = (done: Finished) => journalId.renew(state.segments, environment.random, done);
    this.#update(store, 'a log has no journal yet', () => (this.#isStoringId = false));
  }

  #update(task: (done: Finished) => void, warning: string, ended: () => void): void {
    const state = this.#state;
    state.flushes.runUntilDone(
      (finished) => (state.isClosed || state.check() !== null ? finished(null) : task(finished)),
      (error) => {
        ended();
        if (error !== null) state.environment.logger.warn({ err: error, log: state.directory }, warning);
      },
    );
  }
}

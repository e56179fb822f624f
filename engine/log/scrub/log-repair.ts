import { assert } from '../../base/assert.ts';
import { completed } from '../../base/promised.ts';
import type { Flusher } from '../append/flusher.ts';
import { rollSegment } from '../append/roll.ts';
import { inOrder } from '../common/continuation.ts';
import { type Finished, LogError } from '../common/log-error.ts';
import { hasFile, sizeOf } from '../files/disk-promises.ts';
import { fileSuffix } from '../files/file-names.ts';
import { transactionIndexEntryBytes } from '../indexes/transaction-index.ts';
import { endOffsetOf, requiredEndOffset } from '../lookup/gaps.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import { restoreProducersAgain } from '../recovery/producer-replay.ts';
import type { CorruptRange } from '../segments/corrupt-ranges.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import { exclusively, exclusivelyUnlessClosed } from '../state/log-locks.ts';
import type { LogState } from '../state/log-state.ts';
import { settleStrays, type UncommittedTest } from './redundant-strays.ts';
import { type Replacement, readSegment, rewriteSegment, splice } from './rewrite-segment.ts';
import { parseTransactionIndex } from './transaction-check.ts';
import type { ScrubbedSegment } from './verification.ts';
import { readIndexFile } from './verify-segment.ts';

/** The log operations for verification and repair. They throw LogError `gone` if their segment has changed. */
export class LogRepair {
  private readonly state: LogState;
  private readonly flusher: Flusher;

  constructor(state: LogState, flusher: Flusher) {
    this.state = state;
    this.flusher = flusher;
  }

  /** Keeps the log open and uncompacted during `work`. */
  hold<T>(work: () => Promise<T>): Promise<T> {
    return this.state.maintenance.repair(async () => {
      await completed((done) => exclusively(this.state, (finish) => finish(null), done));
      return work();
    });
  }

  /** See `settleStrays`. */
  settleStrays(isUncommitted: UncommittedTest): Promise<void> {
    return this.hold(() => settleStrays(this.state, this.flusher, isUncommitted));
  }

  /** See `restoreProducersAgain`. The caller keeps appends away. */
  restoreProducers(): Promise<void> {
    const { state } = this;
    return completed((done) => exclusivelyUnlessClosed(state, (finish) => restoreProducersAgain(state, finish), done));
  }

  /** Returns up to `maxCount` segments, starting with the one that contains `offset`. */
  segmentsFrom(offset: number, maxCount: number): Segment[] {
    const { segments } = this.state;
    const { logEndOffset, logStartOffset } = this.state.offsets;
    if (Math.max(offset, logStartOffset) >= logEndOffset) return [];
    const first = Math.max(0, segmentIndexFor(segments, Math.max(offset, logStartOffset)));
    return segments.slice(first, first + maxCount).filter(({ baseOffset }) => baseOffset < logEndOffset);
  }

  describe(segment: Segment): ScrubbedSegment {
    const { baseOffset, sizeBytes, isFlushed } = segment;
    const { disk, directory, offsets, config } = this.state;
    const { logStartOffset, cleanedOffset } = offsets;
    const nextOffset = endOffsetOf(this.state, segment);
    const epochs = this.state.epochs
      .entries()
      .filter(({ startOffset }, at, all) => startOffset < nextOffset && !(all[at + 1]?.startOffset <= baseOffset));
    return {
      root: disk.root,
      directory,
      baseOffset,
      nextOffset,
      sizeBytes,
      logStartOffset,
      epochs,
      isFlushed,
      isCompacted: config.cleanupCompact,
      cleanedOffset,
      requiredEndOffset: requiredEndOffset(this.state, segment),
    };
  }

  /** Whether the segment has this file. For a null suffix, whether the log has its directory. */
  hasFile(segment: Segment, suffix: string | null): Promise<boolean> {
    return hasFile(this.state.disk, suffix === null ? this.state.directory : segment.path(suffix));
  }

  /** A verification has accepted the transaction index of this flushed segment. */
  async confirmAborts(segment: Segment): Promise<void> {
    const { state } = this;
    const { indexState } = segment;
    const isSettled = () => !indexState.mayLackAborts && (!indexState.mayHaveAborts || segment.indexes !== null);
    if (isSettled()) return;
    const path = segment.path(fileSuffix.transactionIndex);
    const sizeBytes = await sizeOf(state.disk, path);
    // An empty file would be doubted again whenever the log is opened.
    const remove = (finish: Finished) => (segment.isGone ? finish(null) : state.disk.remove(path, finish));
    if (sizeBytes === 0) await completed((done) => state.whileOpen(remove, done));
    if (isSettled()) return;
    // It is the file that was verified, and it may have been restored since the index was loaded.
    state.loadedIndexes.forget(segment);
    indexState.unload();
    indexState.confirmAborts(Math.floor(Math.max(0, sizeBytes) / transactionIndexEntryBytes));
  }

  isCurrent(segment: Segment): boolean {
    return !segment.isGone && !this.state.isClosed;
  }

  /** Blocks reads of these ranges, replacing the segment's previously quarantined ones. */
  quarantine(segment: Segment, ranges: readonly CorruptRange[]): void {
    const { state } = this;
    if (ranges.length === 0 && state.maintenance.corruption === null) return;
    state.maintenance.quarantine(segment, ranges);
    // Positions may have been computed from a corrupt header.
    state.forgetPositions();
  }

  read(segment: Segment, positionBytes: number, lengthBytes: number): Promise<Uint8Array> {
    return readSegment(this.state, segment, positionBytes, lengthBytes);
  }

  /** Overwrites corrupt bytes in place. At worst a crash leaves them corrupt, so no temporary file is needed. */
  overwrite(segment: Segment, positionBytes: number, buffers: readonly Uint8Array[]): Promise<void> {
    const { state } = this;
    const endBytes = buffers.reduce((sum, { length }) => sum + length, positionBytes);
    assert(endBytes <= segment.sizeBytes, 'repair: a segment must not grow');
    return this.change(segment, [
      (next) => state.journalId.revoke(state.segments, next),
      (next) => state.disk.write(segment.file, positionBytes, buffers, next),
      (next) => {
        state.forgetPositions();
        state.disk.sync(segment.file, next);
      },
    ]);
  }

  /** Rolls the segment if it is active, and makes it durable with its indexes. */
  async seal(segment: Segment): Promise<void> {
    const { state } = this;
    const roll = (next: Finished): void => {
      if (segment !== state.activeSegment) next(null);
      else {
        const { file } = rollSegment(state, state.offsets.stagedEndOffset, state.environment.clock.wallMs());
        state.disk.write(file, 0, [new Uint8Array(0)], next);
      }
    };
    await this.change(segment, [roll]);
    await completed((done) => this.flusher.flush(done));
  }

  /** The entries of a flushed segment's transaction index. */
  async abortedIn(segment: Segment): Promise<readonly AbortedTransaction[]> {
    const file = await readIndexFile(this.state.disk, this.describe(segment), fileSuffix.transactionIndex);
    return parseTransactionIndex(file, segment.baseOffset).entries;
  }

  /** The batches that the log would have after `rewrite`, without the corrupt ranges of its other segments. */
  async *batchesAfterRewrite(rewritten: Segment, replacements: readonly Replacement[]): AsyncGenerator<Uint8Array> {
    const { state } = this;
    for (const segment of this.segmentsFrom(0, Number.POSITIVE_INFINITY)) {
      const skipped = state.maintenance.corruption?.of(segment).map((range) => ({ range, batches: [] })) ?? [];
      yield* splice(state, segment, segment === rewritten ? replacements : skipped);
    }
  }

  rewrite(
    segment: Segment,
    replacements: readonly Replacement[],
    aborted: readonly AbortedTransaction[],
  ): Promise<void> {
    assert(segment.isFlushed, 'repair: only a sealed segment is rewritten');
    // A truncation, close or directory move that has begun would not wait for the rewrite.
    if (this.state.maintenance.pauseCount > 0) throw new LogError('gone', 'the log is being changed');
    return rewriteSegment(this.state, segment, replacements, aborted);
  }

  private change(segment: Segment, steps: readonly ((next: Finished) => void)[]): Promise<void> {
    const task = (finish: Finished): void => {
      if (this.isCurrent(segment)) inOrder(steps, finish);
      else finish(new LogError('gone', `${segment.file.path} has changed`));
    };
    return completed((done) => exclusively(this.state, task, done));
  }
}

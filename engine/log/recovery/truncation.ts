import { assert } from '../../base/assert.ts';
import type { Checksum } from '../../base/codec.ts';
import { logLimits } from '../../base/limits.ts';
import { batchBaseOffset, batchLastOffset, batchMaxTimestamp } from '../../protocol/records/batch-view.ts';
import { writeActiveIndexes } from '../append/active-indexes.ts';
import { ensureFirstSegment, needsFirstSegment } from '../append/first-segment.ts';
import { writeSnapshots } from '../append/state-files.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import type { Finished, LogDone } from '../common/log-error.ts';
import { removeIndexes, removeSegmentFiles, removeSnapshots } from '../files/directory-files.ts';
import { fileSuffix } from '../files/file-names.ts';
import { loadFirstTimestamp, loadIndexes } from '../lookup/index-loader.ts';
import { findEntry, findPosition } from '../lookup/index-lookup.ts';
import { type BatchVisitor, scanBatches, scanOrFail, scanRequest } from '../segments/batch-scanner.ts';
import type { Segment } from '../segments/segment.ts';
import type { SegmentIndexes } from '../segments/segment-indexes.ts';
import { TolerantReader } from '../segments/tolerant-reader.ts';
import { storeTruncation } from '../state/compaction-history.ts';
import type { LogState } from '../state/log-state.ts';
import { removeStraySnapshots, restoreProducers } from './producer-replay.ts';
import type { StrayLog } from './stray-log.ts';

/** Where removed records are kept, if anywhere. */
type Stray = StrayLog | null;
type SegmentIndex = SegmentIndexes[keyof SegmentIndexes];

/**
 * Removes every batch with records at or after `offset`, so that the log ends with the last remaining batch. Runs with
 * `writes` and `flushes` held and nothing staged. The removed batches are kept in `stray`, if there is one.
 */
export function truncateLog(state: LogState, offset: number, done: Finished, stray: Stray = null) {
  assert(state.offsets.stagedEndOffset === state.offsets.logEndOffset, 'a log is truncated while batches are staged');
  if (offset >= state.offsets.logEndOffset) {
    // An epoch without records still has an entry, which may conflict with the new leader's history.
    state.epochs.truncateFromEnd(state.offsets.logEndOffset);
    return done(null);
  }
  return inOrder(
    [
      (next) => storeTruncation(state, offset, next),
      (next) => state.journalId.revoke(state.segments, next),
      (next) => state.manifest.beginTruncation(offset, false, next),
      (next) => removeFrom(state, offset, next, stray),
      (next) => state.manifest.endTruncation(next),
    ],
    done,
  );
}

function removeFrom(state: LogState, offset: number, done: Finished, stray: Stray) {
  state.offsets.clean(Math.min(state.offsets.cleanedOffset, offset));
  state.offsets.tier(Math.min(state.offsets.highestTieredOffset, offset - 1));
  // Only tiered storage has the producer state at such an offset. The empty log keeps its start offset and rebuilds the
  // rest.
  if (offset < state.localLogStartOffset)
    return truncateWholeLog(state, Math.min(offset, state.offsets.logStartOffset), done, stray);
  const first = state.segments[0];
  if (first === undefined || first.baseOffset > offset || offset <= state.offsets.logStartOffset) {
    return truncateWholeLog(state, offset, done, stray);
  }
  state.tail.clear();
  const keep = state.segments.findLastIndex((segment) => segment.baseOffset <= offset) + 1;
  const removed = state.replaceSegments(keep, state.segments.length);
  for (const segment of removed) segment.markGone();
  const last = state.segments[keep - 1];
  return state.holdStableOffset(
    [
      (next) => writeSnapshots(state, next),
      (next) => state.files.syncNames(next),
      // Recovery does not verify records below the recovery point, so a crash must not leave a hole among them.
      (next) => eachInOrder(removed.reverse(), (segment, each) => removeDurably(state, [segment], each, stray), next),
      (next) => {
        state.loadedIndexes.forget(last);
        loadIndexes(state, last, next);
      },
      // This loads the index page from which the truncation point is searched.
      (next) => findPosition(state, last, last.indexes!.offsets, offset - 1, () => next(null)),
      (next) => truncateSegment(state, last, offset, stray, next),
      (next) => refreshTimestamps(state, state.activeSegment!, next),
      (next) => {
        state.files.noteNames(true);
        state.epochs.truncateFromEnd(state.offsets.logEndOffset);
        removeStraySnapshots(state, state.offsets.logEndOffset, next);
      },
      (next) => syncRemovals(state, next),
      (next) => restoreProducers(state, state.offsets.logEndOffset, next),
      (next) => writeActiveIndexes(state, next),
    ],
    done,
  );
}

/** Removes every record; the next one gets `offset`, also after a crash. */
export function truncateWholeLog(state: LogState, offset: number, done: Finished, stray: Stray = null) {
  inOrder(
    [
      (next) => clearLog(state, offset, offset, next, stray),
      (next) => ensureFirstSegment(state, next),
      (next) => state.manifest.endTruncation(next),
    ],
    done,
  );
}

/** Leaves a log without segments at `offset`. The caller creates the first one at `baseOffset`, and ends the truncation. */
export function clearLog(state: LogState, offset: number, baseOffset: number, done: Finished, stray: Stray = null) {
  assert(state.offsets.stagedEndOffset === state.offsets.logEndOffset, 'a log is truncated while batches are staged');
  inOrder(
    [
      (next) => state.journalId.revoke(state.segments, next),
      (next) => state.manifest.beginTruncation(baseOffset, true, next),
      (next) => removeAll(state, offset, baseOffset, next, stray),
    ],
    done,
  );
}

function removeAll(state: LogState, offset: number, baseOffset: number, done: Finished, stray: Stray) {
  const removed = state.replaceSegments(0, state.segments.length);
  for (const segment of removed) segment.markGone();
  const snapshots = state.snapshots.forget(() => true);
  state.forgetPositions();
  state.epochs.clear();
  state.producers.clear(offset);
  state.end.restart(baseOffset > state.offsets.logEndOffset && !state.startsAtSnapshot);
  state.offsets.restartAt(offset);
  // If a file already shows the offset, it stays, so that the offset is on disk at every moment.
  const kept =
    needsFirstSegment(state) && stray === null ? removed.findIndex((each) => each.baseOffset === baseOffset) : -1;
  // Segments after the offset go newest first. Otherwise an interruption would leave later records without earlier ones.
  const earlier = removed.filter((each) => each.baseOffset < baseOffset);
  const dropped = [...earlier, ...removed.slice(kept < 0 ? earlier.length : kept + 1).reverse()];
  return inOrder(
    [
      (next) => next(state.violation()),
      (next) => removeDurably(state, dropped, next, stray),
      (next) => (kept < 0 ? next(null) : emptySegment(state, removed[kept], next)),
      (next) => removeSnapshots(state.files, snapshots, next),
      (next) => syncRemovals(state, next),
    ],
    done,
  );
}

/** Segments that were removed must not come back after a crash among those that are written later. */
function syncRemovals(state: LogState, done: Finished) {
  if (!state.files.isMade) return done(null);
  return state.files.sync(done);
}

function closeSegment(state: LogState, segment: Segment, done: Finished) {
  segment.markGone();
  state.loadedIndexes.forget(segment);
  segment.indexState.unload();
  segment.whenFree(() => state.disk.close(segment.file, done));
}

function emptySegment(state: LogState, segment: Segment, done: Finished) {
  inOrder(
    [
      (next) => closeSegment(state, segment, next),
      (next) => removeIndexes(state.files, segment.baseOffset, next),
      (next) => state.disk.replaceFile(segment.file.path, new Uint8Array(0), next),
    ],
    done,
  );
}

export function removeDurably(state: LogState, segments: readonly Segment[], done: Finished, stray: Stray = null) {
  if (segments.length === 0) return done(null);
  const forAll = (step: (segment: Segment, next: Finished) => void) => (next: Finished) =>
    eachInOrder(segments, step, next);
  return inOrder(
    [
      forAll((segment, next) => closeSegment(state, segment, next)),
      forAll((segment, next) => (stray === null ? next(null) : stray.move(segment, next))),
      forAll((segment, next) => removeSegmentFiles(state.files, segment.baseOffset, true, next)),
      (next) => syncRemovals(state, next),
    ],
    done,
  );
}

/** The start of the first batch to remove. */
interface TruncationPoint {
  readonly positionBytes: number;
  /** The offset after the last batch that is kept. */
  readonly endOffset: number;
}

function truncateSegment(state: LogState, segment: Segment, offset: number, stray: Stray, done: Finished) {
  findTruncationPoint(state, segment, offset, (error, point) => {
    if (error !== null) return done(error);
    if (point === null || stray === null) return truncateAt(state, segment, offset, point, done);
    const from = { positionBytes: point.positionBytes, baseOffset: point.endOffset };
    return stray.copy(new TolerantReader(state.disk), segment, from, (copyError) =>
      copyError === null ? truncateAt(state, segment, offset, point, done) : done(copyError),
    );
  });
}

function truncateAt(state: LogState, segment: Segment, offset: number, point: TruncationPoint | null, done: Finished) {
  const { positionBytes, endOffset } = point ?? { positionBytes: segment.sizeBytes, endOffset: segment.endOffset };
  const left = segment.truncateTo(positionBytes, Math.min(offset, endOffset));
  state.replaceSegments(-1, 1, left);
  // End the log at its last remaining batch, since a gap after that batch may be due to a corrupt base offset or a loss.
  state.offsets.truncate(
    point === null && !segment.lacksRecords ? offset : Math.max(state.offsets.logStartOffset, left.endOffset),
  );
  return state.violation() !== null || point === null
    ? done(state.violation())
    : segment.whenFree(() => truncateFiles(state, left, offset, done));
}

/**
 * Finds the truncation point; null if no batch reaches `offset`. The search begins before the batch that contains the
 * offset, because some batches' base offset is only known from the previous batch. A base offset is not covered by a
 * checksum, and a wrong one would truncate records that must be kept, so the previous or the next batch has to confirm
 * it.
 */
function findTruncationPoint(
  state: LogState,
  segment: Segment,
  offset: number,
  respond: LogDone<TruncationPoint | null>,
  checksum: Checksum | null = null,
): void {
  const done = segment.held(respond);
  const fromBytes = segment.indexes!.offsets.positionFor(offset - 1);
  let keptEndOffset = fromBytes === 0 ? segment.baseOffset : -1;
  let point: TruncationPoint | null = null;
  let endsAtGap = false;
  scanOrFail(
    state.disk,
    scanRequest(segment, fromBytes, logLimits.lookupChunkBytes, checksum),
    (bytes, at, _sizeBytes, positionBytes) => {
      // The scanner has confirmed that this batch begins after the previous one.
      if (point !== null) return false;
      const endOffset = batchLastOffset(bytes, at) + 1;
      if (endOffset <= offset) keptEndOffset = endOffset;
      else point = { positionBytes, endOffset: keptEndOffset < 0 ? batchBaseOffset(bytes, at) : keptEndOffset };
      endsAtGap = point !== null && point.endOffset < Math.min(offset, batchBaseOffset(bytes, at));
      return point === null || keptEndOffset !== offset;
    },
    (error) => {
      // A corrupt offset delta looks like a gap too, and would make the log end too early.
      if (error === null && endsAtGap && checksum === null)
        findTruncationPoint(state, segment, offset, done, state.environment.checksum);
      else done(error, point);
    },
  );
}

function truncateFiles(state: LogState, segment: Segment, offset: number, done: Finished) {
  const { offsets, times, transactions } = segment.indexes!;
  const truncate = (suffix: string, index: SegmentIndex, next: Finished) =>
    truncateIndex(state, segment.path(suffix), index, offset, next);
  const [lastOffset, lastTime] = [() => offsets.indexFor(offset - 1), () => times.indexBefore(offset)];
  inOrder(
    [
      (next) => state.disk.truncate(segment.file, segment.sizeBytes, next),
      // Sync now, because retention may roll a new segment before this one is written to again.
      (next) => state.disk.sync(segment.file, next),
      (next) => findEntry(state, segment, offsets, lastOffset, () => truncate(fileSuffix.offsetIndex, offsets, next)),
      (next) => findEntry(state, segment, times, lastTime, () => truncate(fileSuffix.timeIndex, times, next)),
      (next) => truncate(fileSuffix.transactionIndex, transactions, next),
      (next) => removeEmptyAborts(state, segment, next),
    ],
    done,
  );
}

/** An empty transaction index looks as if it had lost its entries, and would keep read_committed consumers waiting. */
function removeEmptyAborts(state: LogState, segment: Segment, done: Finished) {
  const { indexState, sizeBytes } = segment;
  const { table } = segment.indexes!.transactions;
  if (!indexState.mayHaveAborts || table.count > 0 || (indexState.mayLackAborts && sizeBytes > 0)) return done(null);
  indexState.confirmAborts(0);
  table.hasFile = false;
  return state.disk.remove(segment.path(fileSuffix.transactionIndex), done);
}

function truncateIndex(state: LogState, path: string, index: SegmentIndex, offset: number, done: Finished) {
  const { table } = index;
  const before = table.persistedCount;
  index.truncateTo(offset);
  if (table.persistedCount === before) return done(null);
  const file = state.disk.file(path);
  // The file may get no more writes, and the truncated entries must not reappear after a crash.
  return inOrder(
    [
      (next) => state.disk.truncate(file, table.persistedCount * table.entryBytes, next),
      (next) => state.disk.sync(file, next),
    ],
    (error) => state.disk.close(file, (closeError) => done(error ?? closeError)),
  );
}

/** The segment is active again: finds its greatest timestamp, beginning at the last index entries. */
function refreshTimestamps(state: LogState, segment: Segment, done: Finished) {
  const { offsets, times } = segment.indexes!;
  const lastTime = times.table.count - 1;
  segment.times.forgetBatches();
  segment.times.noteIndex(times);
  const lastEntry = offsets.table.count - 1;
  const fromOffset = lastTime < 0 ? segment.baseOffset : times.offsetAt(lastTime);
  const lastPosition = lastEntry < 0 ? 0 : offsets.positionAt(lastEntry);
  const fromBytes = Math.min(offsets.positionFor(fromOffset), lastPosition);
  const request = scanRequest(segment, fromBytes, logLimits.scanChunkBytes);
  const visit: BatchVisitor = (bytes, at) => {
    segment.times.noteBatch(batchMaxTimestamp(bytes, at), batchLastOffset(bytes, at));
    return true;
  };
  scanBatches(state.disk, request, visit, (error) => {
    segment.indexState.resumeAfter(segment.sizeBytes - lastPosition);
    return error !== null || segment.sizeBytes === 0 ? done(error) : loadFirstTimestamp(state, segment, done);
  });
}

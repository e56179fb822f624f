import { assert } from '../../base/assert.ts';
import type { Checksum } from '../../base/codec.ts';
import { logLimits } from '../../base/limits.ts';
import { batchBaseOffset, batchLastOffset, batchMaxTimestamp } from '../../protocol/records/batch-view.ts';
import { writeActiveIndexes } from '../append/active-indexes.ts';
import { ensureFirstSegment, needsFirstSegment } from '../append/first-segment.ts';
import { syncDirectory, writeSnapshots } from '../append/state-files.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import type { Finished, LogDone } from '../common/log-error.ts';
import { removeIndexes, removeSegmentFiles } from '../files/directory-files.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import { revokeJournalEntries } from '../journal/journal-id.ts';
import { loadFirstTimestamp, loadIndexes } from '../lookup/index-loader.ts';
import { findEntry, findPosition } from '../lookup/index-lookup.ts';
import { scanBatches, scanOrFail, scanRequest } from '../segments/batch-scanner.ts';
import type { Segment, SegmentIndexes } from '../segments/segment.ts';
import { storeTruncation } from '../state/compaction-checkpoint.ts';
import type { LogState } from '../state/log-state.ts';
import { TolerantReader } from './loss-evidence.ts';
import { removeStraySnapshots, restoreProducers } from './producer-replay.ts';
import type { StrayLog } from './stray-log.ts';

/**
 * Removes every batch with records at or after `offset`, so that the log ends with the last remaining batch. Runs with
 * `writes` and `flushes` held and nothing staged. The removed batches are kept in `stray`, if there is one.
 */
export function truncateLog(state: LogState, offset: number, done: Finished, stray: StrayLog | null = null) {
  assert(state.stagedEndOffset === state.logEndOffset, 'a log is truncated while batches are staged');
  if (offset >= state.logEndOffset) {
    // An epoch without records still has an entry, which may conflict with the new leader's history.
    state.epochs.truncateFromEnd(state.logEndOffset);
    return done(null);
  }
  return inOrder(
    [
      (next) => storeTruncation(state, offset, next),
      (next) => revokeJournalEntries(state, next),
      (next) => removeFrom(state, offset, next, stray),
    ],
    done,
  );
}

function removeFrom(state: LogState, offset: number, done: Finished, stray: StrayLog | null) {
  state.cleanedOffset = Math.min(state.cleanedOffset, offset);
  state.highestTieredOffset = Math.min(state.highestTieredOffset, offset - 1);
  // Only tiered storage has the producer state at such an offset. The empty log keeps its start offset and rebuilds the
  // rest.
  if (offset < state.localLogStartOffset)
    return truncateWholeLog(state, Math.min(offset, state.logStartOffset), done, stray);
  const first = state.segments[0];
  if (first === undefined || first.baseOffset > offset || offset <= state.logStartOffset) {
    return truncateWholeLog(state, offset, done, stray);
  }
  state.heldStableOffset = state.lastStableOffset;
  state.tail.clear();
  const keep = state.segments.findLastIndex((segment) => segment.baseOffset <= offset) + 1;
  const removed = state.segments.splice(keep);
  for (const segment of removed) segment.isGone = true;
  const last = state.segments[keep - 1];
  return inOrder(
    [
      (next) => writeSnapshots(state, next),
      (next) => syncDirectory(state, next),
      (next) => eachInOrder(removed.reverse(), (segment, each) => dropDurably(state, segment, stray, each), next),
      (next) => {
        state.loadedIndexes.forget(last);
        loadIndexes(state, last, next);
      },
      // This loads the index page from which the truncation point is searched.
      (next) => findPosition(state, last, last.indexes!.offsets, offset - 1, () => next(null)),
      (next) => truncateSegment(state, last, offset, stray, next),
      (next) => refreshTimestamps(state, state.activeSegment!, next),
      (next) => {
        endAt(state, state.logEndOffset);
        state.epochs.truncateFromEnd(state.logEndOffset);
        removeStraySnapshots(state, state.logEndOffset, next);
      },
      (next) => syncRemovals(state, next),
      (next) => restoreProducers(state, state.logEndOffset, next),
      (next) => writeActiveIndexes(state, next),
    ],
    (error) => {
      state.heldStableOffset = Number.POSITIVE_INFINITY;
      done(error);
    },
  );
}

/** Removes every record; the next one gets `offset`, also after a crash. */
export function truncateWholeLog(state: LogState, offset: number, done: Finished, stray: StrayLog | null = null) {
  inOrder([(next) => clearLog(state, offset, offset, next, stray), (next) => ensureFirstSegment(state, next)], done);
}

/** Leaves a log without segments at `offset`. The caller must create the first one, at `baseOffset`. */
export function clearLog(
  state: LogState,
  offset: number,
  baseOffset: number,
  done: Finished,
  stray: StrayLog | null = null,
) {
  assert(state.stagedEndOffset === state.logEndOffset, 'a log is truncated while batches are staged');
  inOrder(
    [(next) => revokeJournalEntries(state, next), (next) => removeAll(state, offset, baseOffset, next, stray)],
    done,
  );
}

function removeAll(state: LogState, offset: number, baseOffset: number, done: Finished, stray: StrayLog | null) {
  const removed = state.segments;
  for (const segment of removed) segment.isGone = true;
  const snapshots = state.snapshotOffsets;
  state.segments = [];
  state.snapshotOffsets = [];
  state.pendingSnapshots = [];
  state.forgetPositions();
  state.epochs.clear();
  state.producers.clear(offset);
  state.logEndOffset = offset;
  state.stagedEndOffset = offset;
  state.logStartOffset = offset;
  state.highestTieredOffset = -1;
  state.highWatermark = offset;
  state.flushedOffset = Math.min(state.flushedOffset, offset);
  state.cleanedOffset = Math.min(state.cleanedOffset, offset);
  // If a file already shows the offset, it stays, so that the offset is on disk at every moment.
  const kept =
    needsFirstSegment(state) && stray === null ? removed.findIndex((each) => each.baseOffset === baseOffset) : -1;
  // Segments after the offset go newest first. Otherwise an interruption would leave later records without earlier ones.
  const earlier = removed.filter((each) => each.baseOffset < baseOffset);
  const dropped = [...earlier, ...removed.slice(kept < 0 ? earlier.length : kept + 1).reverse()];
  return inOrder(
    [
      (next) => eachInOrder(dropped, (segment, each) => dropSegment(state, segment, stray, each), next),
      (next) => (kept < 0 ? next(null) : emptySegment(state, removed[kept], next)),
      (next) =>
        eachInOrder(
          snapshots,
          (end, each) => state.disk.remove(state.path(offsetFileName(end, fileSuffix.snapshot)), each),
          next,
        ),
      (next) => syncRemovals(state, next),
    ],
    done,
  );
}

/** Segments that were removed must not come back after a crash among those that are written later. */
function syncRemovals(state: LogState, done: Finished) {
  if (!state.isDirectoryMade) return done(null);
  return state.disk.syncDirectory(state.directory, done);
}

function endAt(state: LogState, offset: number) {
  state.logEndOffset = offset;
  state.stagedEndOffset = offset;
  state.highWatermark = Math.min(state.highWatermark, offset);
  state.flushedOffset = Math.min(state.flushedOffset, offset);
  state.areNamesDirty = true;
}

function closeSegment(state: LogState, segment: Segment, done: Finished) {
  segment.isGone = true;
  state.loadedIndexes.forget(segment);
  segment.indexes = null;
  segment.whenFree(() => state.disk.close(segment.file, done));
}

function emptySegment(state: LogState, segment: Segment, done: Finished) {
  inOrder(
    [
      (next) => closeSegment(state, segment, next),
      (next) => removeIndexes(state, segment.baseOffset, next),
      (next) => state.disk.replaceFile(segment.file.path, new Uint8Array(0), next),
    ],
    done,
  );
}

function dropSegment(state: LogState, segment: Segment, stray: StrayLog | null, done: Finished) {
  inOrder(
    [
      (next) => closeSegment(state, segment, next),
      (next) => (stray === null ? next(null) : stray.move(segment, next)),
      (next) => removeSegmentFiles(state, segment.baseOffset, false, next),
    ],
    done,
  );
}

/**
 * Segments are removed newest first, each durably before the next. Recovery does not verify records below the recovery
 * point, so it would miss a hole among them.
 */
function dropDurably(state: LogState, segment: Segment, stray: StrayLog | null, done: Finished) {
  inOrder([(next) => dropSegment(state, segment, stray, next), (next) => syncRemovals(state, next)], done);
}

/** The start of the first batch to remove. */
interface TruncationPoint {
  readonly positionBytes: number;
  /** The offset after the last batch that is kept. */
  readonly endOffset: number;
}

function truncateSegment(state: LogState, segment: Segment, offset: number, stray: StrayLog | null, done: Finished) {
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
  const left = segment.truncateTo(point?.positionBytes ?? segment.sizeBytes);
  state.segments[state.segments.length - 1] = left;
  // End the log at its last remaining batch, since a gap after that batch may be due to a corrupt base offset.
  state.logEndOffset = point === null ? offset : Math.max(state.logStartOffset, Math.min(offset, point.endOffset));
  return point === null ? done(null) : segment.whenFree(() => truncateFiles(state, left, offset, done));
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
  const truncate = (suffix: string, index: SegmentIndexes[keyof SegmentIndexes], next: Finished) => () =>
    truncateIndex(state, segment.path(suffix), index, offset, next);
  inOrder(
    [
      (next) => state.disk.truncate(segment.file, segment.sizeBytes, next),
      // Sync now, because retention may roll a new segment before this one is written to again.
      (next) => state.disk.sync(segment.file, next),
      (next) =>
        findEntry(
          state,
          segment,
          offsets,
          () => offsets.indexFor(offset - 1),
          truncate(fileSuffix.offsetIndex, offsets, next),
        ),
      (next) =>
        findEntry(state, segment, times, () => times.indexBefore(offset), truncate(fileSuffix.timeIndex, times, next)),
      (next) => truncate(fileSuffix.transactionIndex, transactions, next)(),
    ],
    done,
  );
}

function truncateIndex(
  state: LogState,
  path: string,
  index: SegmentIndexes[keyof SegmentIndexes],
  offset: number,
  done: Finished,
) {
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
  segment.maxTimestampMs = lastTime < 0 ? -1 : times.timestampAt(lastTime);
  segment.offsetOfMaxTimestamp = lastTime < 0 ? -1 : times.offsetAt(lastTime);
  const lastEntry = offsets.table.count - 1;
  const fromOffset = lastTime < 0 ? segment.baseOffset : times.offsetAt(lastTime);
  const lastPosition = lastEntry < 0 ? 0 : offsets.positionAt(lastEntry);
  const fromBytes = Math.min(offsets.positionFor(fromOffset), lastPosition);
  segment.firstTimestampMs = -1;
  const request = scanRequest(segment, fromBytes, logLimits.scanChunkBytes);
  scanBatches(
    state.disk,
    request,
    (bytes, at) => {
      const lastOffset = batchLastOffset(bytes, at);
      if (batchMaxTimestamp(bytes, at) > segment.maxTimestampMs) {
        segment.maxTimestampMs = batchMaxTimestamp(bytes, at);
        segment.offsetOfMaxTimestamp = lastOffset;
      }
      return true;
    },
    (error) => {
      segment.bytesSinceIndexEntry = segment.sizeBytes - lastPosition;
      if (error !== null || segment.sizeBytes === 0) return done(error);
      return loadFirstTimestamp(state, segment, done);
    },
  );
}

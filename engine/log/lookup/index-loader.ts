import type { DiskError } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { batchLastOffset, batchMaxTimestamp } from '../../protocol/records/batch-view.ts';
import { hasBatchHeader, StoredHeader } from '../../protocol/records/old-batches.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import { type Finished, isBadSector, isUnusableFile, LogError, TransactionIndexError } from '../common/log-error.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import { TimeIndex, timeIndexEntryBytes } from '../indexes/time-index.ts';
import { type BatchVisitor, scanOrFail, scanRequest } from '../segments/batch-scanner.ts';
import type { Segment } from '../segments/segment.ts';
import { emptyIndexes, type NamedTable, type SegmentIndexes, sparseTables } from '../segments/segment-indexes.ts';
import type { LogState } from '../state/log-state.ts';

/**
 * Loads a segment's indexes into memory. An offset or time index that is missing, incomplete or out of order is rebuilt
 * from the batches. A transaction index cannot be rebuilt that way (it needs the producers' history), so an error is
 * reported.
 */
export function loadIndexes(state: LogState, segment: Segment, done: Finished): void {
  if (segment.isGone) done(new LogError('gone', `${segment.file.path} is gone`));
  else if (segment.indexes !== null) {
    state.loadedIndexes.used(segment);
    done(null);
  } else loadFiles(state, segment, segment.held(done));
}

function loadFiles(state: LogState, segment: Segment, done: Finished): void {
  const loaded = emptyIndexes(segment.baseOffset);
  let isSound = true;
  inOrder(
    [
      (next) => readIndexes(state, segment, loaded, () => (isSound = false), next),
      (next) => loadTransactions(state, segment, loaded, next),
    ],
    (error) => {
      if (error !== null) return done(error);
      if (isSound && areSane(state, segment, loaded)) return done(install(state, segment, loaded));
      const isShort = segment.lacksRecords && (segment.sizeBytes === 0 || loaded.offsets.isSane(Infinity));
      return isShort ? done(installRemaining(state, segment, loaded)) : rebuild(state, segment, loaded, done);
    },
  );
}

/** Reads the offset and time index. Calls `unsound` for one that is missing or ends inside an entry. */
function readIndexes(state: LogState, segment: Segment, into: SegmentIndexes, unsound: () => void, done: Finished) {
  const read = ([suffix, table]: NamedTable, next: Finished) =>
    state.files.read(offsetFileName(segment.baseOffset, suffix), logLimits.indexFileBytes, next, (bytes) => {
      table.hasFile = bytes !== null;
      if (bytes !== null && bytes.length % table.entryBytes === 0) table.adopt(bytes);
      else unsound();
      next(null);
    });
  eachInOrder(sparseTables(into), read, done);
}

/** Uses the entries for the batches that are left, and leaves the files as they are until the segment is repaired. */
function installRemaining(state: LogState, segment: Segment, loaded: SegmentIndexes): null {
  const { offsets, times } = loaded;
  offsets.table.truncateTo(segment.sizeBytes === 0 ? 0 : offsets.indexAt(segment.sizeBytes - 1) + 1);
  if (!times.isSane()) times.table.truncateTo(0);
  offsets.table.hasFile = true;
  times.table.hasFile = true;
  return install(state, segment, loaded);
}

function loadTransactions(state: LogState, segment: Segment, loaded: SegmentIndexes, next: Finished) {
  if (!segment.indexState.mayHaveAborts) return next(null);
  state.disk.readFile(segment.path(fileSuffix.transactionIndex), maxTransactionBytes(segment), (error, bytes) => {
    if (error !== null && !isUnusableFile(error)) return next(error);
    const { transactions } = loaded;
    if (error === null) transactions.table.adopt(bytes);
    const { count, entryBytes } = transactions.table;
    const isSane = error === null && bytes.length % entryBytes === 0 && transactions.isSane(segment.baseOffset);
    // Apache Kafka and earlier releases leave an empty file after a truncation, so only the markers can tell.
    if (isSane && count >= Math.max(segment.indexState.abortCount, Number(segment.isFlushed))) return next(null);
    // Other readers can do without it. The active segment cannot, because new entries would follow the gap.
    if (segment !== state.activeSegment && (isSane || error?.code === 'ENOENT')) {
      if (!segment.indexState.mayLackAborts) state.suspect(segment.baseOffset);
      segment.markAbortsIncomplete();
      return next(null);
    }
    // Only a verification of the whole log can rebuild the index.
    if (!segment.indexState.mayLackAborts) state.suspect(-1);
    const path = segment.path(fileSuffix.transactionIndex);
    return next(new TransactionIndexError(error?.message ?? `${path} is corrupt or incomplete`));
  });
}

/**
 * The largest possible index of a segment's aborted transactions. A marker takes more than twice the space of its
 * entry, so not even a segment full of markers has more.
 */
export function maxTransactionBytes(segment: Segment): number {
  return Math.max(logLimits.indexFileBytes, segment.sizeBytes / 2);
}

/** Builds the offset and time index from the segment's batches, and replaces the files. */
function rebuild(state: LogState, segment: Segment, loaded: SegmentIndexes, done: Finished): void {
  state.environment.logger.warn({ segment: segment.file.path }, 'index rebuilt from the segment');
  const fresh: SegmentIndexes = { ...emptyIndexes(segment.baseOffset), transactions: loaded.transactions };
  segment.indexState.resumeAfter(0);
  const request = scanRequest(segment, 0, logLimits.scanChunkBytes);
  const interval = state.config.indexIntervalBytes;
  const visit: BatchVisitor = (bytes, at, length, positionBytes) => {
    segment.indexBatch(
      fresh,
      positionBytes,
      length,
      batchLastOffset(bytes, at),
      batchMaxTimestamp(bytes, at),
      interval,
    );
    return true;
  };
  scanOrFail(state.disk, request, visit, (error) => {
    if (error !== null) return done(error);
    segment.times.seal(fresh.times);
    return replaceIndexFiles(state, segment, fresh, (failure) => done(failure ?? install(state, segment, fresh)));
  });
}

/** Sealing writes a time index entry, so a sealed segment must have one if any record has a timestamp. */
function areSane(state: LogState, segment: Segment, loaded: SegmentIndexes): boolean {
  const mayLackTimes = segment === state.activeSegment || segment.sizeBytes === 0 || segment.times.isTimeless;
  const { offsets, times } = loaded;
  const hasTimes = times.table.count > 0 && (!times.isZeroed || segment.times.maxTimestampMs === 0);
  const isEmpty = times.table.count === 0;
  return (hasTimes || (isEmpty && mayLackTimes)) && offsets.isSane(segment.sizeBytes) && times.isSane();
}

/**
 * The index files of a sealed segment are replaced atomically, because a segment below the recovery point is not
 * verified after a crash. Those of the active segment are rewritten from the start.
 */
function replaceIndexFiles(state: LogState, segment: Segment, fresh: SegmentIndexes, done: Finished) {
  eachInOrder(
    sparseTables(fresh),
    ([suffix, table], next) => {
      if (segment === state.activeSegment) return state.disk.remove(segment.path(suffix), next);
      return state.disk.replaceFile(segment.path(suffix), table.unpersisted(), (error) => {
        if (error === null) table.persistedCount = table.count;
        next(error);
      });
    },
    done,
  );
}

function install(state: LogState, segment: Segment, loaded: SegmentIndexes): null {
  // Another lookup may have loaded the indexes meanwhile.
  if (segment.indexes !== null) state.loadedIndexes.forget(segment);
  segment.indexState.load(loaded);
  segment.times.noteIndex(loaded.times);
  if (segment !== state.activeSegment && !segment.isGone) state.loadedIndexes.note(segment, state.environment.checksum);
  return null;
}

/** Reads the largest timestamp of a segment's first batch, from which segment.ms counts. */
export function loadFirstTimestamp(state: LogState, segment: Segment, done: (error: DiskError | null) => void): void {
  const start = new Uint8Array(batchHeaderBytes);
  state.disk.read(segment.file, 0, start, false, (error, read) => {
    if (error === null && hasBatchHeader(start, 0, read)) {
      const header = new StoredHeader().open(start, 0, segment.baseOffset);
      segment.times.noteFirstBatch(batchMaxTimestamp(header.bytes, header.at));
    }
    done(error);
  });
}

/**
 * Loads a segment's largest timestamp from the last entry of its time index, which is written when the segment is
 * sealed.
 */
export function loadMaxTimestamp(state: LogState, segment: Segment, done: Finished) {
  if (segment.times.maxTimestampMs >= 0 || segment.indexes !== null || segment.sizeBytes === 0) return done(null);
  if (segment.isGone) return done(new LogError('gone', `${segment.file.path} is gone`));
  return readMaxTimestamp(state, segment, segment.held(done));
}

function readMaxTimestamp(state: LogState, segment: Segment, done: Finished) {
  const path = segment.path(fileSuffix.timeIndex);
  return state.disk.size(path, (error, sizeBytes) => {
    if (error !== null) return done(error);
    if (sizeBytes < timeIndexEntryBytes || sizeBytes % timeIndexEntryBytes !== 0)
      return loadIndexes(state, segment, done);
    const last = new Uint8Array(timeIndexEntryBytes);
    const file = state.disk.file(path);
    return state.disk.read(file, sizeBytes - timeIndexEntryBytes, last, false, (readError, read) => {
      state.disk.close(file, (closeError) => {
        if (isBadSector(readError)) return loadIndexes(state, segment, done);
        if (readError !== null || closeError !== null) return done(readError ?? closeError);
        const times = new TimeIndex(segment.baseOffset);
        times.table.adopt(last);
        if (read < timeIndexEntryBytes || !times.isSane() || times.isZeroed) {
          return loadIndexes(state, segment, done);
        }
        segment.times.noteIndex(times);
        return done(null);
      });
    });
  });
}

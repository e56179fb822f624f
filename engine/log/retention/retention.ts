import { assert } from '../../base/assert.ts';
import { logLimits } from '../../base/limits.ts';
import type { LogConfig } from '../../base/log-config.ts';
import { rollSegment } from '../append/roll.ts';
import { writeEpochs, writeSnapshots } from '../append/state-files.ts';
import { eachConcurrently, eachInOrder, inOrder } from '../common/continuation.ts';
import { closedError, type Finished, type LogDone, type LogFailure } from '../common/log-error.ts';
import { backgroundDiskOf } from '../files/background-disk.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import { confirmLargestTimestamp, largestTimestampMs } from '../lookup/segment-age.ts';
import { dataSuffixes, type Segment } from '../segments/segment.ts';
import type { ActiveRetention, LogState } from '../state/log-state.ts';

/** The other files of a deleted segment. */
const auxiliarySuffixes = [...dataSuffixes.filter((suffix) => suffix !== fileSuffix.log), fileSuffix.snapshot];

/** Advances the log start offset, after DeleteRecords or segment deletion. It never decreases or passes the log end. */
export function advanceLogStart(state: LogState, offset: number): boolean {
  const target = Math.min(offset, state.logEndOffset);
  if (target <= state.logStartOffset) return false;
  state.beforeStartChange?.();
  state.logStartOffset = target;
  if (state.highWatermark < target) state.highWatermark = target;
  state.epochs.truncateFromStart(target);
  state.producers.logStartMoved(target);
  return true;
}

/** The local retention limits; -1 means unlimited. */
function localRetention({ config }: LogState): { retentionMs: number; retentionBytes: number } {
  if (isUploadEnabled(config))
    return { retentionMs: config.localRetentionMs, retentionBytes: config.localRetentionBytes };
  return config.cleanupDelete ? config : { retentionMs: -1, retentionBytes: -1 };
}

/**
 * Whether segments are uploaded to tiered storage, so that deleting a local one does not advance the log start offset.
 */
function isUploadEnabled({ isTiered, isCopyDisabled }: LogConfig): boolean {
  return isTiered && !isCopyDisabled;
}

/** Applies retention when no flush is running. Appends continue, unless they outrun retention and get backpressure. */
export function applyRetention(state: LogState, nowMs: number, done: LogDone<number>, flushSealed: () => void): void {
  const retention: ActiveRetention = { fromOffset: state.stagedEndOffset, whenEnded: [] };
  state.retention ??= retention;
  const finish: LogDone<number> = (error, count) => {
    // Segments are uploaded, and deleted from disk, only when they are durable.
    const needsFlush = error === null && isUploadEnabled(state.config) && state.segments.at(-2)?.isFlushed === false;
    state.flushes.release();
    if (needsFlush) flushSealed();
    if (state.retention === retention) {
      state.retention = null;
      for (const resume of retention.whenEnded) resume();
    }
    done(error, count);
  };
  state.flushes.run(() => {
    if (state.isClosed || state.failure !== null) finish(state.failure ?? closedError(state.directory), 0);
    else deleteOldSegments(state, nowMs, finish);
  });
}

/**
 * Deletes segments whose records are below the high watermark, and which lie before the log start or exceed
 * retention.ms or retention.bytes (if cleanup.policy contains delete). In a tiered log the local limits count, and only
 * for segments that are in the tier. Reports how many. Runs with `flushes` held; appends continue.
 */
function deleteOldSegments(state: LogState, nowMs: number, done: LogDone<number>) {
  // The first pass does not wait for timestamps to be loaded and confirmed.
  deleteDue(state, nowMs, (error, count) => {
    if (error !== null) return done(error, count);
    return loadOldest(state, nowMs, () => deleteDue(state, nowMs, (lateError, more) => done(lateError, count + more)));
  });
}

function deleteDue(state: LogState, nowMs: number, done: LogDone<number>) {
  const count = countDeletable(state, nowMs);
  const isAll = state.segments.slice(count).every(({ stagedBytes }) => stagedBytes === 0);
  const needsRoll = (count > 0 && isAll) || isActiveOverdue(state, nowMs);
  if (!needsRoll) return deleteFirst(state, nowMs, done);
  return rollBeforeDeletingAll(state, nowMs, (beginError) => {
    if (beginError !== null) done(beginError, 0);
    else deleteFirst(state, nowMs, done);
  });
}

/** Only sealed segments are uploaded, so the active one is sealed when local retention would delete it. */
function isActiveOverdue(state: LogState, nowMs: number): boolean {
  const { segments, config, activeSegment: active } = state;
  if (!isUploadEnabled(config) || active === null || isInUse(state, active)) return false;
  if (state.highWatermark < state.logEndOffset || countDeletable(state, nowMs) < segments.length - 1) return false;
  const { localRetentionMs, localRetentionBytes } = config;
  return localRetentionBytes === 0 || (localRetentionMs >= 0 && nowMs - largestTimestampMs(active) > localRetentionMs);
}

function deleteFirst(state: LogState, nowMs: number, done: LogDone<number>) {
  const count = Math.min(countDeletable(state, nowMs), state.segments.length - 1);
  if (count <= 0) return done(null, 0);
  assert(state.segments[count].baseOffset <= state.highWatermark, 'retention must delete only committed records');
  const isSafe = state.segments[count].baseOffset <= Math.max(state.highestTieredOffset + 1, state.logStartOffset);
  assert(isSafe || !isUploadEnabled(state.config), 'local retention must not pass the highest tiered offset');
  state.deletionReason = deletionReason(state, count - 1, nowMs);
  const deletable = state.segments.splice(0, count);
  state.removalCount += 1;
  // All are marked first, so that no lookup uses a position in a segment that is about to be renamed.
  for (const segment of deletable) segment.isGone = true;
  if (!isUploadEnabled(state.config)) advanceLogStart(state, state.segments[0].baseOffset);
  return recordLogStart(state, () => deleteSegments(state, deletable, (error) => done(error, count)));
}

/** Why a deletable segment is deleted. */
function deletionReason(state: LogState, index: number, nowMs: number): string {
  if (state.segments[index + 1].baseOffset <= state.logStartOffset) return 'they are below the log start offset';
  const { retentionMs, retentionBytes } = localRetention(state);
  const key = isUploadEnabled(state.config) ? 'local.retention' : 'retention';
  const isExpired = retentionMs >= 0 && hasExpired(state, index, nowMs - retentionMs);
  return isExpired ? `${key}.ms=${retentionMs}` : `${key}.bytes=${retentionBytes}`;
}

/**
 * The first leader epoch begins at the log start offset, so its file tells deleted segments from lost ones after a
 * crash. Deletion continues if it cannot be written, because the disk may be full.
 */
function recordLogStart(state: LogState, done: () => void): void {
  writeEpochs(state, (error) => {
    if (error !== null) {
      state.epochs.isDirty = true;
      state.environment.logger.warn({ err: error, log: state.directory }, 'the leader epochs are not written yet');
    }
    done();
  });
}

/**
 * All records are about to be deleted, so this rolls an empty segment and makes its file durable before the others are
 * renamed. Otherwise a crash could leave a directory that does not show the log end offset. A segment that was rolled
 * earlier may still have no file, if creating it failed. While a write is in flight, the last segment is kept until the
 * next run, because waiting for writes with `flushes` held could deadlock.
 */
function rollBeforeDeletingAll(state: LogState, nowMs: number, done: Finished) {
  if (!state.writes.tryAcquire()) return done(null);
  const active = state.activeSegment!;
  const { file } = active.stagedBytes === 0 ? active : rollSegment(state, state.logEndOffset, nowMs);
  return inOrder(
    [
      // The records are about to be deleted, so only a snapshot can preserve the producer state.
      (next) => writeSnapshots(state, next),
      (next) => state.disk.write(file, 0, [new Uint8Array(0)], next),
      (next) => state.disk.syncDirectory(state.directory, next),
    ],
    (error) => {
      state.writes.release();
      done(error);
    },
  );
}

/**
 * For time-based retention, loads the segments' timestamps from the oldest up to the first that has not expired. A
 * segment that cannot be read is reported for repair, and `hasExpired` decides about it.
 */
function loadOldest(state: LogState, nowMs: number, done: () => void) {
  const { retentionMs } = localRetention(state);
  if (retentionMs < 0) return done();
  let isYoung = false;
  return eachInOrder(
    [...state.segments],
    (segment, next) => {
      if (isYoung) return next(null);
      return confirmLargestTimestamp(state, segment, nowMs - retentionMs, (error) => {
        isYoung = nowMs - (error === null ? largestTimestampMs(segment) : segment.maxTimestampMs) <= retentionMs;
        next(null);
      });
    },
    done,
  );
}

/**
 * Whether all records of a segment are from before `limitMs`. A damaged segment cannot show that, so it expires with
 * the next intact one, or as soon as it is in the tier.
 */
function hasExpired(state: LogState, index: number, limitMs: number): boolean {
  for (let at = index; at < state.segments.length; at++) {
    const segment = state.segments[at];
    if (segment.timeCheck === 'unchecked') return false;
    if (segment.timeCheck === 'confirmed')
      return largestTimestampMs(segment) < limitMs && (at === index || segment.sizeBytes > 0);
    if (segment.maxTimestampMs >= limitMs) return false;
    if (isUploadEnabled(state.config)) return true;
  }
  return false;
}

/** When the oldest segment expires. This relies on its timestamps, which are loaded once retention has run. */
export function retentionDueMs(state: LogState): number {
  const { retentionMs } = localRetention(state);
  const oldest = state.segments[0];
  if (retentionMs < 0 || oldest === undefined) return Number.MAX_SAFE_INTEGER;
  return Math.min(Number.MAX_SAFE_INTEGER, largestTimestampMs(oldest) + retentionMs);
}

/** The timestamp that time-based retention waits for; -1 without such retention. */
export function retainedTimestampMs(state: LogState): number {
  return localRetention(state).retentionMs < 0 ? -1 : (state.segments[0]?.maxTimestampMs ?? -1);
}

function countDeletable(state: LogState, nowMs: number): number {
  const { retentionMs, retentionBytes } = localRetention(state);
  const waitsForTier = isUploadEnabled(state.config);
  let surplusBytes = Number.NEGATIVE_INFINITY;
  if (retentionBytes >= 0) {
    surplusBytes = -retentionBytes;
    for (const segment of state.segments) surplusBytes += segment.sizeBytes;
  }
  let count = 0;
  for (const segment of state.segments) {
    const next = state.segments[count + 1];
    const endOffset = next?.baseOffset ?? state.logEndOffset;
    if (endOffset > state.highWatermark || isInUse(state, segment)) break;
    if (endOffset > Math.max(state.keptOffset, state.logStartOffset)) break;
    const isExpired = retentionMs >= 0 && hasExpired(state, count, nowMs - retentionMs);
    const isSurplus = surplusBytes - segment.sizeBytes >= 0;
    // On a full disk, no append will ever roll the active segment.
    const isBefore = (next !== undefined || state.disk.health?.isFull === true) && endOffset <= state.logStartOffset;
    if (!isExpired && !isSurplus && !isBefore) break;
    // Once the segment is flushed, the epochs and the producer snapshot that the next segment starts from are durable
    // too.
    const isSafe = endOffset - 1 <= state.highestTieredOffset && segment.isFlushed;
    if (waitsForTier && !isSafe && endOffset > state.logStartOffset) break;
    surplusBytes -= segment.sizeBytes;
    count++;
  }
  return count;
}

/** A segment is kept if it has staged writes, or is active and empty. */
function isInUse(state: LogState, segment: Segment): boolean {
  return segment.sizeBytes < segment.stagedBytes || (segment === state.activeSegment && segment.sizeBytes === 0);
}

/**
 * Renames the segments' `.log` files to `.deleted`, and removes them after file.delete.delay.ms. Renames are
 * sequential, so that a power failure leaves no gap between segments. The other files are removed in parallel, to keep
 * up with producers. Failures are reported only at the end, since nothing else would remove the remaining files.
 */
function deleteSegments(state: LogState, deletable: readonly Segment[], done: Finished) {
  const disk = backgroundDiskOf(state);
  let failure: LogFailure | null = null;
  const notingFailure = (next: Finished): Finished => {
    return (error) => {
      if (error !== null && !isAbsent(error)) failure ??= error;
      next(null);
    };
  };
  for (const segment of deletable) state.loadedIndexes.forget(segment);
  forgetSnapshots(state, deletable);
  const renameRecords = (segment: Segment, next: Finished) => {
    const path = segment.path(fileSuffix.log);
    segment.whenFree(() => state.disk.rename(path, path + fileSuffix.deleted, notingFailure(next)));
  };
  const close = (segment: Segment, next: Finished) => {
    segment.indexes = null;
    state.disk.close(segment.file, notingFailure(next));
  };
  const removeRest = (group: readonly Segment[], next: Finished) =>
    disk.removeFiles(
      state.directory,
      group.flatMap(auxiliaryNames),
      notingFailure(() => eachInOrder(group, close, next)),
    );
  const groups = removalGroups(deletable);
  const finish = () => {
    const renamed = groups.map((group) =>
      group.map(({ baseOffset }) => offsetFileName(baseOffset, fileSuffix.log + fileSuffix.deleted)),
    );
    state.environment.clock.schedule(state.config.fileDeleteDelayMs, () => removeLater(state, renamed));
    done(failure);
  };
  eachInOrder(deletable, renameRecords, () =>
    eachConcurrently(groups, logLimits.segmentsAtOnce, removeRest, () =>
      // An index that outlived the `.deleted` file would look like that of a lost segment.
      disk.syncDirectory(state.directory, notingFailure(finish)),
    ),
  );
}

function auxiliaryNames({ baseOffset, mayHaveAborts }: Segment): string[] {
  return auxiliarySuffixes
    .filter((suffix) => mayHaveAborts || suffix !== fileSuffix.transactionIndex)
    .map((suffix) => offsetFileName(baseOffset, suffix));
}

/** Small segments share an operation, which costs more than removing one of their files. */
function removalGroups(segments: readonly Segment[]): Segment[][] {
  const groups: Segment[][] = [];
  let room = 0;
  for (const segment of segments) {
    if (room === 0) {
      groups.push([]);
      room = logLimits.smallSegmentsAtOnce;
    }
    groups.at(-1)!.push(segment);
    room = segment.sizeBytes > logLimits.smallSegmentBytes ? 0 : room - 1;
  }
  return groups;
}

function isAbsent(error: LogFailure): boolean {
  return 'code' in error && error.code === 'ENOENT';
}

/** Retires segments that one new segment has replaced. That one keeps the producer snapshot of the first. */
export function retireSegments(state: LogState, segments: readonly Segment[], done: Finished) {
  for (const segment of segments) segment.isGone = true;
  forgetSnapshots(state, segments.slice(1));
  const retire = (segment: Segment, next: Finished, index: number) => {
    state.loadedIndexes.forget(segment);
    segment.whenFree(() => renameFiles(state, segment, index > 0, next));
  };
  eachInOrder(segments, retire, done);
}

function forgetSnapshots(state: LogState, segments: readonly Segment[]) {
  const offsets = new Set(segments.map(({ baseOffset }) => baseOffset));
  state.snapshotOffsets = state.snapshotOffsets.filter((offset) => !offsets.has(offset));
  state.pendingSnapshots = state.pendingSnapshots.filter(({ endOffset }) => !offsets.has(endOffset));
}

/** A failure is reported at the end: the other files must still be removed, because nothing refers to them any more. */
function renameFiles(state: LogState, segment: Segment, andSnapshot: boolean, done: Finished) {
  const suffixes: string[] = andSnapshot ? [...dataSuffixes, fileSuffix.snapshot] : [...dataSuffixes];
  const renamed: string[] = [];
  let failure: LogFailure | null = null;
  const rename = (suffix: string, next: Finished) => {
    const path = segment.path(suffix);
    state.disk.rename(path, path + fileSuffix.deleted, (error) => {
      if (error === null) renamed.push(offsetFileName(segment.baseOffset, suffix + fileSuffix.deleted));
      else if (error.code !== 'ENOENT') failure ??= error;
      next(null);
    });
  };
  eachInOrder(suffixes, rename, () =>
    state.disk.close(segment.file, (closeError) => {
      segment.indexes = null;
      state.environment.clock.schedule(state.config.fileDeleteDelayMs, () => removeLater(state, [renamed]));
      done(failure ?? closeError);
    }),
  );
}

/**
 * Nothing waits for this: files that are left are removed when the log is next opened. The log's directory may have
 * been renamed by now.
 */
function removeLater(state: LogState, groups: readonly (readonly string[])[]) {
  eachInOrder(
    groups,
    (names, next) => state.disk.removeFiles(state.directory, names, next, true),
    (error) => {
      if (error !== null) state.environment.logger.warn({ error: error.message }, 'deleted segment not removed yet');
    },
  );
}

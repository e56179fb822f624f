import { assert } from '../../base/assert.ts';
import type { LogConfig } from '../../base/log-config.ts';
import { rollSegment } from '../append/roll.ts';
import { writeEpochs, writeSnapshots } from '../append/state-files.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import { closedError, type Finished, type LogDone } from '../common/log-error.ts';
import { confirmLargestTimestamp } from '../lookup/segment-age.ts';
import type { Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { deleteSegments } from './segment-deletion.ts';

/** Advances the log start offset, after DeleteRecords or segment deletion. It never decreases or passes the log end. */
export function advanceLogStart(state: LogState, offset: number): boolean {
  const target = Math.min(offset, state.offsets.logEndOffset);
  if (target <= state.offsets.logStartOffset) return false;
  state.observer?.beforeStartChange();
  state.offsets.advanceStart(target);
  state.epochs.truncateFromStart(target);
  state.producers.logStartMoved(target);
  state.check();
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
  const endRetention = state.maintenance.beginRetention(state.offsets.stagedEndOffset);
  const finish: LogDone<number> = (error, count) => {
    // Segments are uploaded, and deleted from disk, only when they are durable.
    const needsFlush = error === null && isUploadEnabled(state.config) && state.segments.at(-2)?.isFlushed === false;
    state.check();
    state.flushes.release();
    if (needsFlush) flushSealed();
    endRetention();
    done(error, count);
  };
  state.flushes.run(() => {
    if (state.isClosed || state.check() !== null) finish(state.failure ?? closedError(state.directory), 0);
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
  if (state.violation() !== null) return done(state.failure, 0);
  const count = countDeletable(state, nowMs);
  const isAll = state.segments.slice(count).every(({ size }) => size.stagedBytes === 0);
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
  if (state.offsets.highWatermark < state.offsets.logEndOffset || countDeletable(state, nowMs) < segments.length - 1)
    return false;
  const { localRetentionMs, localRetentionBytes } = config;
  return (
    localRetentionBytes === 0 || (localRetentionMs >= 0 && nowMs - active.times.largestTimestampMs() > localRetentionMs)
  );
}

function deleteFirst(state: LogState, nowMs: number, done: LogDone<number>) {
  if (state.violation() !== null) return done(state.failure, 0);
  const count = Math.min(countDeletable(state, nowMs), state.segments.length - 1);
  if (count <= 0) return done(null, 0);
  assert(
    state.segments[count].baseOffset <= state.offsets.highWatermark,
    'retention must delete only committed records',
  );
  const isSafe =
    state.segments[count].baseOffset <= Math.max(state.offsets.highestTieredOffset + 1, state.offsets.logStartOffset);
  assert(isSafe || !isUploadEnabled(state.config), 'local retention must not pass the highest tiered offset');
  state.maintenance.noteDeletion(deletionReason(state, count - 1, nowMs));
  const deletable = state.replaceSegments(0, count);
  state.noteRemoval();
  // All are marked first, so that no lookup uses a position in a segment that is about to be renamed.
  for (const segment of deletable) segment.markGone();
  if (!isUploadEnabled(state.config)) advanceLogStart(state, state.segments[0].baseOffset);
  if (state.violation() !== null) return done(state.failure, 0);
  const remove = (isRecorded: boolean): void =>
    deleteSegments(state, deletable, (error) => {
      if (!isRecorded) state.manifest.storeLater();
      done(error, count);
    });
  // The new start is recorded first, or the segments would seem lost after a crash. On a full disk, that write could wait
  // for the space that only their deletion frees.
  return state.disk.health?.isFull === true ? remove(false) : state.manifest.store((error) => remove(error === null));
}

/** Why a deletable segment is deleted. */
function deletionReason(state: LogState, index: number, nowMs: number): string {
  if (state.segments[index + 1].baseOffset <= state.offsets.logStartOffset)
    return 'they are below the log start offset';
  const { retentionMs, retentionBytes } = localRetention(state);
  const key = isUploadEnabled(state.config) ? 'local.retention' : 'retention';
  const isExpired = retentionMs >= 0 && hasExpired(state, index, nowMs - retentionMs);
  return isExpired ? `${key}.ms=${retentionMs}` : `${key}.bytes=${retentionBytes}`;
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
  const { file } = active.size.stagedBytes === 0 ? active : rollSegment(state, state.offsets.logEndOffset, nowMs);
  return inOrder(
    [
      // The records are about to be deleted, so only these files can preserve the producer state and the last epoch.
      (next) => writeSnapshots(state, next),
      (next) => writeEpochs(state, next),
      (next) => state.disk.write(file, 0, [new Uint8Array(0)], next),
      (next) => state.files.sync(next),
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
        isYoung =
          nowMs - (error === null ? segment.times.largestTimestampMs() : segment.times.maxTimestampMs) <= retentionMs;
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
    if (segment.times.check === 'unchecked') return false;
    if (segment.times.check === 'confirmed')
      return segment.times.largestTimestampMs() < limitMs && (at === index || segment.sizeBytes > 0);
    if (segment.times.maxTimestampMs >= limitMs) return false;
    if (isUploadEnabled(state.config)) return true;
  }
  return false;
}

/**
 * When the oldest segment expires. This relies on its timestamps, which are loaded once retention has run. A log that
 * closes with `.deleted` files is due when they are, because it gets its summary only from a visit after that.
 */
export function retentionDueMs(state: LogState): number {
  const { retentionMs } = localRetention(state);
  const oldest = state.segments[0];
  const latestMs = Math.min(Number.MAX_SAFE_INTEGER, state.activity.removalDueMs);
  if (retentionMs < 0 || oldest === undefined) return latestMs;
  return Math.min(latestMs, oldest.times.largestTimestampMs() + retentionMs);
}

/** The timestamp that time-based retention waits for; -1 without such retention. */
export function retainedTimestampMs(state: LogState): number {
  return localRetention(state).retentionMs < 0 ? -1 : (state.segments[0]?.times.maxTimestampMs ?? -1);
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
    const endOffset = next?.baseOffset ?? state.offsets.logEndOffset;
    if (endOffset > state.offsets.highWatermark || isInUse(state, segment)) break;
    if (endOffset > Math.max(state.offsets.keptOffset, state.offsets.logStartOffset)) break;
    const isExpired = retentionMs >= 0 && hasExpired(state, count, nowMs - retentionMs);
    const isSurplus = surplusBytes - segment.sizeBytes >= 0;
    // On a full disk, no append will ever roll the active segment.
    const isBefore =
      (next !== undefined || state.disk.health?.isFull === true) && endOffset <= state.offsets.logStartOffset;
    // Readers fail at a segment that lacks records, and are sent to the tier once it has left the log.
    if (!isExpired && !isSurplus && !isBefore && !(waitsForTier && segment.lacksRecords)) break;
    // Once the segment is flushed, the epochs and the producer snapshot that the next segment starts from are durable
    // too.
    const isSafe = endOffset - 1 <= state.offsets.highestTieredOffset && segment.isFlushed;
    if (waitsForTier && !isSafe && endOffset > state.offsets.logStartOffset) break;
    surplusBytes -= segment.sizeBytes;
    count++;
  }
  return count;
}

/** A segment is kept if it has staged writes, or is active and empty. */
function isInUse(state: LogState, segment: Segment): boolean {
  return !segment.size.isWritten() || (segment === state.activeSegment && segment.sizeBytes === 0);
}

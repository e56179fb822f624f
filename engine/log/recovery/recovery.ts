import type { Disk } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import {
  batchBaseOffset,
  batchCrc,
  batchLastOffset,
  batchMaxTimestamp,
  batchPartitionLeaderEpoch,
} from '../../protocol/records/batch-view.ts';
import { persistIndexes } from '../append/index-files.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import { type Finished, type LogDone, LogError } from '../common/log-error.ts';
import { indexSuffixes } from '../files/file-names.ts';
import { loadFirstTimestamp, loadIndexes } from '../lookup/index-loader.ts';
import { type RequiredRecords, verdictOf } from '../manifest/verdict.ts';
import { type BatchVisitor, type ScanOutcome, scanBatches, scanRequest } from '../segments/batch-scanner.ts';
import type { Segment } from '../segments/segment.ts';
import { type FailedWrites, TolerantReader } from '../segments/tolerant-reader.ts';
import type { LogState } from '../state/log-state.ts';
import { findIntactBatch, intactBatchAt, warnIfBroken } from './broken-batches.ts';
import { StrayLog } from './stray-log.ts';
import { removeDurably } from './truncation.ts';

export interface RecoveryOptions {
  /**
   * The number of the partition's replicas. If it is given, intact batches after a corrupt one are set aside, and a log
   * with other replicas remembers that it has lost records.
   */
  readonly replicaCount?: number;
  /** The machine has crashed, which explains holes from `recoveryPoint` on. */
  readonly isAfterSystemCrash?: boolean;
  readonly recoveryPoint: number;
}

/** Further stray logs are reported at once, instead of waiting until the replica is in sync. */
const maxRecoveredStrays = 8;

interface Recovery {
  readonly state: LogState;
  readonly hasOtherReplicas: boolean;
  readonly reader: Pick<Disk, 'read'>;
  readonly stray: StrayLog | null;
}

/**
 * Verifies every batch from segment `first` on, and rebuilds indexes and epochs. The log ends at the first batch that
 * is not intact: the file is truncated there, and later segments leave the log, as in Apache Kafka.
 */
export function recoverSegments(
  state: LogState,
  first: number,
  required: RequiredRecords,
  { replicaCount = 0, isAfterSystemCrash = false, recoveryPoint }: RecoveryOptions,
  done: Finished,
): void {
  const mayWait = replicaCount > 1 && state.manifest.strays.length < maxRecoveredStrays;
  const mayHaveHoles = mayWait && isAfterSystemCrash && state.manifest.durability === 'cached';
  const reason = () =>
    mayHaveHoles && state.offsets.logEndOffset >= recoveryPoint ? 'powerFailure' : 'mayBeCommitted';
  const stray = replicaCount > 0 ? new StrayLog(state, reason) : null;
  const { baseOffset } = state.segments[first];
  const failedWrites: FailedWrites = {
    arePossible: () => isAfterSystemCrash && Math.max(baseOffset, state.end.lastBatchEndOffset) >= recoveryPoint,
    probeDevice: (probed) => state.files.probe(probed),
  };
  const reader = stray === null ? state.disk : new TolerantReader(state.disk, failedWrites);
  const recovery = { state, hasOtherReplicas: replicaCount > 1, reader, stray };
  let at = first;
  state.epochs.truncateFromEnd(state.segments[first].baseOffset);
  repeat((again) => {
    const segment = state.segments[at++];
    recoverSegment(recovery, segment, (error, isWhole) => {
      if (error !== null) return done(error);
      if (!isWhole || !continuesWith(state, required, at)) return removeFrom(recovery, at, done);
      return persistSealedIndexes(state, segment, (putError) => (putError === null ? again() : done(putError)));
    });
  });
}

/** Whether the log goes on with segment `at`. A power failure may keep a segment, and lose the end of the one before. */
function continuesWith(state: LogState, required: RequiredRecords, at: number): boolean {
  const later = state.segments[at];
  const endOffset = state.offsets.logEndOffset;
  if (later === undefined) return false;
  const { kind } = verdictOf(required, { endOffset, next: { baseOffset: later.baseOffset, endOffset: Infinity } });
  // An empty segment after a gap would make the log end at its name, and so never fetch the records before it again.
  if (kind === 'whole' || (kind === 'unknown' && later.baseOffset > endOffset && later.sizeBytes > 0)) return true;
  state.environment.logger.warn({ segment: later.file.path, endOffset }, 'log truncated at a gap before this segment');
  return false;
}

/**
 * Writes the indexes of a sealed segment to their files before the next segment is verified: there may be thousands.
 */
function persistSealedIndexes(state: LogState, segment: Segment, done: Finished): void {
  persistIndexes(state, segment, false, (error) => {
    if (error === null) state.loadedIndexes.note(segment, state.environment.checksum);
    done(error);
  });
}

function removeFrom(recovery: Recovery, at: number, done: Finished) {
  const { state } = recovery;
  const removed = state.replaceSegments(at, state.segments.length);
  if (removed.length === 0) return done(null);
  return inOrder(
    [
      (next) => expectEnd(recovery, removed.at(-1)!.baseOffset, next),
      (next) => state.journalId.revoke(state.segments, next),
      (next) => removeDurably(state, removed, next, recovery.stray),
    ],
    done,
  );
}

function expectEnd({ state, hasOtherReplicas }: Recovery, offset: number, done: Finished): void {
  if (hasOtherReplicas) state.manifest.expectEnd(offset, 0, done);
  else done(null);
}

/** Reports whether the segment was intact. */
function recoverSegment(recovery: Recovery, segment: Segment, done: LogDone<boolean>): void {
  const { state, reader } = recovery;
  const indexes = segment.beginRecovery();
  let endOffset = segment.baseOffset;
  let lastBatchAt = 0;
  let lastGap = 0;
  const visit: BatchVisitor = (bytes, at, length, positionBytes) => {
    lastBatchAt = positionBytes;
    lastGap = batchBaseOffset(bytes, at) - endOffset;
    const lastOffset = batchLastOffset(bytes, at);
    const epoch = batchPartitionLeaderEpoch(bytes, at);
    // A lower epoch is not an error: a log from another cluster continues with the epochs of this one.
    if (epoch > state.epochs.latestEpoch) state.epochs.assign(epoch, batchBaseOffset(bytes, at));
    const interval = state.config.indexIntervalBytes;
    segment.indexBatch(indexes, positionBytes, length, lastOffset, batchMaxTimestamp(bytes, at), interval);
    endOffset = lastOffset + 1;
    state.end.noteLastBatch(endOffset, batchCrc(bytes, at));
    return true;
  };
  const request = scanRequest(segment, 0, logLimits.recoveryChunkBytes, state.environment.checksum);
  scanBatches(reader, request, visit, (error, endBytes, outcome) => {
    const finish = () => {
      state.offsets.recover(endOffset);
      if (segment !== state.activeSegment) segment.times.seal(indexes.times);
      inOrder(
        [
          (next) => eachInOrder(indexSuffixes, (suffix, each) => state.disk.remove(segment.path(suffix), each), next),
          (next) => truncateSegment(recovery, segment, endBytes, outcome, next),
        ],
        (truncateError) => done(truncateError, outcome === 'end'),
      );
    };
    if (error !== null) return done(error, false);
    if (outcome !== 'corrupt' || lastGap === 0) return finish();
    // No checksum covers base offsets. If the next batch would fit without the gap, the previous batch is the corrupt
    // one.
    return intactBatchAt(state, reader, segment, endBytes, (readError, nextOffset) => {
      if (readError !== null) return done(readError, false);
      return nextOffset === endOffset - lastGap ? recoverUpTo(recovery, segment, lastBatchAt, done) : finish();
    });
  });
}

/** Truncates the segment at `endBytes` and rebuilds its indexes from what is left. */
function recoverUpTo(recovery: Recovery, segment: Segment, endBytes: number, done: LogDone<boolean>): void {
  inOrder(
    [
      (next) => truncateSegment(recovery, segment, endBytes, 'corrupt', next),
      (next) => recoverSegment(recovery, segment, next),
    ],
    (error) => done(error, false),
  );
}

function truncateSegment(recovery: Recovery, segment: Segment, endBytes: number, outcome: ScanOutcome, done: Finished) {
  if (outcome === 'end') return done(null);
  const { state } = recovery;
  const truncate = (next: Finished): void => {
    state.environment.logger.warn(
      { segment: segment.file.path, outcome, endBytes, lostBytes: segment.sizeBytes - endBytes },
      'log truncated at the first corrupt or incomplete batch',
    );
    state.end.foundBroken();
    segment.size.truncate(endBytes);
    state.disk.truncate(segment.file, endBytes, next);
  };
  // Sync the truncation, or after a crash the truncated records could reappear behind their replacements.
  return inOrder(
    [
      (next) => setAsideRest(recovery, segment, endBytes, next),
      // After the crash of a shard, the journals of the others may still have entries for these bytes.
      (next) => (outcome === 'corrupt' ? state.journalId.revoke(state.segments, next) : next(null)),
      truncate,
      (next) => state.disk.sync(segment.file, next),
    ],
    done,
  );
}

/** A torn last write has no intact batch after it, so nothing is kept of one. */
function setAsideRest(recovery: Recovery, segment: Segment, endBytes: number, done: Finished) {
  const { state, reader, stray } = recovery;
  if (stray === null) return done(null);
  return findIntactBatch(state, reader, segment, endBytes, (error, intact) => {
    if (error !== null || intact === null) return done(error);
    if (state.disk.health?.fits(segment.sizeBytes - intact.positionBytes) === false) {
      const problem = `${segment.file.path} is corrupt at byte ${endBytes}, and the disk has no room for the batches after that`;
      if (recovery.hasOtherReplicas) return done(new LogError('damaged', problem));
      state.environment.logger.error({ problem }, 'intact batches are discarded');
      return done(null);
    }
    return inOrder(
      [(next) => expectEnd(recovery, intact.baseOffset + 1, next), (next) => stray.copy(reader, segment, intact, next)],
      done,
    );
  });
}

/**
 * Finds the log end after a clean shutdown, beginning at the last index entry of the last segment. Reports whether
 * everything is as a clean shutdown leaves it.
 */
export function findEnd(
  state: LogState,
  required: RequiredRecords,
  highWatermark: number,
  done: LogDone<boolean>,
): void {
  const segment = state.activeSegment!;
  loadIndexes(state, segment, (loadError) => {
    if (loadError !== null) return done(null, false);
    const indexes = segment.indexes!;
    const last = indexes.offsets.table.count - 1;
    const fromBytes = last < 0 ? 0 : indexes.offsets.positionAt(last);
    let endOffset = segment.baseOffset;
    // The last batch ends after this offset, according to its predecessor or the index.
    let minEndOffset = last < 0 ? endOffset : indexes.offsets.offsetAt(last);
    let lastBytes = fromBytes;
    const visit: BatchVisitor = (bytes, at, _length, positionBytes) => {
      lastBytes = positionBytes;
      minEndOffset = Math.max(minEndOffset, endOffset);
      endOffset = batchLastOffset(bytes, at) + 1;
      segment.times.noteBatch(batchMaxTimestamp(bytes, at), endOffset - 1);
      state.end.noteLastBatch(endOffset, batchCrc(bytes, at));
      return true;
    };
    const request = scanRequest(segment, fromBytes, logLimits.scanChunkBytes);
    return scanBatches(state.disk, request, visit, (error, endBytes, outcome) => {
      if (error !== null || outcome !== 'end') return done(error, false);
      // No later batch can confirm the last batch's offsets, so use the end that was recorded at the close.
      const isClosedThere = required.isEndExact && required.endOffset > minEndOffset;
      segment.endAt(isClosedThere ? Math.min(endOffset, required.endOffset) : endOffset);
      state.offsets.recover(segment.endOffset);
      segment.indexState.resumeAfter(endBytes - fromBytes);
      if (segment.sizeBytes === 0) return done(null, true);
      return loadFirstTimestamp(state, segment, (readError) => {
        // Other replicas can repair a committed batch in place.
        const isConfirmed = endOffset === required.endOffset || segment.endOffset === highWatermark;
        if (readError !== null || isConfirmed) done(readError, true);
        // A corrupt header could end the log inside its last batch, where it could neither replicate nor be repaired.
        else intactBatchAt(state, state.disk, segment, lastBytes, (failure, offset) => done(failure, offset >= 0));
      });
    });
  });
}

/** Rebuilds the epochs from the headers of all batches, because their file is lost. */
export function rebuildEpochs(state: LogState, done: Finished): void {
  state.epochs.clear();
  eachInOrder(
    state.segments,
    (segment, next) => {
      const visit: BatchVisitor = (bytes, at) => {
        const epoch = batchPartitionLeaderEpoch(bytes, at);
        if (epoch > state.epochs.latestEpoch) state.epochs.assign(epoch, batchBaseOffset(bytes, at));
        return true;
      };
      const ended = warnIfBroken(state, segment, 'leader epochs', next);
      scanBatches(state.disk, scanRequest(segment, 0, logLimits.scanChunkBytes), visit, ended);
    },
    (error) => {
      state.epochs.setDirty(true);
      done(error);
    },
  );
}

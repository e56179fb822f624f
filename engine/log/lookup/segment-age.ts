/** The age of a segment, and its confirmation before records are deleted or compacted because of it. */
import { logLimits } from '../../base/limits.ts';
import { batchLastOffset, batchMaxTimestamp } from '../../protocol/records/batch-view.ts';
import { inOrder } from '../common/continuation.ts';
import { type Finished, isUnusableFile, LogError } from '../common/log-error.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import { type BatchVisitor, scanOrFail, scanRequest } from '../segments/batch-scanner.ts';
import type { Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { missingRecords } from './gaps.ts';
import { loadIndexes, loadMaxTimestamp } from './index-loader.ts';
import { findPosition } from './index-lookup.ts';

/**
 * Without timestamps, segment.ms counts from the creation of the active segment. If it counted from the opening of the log,
 * a quiet topic would never roll, and so never expire. The producer snapshot at the base offset was written with the
 * segment or at the close before it, and the manifest has the time of the first segment.
 */
export function loadCreationTime(state: LogState, done: Finished) {
  const segment = state.activeSegment;
  if (segment === null || segment.sizeBytes === 0 || segment.times.firstTimestampMs >= 0) return done(null);
  const { baseOffset } = segment;
  if (!state.snapshots.offsets.includes(baseOffset)) {
    segment.times.noteExistence(state.manifest.createdMs);
    return done(null);
  }
  return state.disk.modifiedMs(
    state.files.path(offsetFileName(baseOffset, fileSuffix.snapshot)),
    (error, modifiedMs) => {
      // The log can do without the file, and so without its time.
      if (error !== null) return done(isUnusableFile(error) ? null : error);
      if (modifiedMs > 0) segment.times.noteExistence(modifiedMs);
      return done(null);
    },
  );
}

/** Loads the values that `largestTimestampMs` needs. They may come from the time index, which has no checksum. */
export function loadLargestTimestamp(state: LogState, segment: Segment, done: Finished) {
  loadMaxTimestamp(state, segment, (error) => {
    if (error !== null || segment.times.maxTimestampMs >= 0 || segment.times.writtenMs >= 0) return done(error);
    return state.disk.modifiedMs(segment.file.path, (statError, modifiedMs) => {
      // The segment may have been written to meanwhile.
      segment.times.noteWrite(Math.max(segment.times.writtenMs, modifiedMs));
      done(statError);
    });
  });
}

/**
 * Like `loadLargestTimestamp`, but if the result is at or before `untilMs`, batches with valid checksums must confirm
 * that it is not too low. Usually only the last few are read. A failure starts a repair. Runs with `flushes` held.
 */
export function confirmLargestTimestamp(state: LogState, segment: Segment, untilMs: number, done: Finished) {
  const confirm = (next: Finished) => {
    if (segment.times.check === 'confirmed') return next(null);
    if (segment.sizeBytes > 0 && segment.times.largestTimestampMs() > untilMs) return next(null);
    if (state.maintenance.corruption?.of(segment).length)
      return next(new LogError('corrupt', `${segment.file.path} awaits repair`));
    return loadIndexes(state, segment, (error) => {
      if (error !== null) return next(error);
      return findPosition(state, segment, segment.indexes!.offsets, segment.times.offsetOfMaxTimestamp, (fromBytes) =>
        confirmFrom(state, segment, fromBytes, next),
      );
    });
  };
  inOrder([(next) => loadLargestTimestamp(state, segment, next), confirm], (error) => {
    if (error !== null && segment.times.check !== 'confirmed') {
      if (segment.times.check === 'unchecked') state.reportDamage(segment.baseOffset, error);
      segment.times.endCheck('failed');
    }
    done(error);
  });
}

/** If a batch has exactly the indexed timestamp, the entry is intact, and so no earlier batch has a greater one. */
function confirmFrom(state: LogState, segment: Segment, fromBytes: number, done: Finished): void {
  const indexedMs = segment.times.maxTimestampMs;
  let isFound = false;
  let endOffset = segment.baseOffset;
  const visit: BatchVisitor = (bytes, at) => {
    const timestampMs = batchMaxTimestamp(bytes, at);
    endOffset = batchLastOffset(bytes, at) + 1;
    isFound ||= timestampMs === indexedMs;
    segment.times.noteBatch(timestampMs, endOffset - 1);
    return true;
  };
  const request = scanRequest(segment, fromBytes, logLimits.scanChunkBytes, state.environment.checksum);
  scanOrFail(state.disk, request, visit, (scanError) => {
    if (scanError === null && !isFound && fromBytes > 0) {
      state.suspect(segment.baseOffset);
      return confirmFrom(state, segment, 0, done);
    }
    const error = scanError ?? missingRecords(state, segment, endOffset);
    if (error !== null) return done(error);
    segment.times.endCheck('confirmed');
    if (segment.times.maxTimestampMs > indexedMs && segment !== state.activeSegment) state.suspect(segment.baseOffset);
    return done(null);
  });
}

/**
 * Finds segments that compaction has merged into an earlier one, and that have come back. A copy in two passes, as by
 * rsync without --delete, leaves them. Lookups would end in such a segment, and miss the records that were written after
 * the first pass.
 */

import { logLimits } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import { batchBaseOffset, batchLastOffset } from '../../protocol/records/batch-view.ts';
import { type Finished, isBadSector, type LogDone } from '../common/log-error.ts';
import { fileSuffix } from '../files/file-names.ts';
import { offsetIndexEntryBytes } from '../indexes/offset-index.ts';
import { timeIndexEntryBytes } from '../indexes/time-index.ts';
import { type BatchVisitor, scanBatches, scanRequest } from '../segments/batch-scanner.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { readLastEntry } from './loss-evidence.ts';
import { removeDurably } from './recovery.ts';
import { StrayLog } from './stray-log.ts';

/**
 * Moves each segment whose whole range an earlier one covers to a stray log. Beyond `durableOffset`, an overlap may come
 * from a truncation that a crash has undone, which the recovery of the segments handles.
 */
export function setAsideMergedSegments(state: LogState, durableOffset: number, done: Finished): void {
  const stray = new StrayLog(state, () => 'merged');
  let at = 0;
  repeat((again) => {
    const [segment, next, third] = state.segments.slice(at, ++at + 2);
    if (third === undefined || third.baseOffset > durableOffset) return done(null);
    return overlapEndOf(state, segment, next.baseOffset, (error, endOffset) => {
      if (error !== null) return isBadSector(error) ? again() : done(error);
      const coveredOffset = Math.min(endOffset, durableOffset);
      let count = 0;
      while (state.segments[at + count + 1]?.baseOffset <= coveredOffset) count++;
      if (count === 0) return again();
      const removed: Finished = (failure) => (failure === null ? again() : done(failure));
      return removeDurably(state, state.replaceSegments(at, count), removed, stray);
    });
  });
}

/** The offset that a segment's batches certainly reach, if they seem to reach beyond `nextOffset`; otherwise -1. */
function overlapEndOf(state: LogState, segment: Segment, nextOffset: number, done: LogDone<number>): void {
  readLastEntry(state, segment.path(fileSuffix.offsetIndex), offsetIndexEntryBytes, (indexError, entry) => {
    if (indexError !== null) return done(indexError, -1);
    const fromBytes = Math.max(0, entry?.getInt32(4) ?? 0);
    // The lowest offsets that the last batch can have. No checksum covers its base offset, which may be too high.
    let [endOffset, minEndOffset] = [segment.baseOffset, segment.baseOffset];
    const visit: BatchVisitor = (bytes, at) => {
      const lastOffset = batchLastOffset(bytes, at);
      minEndOffset = endOffset + lastOffset - batchBaseOffset(bytes, at) + 1;
      endOffset = lastOffset + 1;
      return true;
    };
    const request = scanRequest(segment, fromBytes, logLimits.scanChunkBytes, state.environment.checksum);
    return scanBatches(state.disk, request, visit, (error, _endBytes, outcome) => {
      if (error !== null || outcome !== 'end' || endOffset <= nextOffset) return done(error, -1);
      const isIndexed = segment.baseOffset + (entry?.getInt32(0) ?? -1) === endOffset - 1;
      const isContiguous = state.segments[segmentIndexFor(state.segments, endOffset)].baseOffset === endOffset;
      if (isIndexed || (minEndOffset > nextOffset && isContiguous)) return done(null, endOffset);
      return readLastEntry(state, segment.path(fileSuffix.timeIndex), timeIndexEntryBytes, (timeError, time) =>
        done(timeError, segment.baseOffset + (time?.getInt32(8) ?? -1) === endOffset - 1 ? endOffset : minEndOffset),
      );
    });
  });
}

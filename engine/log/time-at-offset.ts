import { logLimits } from '../base/limits.ts';
import { repeat } from '../base/repeat.ts';
import {
  batchBaseOffset,
  batchIsControl,
  batchLastOffset,
  batchMaxTimestamp,
  batchRecordCount,
} from '../protocol/records/batch-view.ts';
import { unreadTime } from '../protocol/unread-times.ts';
import { type BatchVisitor, scanOrFail, scanRequest } from './batch-scanner.ts';
import { loadIndexes } from './index-loader.ts';
import { type LogDone, LogError } from './log-error.ts';
import type { LogState } from './log-state.ts';
import { type Segment, segmentIndexFor } from './segment.ts';

/** After this many markers in a row the search ends, and the time is unknown. */
const mostSkippedBatches = 1000;

/**
 * The greatest timestamp of the first batch with records from `offset` up to `bound`, or one of `unreadTime`. Only
 * headers are read. Markers of transactions do not count, because consumers never get them.
 */
export function timeAtOffset(state: LogState, offset: number, bound: number, done: LogDone<number>): void {
  const from = Math.max(offset, state.logStartOffset);
  let found: number | undefined = from >= bound ? unreadTime.none : undefined;
  let skipped = 0;
  const visit: BatchVisitor = (bytes, at) => {
    if (batchLastOffset(bytes, at) < from) return true;
    if (batchBaseOffset(bytes, at) >= bound) found = unreadTime.none;
    else if (!batchIsControl(bytes, at) && batchRecordCount(bytes, at) !== 0) {
      found = Math.max(batchMaxTimestamp(bytes, at), unreadTime.unknown);
    } else if (++skipped > mostSkippedBatches) found = unreadTime.unknown;
    return found === undefined;
  };
  let segment: Segment | undefined = state.segments[Math.max(0, segmentIndexFor(state.segments, from))];
  repeat((again) => {
    if (found !== undefined || segment === undefined) return done(null, found ?? unreadTime.none);
    const { baseOffset } = segment;
    return scanFrom(state, segment, from, visit, (error) => {
      if (error !== null) return done(error, unreadTime.unknown);
      segment = state.segments[segmentIndexFor(state.segments, baseOffset) + 1];
      return again();
    });
  });
}

function scanFrom(state: LogState, segment: Segment, offset: number, visit: BatchVisitor, answer: LogDone<null>): void {
  const done = segment.held(answer);
  loadIndexes(state, segment, (error) => {
    if (error !== null) return done(error, null);
    if (segment.isGone || segment.indexes === null) return done(new LogError('gone', segment.file.path), null);
    const request = scanRequest(segment, segment.indexes.offsets.positionFor(offset), logLimits.lookupChunkBytes);
    return scanOrFail(state.disk, request, visit, (scanError) => done(scanError, null));
  });
}

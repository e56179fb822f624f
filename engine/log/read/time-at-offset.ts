import { logLimits } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import {
  batchBaseOffset,
  batchIsControl,
  batchIsTransactional,
  batchLastOffset,
  batchMaxTimestamp,
  batchProducerId,
  batchRecordCount,
} from '../../protocol/records/batch-view.ts';
import { unreadTime } from '../../protocol/unread-times.ts';
import type { LogDone } from '../common/log-error.ts';
import { collectAborted } from '../lookup/aborted-transactions.ts';
import { scanFrom } from '../lookup/scan-from.ts';
import type { BatchVisitor } from '../segments/batch-scanner.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

/** After this many markers and aborted batches in a row the search ends, and the time is unknown. */
const maxSkippedBatches = 1000;

interface FoundBatch {
  readonly timestampMs: number;
  readonly lastOffset: number;
  /** Null if the batch is not transactional. */
  readonly producerId: bigint | null;
}

/**
 * The greatest timestamp of the first batch with records from `offset` up to `bound`, or one of `unreadTime`. Only
 * headers are read. Markers and aborted records do not count, because a read_committed consumer never gets them, and
 * may therefore never commit an offset beyond them.
 */
export function timeAtOffset(state: LogState, offset: number, bound: number, done: LogDone<number>): void {
  const search = { from: Math.max(offset, state.offsets.logStartOffset), bound, skipped: 0 };
  repeat((again) => {
    nextBatch(state, search, (error, batch) => {
      if (typeof batch === 'number') return done(error, batch);
      const { timestampMs, lastOffset, producerId } = batch;
      if (producerId === null) return done(null, timestampMs);
      return collectAborted(state, lastOffset, lastOffset + 1, (abortedError, aborted) => {
        if (abortedError !== null) return done(abortedError, unreadTime.unknown);
        if (!aborted.some((each) => BigInt(each.producerId) === producerId)) return done(null, timestampMs);
        search.from = lastOffset + 1;
        return ++search.skipped > maxSkippedBatches ? done(null, unreadTime.unknown) : again();
      });
    });
  });
}

/** The first batch with records in the range, or one of `unreadTime`. */
function nextBatch(
  state: LogState,
  search: { readonly from: number; readonly bound: number; skipped: number },
  done: LogDone<FoundBatch | number>,
): void {
  const { from, bound } = search;
  let found: FoundBatch | number | undefined = from >= bound ? unreadTime.none : undefined;
  const visit: BatchVisitor = (bytes, at) => {
    const lastOffset = batchLastOffset(bytes, at);
    if (lastOffset < from) return true;
    if (batchBaseOffset(bytes, at) >= bound) found = unreadTime.none;
    else if (!batchIsControl(bytes, at) && batchRecordCount(bytes, at) !== 0) {
      const producerId = batchIsTransactional(bytes, at) ? batchProducerId(bytes, at) : null;
      found = { timestampMs: Math.max(batchMaxTimestamp(bytes, at), unreadTime.unknown), lastOffset, producerId };
    } else if (++search.skipped > maxSkippedBatches) found = unreadTime.unknown;
    return found === undefined;
  };
  let segment: Segment | undefined = state.segments[Math.max(0, segmentIndexFor(state.segments, from))];
  repeat((again) => {
    if (found !== undefined || segment === undefined) return done(null, found ?? unreadTime.none);
    const { baseOffset } = segment;
    return scanFrom(state, segment, from, logLimits.lookupChunkBytes, visit, (error) => {
      if (error !== null) return done(error, unreadTime.unknown);
      segment = state.segments[segmentIndexFor(state.segments, baseOffset) + 1];
      return again();
    });
  });
}

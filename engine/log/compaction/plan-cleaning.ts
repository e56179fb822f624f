import { eachInOrder } from '../common/continuation.ts';
import type { Finished, LogDone } from '../common/log-error.ts';
import { loadFirstTimestamp } from '../lookup/index-loader.ts';
import { confirmLargestTimestamp } from '../lookup/segment-age.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

/** How dirty a log is, and how far it may be cleaned. */
export interface CleaningPlan {
  /** The log is clean below this offset. */
  readonly firstDirtyOffset: number;
  /** Base offset of the first segment that must stay as it is. */
  readonly firstUncleanableOffset: number;
  /** The dirty fraction of the cleanable log. */
  readonly dirtyRatio: number;
  /** The log is dirty enough, or has waited long enough. */
  readonly isDue: boolean;
  /** The wall-clock time at which the log may become due without new records; far in the future if it never will. */
  readonly nextCheckMs: number;
}

/** Delayed records can be settled without a new record in the log, so their log is checked again after this time. */
const keptCheckIntervalMs = 10_000;

const nothingToDo: CleaningPlan = {
  firstDirtyOffset: 0,
  firstUncleanableOffset: 0,
  dirtyRatio: 0,
  isDue: false,
  nextCheckMs: Number.POSITIVE_INFINITY,
};

/**
 * Finds the cleanable range: sealed, durable segments that have no open transaction, lie below the high watermark, and
 * are older than min.compaction.lag.ms. Runs with `flushes` held.
 */
export function planCleaning(state: LogState, nowMs: number, done: LogDone<CleaningPlan>) {
  const sealed = state.segments.slice(0, -1);
  if (state.isClosed || sealed.length === 0 || state.maintenance.corruption?.isEmpty === false)
    return done(null, nothingToDo);
  const isOutside =
    state.offsets.cleanedOffset < state.localLogStartOffset || state.offsets.cleanedOffset > state.offsets.logEndOffset;
  const firstDirtyOffset = isOutside ? state.localLogStartOffset : state.offsets.cleanedOffset;
  const dirty = sealed.filter((_, index) => state.segments[index + 1].baseOffset > firstDirtyOffset);
  return loadTimes(state, dirty, nowMs, (error) => {
    if (error !== null) return done(error, nothingToDo);
    return done(null, planOf(state, sealed, dirty, firstDirtyOffset, nowMs));
  });
}

/** Timestamps cost one read for each segment, and only the lag settings need them. */
function loadTimes(state: LogState, dirty: readonly Segment[], nowMs: number, done: Finished) {
  const { minCompactionLagMs, maxCompactionLagMs } = state.config;
  const needsFirst = Number.isFinite(maxCompactionLagMs);
  eachInOrder(
    dirty,
    (segment, next) => {
      const loadFirst: Finished = (error) => {
        const isKnown = !needsFirst || segment.times.firstTimestampMs >= 0 || segment.sizeBytes === 0;
        if (error !== null || isKnown) next(error);
        else loadFirstTimestamp(state, segment, next);
      };
      if (minCompactionLagMs > 0) confirmLargestTimestamp(state, segment, nowMs - minCompactionLagMs, loadFirst);
      else loadFirst(null);
    },
    done,
  );
}

function planOf(
  state: LogState,
  sealed: readonly Segment[],
  dirty: readonly Segment[],
  firstDirtyOffset: number,
  nowMs: number,
): CleaningPlan {
  const { minCompactionLagMs, maxCompactionLagMs, minCleanableDirtyRatio } = state.config;
  const young = dirty.find(
    (segment) => minCompactionLagMs > 0 && segment.times.largestTimestampMs() > nowMs - minCompactionLagMs,
  );
  const youngOffset = young?.baseOffset ?? Number.POSITIVE_INFINITY;
  const bound = Math.min(state.lastStableOffset, state.recoveryPoint, youngOffset, state.activeSegment!.baseOffset);
  const at = segmentIndexFor(state.segments, Math.min(bound, state.offsets.keptOffset));
  const firstUncleanableOffset = state.segments[Math.max(0, at)].baseOffset;
  let cleanBytes = 0;
  let cleanableBytes = 0;
  sealed.forEach((segment, index) => {
    if (segment.baseOffset < firstDirtyOffset) cleanBytes += segment.sizeBytes;
    const isDirty = state.segments[index + 1].baseOffset > firstDirtyOffset;
    if (isDirty && segment.baseOffset < firstUncleanableOffset) cleanableBytes += segment.sizeBytes;
  });
  const oldestMs = Math.min(
    ...dirty.map((segment) => segment.times.firstTimestampMs).filter((timestampMs) => timestampMs > 0),
  );
  const isOld = oldestMs < nowMs - maxCompactionLagMs;
  const dirtyRatio = cleanableBytes === 0 ? 0 : cleanableBytes / (cleanBytes + cleanableBytes);
  const isDue = dirtyRatio > minCleanableDirtyRatio || (isOld && cleanableBytes > 0);
  const ripeMs = young === undefined ? Number.POSITIVE_INFINITY : young.times.largestTimestampMs() + minCompactionLagMs;
  const freedMs = state.offsets.keptOffset < bound ? nowMs + keptCheckIntervalMs : Number.POSITIVE_INFINITY;
  // A flush in progress makes more segments cleanable without a new record.
  const flushedMs = state.recoveryPoint < state.activeSegment!.baseOffset ? nowMs : Number.POSITIVE_INFINITY;
  const nextCheckMs = Math.max(nowMs + 1, Math.min(ripeMs, freedMs, flushedMs, oldestMs + maxCompactionLagMs));
  return { firstDirtyOffset, firstUncleanableOffset, dirtyRatio, isDue, nextCheckMs };
}

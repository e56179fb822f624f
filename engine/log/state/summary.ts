import { type LogSummary, oldestTime } from '../../protocol/log-summary.ts';
import type { Segment } from '../segments/segment.ts';
import type { LogState } from './log-state.ts';

/** Null if the log has work pending, or anything about it is in doubt. Such a log is opened after a restart. */
export function summaryOf(state: LogState): LogSummary | null {
  const { offsets, segments, activeSegment: active } = state;
  const { logStartOffset, logEndOffset, cleanedOffset } = offsets;
  if (active === null || !isSettled(state)) return null;
  const last = lastBatchOf(state);
  if (last === null) return null;
  const [oldest, second] = segments;
  const isDeletable = second !== undefined && second.baseOffset <= logStartOffset;
  return {
    logStartOffset,
    logEndOffset,
    ...last,
    uncleanEpoch: state.manifest.uncleanEpochs.unclean,
    unverifiedEpoch: state.manifest.uncleanEpochs.unverified,
    recoveryPoint: state.recoveryPoint,
    cleanedOffset,
    sizeBytes: state.sizeBytes,
    segmentCount: segments.length,
    activeBaseOffset: active.baseOffset,
    activeBytes: active.sizeBytes,
    oldestMs: isDeletable ? oldestTime.belowStart : timeOf(oldest),
    oldestBytes: oldest.sizeBytes,
    closedMs: state.environment.clock.wallMs(),
  };
}

/** A segment whose records have no timestamps ages from its last write. */
function timeOf(segment: Segment): number {
  const timeMs = segment.times.maxTimestampMs >= 0 ? segment.times.largestTimestampMs() : segment.times.writtenMs;
  return timeMs > 0 ? timeMs : oldestTime.unknown;
}

/** Null if the batch is not in the active segment, or is not known, as after a truncation. */
export function lastBatchOf(state: LogState): Pick<LogSummary, 'lastEpoch' | 'lastChecksum'> | null {
  const { logStartOffset, logEndOffset } = state.offsets;
  if (logStartOffset === logEndOffset) return { lastEpoch: -1, lastChecksum: 0 };
  const lastEpoch = state.epochs.epochForOffset(logEndOffset - 1);
  const isKnown = state.end.lastBatchEndOffset === logEndOffset && lastEpoch >= 0 && state.activeSegment!.sizeBytes > 0;
  return isKnown ? { lastEpoch, lastChecksum: state.end.lastBatchChecksum } : null;
}

function isSettled(state: LogState): boolean {
  const { offsets, producers, segments, maintenance, manifest } = state;
  const isCommitted = state.lastStableOffset === offsets.stagedEndOffset && !producers.hasOpenTransaction;
  const lacksSegment = segments.some(({ lacksRecords }) => lacksRecords);
  const isDamaged = lacksSegment || producers.hasSkippedBatches || maintenance.corruption?.isEmpty === false;
  const isInDoubt = manifest.expectedEnd !== null || manifest.strays.length > 0 || manifest.isTruncating;
  // Only a log that ends beyond everything that compaction has relied on needs no check against its source.
  const isCopying = state.compaction.value.compactedOffset > offsets.logEndOffset;
  const isPlain = !state.config.isTiered && !state.delayFile.value && state.failure === null && !state.end.isRestarting;
  // Only opening the log removes the files that a stopped process has left.
  const hasDeletedFiles = Number.isFinite(state.activity.removalDueMs);
  return isCommitted && isPlain && !isDamaged && !isInDoubt && !isCopying && !hasDeletedFiles;
}

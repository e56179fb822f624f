/** Computes from a log and its catalog how much of the log is tiered, and which remote segments have expired. */
import { matchingEndOffset } from './lineage.ts';
import type { ListedSegment, PartitionCatalog } from './partition-catalog.ts';
import { segmentState } from './segment-metadata.ts';
import type { LogView } from './shard-services.ts';

/**
 * The highest offset up to which tiered storage has the records of this log; -1 if it has none. It stops at a gap
 * within the local log, so the records of the gap are neither deleted locally nor skipped by the next upload.
 */
export function tieredThrough(catalog: PartitionCatalog | undefined, view: LogView): number {
  if (catalog === undefined) return -1;
  let offset = view.localLogStartOffset;
  for (let found = catalog.next(offset, view); found !== undefined; found = catalog.next(offset, view)) {
    if (found.segment.startOffset > offset) break;
    offset = found.endOffset + 1;
  }
  return Math.min(offset - 1, catalog.highestOffset(view));
}

/** The first offset that can be read, from the tier or from disk. */
export function firstReadableOffset(catalog: PartitionCatalog | undefined, view: LogView): number {
  const first = catalog?.next(view.logStartOffset, view)?.segment.startOffset ?? Number.POSITIVE_INFINITY;
  return Math.max(view.logStartOffset, Math.min(first, view.localLogStartOffset));
}

/**
 * The log start that retention.ms and retention.bytes ask for. `localOnlyBytes` are on disk and not in the tier;
 * `throughOffset` is `tieredThrough`.
 */
export function retainedFrom(
  catalog: PartitionCatalog,
  view: LogView,
  { localOnlyBytes, throughOffset, nowMs }: { localOnlyBytes: number; throughOffset: number; nowMs: number },
): number {
  const { retentionMs, retentionBytes, cleanupDelete } = view.rules;
  let offset = view.logStartOffset;
  if (!cleanupDelete) return offset;
  let surplusBytes = Number.NEGATIVE_INFINITY;
  if (retentionBytes >= 0) {
    surplusBytes = localOnlyBytes - retentionBytes;
    let found = catalog.next(offset, view);
    for (; found !== undefined && found.endOffset <= throughOffset; found = catalog.next(found.endOffset + 1, view)) {
      surplusBytes += found.segment.sizeBytes;
    }
  }
  for (let found = catalog.next(offset, view); found !== undefined; found = catalog.next(offset, view)) {
    const { sizeBytes, maxTimestampMs } = found.segment;
    const isExpired = retentionMs >= 0 && nowMs - maxTimestampMs > retentionMs;
    if (found.endOffset > throughOffset || (!isExpired && surplusBytes < sizeBytes)) break;
    surplusBytes -= sizeBytes;
    offset = found.endOffset + 1;
  }
  return offset;
}

/**
 * The segments that can be deleted: those below the log start offset, those of a lineage that ended before the first
 * epoch of the log, those that another segment covers, and those whose deletion has begun. Unfinished uploads are not
 * included.
 */
export function unneededSegments(catalog: PartitionCatalog, view: LogView): ListedSegment[] {
  const firstEpoch = view.logStartOffset > 0 ? (view.epochs[0]?.epoch ?? -1) : -1;
  const unneeded: ListedSegment[] = [];
  let widest: { segment: ListedSegment; endOffset: number } | undefined;
  for (const segment of catalog.segments) {
    if (segment.state === segmentState.copyStarted) continue;
    const isLost = segment.epochs.every(({ epoch }) => epoch < firstEpoch);
    if (segment.state === segmentState.deleteStarted || segment.endOffset < view.logStartOffset || isLost) {
      unneeded.push(segment);
      continue;
    }
    // A segment that diverges from this log is kept: it may be needed after the next unclean leader election.
    if (matchingEndOffset(segment, view) !== segment.endOffset) continue;
    if (widest !== undefined && segment.endOffset <= widest.endOffset) unneeded.push(segment);
    else {
      if (widest?.segment.startOffset === segment.startOffset) unneeded.push(widest.segment);
      widest = { segment, endOffset: segment.endOffset };
    }
  }
  return unneeded;
}

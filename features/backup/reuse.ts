/** Decides which segments of the previous backup can be reused. */
import type { PartitionEntry, SegmentEntry } from './format/manifest.ts';

/** The longest time for which new backups of a compacted topic still contain a deleted key. */
const longestBaseAgeMs = 7 * 86_400_000;
/** This many trailing small segments are copied again as one. Otherwise frequent backups would create millions. */
const maxSmallSegments = 32;

export interface EarlierCopy {
  readonly entry: PartitionEntry;
  readonly takenAtMs: number;
  /** Whether it comes from an earlier round of the same backup. */
  readonly isOwn: boolean;
}

export interface CurrentLogState {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly takenAtMs: number;
  readonly isCompacted: boolean;
  /** `delete.retention.ms` */
  readonly deleteRetentionMs: number;
  /** A segment below this size is small. */
  readonly smallBytes: number;
}

export const sizeOf = (segments: readonly SegmentEntry[]): number =>
  segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);

/** Whether the copy of a compacted partition has doubled or is old, and so holds records that compaction has removed. */
export function needsNewBase(entry: PartitionEntry, now: CurrentLogState): boolean {
  if (!now.isCompacted) return false;
  const sizeBytes = sizeOf(entry.segments);
  if (sizeBytes > 2 * entry.base.sizeBytes + now.smallBytes) return true;
  return sizeBytes > entry.base.sizeBytes && now.takenAtMs - entry.base.takenAtMs > longestBaseAgeMs;
}

/**
 * Excludes segments deleted by retention, segments beyond the end offset, and everything from the first missing one.
 */
export function reusable(
  entry: PartitionEntry,
  now: CurrentLogState,
  exists: (each: SegmentEntry) => boolean,
): SegmentEntry[] {
  const within = entry.segments.filter(({ endOffset }) => endOffset >= now.startOffset && endOffset < now.endOffset);
  const lost = within.findIndex((each) => !exists(each));
  const kept = lost < 0 ? within : within.slice(0, lost);
  if (kept.length === 0 || kept[0]!.startOffset > Math.max(now.startOffset, entry.startOffset)) return [];
  const large = kept.findLastIndex(({ sizeBytes }) => sizeBytes >= now.smallBytes) + 1;
  return kept.length - large >= maxSmallSegments && now.endOffset > entry.endOffset ? kept.slice(0, large) : kept;
}

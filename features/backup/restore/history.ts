/** The records of one partition in one or two backups. */
import type { SegmentEpoch } from '#engine/base/segment-store.ts';
import type { OpenTransaction, PartitionEntry, SegmentEntry } from '../format/manifest.ts';
import type { OffsetInterval } from './differences.ts';

export interface History {
  readonly startOffset: number;
  /** Exclusive. */
  readonly endOffset: number;
  /** Records below this offset were written before the restore time, regardless of their timestamps. */
  readonly certainOffset: number;
  /** Sorted by end offset. Where two backups meet, segments may overlap or leave a gap. */
  readonly segments: readonly SegmentEntry[];
  /**
   * Segments below this offset have all earlier leader epochs in their index. A follower starting after a later segment
   * would not recognize the first segments, and would discard them as leader.
   */
  readonly indexedOffset: number;
  readonly openTransactions: readonly OpenTransaction[];
  readonly leaderEpoch: number;
}

/** `isCertain`: the backup is from before the time of the restore. */
export function historyOf(entry: PartitionEntry, isCertain: boolean): History {
  const { startOffset, endOffset, segments, openTransactions, leaderEpoch } = entry;
  const certainOffset = isCertain ? endOffset : startOffset;
  return { startOffset, endOffset, certainOffset, indexedOffset: endOffset, segments, openTransactions, leaderEpoch };
}

/**
 * Joins the backups around the restore time. The later one alone would lack records removed since by compaction,
 * retention or DeleteRecords.
 */
export function mergeHistories(before: PartitionEntry, after: PartitionEntry, atMs: number): History {
  const later = historyOf(after, false);
  const lastOffset = before.endOffset - 1;
  if (hasDiverged(before, after)) return later;
  // The markers of these transactions may be among records that neither backup has.
  if (after.startOffset > before.endOffset && before.openTransactions.length > 0) {
    return (after.segments[0]?.maxTimestampMs ?? atMs + 1) <= atMs ? later : historyOf(before, true);
  }
  const segments = [...before.segments, ...after.segments.filter(({ endOffset }) => endOffset > lastOffset)];
  const indexedOffset = (after.segments[0]?.startOffset ?? 0) > before.startOffset ? before.endOffset : after.endOffset;
  return { ...later, startOffset: before.startOffset, certainOffset: before.endOffset, indexedOffset, segments };
}

/** Whether an unclean election has replaced records of the earlier backup. */
export function hasDiverged(before: PartitionEntry, after: PartitionEntry): boolean {
  const lastOffset = before.endOffset - 1;
  const isInBoth = lastOffset >= Math.max(before.startOffset, after.startOffset);
  if (isInBoth && epochAt(before.segments, lastOffset) !== epochAt(after.segments, lastOffset)) return true;
  return after.endOffset < before.endOffset;
}

/** The offsets that no segment has: they were deleted between two backups, or their segment is damaged. */
export function holesOf({ segments, startOffset, endOffset }: History): OffsetInterval[] {
  return [...segments.map((each) => each.startOffset), endOffset]
    .map((end, index) => ({
      startOffset: Math.max(startOffset, (segments[index - 1]?.endOffset ?? -1) + 1),
      endOffset: end,
    }))
    .filter((hole) => hole.startOffset < hole.endOffset);
}

/** Where each leader epoch of the segments begins. */
export function epochsOf(segments: readonly SegmentEntry[]): SegmentEpoch[] {
  const epochs: SegmentEpoch[] = [];
  for (const { leaderEpochs } of segments) {
    for (const each of leaderEpochs) if (each.epoch > (epochs.at(-1)?.epoch ?? -1)) epochs.push(each);
  }
  return epochs;
}

/** Returns 0 if the segments record no epoch for the offset. */
export function epochAt(segments: readonly SegmentEntry[], offset: number): number {
  return epochsOf(segments).findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? 0;
}

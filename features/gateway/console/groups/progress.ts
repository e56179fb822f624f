import { partitionName } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { Ranges } from '../ranges.ts';
import type { KnownGroup } from './all-groups.ts';

/** How far a group has read in one partition. */
export interface Progress extends TopicPartition {
  /** Null if the partition is assigned but has no committed offset. */
  readonly offset: number | null;
  /** Null: the partition is gone or has no leader. */
  readonly end: number | null;
  /** The lag, which is all records if nothing has been committed. */
  readonly behind: number | null;
}

type GroupPositions = Pick<KnownGroup, 'members' | 'committed' | 'queued'>;

/** The partitions that a group reads or has read. */
export function partitionsOf({ members, committed, queued = [] }: GroupPositions): TopicPartition[] {
  const all = [...committed, ...queued, ...(members ?? []).flat()];
  return [
    ...new Map(all.map(({ topic, partition }) => [partitionName({ topic, partition }), { topic, partition }])).values(),
  ];
}

export function progressOf(group: GroupPositions, ranges: Ranges): Progress[] {
  if (group.queued !== undefined) {
    return group.queued.map(({ topic, partition, startOffset: offset, lag: behind }) => {
      return { topic, partition, offset, end: ranges.get(partitionName({ topic, partition }))?.end ?? null, behind };
    });
  }
  const offsets = new Map(group.committed.map((each) => [partitionName(each), each.offset]));
  return partitionsOf(group).map((place) => {
    const name = partitionName(place);
    const offset = offsets.get(name) ?? null;
    const range = ranges.get(name);
    if (range === undefined) return { ...place, offset, end: null, behind: null };
    return { ...place, offset, end: range.end, behind: Math.max(0, range.end - (offset ?? range.start)) };
  });
}

/** Null if any partition's lag is unknown, because a partial sum would understate it. */
export function totalLag(progress: readonly Progress[]): number | null {
  return progress.some(({ behind }) => behind === null) ? null : progress.reduce((sum, { behind }) => sum + behind!, 0);
}

/** The total lag of a listed group; null if it is not known. */
export function lagOf(group: KnownGroup, ranges: Ranges): number | null {
  return group.hasUnknownOffsets === true ? null : totalLag(progressOf(group, ranges));
}

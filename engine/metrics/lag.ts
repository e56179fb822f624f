import type { GroupTotals } from '../protocol/load-report.ts';
import { type ReadPosition, type UnreadInfo, unreadTime } from '../protocol/unread-times.ts';

export interface GroupPosition extends ReadPosition {
  /** For a share group, the number of completed records at or after `offset`. */
  readonly finished?: number;
}

/** The positions of a group in its partitions, from which its consumer lag is computed. */
export interface GroupPositions<Position = GroupPosition> {
  readonly group: string;
  readonly isShare: boolean;
  /** Null if only another broker knows the member count. */
  readonly members: number | null;
  readonly partitions: readonly Position[];
}

export interface PartitionLag extends ReadPosition {
  /** Null: the leader has not responded. */
  readonly records: number | null;
  /** The age of the oldest unread record; null if it is not known. */
  readonly seconds: number | null;
}

export type GroupLag = GroupPositions<PartitionLag>;

/** The lag of the groups of one shard, or of all. */
export interface LagReport {
  readonly groups: readonly GroupLag[];
  /** The number of positions skipped because of the limit. */
  readonly leftOut: number;
}

export function lagAt(position: GroupPosition, unread: UnreadInfo | undefined, wallMs: number): PartitionLag {
  const { topic, partition, offset, finished = 0 } = position;
  if (unread === undefined) return { topic, partition, offset, records: null, seconds: null };
  const { endOffset, timestampMs } = unread;
  const records = Math.max(0, endOffset - offset - finished);
  if (records === 0 || timestampMs === unreadTime.none) return { topic, partition, offset, records, seconds: 0 };
  const seconds = timestampMs < 0 ? null : Math.max(0, Math.round(wallMs - timestampMs)) / 1000;
  return { topic, partition, offset, records, seconds };
}

/** The total lag in records and the maximum lag in seconds, over the known values. */
export function aggregateLag(partitions: readonly PartitionLag[]): Pick<PartitionLag, 'records' | 'seconds'> {
  let records: number | null = null;
  let seconds: number | null = null;
  for (const each of partitions) {
    if (each.records !== null) records = (records ?? 0) + each.records;
    if (each.seconds !== null) seconds = Math.max(seconds ?? 0, each.seconds);
  }
  return { records, seconds };
}

/** Joins the parts of each group: the partitions of a share group are spread over the shards. */
export function mergeGroups(parts: readonly GroupLag[]): GroupLag[] {
  return [...Map.groupBy(parts, ({ isShare, group }) => `${isShare} ${group}`).values()].map((same) => ({
    ...same[0]!,
    members: same.find(({ members }) => members !== null)?.members ?? null,
    partitions: same.flatMap(({ partitions }) => partitions),
  }));
}

export function totalsOf({ group, isShare, members, partitions }: GroupLag): GroupTotals {
  const { records, seconds } = aggregateLag(partitions);
  return { group, isShare, members, records: records ?? 0, seconds };
}

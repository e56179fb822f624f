import { JsonField, type TaggedFields, taggedData } from './own-fields.ts';

/** Bytes of records that producers sent and consumers fetched. Replication does not count. */
export interface Traffic {
  readonly bytesIn: number;
  readonly bytesOut: number;
}

export interface PartitionTraffic extends Traffic {
  readonly topic: string;
  readonly partition: number;
}

export interface ClientTraffic extends Traffic {
  readonly user: string;
  readonly clientId: string;
  readonly host: string;
  /** Produce, Fetch and ShareFetch requests. */
  readonly requests: number;
}

/** How far a group is behind in all its partitions. */
export interface GroupTotals {
  readonly group: string;
  readonly isShare: boolean;
  /** Null: another broker knows them. */
  readonly members: number | null;
  readonly records: number;
  /** The age of the oldest unread record; null if no leader has told it. */
  readonly seconds: number | null;
}

/** What one shard has counted since `sinceMs`. Times are those of the node's monotonic clock. */
export interface ShardLoad {
  readonly sinceMs: number;
  readonly atMs: number;
  readonly busyMs: number;
  readonly requests: number;
  /** Those that are open now. */
  readonly connections: number;
  readonly partitions: readonly PartitionTraffic[];
  readonly clients: readonly ClientTraffic[];
  /** Empty unless they were asked for. */
  readonly groups: readonly GroupTotals[];
}

export interface BrokerLoad {
  /** Null for a shard that died meanwhile. */
  readonly shards: readonly (ShardLoad | null)[];
  /** Since the start of the node. Absent in release 0.4.0. */
  readonly handoffs?: number;
}

/**
 * The load of a broker, in a tagged field of DescribeLogDirs that only Millrace knows. The request's field has one
 * byte, which tells whether groups are wanted. Other brokers ignore it.
 */
const tag = 0x4d52;

export function loadQuestion(withGroups: boolean): TaggedFields {
  return [{ tag, data: Uint8Array.of(Number(withGroups)) }];
}

export function readLoadQuestion(fields: TaggedFields): { readonly withGroups: boolean } | null {
  const data = taggedData(fields, tag);
  return data === undefined ? null : { withGroups: data[0] === 1 };
}

export const loadField = new JsonField<BrokerLoad>(tag);

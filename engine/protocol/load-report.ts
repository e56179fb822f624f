/** The response to DescribeLoad. */
import * as shape from '../base/json-shapes.ts';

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

/** The consumer lag of a group over all its partitions. */
export interface GroupTotals {
  readonly group: string;
  readonly isShare: boolean;
  /** Null if only another broker knows the member count. */
  readonly members: number | null;
  readonly records: number;
  /** The age of the oldest unread record; null if no leader has reported it. */
  readonly seconds: number | null;
}

/** The pending records of a partition, as its leader knows them. */
export interface DelayedRecords {
  readonly topic: string;
  readonly partition: number;
  readonly waiting: number;
  /** Records of a retry topic that wait for their dead-letter topic. */
  readonly deadLetters: number;
  /** The wall-clock time of the next delivery, or null if none is scheduled. */
  readonly nextDueMs: number | null;
}

/** What one shard has counted since `sinceMs`. Times are those of the node's monotonic clock. */
export interface ShardLoad {
  readonly sinceMs: number;
  readonly atMs: number;
  readonly busyMs: number;
  readonly requests: number;
  /** The number of open connections. */
  readonly connections: number;
  readonly partitions: readonly PartitionTraffic[];
  readonly clients: readonly ClientTraffic[];
  /** Empty unless they were asked for. */
  readonly groups: readonly GroupTotals[];
  /** Only partitions with pending records. Absent in release f2bcebd7. */
  readonly delayed?: readonly DelayedRecords[];
}

export interface BrokerLoad {
  /** Null for a shard that died meanwhile. */
  readonly shards: readonly (ShardLoad | null)[];
  /** Since the start of the node. Absent in release f2bcebd7. */
  readonly handoffs?: number;
}

const traffic = { bytesIn: shape.number, bytesOut: shape.number };

const shardLoadShape = shape.fields<ShardLoad>({
  sinceMs: shape.number,
  atMs: shape.number,
  busyMs: shape.number,
  requests: shape.number,
  connections: shape.number,
  partitions: shape.listOf(
    shape.fields<PartitionTraffic>({ topic: shape.text, partition: shape.whole(0), ...traffic }),
  ),
  clients: shape.listOf(
    shape.fields<ClientTraffic>({
      user: shape.text,
      clientId: shape.text,
      host: shape.text,
      requests: shape.number,
      ...traffic,
    }),
  ),
  groups: shape.listOf(
    shape.fields<GroupTotals>({
      group: shape.text,
      isShare: shape.flag,
      members: shape.orNull(shape.number),
      records: shape.number,
      seconds: shape.orNull(shape.number),
    }),
  ),
  delayed: shape.optional(
    shape.listOf(
      shape.fields<DelayedRecords>({
        topic: shape.text,
        partition: shape.whole(0),
        waiting: shape.number,
        deadLetters: shape.number,
        nextDueMs: shape.orNull(shape.number),
      }),
    ),
  ),
});

export const brokerLoadShape = shape.fields<BrokerLoad>({
  shards: shape.listOf(shape.orNull(shardLoadShape)),
  handoffs: shape.optional(shape.number),
});

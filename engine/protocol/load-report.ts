/** The response to DescribeLoad. */
import * as v from 'valibot';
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
  /** Only partitions with pending records. */
  readonly delayed: readonly DelayedRecords[];
}

export interface BrokerLoad {
  /** Null for a shard that died meanwhile. */
  readonly shards: readonly (ShardLoad | null)[];
  /** Since the start of the node. */
  readonly handoffs: number;
}

const traffic = { bytesIn: shape.finite, bytesOut: shape.finite };

const shardLoadShape = shape.fields<ShardLoad>({
  sinceMs: shape.finite,
  atMs: shape.finite,
  busyMs: shape.finite,
  requests: shape.finite,
  connections: shape.finite,
  partitions: v.array(shape.fields<PartitionTraffic>({ topic: v.string(), partition: shape.whole(0), ...traffic })),
  clients: v.array(
    shape.fields<ClientTraffic>({
      user: v.string(),
      clientId: v.string(),
      host: v.string(),
      requests: shape.finite,
      ...traffic,
    }),
  ),
  groups: v.array(
    shape.fields<GroupTotals>({
      group: v.string(),
      isShare: v.boolean(),
      members: v.nullable(shape.finite),
      records: shape.finite,
      seconds: v.nullable(shape.finite),
    }),
  ),
  delayed: v.array(
    shape.fields<DelayedRecords>({
      topic: v.string(),
      partition: shape.whole(0),
      waiting: shape.finite,
      deadLetters: shape.finite,
      nextDueMs: v.nullable(shape.finite),
    }),
  ),
});

export const brokerLoadShape = shape.fields<BrokerLoad>({
  shards: v.array(v.nullable(shardLoadShape)),
  handoffs: shape.finite,
});

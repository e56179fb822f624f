/** Broker load by partition and client. A broker keeps collecting it for 15 minutes after the last query. */

import { apiKey } from '#engine/protocol/api-table.ts';
import type {
  BrokerLoad,
  ClientTraffic,
  GroupTotals,
  PartitionTraffic,
  ShardLoad,
  Traffic,
} from '#engine/protocol/load-report.ts';
import { partitionName } from './call-leaders.ts';
import type { Client } from './client.ts';
import { throwIfError } from './errors.ts';
import { sleep } from './timers.ts';

/** Bytes and requests are per second. Idle partitions and clients are omitted. */
export interface LoadRates extends Traffic {
  /** Shard utilization, from 0 to 1. */
  readonly busy: number;
  readonly requests: number;
  readonly connections: number;
  readonly shards: readonly ShardRates[];
  /** Handoffs of partitions between shards since the start of the broker. */
  readonly handoffs: number;
  readonly partitions: readonly PartitionTraffic[];
  readonly clients: readonly ClientTraffic[];
  readonly groups: readonly GroupTotals[];
}

export interface ShardRates {
  readonly shard: number;
  readonly busy: number;
  readonly requests: number;
  readonly connections: number;
}

/** Reads a broker's counters. Returns null for Apache Kafka. Throws KafkaError or NoResponse. */
export async function readLoad(
  client: Client,
  node: number,
  { withGroups = false, timeoutMs }: { readonly withGroups?: boolean; readonly timeoutMs?: number } = {},
): Promise<BrokerLoad | null> {
  const request = { topics: [], describeLoad: { includeGroups: withGroups } };
  const response = await client.call(apiKey.DescribeLogDirs, request, { node, ...(timeoutMs && { timeoutMs }) });
  throwIfError(response.errorCode, `the load of broker ${node}`);
  return response.load ?? null;
}

/** Samples the brokers twice, `overMs` apart. Null for a broker that does not report load. */
export async function measureLoad(
  client: Client,
  nodes: readonly number[],
  overMs: number,
): Promise<Map<number, LoadRates | null>> {
  const readAll = () => Promise.all(nodes.map((node) => readLoad(client, node)));
  const before = await readAll();
  await sleep(overMs);
  const after = await readAll();
  return new Map(nodes.map((node, at) => [node, before[at] && after[at] ? loadRates(before[at], after[at]) : null]));
}

/** The rates between two readings of one broker. */
export function loadRates(before: BrokerLoad, after: BrokerLoad): LoadRates {
  const shards = after.shards.flatMap((shard, at) =>
    shard === null ? [] : [{ shard: at, ...shardRates(before.shards[at], shard) }],
  );
  const sum = (key: 'busy' | 'requests' | 'connections'): number => shards.reduce((all, one) => all + one[key], 0);
  const clients = addUp(
    shards.flatMap((shard) => shard.clients),
    clientKey,
  );
  return {
    busy: Math.min(1, sum('busy') / Math.max(1, shards.length)),
    requests: sum('requests'),
    connections: sum('connections'),
    shards: shards.map(({ shard, busy, requests, connections }) => ({ shard, busy, requests, connections })),
    handoffs: after.handoffs ?? 0,
    bytesIn: clients.reduce((all, { bytesIn }) => all + bytesIn, 0),
    bytesOut: clients.reduce((all, { bytesOut }) => all + bytesOut, 0),
    partitions: addUp(
      shards.flatMap((shard) => shard.partitions),
      partitionName,
    ),
    clients,
    groups: shards.flatMap((shard) => shard.groups),
  };
}

export function clientKey({ user, clientId, host }: ClientTraffic): string {
  return JSON.stringify([user, clientId, host]);
}

type Counts = Traffic & { readonly requests?: number };

/** Sums the items that have the same key. */
export function addUp<Item extends Counts>(items: readonly Item[], keyOf: (item: Item) => string): Item[] {
  return [...Map.groupBy(items, keyOf).values()].map((same) =>
    same.reduce((sum, item) => combine(sum, item, (a, b) => a + b)),
  );
}

function combine<Item extends Counts>(
  item: Item,
  other: Counts | undefined,
  of: (a: number, b: number) => number,
): Item {
  return {
    ...item,
    bytesIn: of(item.bytesIn, other?.bytesIn ?? 0),
    bytesOut: of(item.bytesOut, other?.bytesOut ?? 0),
    ...(item.requests !== undefined && { requests: of(item.requests, other?.requests ?? 0) }),
  };
}

/** If a shard's counters were reset by a restart or pause, only the time since the reset is used. */
function shardRates(earlier: ShardLoad | null | undefined, now: ShardLoad) {
  const before = earlier?.sinceMs === now.sinceMs ? earlier : undefined;
  const seconds = (now.atMs - (before?.atMs ?? now.sinceMs)) / 1000;
  const rate = (count: number, countBefore = 0): number =>
    seconds > 0 ? Math.max(0, count - countBefore) / seconds : 0;
  const rates = <Item extends Counts>(items: readonly Item[], old: readonly Item[], keyOf: (item: Item) => string) => {
    const known = new Map(old.map((item) => [keyOf(item), item]));
    const all = items.map((item) => combine(item, known.get(keyOf(item)), rate));
    return all.filter(({ bytesIn, bytesOut, requests = 0 }) => bytesIn + bytesOut + requests > 0);
  };
  return {
    busy: rate(now.busyMs, before?.busyMs) / 1000,
    requests: rate(now.requests, before?.requests),
    connections: now.connections,
    partitions: rates(now.partitions, before?.partitions ?? [], partitionName),
    clients: rates(now.clients, before?.clients ?? [], clientKey),
    groups: now.groups,
  };
}

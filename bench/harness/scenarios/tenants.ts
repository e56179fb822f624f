/** The tenants of `millrace bench neighbours`. */

import pMap from 'p-map';
import { allOrError, byTopic } from '#client/call-leaders.ts';
import { KnownCluster } from '#client/cluster.ts';
import { listOffsets } from '#client/list-offsets.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { encodeListOffsetsRequest } from '#engine/protocol/generated/list-offsets-request.js';
import { encodeMetadataRequest } from '#engine/protocol/generated/metadata-request.js';
import { batchNextOffset } from '#engine/protocol/records/batch-view.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { evictTopic } from '../cluster/page-cache.ts';
import type { TenantName } from '../flags.ts';
import { initProducerId } from '../load/producer.ts';
import type { TenantClient, TenantRound } from './tenant-client.ts';

export interface TenantLoad {
  /** In the unit of the tenant's rate. The default is 1. */
  readonly amountPerOperation?: number;
  operation(number: number): Promise<unknown>;
  /** Runs after the round. */
  finish?(): Promise<void>;
}

export interface Tenant {
  readonly title: string;
  /** The name of its rate in the results. */
  readonly figure: string;
  readonly rate: number;
  /** The maximum number of concurrent operations. */
  readonly concurrency: number;
  /** Multiplies the round duration for this tenant. */
  readonly roundFactor?: number;
  /** Runs before each round. */
  prepare(client: TenantClient, round: TenantRound): Promise<TenantLoad>;
}

const largeBatches = { batchBytes: 500_000 };
const eagerCompaction = { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0.01' };

async function bulk(client: TenantClient, round: TenantRound): Promise<TenantLoad> {
  const batch = await client.prepare(round, largeBatches, 1e6 * round.amount);
  return {
    amountPerOperation: batch.bytes.length / 1e6,
    operation: (number) => client.write(client.partitionOf(number), batch),
    // Otherwise the kernel would write these records back during the other cluster's round.
    finish: () => client.topics.delete(),
  };
}

async function coldReads(client: TenantClient, round: TenantRound): Promise<TenantLoad> {
  const batch = await client.prepare(round, largeBatches, 1e6 * round.amount);
  const count = Math.ceil((1e6 * round.amount) / batch.bytes.length);
  await pMap(
    Array(count).keys(),
    async (number) => {
      round.context.signal.throwIfAborted();
      await client.write(client.partitionOf(number), batch);
    },
    { concurrency: 6 },
  );
  const obstacle = await evictTopic(client.target.local, client.partitionOf(0).topic);
  if (obstacle !== null)
    client.warnings.add(`the old records were probably still in the page cache, because ${obstacle}.`);
  return {
    amountPerOperation: batch.bytes.length / 1e6,
    operation: (number) => {
      const partition = client.partitionOf(number);
      return client.read(
        partition,
        partition.startOffset + batch.records * Math.floor(number / client.topics.partitions.length),
      );
    },
    finish: () => client.topics.delete(),
  };
}

async function reconnects({ cluster, settings, target, warnings }: TenantClient): Promise<TenantLoad> {
  if (settings.tls === undefined) warnings.add('the connections did not use TLS.');
  return {
    async operation(number) {
      await using connections = cluster.openConnections();
      await connections.to(await cluster.addressOf(target.brokers[number % target.brokers.length]));
    },
  };
}

async function metadata(client: TenantClient, round: TenantRound): Promise<TenantLoad> {
  await client.prepare(round, { topics: Math.ceil(20 * Math.min(1, round.intensity)), partitions: 50, replicas: 1 }, 0);
  return {
    async operation() {
      const broker = await client.cluster.anyNode();
      const version = broker.versionOf(apiKey.Metadata);
      const writer = new Writer();
      encodeMetadataRequest(writer, { topics: null }, version);
      // Decoding the response would take more CPU time than the broker needs for it.
      await broker.connection.exchange(apiKey.Metadata, version, writer.toBytes());
    },
  };
}

async function endOffsets(client: TenantClient, round: TenantRound): Promise<TenantLoad> {
  const { cluster, topics } = client;
  await client.prepare(round, { topics: Math.ceil(80 * Math.min(1, round.intensity)), partitions: 50, replicas: 1 }, 0);
  // The measured responses are not decoded, so this one proves that the requests succeed.
  const ends = topics.partitions.map(({ topic, partition }) => ({ topic, partition, at: 'latest' as const }));
  await allOrError(listOffsets(cluster, ends, 'read_uncommitted', true));
  const leaders = [...Map.groupBy(topics.partitions, ({ leader }) => leader)].map(async ([leader, led]) => {
    const broker = await cluster.connections.to(await cluster.addressOf(leader));
    const version = broker.versionOf(apiKey.ListOffsets);
    const request = {
      replicaId: -1,
      topics: [...byTopic(led)].map(([name, own]) => ({
        name,
        partitions: own.map(({ partition }) => ({ partitionIndex: partition, timestamp: -1n })),
      })),
    };
    const writer = new Writer();
    encodeListOffsetsRequest(writer, request, version);
    return () => broker.connection.exchange(apiKey.ListOffsets, version, writer.toBytes());
  });
  const senders = await Promise.all(leaders);
  return { operation: () => Promise.all(senders.map((send) => send())) };
}

async function shortLived(client: TenantClient, round: TenantRound): Promise<TenantLoad> {
  const batch = await client.prepare(round, { batchBytes: 0 }, 1100 * round.amount);
  return {
    async operation(number) {
      await using cluster = new KnownCluster(client.settings);
      await client.write(client.partitionOf(number), batch, cluster, {
        ...(await initProducerId(cluster)),
        sequence: 0,
      });
    },
  };
}

async function compaction(client: TenantClient, round: TenantRound): Promise<TenantLoad> {
  const shape = { recordBytes: 100, isKeyed: true, topicConfigs: eagerCompaction };
  const batch = await client.prepare(round, shape, 1e6 * round.amount);
  return {
    amountPerOperation: batch.bytes.length / 1e6,
    operation: (number) => client.write(client.partitionOf(number), batch),
    async finish() {
      // Every batch has the same keys, so compaction removes the first one.
      const partition = client.partitionOf(0);
      const nextOffset = batchNextOffset(await client.read(partition, partition.startOffset), 0);
      const warning = 'the log cleaner did not run. Raise --seconds above a quarter of log.cleaner.backoff.ms.';
      if (nextOffset > partition.startOffset + batch.records) client.warnings.delete(warning);
      else client.warnings.add(warning);
    },
  };
}

export const tenants: Readonly<Record<TenantName, Tenant>> = {
  bulk: { title: 'bulk producers', figure: 'tenant MB/s', rate: 50, concurrency: 12, prepare: bulk },
  'cold-reads': {
    title: 'a consumer of cold data',
    figure: 'tenant MB/s',
    rate: 50,
    concurrency: 3,
    prepare: coldReads,
  },
  reconnects: {
    title: 'a reconnect storm',
    figure: 'tenant connections/s',
    rate: 100,
    concurrency: 50,
    prepare: reconnects,
  },
  metadata: {
    title: 'Metadata requests for all topics',
    figure: 'tenant requests/s',
    rate: 200,
    concurrency: 12,
    prepare: metadata,
  },
  'list-offsets': {
    title: 'ListOffsets requests for many partitions',
    figure: 'tenant requests/s',
    rate: 20,
    concurrency: 4,
    prepare: endOffsets,
  },
  'short-lived': {
    title: 'short-lived producers',
    figure: 'tenant producers/s',
    rate: 30,
    concurrency: 30,
    prepare: shortLived,
  },
  // By default the log cleaner looks for work every 15 seconds.
  compaction: {
    title: 'compaction',
    figure: 'tenant MB/s',
    rate: 5,
    concurrency: 6,
    roundFactor: 4,
    prepare: compaction,
  },
};

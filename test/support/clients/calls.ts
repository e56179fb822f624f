/** Common requests for tests, sent either through a `NodeClient` or over a one-off connection. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode as errorCodes } from '#engine/protocol/errors.ts';
import type { AlterReplicaLogDirsResponse } from '#engine/protocol/generated/alter-replica-log-dirs-response.js';
import type { CreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import type { DeleteRecordsResponse } from '#engine/protocol/generated/delete-records-response.js';
import type { DeleteTopicsResponse } from '#engine/protocol/generated/delete-topics-response.js';
import type { DescribeLogDirsResponse } from '#engine/protocol/generated/describe-log-dirs-response.js';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import type { IncrementalAlterConfigsResponse } from '#engine/protocol/generated/incremental-alter-configs-response.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { ListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { PartitionProduceResponse, ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { waitTimeoutMs } from '../nodes/until.ts';
import { testBatch } from '../worlds/log-fixture.ts';
import {
  type FetchOptions,
  fetchMessage,
  type PartitionBatch,
  produceMessage,
  recordsIn,
  versions,
} from './messages.ts';
import { type ReadRecord, readPartition } from './read-partition.ts';
import { TestConnection } from './test-connection.ts';

type Configs = Readonly<Record<string, string>>;

export interface TopicOptions {
  readonly configs?: Configs;
  /** The replication factor or an explicit assignment. Defaults to one replica. */
  readonly replicas?: number | readonly (readonly number[])[];
}

function newTopic(name: string, partitions: number, { configs = {}, replicas = 1 }: TopicOptions): object {
  const isPlaced = typeof replicas !== 'number';
  return {
    name,
    numPartitions: isPlaced ? -1 : partitions,
    replicationFactor: isPlaced ? -1 : replicas,
    assignments: isPlaced ? replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })) : [],
    configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
  };
}

export async function produce(
  client: TestConnection,
  batches: readonly PartitionBatch[],
  acks = -1,
): Promise<ProduceResponse> {
  return client.call<ProduceResponse>(apiKey.Produce, versions.produce, produceMessage(batches, acks));
}

export function fetch(
  client: TestConnection,
  topic: string,
  offsets: ReadonlyMap<number, number>,
  options: FetchOptions = {},
): Promise<FetchResponse> {
  return client.call<FetchResponse>(apiKey.Fetch, versions.fetch, fetchMessage(topic, offsets, options));
}

export class NodeClient {
  readonly wire: TestConnection;

  /** The caller must close the connection. */
  constructor(wire: TestConnection) {
    this.wire = wire;
  }

  /** Connects, and disconnects when the test is over. */
  static async connect(port: number, t: { after(run: () => void): void }): Promise<NodeClient> {
    const wire = await TestConnection.connect(port);
    t.after(() => wire.close());
    return new NodeClient(wire);
  }

  async createTopic(name: string, partitions = 1, options: TopicOptions = {}): Promise<void> {
    const code = await this.requestTopic(name, partitions, options);
    assert.equal(code, errorCodes.NONE, `${name} is made`);
  }

  /** Returns the error code. */
  async requestTopic(name: string, partitions = 1, options: TopicOptions = {}, timeoutMs = 100_000): Promise<number> {
    return (await this.requestTopics([newTopic(name, partitions, options)], timeoutMs))[0];
  }

  async requestTopics(topics: readonly object[], timeoutMs = 100_000): Promise<number[]> {
    const request = { topics, timeoutMs, validateOnly: false };
    const response = await this.wire.call<CreateTopicsResponse>(apiKey.CreateTopics, versions.createTopics, request);
    return response.topics.map(({ errorCode }) => errorCode);
  }

  async deleteTopics(names: readonly string[]): Promise<number[]> {
    const topics = names.map((name) => ({ name }));
    const request = { topics, timeoutMs: 30_000 };
    const response = await this.wire.call<DeleteTopicsResponse>(apiKey.DeleteTopics, 6, request);
    return response.responses.map(({ errorCode }) => errorCode);
  }

  /** Produces either a prebuilt batch, or one of `count` records with `valueBytes` each. */
  async produce(
    topic: string,
    partition = 0,
    batch: Uint8Array | { readonly count?: number; readonly valueBytes?: number } = {},
    acks = -1,
  ): Promise<PartitionProduceResponse> {
    const records = batch instanceof Uint8Array ? batch : testBatch({ ...batch, timestampMs: Date.now() });
    const response = await produce(this.wire, [{ topic, partition, records }], acks);
    return response.responses[0].partitionResponses[0];
  }

  read(topic: string, partition = 0, offset = 0): Promise<ReadRecord[]> {
    return readPartition(this.wire, topic, partition, offset);
  }

  /** Error code of a fetch at `offset`. */
  async fetchError(topic: string, partition: number, offset = 0): Promise<number> {
    const response = await fetch(this.wire, topic, new Map([[partition, offset]]), { maxWaitMs: 0, minBytes: 0 });
    return response.responses[0].partitions[0].errorCode;
  }

  /** Returns the metadata of the cluster and of the named topics. */
  metadata(...names: readonly string[]): Promise<MetadataResponse> {
    const topics = names.map((name) => ({ name }));
    return this.wire.call<MetadataResponse>(apiKey.Metadata, 12, { topics, allowAutoTopicCreation: false });
  }

  /** Returns -1 if the partition has no leader. */
  async leader(name: string, partition: number): Promise<number> {
    const response = await this.metadata(name);
    return response.topics[0].partitions.find(({ partitionIndex }) => partitionIndex === partition)!.leaderId;
  }

  /** A `timestamp` of -2 requests the log start offset, and -1 the end offset. */
  async offset(topic: string, partition: number, timestamp: number): Promise<number> {
    const partitions = [{ partitionIndex: partition, currentLeaderEpoch: -1, timestamp: BigInt(timestamp) }];
    const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: topic, partitions }] };
    const response = await this.wire.call<ListOffsetsResponse>(apiKey.ListOffsets, 7, request);
    const { errorCode, offset } = response.topics[0].partitions[0];
    assert.equal(errorCode, errorCodes.NONE, `ListOffsets of ${topic}-${partition}`);
    return Number(offset);
  }

  async deleteRecords(topic: string, partition: number, before: number): Promise<{ code: number; low: number }> {
    const partitions = [{ partitionIndex: partition, offset: BigInt(before) }];
    const request = { topics: [{ name: topic, partitions }], timeoutMs: 30_000 };
    const response = await this.wire.call<DeleteRecordsResponse>(apiKey.DeleteRecords, 2, request);
    const { errorCode, lowWatermark } = response.topics[0].partitions[0];
    return { code: errorCode, low: Number(lowWatermark) };
  }

  configure(topic: string, configs: Configs): Promise<number> {
    return this.alterConfigs(2, topic, configs);
  }

  /** `broker` is a broker ID. If it is omitted, the config applies to all brokers. */
  setBrokerConfig(name: string, value: string, broker = ''): Promise<number> {
    return this.alterConfigs(4, broker, { [name]: value });
  }

  private async alterConfigs(resourceType: number, resourceName: string, configs: Configs): Promise<number> {
    const changes = Object.entries(configs).map(([name, value]) => ({ name, configOperation: 0, value }));
    const request = { resources: [{ resourceType, resourceName, configs: changes }], validateOnly: false };
    const response = await this.wire.call<IncrementalAlterConfigsResponse>(apiKey.IncrementalAlterConfigs, 1, request);
    return response.responses[0].errorCode;
  }

  /** Error codes by partition. */
  async moveLogs(path: string, topic: string, partitions: readonly number[]): Promise<number[]> {
    const dirs = [{ path, topics: [{ name: topic, partitions }] }];
    const response = await this.wire.call<AlterReplicaLogDirsResponse>(apiKey.AlterReplicaLogDirs, 2, { dirs });
    const found = response.results.flatMap((result) => result.partitions);
    return partitions.map((index) => found.find(({ partitionIndex }) => partitionIndex === index)!.errorCode);
  }

  /** Returns the log directories of a partition's current and future replicas. */
  async placeOf(topic: string, partition: number): Promise<{ current: string | null; future: string | null }> {
    const place: { current: string | null; future: string | null } = { current: null, future: null };
    for (const { logDir, topics } of await this.logDirs()) {
      for (const { name, partitions } of topics) {
        const found = name === topic ? partitions.filter(({ partitionIndex }) => partitionIndex === partition) : [];
        for (const { isFutureKey } of found) place[isFutureKey ? 'future' : 'current'] = logDir;
      }
    }
    return place;
  }

  async logDirs(): Promise<DescribeLogDirsResponse['results']> {
    const response = await this.wire.call<DescribeLogDirsResponse>(apiKey.DescribeLogDirs, 5, { topics: null });
    return response.results;
  }
}

async function withClient<T>(port: number, ask: (client: NodeClient) => Promise<T>): Promise<T> {
  const wire = await TestConnection.connect(port);
  try {
    return await ask(new NodeClient(wire));
  } finally {
    wire.close();
  }
}

export function createTopic(port: number, name: string, partitions = 1, options: TopicOptions = {}): Promise<void> {
  return withClient(port, (client) => client.createTopic(name, partitions, options));
}

/** Returns the error code. */
export function requestTopic(port: number, name: string, partitions = 1, options: TopicOptions = {}): Promise<number> {
  return withClient(port, (client) => client.requestTopic(name, partitions, options));
}

/**
 * Requests a topic and returns whether it now exists, for use with `eventually`. An earlier attempt that timed out may
 * have created it.
 */
export async function tryCreateTopic(
  port: number,
  name: string,
  partitions = 1,
  options: TopicOptions = {},
): Promise<boolean> {
  const code = await withClient(port, (client) => client.requestTopic(name, partitions, options, 5000));
  return code === errorCodes.NONE || code === errorCodes.TOPIC_ALREADY_EXISTS;
}

export function metadata(port: number, ...names: readonly string[]): Promise<MetadataResponse> {
  return withClient(port, (client) => client.metadata(...names));
}

/** Topics that the broker at `port` knows. */
export async function listTopics(port: number): Promise<string[]> {
  const { topics } = await withClient(port, ({ wire }) =>
    wire.call<MetadataResponse>(apiKey.Metadata, 12, { topics: null }),
  );
  return topics.map(({ name }) => name ?? '');
}

/** Reads all values of a partition in log order, and checks that the offsets are contiguous. */
export async function readAll(port: number, topic: string, partition: number): Promise<Buffer[]> {
  return withClient(port, async ({ wire }) => {
    const values: Buffer[] = [];
    const deadline = performance.now() + waitTimeoutMs;
    for (;;) {
      const response = await fetch(wire, topic, new Map([[partition, values.length]]), { maxWaitMs: 0 });
      const found = response.responses[0].partitions[0];
      if (found.errorCode !== 0) {
        if (performance.now() > deadline) throw new Error(`fetching ends in error ${found.errorCode}`);
        await sleep(50);
        continue;
      }
      const before = values.length;
      for (const { offset, value } of recordsIn(found.records ?? new Uint8Array(0))) {
        if (offset < values.length) continue;
        if (offset > values.length) throw new Error(`offset ${values.length} is missing, ${offset} follows`);
        values.push(value);
      }
      if (values.length === before && BigInt(values.length) >= found.highWatermark) return values;
    }
  });
}

export function newProducerId(port: number): Promise<{ producerId: bigint; producerEpoch: number }> {
  const request = { transactionalId: null, transactionTimeoutMs: 60_000, producerId: -1n, producerEpoch: -1 };
  return withClient(port, async ({ wire }) => {
    for (;;) {
      const response = await wire.call<InitProducerIdResponse>(apiKey.InitProducerId, versions.initProducerId, request);
      const { errorCode, producerId, producerEpoch } = response;
      if (errorCode === errorCodes.NONE) return { producerId, producerEpoch };
      await sleep(20);
    }
  });
}

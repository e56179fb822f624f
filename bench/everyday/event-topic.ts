/** Topics with keyed JSON events. */

import pMap from 'p-map';
import { alterConfigs } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { resourceType } from '#client/describe-configs.ts';
import { throwIfError } from '#client/errors.ts';
import { withRetries } from '#client/with-retries.ts';
import { compressionCodec } from '#engine/base/codec.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { valueFor } from '../harness/load/payloads.ts';
import { topicPrefix } from './deployments.ts';

export type EventCodec = keyof typeof compressionCodec;
type Configs = Readonly<Record<string, string>>;

/** All partitions start on this node. */
export const firstNode = 1;
/** Later versions of Produce and Fetch name topics by their IDs. */
export const byName = { node: firstNode, newestVersion: 12 };

const events = Array.from({ length: 4096 }, (_, seed) => valueFor({ randomShare: null, isJson: true }, 330, seed));
let topicCount = 0;
let eventCount = 0;

export const randomBelow = (limit: number): number => Math.floor(Math.random() * limit);

export function eventBatch(
  codec: EventCodec,
  count: number,
  keyCount = 1e6,
  timestampMs = Date.now(),
): Promise<Uint8Array> {
  const builder = new BatchBuilder();
  for (let index = 0; index < count; index++)
    builder.append(timestampMs, Buffer.from(`user-${randomBelow(keyCount)}`), events[eventCount++ % events.length]);
  return builder.buildCompressed(checksum, compression, compressionCodec[codec]);
}

export function configureTopic(admin: Client, name: string, configs: Configs): Promise<void> {
  return alterConfigs(admin, { type: resourceType.topic, name }, { set: new Map(Object.entries(configs)) });
}

export class EventTopic implements AsyncDisposable {
  readonly name = `${topicPrefix}-${topicCount++}`;
  readonly partitions: readonly TopicPartition[];
  private readonly admin: Client;

  private constructor(admin: Client, partitionCount: number) {
    this.admin = admin;
    this.partitions = Array.from({ length: partitionCount }, (_, partition) => ({ topic: this.name, partition }));
  }

  static async create(admin: Client, partitionCount: number, configs: Configs = {}): Promise<EventTopic> {
    const made = new EventTopic(admin, partitionCount);
    const topic = {
      name: made.name,
      numPartitions: -1,
      replicationFactor: -1,
      assignments: made.partitions.map(({ partition }) => ({ partitionIndex: partition, brokerIds: [firstNode] })),
      configs: Object.entries({ 'min.insync.replicas': '1', ...configs }).map(([name, value]) => ({ name, value })),
    };
    const { topics } = await admin.call(
      apiKey.CreateTopics,
      { topics: [topic], timeoutMs: 30_000 },
      { controller: true },
    );
    throwIfError(topics[0].errorCode, `topic ${made.name}`, topics[0].errorMessage);
    await withRetries(() => made.offsets('latest'));
    return made;
  }

  async offsets(at: 'earliest' | 'latest'): Promise<number[]> {
    const found = await this.admin.admin.offsets(this.partitions.map((each) => ({ ...each, at })));
    return found.map(({ offset }) => offset);
  }

  /** Sends one request, in which the partitions get the batches in turn. */
  async produce(batches: readonly Uint8Array[], client = this.admin): Promise<void> {
    const partitionData = this.partitions.map((_, index) => ({ index, records: batches[index % batches.length] }));
    const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name: this.name, partitionData }] };
    const { responses } = await client.call(apiKey.Produce, request, byName);
    for (const each of responses[0].partitionResponses) throwIfError(each.errorCode, this.name, each.errorMessage);
  }

  /** Appends every batch to every partition. */
  async fill(batches: readonly Uint8Array[]): Promise<void> {
    await pMap(batches, (batch) => this.produce([batch]), { concurrency: 16 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.admin.admin.deleteTopic(this.name);
  }
}

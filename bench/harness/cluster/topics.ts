/** The topics of a run. No others are ever written to or deleted. */

import { randomBytes } from 'node:crypto';
import type { Client } from '#client/client.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { deleteGroup } from '#client/groups.ts';
import { withRetries } from '#client/with-retries.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { LoadPartition } from '../load/workload.ts';

const requestTimeoutMs = 25_000;
const partitionsOpenedAtOnce = 1000;
const topicsPerDeletion = 20;
const deletionTimeoutMs = 60_000;

/** The consumers identify batches by their checksums, so the brokers must store them as they were sent. */
export const fixedConfigs = { 'compression.type': 'producer', 'message.timestamp.type': 'CreateTime' };

export interface TopicSpec {
  readonly name: string;
  readonly partitions: number;
  /** The replication factor, or a function that returns the brokers of a partition with the leader first. */
  readonly replicas: number | ((partition: number) => readonly number[]);
  readonly configs: Readonly<Record<string, string>>;
}

export class RunTopics {
  /** The prefix of every name in this run. */
  readonly prefix: string;
  /** The consumer groups that have read these topics. */
  readonly groups = new Set<string>();
  private readonly client: Client;
  private readonly existing = new Set<string>();
  private nameCount = 0;

  constructor(client: Client, prefix: string) {
    this.client = client;
    this.prefix = `${prefix}-${randomBytes(4).toString('hex')}-`;
  }

  newName(): string {
    return `${this.prefix}${this.nameCount++}`;
  }

  /** Throws KafkaError or NoResponse. */
  async create(specs: readonly TopicSpec[], signal: AbortSignal, node?: number): Promise<void> {
    // A topic may be created although its response is lost.
    for (const { name } of specs) this.existing.add(name);
    const request = { topics: specs.map(creatable), timeoutMs: requestTimeoutMs };
    const target = node === undefined ? ({ controller: true } as const) : { node };
    const create = async (isRetry: boolean): Promise<void> => {
      const { topics } = await this.client.call(apiKey.CreateTopics, request, target);
      for (const { name, errorCode: code } of topics) {
        if (code === errorCode.TOPIC_AUTHORIZATION_FAILED) this.existing.delete(name);
      }
      for (const { name, errorCode: code, errorMessage } of topics) {
        if (!isRetry || code !== errorCode.TOPIC_ALREADY_EXISTS) throwIfError(code, `topic ${name}`, errorMessage);
      }
    };
    await withRetries(create, { signal });
  }

  /** Writes a record to each partition, so that a round does not measure how replicas open their logs. */
  async open(names: readonly string[], signal: AbortSignal): Promise<LoadPartition[]> {
    const { admin } = this.client;
    const describe = () => withRetries(() => Promise.all(names.map((name) => admin.topic(name))), { signal });
    const all = (await describe()).flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition }) => ({ topic, partition })),
    );
    await using producer = this.client.producer({ isIdempotent: false });
    // A compacted topic needs a key, and a busy broker may not know a new topic yet.
    const write = (to: (typeof all)[number]) =>
      withRetries(() => producer.send({ ...to, key: 'first', value: '' }), { signal });
    const written = [];
    for (const chunk of chunksOf(all, partitionsOpenedAtOnce)) {
      signal.throwIfAborted();
      written.push(...(await Promise.all(chunk.map(write))));
    }
    const topics = new Map((await describe()).map((topic) => [topic.name, topic]));
    return written.map(({ topic, partition, offset }) => {
      const { id: topicId, partitions } = topics.get(topic)!;
      return { topic, topicId, partition, leader: partitions[partition].leader, startOffset: offset + 1 };
    });
  }

  /** Deletes all topics and groups that exist now. Throws KafkaError or NoResponse. */
  async deleteAll(): Promise<void> {
    await this.delete([...this.existing]);
    // A group that cannot be deleted has lost its offsets with its topic, so its coordinator soon expires it.
    for (const group of this.groups) {
      await deleteGroup(this.client, group).catch((error: unknown) => {
        if (!(error instanceof KafkaError)) throw error;
      });
    }
    this.groups.clear();
  }

  /** Throws KafkaError or NoResponse. */
  async delete(all: readonly string[]): Promise<void> {
    for (const names of chunksOf(all, topicsPerDeletion)) {
      await withRetries(() => this.requestDeletion(names), { timeoutMs: deletionTimeoutMs });
      for (const name of names) this.existing.delete(name);
    }
  }

  /** Creates and deletes one partition, so that a run that could not clean up fails before it creates more. */
  async probe(replicas: number, signal: AbortSignal): Promise<void> {
    const name = `${this.prefix}probe`;
    await this.create([{ name, partitions: 1, replicas, configs: {} }], signal);
    await this.delete([name]);
  }

  private async requestDeletion(names: readonly string[]): Promise<void> {
    const request = { topics: names.map((name) => ({ name })), timeoutMs: requestTimeoutMs };
    const { responses } = await this.client.call(apiKey.DeleteTopics, request, { controller: true });
    for (const { name, errorCode: code, errorMessage } of responses) {
      if (code !== errorCode.UNKNOWN_TOPIC_OR_PARTITION) throwIfError(code, `deleting topic ${name}`, errorMessage);
    }
  }
}

function creatable({ name, partitions, replicas, configs }: TopicSpec) {
  const entries = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
  if (typeof replicas === 'number') {
    return { name, numPartitions: partitions, replicationFactor: replicas, configs: entries };
  }
  const assignments = Array.from({ length: partitions }, (_, partitionIndex) => {
    return { partitionIndex, brokerIds: [...replicas(partitionIndex)] };
  });
  return { name, numPartitions: -1, replicationFactor: -1, assignments, configs: entries };
}

export function chunksOf<T>(items: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, at) => items.slice(at * size, (at + 1) * size));
}

/** Reads the cluster's state over the Kafka protocol. All calls throw KafkaError or NoResponse. */

import { byTopic, isError, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { resourceType } from '#client/describe-configs.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { type BalancedBroker, type ReplicaPlacement, sumOf } from './model.ts';

/** A short timeout, because the broker may have just failed. */
export const askTimeoutMs = 15_000;
const topicsPerRequest = 1000;
/** Moves leave this part of each disk free. */
const reservedPart = 0.05;

export interface RegisteredBroker {
  readonly id: number;
  readonly host: string;
  readonly rack: string | null;
  readonly isUp: boolean;
}

export interface ClusterSurvey {
  readonly clusterId: string;
  /** Sorted by ID, including fenced brokers. */
  readonly brokers: readonly RegisteredBroker[];
  /** By `topic-partition`. */
  readonly partitions: ReadonlyMap<string, ReplicaPlacement>;
}

/** Sticks to one broker while it responds, because another may lag and show a finished move as pending. */
export class Surveyor {
  private readonly client: Client;
  private node: number | undefined;

  constructor(client: Client) {
    this.client = client;
  }

  async survey(): Promise<ClusterSurvey> {
    const known = (await this.client.admin.nodes()).sort((a, b) => a - b);
    const others = known.filter((id) => id !== this.node);
    const candidates = others.length < known.length ? [this.node!, ...others] : others;
    for (const node of candidates.slice(0, -1)) {
      try {
        return await this.fetchSurvey(node);
      } catch (error) {
        // The next broker is asked instead.
        if (!isError(error)) throw error;
      }
    }
    return this.fetchSurvey(candidates.at(-1));
  }

  private async fetchSurvey(node: number | undefined): Promise<ClusterSurvey> {
    const options = { ...(node !== undefined && { node }), timeoutMs: askTimeoutMs };
    const cluster = await this.client.call(apiKey.DescribeCluster, { includeFencedBrokers: true }, options);
    throwIfError(cluster.errorCode, 'DescribeCluster', cluster.errorMessage);
    const metadata = await this.client.call(apiKey.Metadata, { topics: null }, options);
    throwIfError(metadata.errorCode, 'Metadata');
    const partitions = new Map<string, ReplicaPlacement>();
    for (const { name, partitions: own } of metadata.topics) {
      for (const { partitionIndex: partition, leaderId: leader, replicaNodes: replicas, isrNodes: inSync } of own) {
        const placement = { topic: name!, partition, leader, replicas, inSync };
        partitions.set(partitionName(placement), placement);
      }
    }
    const brokers = cluster.brokers.map(({ brokerId: id, host, rack, isFenced }) => ({
      id,
      host,
      rack,
      isUp: !isFenced,
    }));
    this.node = node;
    return { clusterId: cluster.clusterId, brokers: brokers.sort((a, b) => a.id - b.id), partitions };
  }
}

export function topicsOf({ partitions }: ClusterSurvey): string[] {
  return [...new Set(partitions.values().map(({ topic }) => topic))];
}

/** Values by topic and key. Topics that were deleted meanwhile are left out. */
export async function readTopicSettings(
  client: Client,
  topics: readonly string[],
  configurationKeys: string[],
): Promise<Map<string, Map<string, string>>> {
  const found = new Map<string, Map<string, string>>();
  for (let start = 0; start < topics.length; start += topicsPerRequest) {
    const resources = topics
      .slice(start, start + topicsPerRequest)
      .map((resourceName) => ({ resourceType: resourceType.topic, resourceName, configurationKeys }));
    for (const each of (await client.call(apiKey.DescribeConfigs, { resources })).results) {
      if (each.errorCode === errorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;
      throwIfError(each.errorCode, `configs of ${each.resourceName}`, each.errorMessage);
      found.set(each.resourceName, new Map(each.configs.map(({ name, value }) => [name, value ?? ''])));
    }
  }
  return found;
}

/** `min.insync.replicas` of a partition's topic. */
export async function readMinIsr(
  client: Client,
  survey: ClusterSurvey,
): Promise<(partition: { readonly topic: string }) => number> {
  const key = 'min.insync.replicas';
  const settings = await readTopicSettings(client, topicsOf(survey), [key]);
  return ({ topic }) => Number(settings.get(topic)?.get(key) ?? 1);
}

export interface BrokerDisks extends Pick<BalancedBroker, 'isCordoned' | 'capacityBytes' | 'roomBytes'> {
  /** By `topic-partition`. */
  readonly sizeBytes: ReadonlyMap<string, number>;
}

/** @param partitions null for all. */
export async function readDisks(
  client: Client,
  node: number,
  partitions: readonly TopicPartition[] | null,
): Promise<BrokerDisks> {
  const topics =
    partitions &&
    [...byTopic(partitions)].map(([topic, own]) => ({ topic, partitions: own.map(({ partition }) => partition) }));
  const options = { node, ...(partitions !== null && { timeoutMs: askTimeoutMs }) };
  const response = await client.call(apiKey.DescribeLogDirs, { topics }, options);
  throwIfError(response.errorCode, `log directories of broker ${node}`);
  const online = response.results.filter((each) => each.errorCode === errorCode.NONE);
  const sizeBytes = new Map<string, number>();
  for (const { name: topic, partitions: own } of online.flatMap((each) => each.topics)) {
    for (const { partitionIndex: partition, partitionSize, isFutureKey } of own) {
      if (!isFutureKey) sizeBytes.set(partitionName({ topic, partition }), Number(partitionSize));
    }
  }
  const open = online.filter(({ isCordoned }) => !isCordoned);
  const tellsSpace = online.every(({ totalBytes }) => totalBytes > 0n);
  const room = sumOf(open, (each) => Math.max(0, Number(each.usableBytes) - reservedPart * Number(each.totalBytes)));
  return {
    sizeBytes,
    isCordoned: open.length === 0,
    capacityBytes: tellsSpace ? sumOf(open, ({ totalBytes }) => Number(totalBytes)) : null,
    roomBytes: tellsSpace ? room : Infinity,
  };
}

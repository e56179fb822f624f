/** The metadata and configs of topics, in either cluster. An error about one topic does not hide the others. */
import type { Client } from '#client/client.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { DescribedValue } from '../../common/copied-configs.ts';

export interface ListedTopic {
  readonly name: string;
  /** If this is not NONE, only the name is known. */
  readonly errorCode: number;
  /** Null before Kafka 2.8. */
  readonly id: string | null;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  /** 0 if the cluster does not report epochs. */
  readonly maxLeaderEpoch: number;
  readonly hasOfflinePartitions: boolean;
  /** Every partition has replicas out of sync, so a reassignment may have raised `replicationFactor`. */
  readonly mayBeMoving: boolean;
}

export interface ListedCluster {
  readonly clusterId: string | null;
  /** The IDs of the live brokers, in ascending order. */
  readonly brokerIds: readonly number[];
  readonly topics: ReadonlyMap<string, ListedTopic>;
}

/** Responses take about 2 KB per topic, and altering this many topics' configs stays below the controller's limit. */
export const resourcesPerRequest = 200;

/** Each task begins with Metadata, so an unreachable source is reported after this time. */
const metadataTimeoutMs = 12_000;

/** Null lists all topics that the client may see. Throws KafkaError or NoResponse. */
export async function listTopics(client: Client, names: readonly string[] | null): Promise<ListedCluster> {
  const wanted = names?.map((name) => ({ name, topicId: zeroUuid })) ?? null;
  const response = await client.call(
    apiKey.Metadata,
    { topics: wanted, allowAutoTopicCreation: false },
    { timeoutMs: metadataTimeoutMs },
  );
  throwIfError(response.errorCode, 'Metadata');
  return {
    clusterId: response.clusterId,
    brokerIds: response.brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b),
    topics: new Map(response.topics.map(toListedTopic).map((topic) => [topic.name, topic])),
  };
}

function toListedTopic({ name, errorCode, topicId, partitions }: MetadataResponse['topics'][number]): ListedTopic {
  // A partition has additional replicas during a reassignment.
  const minReplicas = partitions.reduce((min, { replicaNodes }) => Math.min(min, replicaNodes.length), Infinity);
  return {
    name: name ?? '',
    errorCode,
    id: topicId === zeroUuid ? null : topicId,
    partitionCount: partitions.length,
    replicationFactor: Math.max(1, minReplicas),
    maxLeaderEpoch: partitions.reduce((max, { leaderEpoch }) => Math.max(max, leaderEpoch), 0),
    hasOfflinePartitions: partitions.some(({ leaderId }) => leaderId < 0),
    mayBeMoving: partitions.every(({ replicaNodes, isrNodes }) => isrNodes.length < replicaNodes.length),
  };
}

export type ConfigsOrError = readonly DescribedValue[] | KafkaError;

/** Returns a result for each name. Throws KafkaError or NoResponse. */
export async function describeEach(
  client: Client,
  resourceType: number,
  names: readonly string[],
  node?: number,
): Promise<Map<string, ConfigsOrError>> {
  if (names.length === 0) return new Map();
  const resources = names.map((resourceName) => ({ resourceType, resourceName, configurationKeys: null }));
  const { results } = await client.call(apiKey.DescribeConfigs, { resources }, node === undefined ? {} : { node });
  const byName = new Map(results.map((result) => [result.resourceName, result]));
  return new Map(
    names.map((name) => {
      const { errorCode = -1, errorMessage, configs = [] } = byName.get(name) ?? {};
      return [name, errorCode === 0 ? configs : new KafkaError(errorCode, `configs of ${name}`, errorMessage)];
    }),
  );
}

/** Null if the config is not set, or empty. */
export function configValue(configs: readonly DescribedValue[], key: string): string | null {
  return configs.find(({ name }) => name === key)?.value || null;
}

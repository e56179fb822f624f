/** A restore's queries and controller requests against the target cluster. */

import { randomUUID } from 'node:crypto';
import type { Client } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { throwIfError } from '#client/errors.ts';
import { readTierStatus } from '#client/tier-status.ts';
import { withRetries } from '#client/with-retries.ts';
import { restoreKey } from '#engine/base/restore.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { inChunks } from '../../common/in-chunks.ts';
import { restoringConfigs, whileRestoring } from './configs.ts';
import { checkBrokers } from './leader.ts';
import type { PlannedTopic } from './plan.ts';
import { readTopicDefaults } from './topic-defaults.ts';
import { restoreMarks } from './unfinished.ts';

export interface TargetCluster {
  readonly clusterId: string;
  readonly brokerCount: number;
  /** 1 if the controller does not report it. */
  readonly defaultReplicationFactor: number;
  /** The configs that a topic gets from the brokers, as far as they are known. */
  readonly topicDefaults: ReadonlyMap<string, string>;
  /** The bucket or directory of its tiered storage; null if it has none. */
  readonly tierAddress: string | null;
  /** Maps each non-internal topic to its `restoreKey` value, which is empty unless the topic is being restored. */
  readonly topics: ReadonlyMap<string, string>;
}

const requestWaitMs = 30_000;
const operation = { set: 0, remove: 1 } as const;

/** Throws CommandError if the cluster cannot accept a restore from this client. */
export async function describeTarget(client: Client): Promise<TargetCluster> {
  const nodes = await client.admin.nodes();
  await checkBrokers(client, nodes);
  const { clusterId } = await client.call(apiKey.Metadata, { topics: [] });
  const topics = await restoreMarks(client);
  const tier = await readTierStatus(client, nodes[0]!);
  return {
    clusterId: clusterId ?? '',
    brokerCount: nodes.length,
    defaultReplicationFactor: nodes.length === 1 ? 1 : await defaultReplicationFactor(client),
    topicDefaults: await readTopicDefaults(client, nodes),
    tierAddress: tier?.address ?? null,
    topics,
  };
}

/** The value is only informational, so a user who may not create the probe topic can still restore. */
async function defaultReplicationFactor(client: Client): Promise<number> {
  const topics = [{ name: randomUUID(), numPartitions: 1, replicationFactor: -1 }];
  const request = { topics, timeoutMs: requestWaitMs, validateOnly: true };
  const trial = (await client.call(apiKey.CreateTopics, request, { controller: true })).topics[0]!;
  return trial.errorCode === errorCode.NONE ? trial.replicationFactor : 1;
}

async function create(client: Client, topic: PlannedTopic, configs: ReadonlyMap<string, string>, isTrial: boolean) {
  const { name, replicationFactor, partitions, inherited } = topic;
  const restoredTopic = configs.has(restoreKey) ? inherited : undefined;
  const settings = [...configs].map(([key, value]) => ({ name: key, value }));
  const topics = [{ name, numPartitions: partitions.length, replicationFactor, configs: settings, restoredTopic }];
  const request = { topics, timeoutMs: requestWaitMs, validateOnly: isTrial };
  const made = (await client.call(apiKey.CreateTopics, request, { controller: true })).topics[0]!;
  throwIfError(made.errorCode, `topic ${name}`, made.errorMessage);
  return made;
}

/**
 * The topic's final config including cluster defaults. Nothing is written. Throws KafkaError if the controller would
 * reject the topic.
 */
export async function effectiveConfigs(client: Client, topic: PlannedTopic): Promise<Map<string, string>> {
  // The controller rejects an existing name, even in a validate-only request.
  const trial = topic.isBegun ? { ...topic, name: `${topic.name.slice(0, 200)}-${randomUUID()}` } : topic;
  await create(client, trial, whileRestoring(topic.configs, topic.source), true);
  const { configs } = await create(client, trial, topic.configs, true);
  return new Map(configs?.map(({ name, value }) => [name, value ?? '']));
}

/** Returns the topic's id. */
export async function createTopic(client: Client, topic: PlannedTopic): Promise<string> {
  if (topic.isBegun) return (await client.admin.topic(topic.name)).id;
  return (await create(client, topic, whileRestoring(topic.configs, topic.source), false)).topicId;
}

/** Applies the topics' final configs, which opens them to clients. */
export async function openTopics(client: Client, topics: readonly PlannedTopic[]): Promise<void> {
  for (const some of inChunks(topics)) {
    const resources = some.map(({ name: resourceName, configs: final }) => ({
      resourceType: resourceType.topic,
      resourceName,
      configs: [...restoringConfigs('').keys()].map((name) => {
        return {
          name,
          value: final.get(name) ?? '',
          configOperation: final.has(name) ? operation.set : operation.remove,
        };
      }),
    }));
    const { responses } = await withRetries(() => client.call(apiKey.IncrementalAlterConfigs, { resources }));
    for (const each of responses) throwIfError(each.errorCode, `topic ${each.resourceName}`, each.errorMessage);
  }
}

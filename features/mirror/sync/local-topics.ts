/** The changes that a mirror makes to the topics of this cluster. Each throws KafkaError if the controller refuses it. */

import * as v from 'valibot';
import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { backOff } from '#client/with-retries.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import * as shape from '#engine/base/json-shapes.ts';
import {
  type MirrorDefinition,
  mirrorEpochLead,
  mirrorNameKey,
  mirrorStartKey,
  sourceTopicIdKey,
} from '#engine/base/mirror.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { reassignmentTargets } from '../../common/reassignment-targets.ts';
import type { ListedTopic } from './described-topics.ts';
import type { Findings } from './findings.ts';
import type { SyncContext } from './sync-context.ts';

/** The controller writes at most 10,000 records for a request, including those of configs. */
const partitionsPerRequest = 9000;
const timeoutMs = 30_000;
const metadataTimeoutMs = 10_000;
/** Room for elections after a partition's progress was last stored. */
const unstoredEpochs = 1000;
const storedEpochShape = shape.fields<{ topicId: string; leaderEpoch: number }>({
  topicId: v.string(),
  leaderEpoch: shape.finite,
});

export interface NewTopicSettings {
  readonly brokerCount: number;
  readonly nextProducerId: bigint;
  readonly targets: ReadonlyMap<string, readonly number[]> | null;
}

/** The configs that make a topic this mirror's copy of `source`. */
export function mirrorConfigs({ options }: SyncContext, source: ListedTopic): Map<string, string> {
  const configs = new Map([[mirrorNameKey, options.name]]);
  return source.id === null ? configs : configs.set(sourceTopicIdKey, source.id);
}

/** Includes fenced brokers, so that a topic that is created during a restart gets all its replicas. */
export async function countBrokers(local: Client): Promise<number> {
  const response = await local.call(apiKey.DescribeCluster, { includeFencedBrokers: true });
  throwIfError(response.errorCode, 'DescribeCluster', response.errorMessage);
  return response.brokers.length;
}

/** The targets of the source's reassignments, if the replication factor of a new topic may depend on them. */
export async function sourceTargets(context: SyncContext, topics: readonly ListedTopic[], findings: Findings) {
  if (context.definition.replicationFactor !== null || !topics.some(({ mayBeMoving }) => mayBeMoving)) return null;
  const onFailure = (reason: string) =>
    findings.skip(`A topic that is being reassigned at the source may get too many replicas: ${reason}`);
  return context.fromSource((source) => reassignmentTargets(source, onFailure));
}

/** Compacted topics stay on the local disks, because their remote segments would never be compacted. */
function tierConfigs(
  { localRetentionBytes = null }: MirrorDefinition,
  copied: ReadonlyMap<string, string>,
): [string, string][] {
  if (localRetentionBytes === null || copied.get('cleanup.policy')?.includes('compact')) return [];
  const retentionBytes = Number(copied.get('retention.bytes') ?? -1);
  const localBytes = retentionBytes < 0 ? localRetentionBytes : Math.min(localRetentionBytes, retentionBytes);
  return [
    ['remote.storage.enable', 'true'],
    ['local.retention.bytes', String(localBytes)],
  ];
}

/** A topic that is copied again keeps its ID, so clients would ignore leaders with lower epochs than the earlier copy's. */
function firstLeaderEpoch({ options }: SyncContext, source: ListedTopic): number {
  const progress = options.store.table('partitions', storedEpochShape);
  let epoch = source.maxLeaderEpoch + mirrorEpochLead;
  for (let partition = 0; partition < source.partitionCount; partition++) {
    const earlier = progress.get(`${source.name}-${partition}`);
    if (earlier?.topicId === source.id) epoch = Math.max(epoch, earlier.leaderEpoch + unstoredEpochs);
  }
  return epoch;
}

/** Returns false if a topic of that name exists. */
export async function createTopic(
  context: SyncContext,
  source: ListedTopic,
  configs: ReadonlyMap<string, string>,
  { brokerCount, nextProducerId, targets }: NewTopicSettings,
): Promise<boolean> {
  const started = [mirrorStartKey, String(Date.now())] as const;
  const tiering = tierConfigs(context.definition, configs);
  const sourceFactor = Math.min(source.replicationFactor, targets?.get(source.name)?.length ?? Infinity);
  const topic = {
    name: source.name,
    numPartitions: Math.min(source.partitionCount, partitionsPerRequest),
    replicationFactor: context.definition.replicationFactor ?? Math.min(sourceFactor, brokerCount),
    configs: [...configs, ...tiering, ...mirrorConfigs(context, source), started].map(([name, value]) => ({
      name,
      value,
    })),
    restoredTopic: {
      // Remote segments are stored under the topic's ID, and must not mix with the source's or an earlier copy's.
      topicId: tiering.length > 0 ? zeroUuid : (source.id ?? zeroUuid),
      leaderEpoch: firstLeaderEpoch(context, source),
      nextProducerId,
    },
  };
  const { topics } = await context.local.call(
    apiKey.CreateTopics,
    { topics: [topic], timeoutMs },
    { controller: true },
  );
  // The broker's metadata may lag behind the last run. The next run determines who owns the topic.
  if (topics[0]!.errorCode === errorCode.TOPIC_ALREADY_EXISTS) return false;
  throwIfError(topics[0]!.errorCode, `topic ${source.name}`, topics[0]!.errorMessage);
  await addPartitions(context, source, topic.numPartitions);
  return true;
}

/**
 * Waits until this broker's metadata, which the other tasks rely on, shows the partition counts in `counts`. The wait
 * is bounded, because a topic may be deleted in the meantime.
 */
export async function untilKnown({ options, signal }: SyncContext, counts: ReadonlyMap<string, number>): Promise<void> {
  const isKnown = ([name, count]: [string, number]) => (options.topics().get(name)?.partitionCount ?? 0) >= count;
  const deadlineMs = performance.now() + metadataTimeoutMs;
  for (let attempt = 0; !counts.entries().every(isKnown) && performance.now() < deadlineMs; attempt++) {
    await backOff(attempt, signal);
  }
}

/** `count` is the number of partitions that the topic has here. */
export async function addPartitions(context: SyncContext, source: ListedTopic, count: number): Promise<void> {
  const { name, partitionCount } = source;
  for (let next = count; next < partitionCount; ) {
    next = Math.min(partitionCount, next + partitionsPerRequest);
    const request = { topics: [{ name, count: next, assignments: null }], timeoutMs, isFromMirror: true as const };
    const [result] = (await context.local.call(apiKey.CreatePartitions, request, { controller: true })).results;
    // The topic already has that many partitions.
    if (result!.errorCode === errorCode.INVALID_PARTITIONS) continue;
    throwIfError(result!.errorCode, `topic ${name}`, result!.errorMessage);
  }
}

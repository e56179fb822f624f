/** Finds mirrored partitions in the source's metadata. Pure. */
import { zeroUuid } from '#engine/base/brands.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { MetadataResponse, MetadataResponseTopic } from '#engine/protocol/generated/metadata-response.js';
import { type AlignmentOutcome, type LocatedPartition, retryAfter } from './alignment.ts';
import type { FetchedTopic, MirroredPartition } from './partition.ts';

export interface Locations {
  readonly byLeader: ReadonlyMap<number, readonly LocatedPartition[]>;
  readonly others: readonly (readonly [MirroredPartition, AlignmentOutcome])[];
}

export function locate(
  partitions: readonly MirroredPartition[],
  metadata: MetadataResponse,
  clusterId: string,
): Locations {
  const byLeader = new Map<number, LocatedPartition[]>();
  const others: [MirroredPartition, AlignmentOutcome][] = [];
  const topics = new Map(metadata.topics.map((topic) => [topic.name, topic]));
  for (const [topic, some] of Map.groupBy(partitions, (partition) => partition.topic)) {
    const found = topics.get(topic.name);
    const outcome = clusterOutcome(metadata, clusterId) ?? topicOutcome(topic, found);
    const byIndex = new Map(found?.partitions.map((each) => [each.partitionIndex, each]));
    for (const partition of some) {
      const there = byIndex.get(partition.index);
      if (outcome !== null) others.push([partition, outcome]);
      else if (there === undefined) others.push([partition, missingPartition(partition)]);
      else if (there.leaderId < 0)
        others.push([partition, retryAfter(errorCode.LEADER_NOT_AVAILABLE, `${partition.name} at the source`)]);
      else {
        const located = byLeader.get(there.leaderId) ?? [];
        located.push({ partition, sourceTopicId: found!.topicId, sourceEpoch: there.leaderEpoch });
        byLeader.set(there.leaderId, located);
      }
    }
  }
  return { byLeader, others };
}

function clusterOutcome({ clusterId, brokers }: MetadataResponse, expected: string): AlignmentOutcome | null {
  // A ZooKeeper-mode broker has no topics until it receives metadata from the controller.
  if (brokers.length === 0) return { kind: 'retry', error: 'The source has no metadata yet.' };
  if (clusterId === expected) return null;
  return { kind: 'retry', error: `The source's address belongs to cluster ${clusterId}, not to ${expected}.` };
}

function topicOutcome(
  { name, sourceId }: FetchedTopic,
  found: MetadataResponseTopic | undefined,
): AlignmentOutcome | null {
  if (found?.errorCode === errorCode.UNKNOWN_TOPIC_OR_PARTITION) {
    return {
      kind: 'failed',
      reason: 'deleted',
      message: 'The topic was deleted at the source.',
    };
  }
  if (found?.errorCode !== 0)
    return retryAfter(found?.errorCode ?? errorCode.UNKNOWN_TOPIC_OR_PARTITION, `${name} at the source`);
  if (sourceId === null || found.topicId === zeroUuid || found.topicId === sourceId) return null;
  const message = `The source's topic was recreated: its ID is ${found.topicId}, not ${sourceId}.`;
  return { kind: 'failed', reason: 'recreated', message };
}

/** If the topic ID matches, the responding broker merely has stale metadata. */
function missingPartition({ topic, name }: MirroredPartition): AlignmentOutcome {
  if (topic.sourceId !== null) return retryAfter(errorCode.UNKNOWN_TOPIC_OR_PARTITION, `${name} at the source`);
  return {
    kind: 'failed',
    reason: 'recreated',
    message: 'The source no longer has this partition, so its topic was recreated.',
  };
}

import { errorCode } from '#engine/protocol/errors.ts';
import { partitionName } from './call-leaders.ts';
import type { Client } from './client.ts';
import type { KnownTopic } from './cluster.ts';
import { KafkaError, NoResponse } from './errors.ts';
import { listReassignments, type OngoingReassignment } from './reassignments.ts';

const timeoutMs = 5000;

/**
 * The number of under-replicated partitions of each topic. Replicas that a reassignment is adding are not missing
 * (KIP-352), but they count as missing if the user may not list reassignments or no controller responds.
 */
export async function countUnderReplicated(
  client: Client,
  topics: readonly KnownTopic[],
): Promise<Map<string, number>> {
  const count = ({ name: topic, partitions }: KnownTopic, moves?: ReadonlyMap<string, OngoingReassignment>): number =>
    partitions.filter(({ partition, replicas, inSyncReplicas }) => {
      const adding = moves?.get(partitionName({ topic, partition }))?.adding ?? [];
      return inSyncReplicas.length < replicas.filter((id) => !adding.includes(id)).length;
    }).length;
  const moves = topics.some((topic) => count(topic) > 0) ? await visibleReassignments(client) : undefined;
  return new Map(topics.map((topic) => [topic.name, count(topic, moves)]));
}

async function visibleReassignments(client: Client): Promise<Map<string, OngoingReassignment> | undefined> {
  try {
    return await listReassignments(client, { timeoutMs });
  } catch (error) {
    const isRefused =
      error instanceof KafkaError && (error.isRetriable || error.code === errorCode.CLUSTER_AUTHORIZATION_FAILED);
    if (isRefused || error instanceof NoResponse) return undefined;
    throw error;
  }
}

/** Reads and writes the offsets of groups of any type, in either cluster. Each function throws KafkaError. */
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { commitOffsets } from '#client/groups.ts';
import { setShareGroupOffsets } from '#client/share-groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ListedGroup } from '#engine/protocol/generated/list-groups-response.js';

/** Later versions name topics by their IDs. */
const lastFetchWithNames = 9;

/** A committed offset, or the start offset of a share group. */
export interface PartitionPosition extends TopicPartition {
  readonly offset: number;
  readonly metadata: string;
  /** The leader epoch of the last consumed record, if the consumer has committed one. */
  readonly leaderEpoch?: number;
}

export interface FetchedPositions {
  readonly positions: readonly PartitionPosition[];
  /** Topics with pending transactional offsets. For these, `positions` holds the last committed offsets. */
  readonly pendingTopics: readonly string[];
}

type TopicFilter = (topic: string) => boolean;

export function isShareGroup({ groupType }: ListedGroup): boolean {
  return groupType.toLowerCase() === 'share';
}

/** ListGroups reports the state only since Kafka 2.6. */
export async function hasMembers(client: Client, { groupId, groupState }: ListedGroup): Promise<boolean> {
  const state = groupState || (await client.admin.group(groupId)).groupState;
  return state !== 'Empty' && state !== 'Dead';
}

export async function readPositions(
  client: Client,
  group: ListedGroup,
  isWanted: TopicFilter,
): Promise<FetchedPositions> {
  const { groupId } = group;
  if (isShareGroup(group)) return { positions: await startOffsets(client, groupId, isWanted), pendingTopics: [] };
  const stable = await committedOffsets(client, groupId, isWanted, true);
  if (stable.pendingTopics.length === 0) return stable;
  // A busy or hanging transactional producer must not stop the copying.
  return {
    positions: (await committedOffsets(client, groupId, isWanted, false)).positions,
    pendingTopics: stable.pendingTopics,
  };
}

/**
 * Omits the source's leader epochs, which would make consumers ignore this cluster's metadata or detect a truncation.
 */
export function writePositions(
  client: Client,
  group: ListedGroup,
  positions: readonly PartitionPosition[],
): Promise<void> {
  const offsets = positions.map((position) => ({ ...position, leaderEpoch: -1 }));
  return (isShareGroup(group) ? setShareGroupOffsets : commitOffsets)(client, group.groupId, offsets);
}

/** Like `readPositions`, but a group that does not exist has none. */
export async function positionsIfAny(
  client: Client,
  group: ListedGroup,
  isWanted: TopicFilter,
): Promise<readonly PartitionPosition[]> {
  try {
    return (await readPositions(client, group, isWanted)).positions;
  } catch (error) {
    if (error instanceof KafkaError && error.code === errorCode.GROUP_ID_NOT_FOUND) return [];
    throw error;
  }
}

async function committedOffsets(client: Client, group: string, isWanted: TopicFilter, requireStable: boolean) {
  const request = { groups: [{ groupId: group, topics: null }], requireStable };
  const options = { coordinatorOf: { group }, newestVersion: lastFetchWithNames };
  const [response] = (await client.call(apiKey.OffsetFetch, request, options)).groups;
  throwIfError(response?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR, `group ${group}`);
  const positions: PartitionPosition[] = [];
  const pendingTopics: string[] = [];
  for (const { name: topic, partitions } of response!.topics.filter(({ name }) => isWanted(name))) {
    for (const each of partitions) {
      const { partitionIndex: partition, committedOffset, metadata, errorCode: code } = each;
      if (code === errorCode.UNSTABLE_OFFSET_COMMIT) pendingTopics.push(topic);
      else throwIfError(code, `partition ${topic}-${partition}`);
      if (committedOffset < 0n) continue;
      positions.push({
        topic,
        partition,
        offset: Number(committedOffset),
        metadata: metadata ?? '',
        leaderEpoch: each.committedLeaderEpoch,
      });
    }
  }
  return { positions, pendingTopics };
}

async function startOffsets(client: Client, group: string, isWanted: TopicFilter): Promise<PartitionPosition[]> {
  const request = { groups: [{ groupId: group, topics: null }] };
  const { groups } = await client.call(apiKey.DescribeShareGroupOffsets, request, { coordinatorOf: { group } });
  throwIfError(groups[0]?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR, `group ${group}`, groups[0]?.errorMessage);
  const topics = groups[0]!.topics.filter(({ topicName }) => isWanted(topicName));
  return topics.flatMap(({ topicName: topic, partitions }) =>
    partitions.flatMap(({ partitionIndex: partition, startOffset, errorCode: code, errorMessage }) => {
      if (code === errorCode.UNKNOWN_TOPIC_OR_PARTITION) return [];
      throwIfError(code, `partition ${topic}-${partition}`, errorMessage);
      return startOffset < 0n ? [] : { topic, partition, offset: Number(startOffset), metadata: '' };
    }),
  );
}

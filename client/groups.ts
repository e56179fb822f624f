/** Describes and deletes consumer groups, and manages their offsets. */
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { PastRebalance } from '#engine/protocol/group-calls.ts';
import { byTopic } from './call-leaders.ts';
import type { Client } from './client.ts';
import type { TopicPartition } from './cluster.ts';
import { assignedPartitions } from './consumer-protocol.ts';
import { KafkaError, throwIfError } from './errors.ts';
import type { CommittedOffset } from './group-member.ts';

export interface GroupMemberDescription {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly assignment: readonly TopicPartition[];
  /** This and the following fields are null or empty under the classic protocol. */
  readonly epoch: number | null;
  readonly targetAssignment: readonly TopicPartition[];
  /** Whether the member uses the consumer protocol (KIP-848). */
  readonly isUpgraded: boolean | null;
}

export interface GroupDescription {
  readonly group: string;
  readonly state: string;
  readonly assignor: string;
  readonly coordinator: { readonly nodeId: number; readonly host: string; readonly port: number };
  /** Null under the classic protocol. */
  readonly epoch: number | null;
  readonly targetEpoch: number | null;
  readonly members: readonly GroupMemberDescription[];
}

/** The last version that uses topic names instead of IDs. */
const offsetsByName = 9;
const memberTypes: Readonly<Record<number, boolean>> = { 0: false, 1: true };
/**
 * Errors that mean that the group does not use the consumer protocol (KIP-848), or the coordinator does not support it.
 */
const isClassic: ReadonlySet<number> = new Set([errorCode.GROUP_ID_NOT_FOUND, errorCode.UNSUPPORTED_VERSION]);

/** Describes a consumer group of either protocol. Throws KafkaError. */
export async function describeGroup(client: Client, group: string): Promise<GroupDescription> {
  const coordinator = await findCoordinator(client, group);
  try {
    const request = { groupIds: [group] };
    const response = await client.call(apiKey.ConsumerGroupDescribe, request, { coordinatorOf: { group } });
    const found = response.groups[0]!;
    throwIfError(found.errorCode, `group ${group}`, found.errorMessage);
    const members = found.members.map((member) => ({
      ...member,
      assignment: partitionsOf(member.assignment),
      epoch: member.memberEpoch,
      targetAssignment: partitionsOf(member.targetAssignment),
      isUpgraded: memberTypes[member.memberType] ?? null,
    }));
    const { groupState: state, assignorName: assignor, groupEpoch: epoch, assignmentEpoch: targetEpoch } = found;
    return { group, state, assignor, coordinator, epoch, targetEpoch, members };
  } catch (error) {
    if (!(error instanceof KafkaError) || !isClassic.has(error.code)) throw error;
    return describeClassicGroup(client, group, coordinator).catch((second: unknown) => {
      // For a share or streams group, the first error is more informative: it is not a consumer group.
      const isSame = second instanceof KafkaError && second.code === error.code && error.text.includes(' is not a ');
      throw isSame ? error : second;
    });
  }
}

async function describeClassicGroup(
  client: Client,
  group: string,
  coordinator: GroupDescription['coordinator'],
): Promise<GroupDescription> {
  const { groupState: state, protocolData: assignor, protocolType, members } = await client.admin.group(group);
  if (protocolType !== '' && protocolType !== 'consumer') {
    throw new KafkaError(
      errorCode.INVALID_REQUEST,
      `group ${group}`,
      `GroupId ${group} is not a consumer group (${protocolType}).`,
    );
  }
  return {
    group,
    state,
    assignor,
    coordinator,
    epoch: null,
    targetEpoch: null,
    members: members.map(({ memberId, groupInstanceId, clientId, clientHost, memberAssignment }) => ({
      memberId,
      instanceId: groupInstanceId,
      clientId,
      clientHost,
      assignment: assignedPartitions(memberAssignment),
      epoch: null,
      targetAssignment: [],
      isUpgraded: null,
    })),
  };
}

/**
 * The last rebalances of a group, oldest first; null if the coordinator keeps none, because it is Apache Kafka.
 * Throws KafkaError.
 */
export async function rebalancesOf(client: Client, group: string): Promise<readonly PastRebalance[] | null> {
  const request = { groups: [group], includeRebalances: true as const };
  const response = await client.call(apiKey.DescribeGroups, request, { coordinatorOf: { group } });
  const { errorCode: code = errorCode.UNKNOWN_SERVER_ERROR, errorMessage, rebalances } = response.groups[0] ?? {};
  if (code !== errorCode.GROUP_ID_NOT_FOUND) throwIfError(code, `group ${group}`, errorMessage);
  return rebalances ?? null;
}

export async function findCoordinator(client: Client, group: string): Promise<GroupDescription['coordinator']> {
  const [found] = (await client.call(apiKey.FindCoordinator, { keyType: 0, coordinatorKeys: [group] })).coordinators;
  throwIfError(found?.errorCode ?? errorCode.COORDINATOR_NOT_AVAILABLE, `group ${group}`, found?.errorMessage);
  return found!;
}

export function partitionsOf({
  topicPartitions,
}: {
  readonly topicPartitions: readonly { readonly topicName: string; readonly partitions: readonly number[] }[];
}): TopicPartition[] {
  return topicPartitions.flatMap(({ topicName: topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}

export interface GroupOffset extends CommittedOffset {
  /** Null if the consumer committed no epoch. */
  readonly leaderEpoch: number | null;
}

/** A group's committed offsets, sorted by topic and partition. Empty for an unknown group. Throws KafkaError. */
export async function groupOffsets(client: Client, group: string): Promise<GroupOffset[]> {
  const request = { groups: [{ groupId: group, topics: null }] };
  const options = { coordinatorOf: { group }, newestVersion: offsetsByName };
  const [response] = (await client.call(apiKey.OffsetFetch, request, options)).groups;
  throwIfError(response?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR, `offsets of group ${group}`);
  const offsets = response!.topics.flatMap(({ name: topic, partitions }) =>
    partitions.flatMap(
      ({ partitionIndex: partition, committedOffset, committedLeaderEpoch: epoch, metadata, errorCode: code }) => {
        throwIfError(code, `offset of ${topic}-${partition} for group ${group}`);
        if (committedOffset < 0n) return [];
        const leaderEpoch = epoch < 0 ? null : epoch;
        return [{ topic, partition, offset: Number(committedOffset), leaderEpoch, metadata: metadata ?? '' }];
      },
    ),
  );
  return offsets.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
}

/** Sets offsets of a group without members. Throws KafkaError. */
export async function setGroupOffsets(
  client: Client,
  group: string,
  offsets: readonly CommittedOffset[],
): Promise<void> {
  const topics = [...byTopic(offsets)].map(([name, own]) => ({
    name,
    partitions: own.map(({ partition, offset }) => {
      return { partitionIndex: partition, committedOffset: BigInt(offset), committedMetadata: '' };
    }),
  }));
  const request = { groupId: group, generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null, topics };
  const options = { coordinatorOf: { group }, newestVersion: offsetsByName, isRepeatable: true };
  const response = await client.call(apiKey.OffsetCommit, request, options);
  for (const { name, partitions } of response.topics) {
    for (const { partitionIndex, errorCode: code } of partitions) throwIfError(code, `${name}-${partitionIndex}`);
  }
}

/** Like `setGroupOffsets`, with leader epochs and metadata. Throws KafkaError. */
export async function commitOffsets(
  client: Client,
  group: string,
  offsets: readonly (TopicPartition & { offset: number; leaderEpoch: number; metadata: string | null })[],
): Promise<void> {
  const topics = [...byTopic(offsets)].map(([name, own]) => ({
    name,
    partitions: own.map(({ partition, offset, leaderEpoch, metadata }) => ({
      partitionIndex: partition,
      committedOffset: BigInt(offset),
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: metadata,
    })),
  }));
  const request = { groupId: group, generationIdOrMemberEpoch: -1, memberId: '', topics };
  const options = { coordinatorOf: { group }, newestVersion: offsetsByName, isRepeatable: true };
  for (const { name, partitions } of (await client.call(apiKey.OffsetCommit, request, options)).topics) {
    for (const each of partitions)
      throwIfError(each.errorCode, `offset of ${name}-${each.partitionIndex} for group ${group}`);
  }
}

/** Returns null on success. */
export async function deleteGroup(client: Client, group: string): Promise<KafkaError | null> {
  const request = { groupsNames: [group] };
  const { results } = await client.call(apiKey.DeleteGroups, request, { coordinatorOf: { group } });
  const code = results[0]?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR;
  return code === errorCode.NONE ? null : new KafkaError(code, `group ${group}`);
}

export interface DeletedOffset extends TopicPartition {
  readonly errorCode: number;
}

/** Throws KafkaError for a top-level error. */
export async function deleteGroupOffsets(
  client: Client,
  group: string,
  partitions: readonly TopicPartition[],
): Promise<DeletedOffset[]> {
  const topics = [...byTopic(partitions)].map(([name, own]) => {
    return { name, partitions: own.map(({ partition }) => ({ partitionIndex: partition })) };
  });
  const request = { groupId: group, topics };
  const response = await client.call(apiKey.OffsetDelete, request, { coordinatorOf: { group }, isRepeatable: true });
  throwIfError(response.errorCode, `group ${group}`);
  return response.topics.flatMap(({ name: topic, partitions: own }) =>
    own.map(({ partitionIndex: partition, errorCode: code }) => ({ topic, partition, errorCode: code })),
  );
}

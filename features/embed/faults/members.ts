/** Injects faults into groups and transactional producers, through the public protocol. */

import { randomUUID } from 'node:crypto';
import { type AnyGroup, describeAnyGroup } from '#client/any-group.ts';
import type { Client } from '#client/client.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { monotonicMs, sleep } from '#client/timers.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { describeTransaction, terminateTransaction } from '../../common/transactions/coordinated.ts';

/** A field that is undefined matches every member. */
export interface MemberFilter {
  readonly memberId: string | undefined;
  readonly clientId: string | undefined;
}

/** The member epoch with which a member leaves (KIP-848). */
const leaveEpoch = -1;
const timeoutMs = 30_000;
const pollMs = 10;

async function groupWithMembers(client: Client, group: string): Promise<AnyGroup> {
  const found = await describeAnyGroup(client, group).catch((error: unknown) => {
    if (error instanceof KafkaError && error.code === errorCode.GROUP_ID_NOT_FOUND) return undefined;
    throw error;
  });
  if (found === undefined) throw new RangeError(`group: there is no group ${group}`);
  if (found.members.length === 0) throw new RangeError(`group: ${group} has no members`);
  return found;
}

/** Removes the first member that matches, as if its session had expired. Returns its id. */
export async function expelMember(client: Client, groupId: string, filter: MemberFilter): Promise<string> {
  const { type, epoch, members } = await groupWithMembers(client, groupId);
  const member = members.find(
    ({ memberId, clientId }) =>
      (filter.memberId ?? memberId) === memberId && (filter.clientId ?? clientId) === clientId,
  );
  if (member === undefined) {
    const field = filter.memberId === undefined ? 'clientId' : 'memberId';
    throw new RangeError(`${field}: group ${groupId} has no such member`);
  }
  const { memberId, instanceId } = member;
  if (type === 'consumer' && (epoch === null || member.isUpgraded === false)) {
    await leaveClassicGroup(client, groupId, memberId, instanceId);
    return memberId;
  }
  const key = {
    consumer: apiKey.ConsumerGroupHeartbeat,
    share: apiKey.ShareGroupHeartbeat,
    streams: apiKey.StreamsGroupHeartbeat,
  }[type];
  const request = { groupId, memberId, instanceId, memberEpoch: leaveEpoch };
  const response = await client.call(key, request, { coordinatorOf: { group: groupId } });
  throwIfError(response.errorCode, `member ${memberId} of group ${groupId}`, response.errorMessage);
  return memberId;
}

async function leaveClassicGroup(client: Client, groupId: string, memberId: string, groupInstanceId: string | null) {
  const request = { groupId, members: [{ memberId, groupInstanceId }] };
  const response = await client.call(apiKey.LeaveGroup, request, { coordinatorOf: { group: groupId } });
  throwIfError(response.errorCode || (response.members[0]?.errorCode ?? 0), `member ${memberId} of group ${groupId}`);
}

/**
 * Triggers a realistic rebalance: another member joins and then leaves. `second` is a separate connection, because a
 * JoinGroup request blocks its own until the rebalance ends.
 */
export async function forceRebalance(client: Client, second: Client, groupId: string): Promise<void> {
  const { type, epoch } = await groupWithMembers(client, groupId);
  if (type !== 'consumer')
    throw new RangeError(`group: ${groupId} is a ${type} group; expel one of its members instead`);
  if (epoch === null) await rebalanceClassicGroup(client, second, groupId);
  else await rebalanceConsumerGroup(client, groupId);
}

/** The extra member leaves before the others have rejoined, so there is one rebalance and it gets no partitions. */
async function rebalanceClassicGroup(client: Client, second: Client, groupId: string): Promise<void> {
  const { protocolType, protocolData, members } = await stableClassicGroup(client, groupId);
  const protocols = [{ name: protocolData, metadata: members[0]!.memberMetadata }];
  const request = { groupId, sessionTimeoutMs: timeoutMs, rebalanceTimeoutMs: timeoutMs, protocolType, protocols };
  const options = { coordinatorOf: { group: groupId } };
  const { errorCode: code, memberId } = await second.call(apiKey.JoinGroup, { ...request, memberId: '' }, options);
  if (code !== errorCode.MEMBER_ID_REQUIRED) throwIfError(code, `group ${groupId}`);
  const joined = second.call(apiKey.JoinGroup, { ...request, memberId }, options);
  const leave = async (): Promise<void> => {
    const hasJoined = async () =>
      (await client.admin.group(groupId)).members.some((each) => each.memberId === memberId);
    await poll(hasJoined, `group ${groupId} did not accept another member`);
    await leaveClassicGroup(client, groupId, memberId, null);
  };
  await Promise.all([joined, leave()]);
}

/** Only a stable group reports its protocol. */
async function stableClassicGroup(client: Client, groupId: string) {
  let group = await client.admin.group(groupId);
  await poll(async () => {
    if (group.groupState !== 'Stable') group = await client.admin.group(groupId);
    return group.groupState === 'Stable';
  }, `group ${groupId} did not finish its current rebalance`);
  return group;
}

/** The extra member stays until the others have revoked its share of the partitions. */
async function rebalanceConsumerGroup(client: Client, groupId: string): Promise<void> {
  const options = { coordinatorOf: { group: groupId } };
  const describe = async () =>
    (await client.call(apiKey.ConsumerGroupDescribe, { groupIds: [groupId] }, options)).groups[0]!;
  const { subscribedTopicNames, subscribedTopicRegex } = (await describe()).members[0]!;
  const member = { groupId, memberId: randomUUID() };
  const heartbeat = async (fields: object): Promise<number> => {
    const response = await client.call(apiKey.ConsumerGroupHeartbeat, { ...member, ...fields }, options);
    throwIfError(response.errorCode, `group ${groupId}`, response.errorMessage);
    return response.memberEpoch;
  };
  const subscription = { subscribedTopicNames, subscribedTopicRegex: subscribedTopicRegex || null };
  let memberEpoch = await heartbeat({
    ...subscription,
    memberEpoch: 0,
    rebalanceTimeoutMs: timeoutMs,
    topicPartitions: [],
  });
  try {
    await poll(async () => {
      memberEpoch = await heartbeat({ memberEpoch });
      return (await describe()).groupState === 'Stable';
    }, `the members of group ${groupId} did not revoke their partitions`);
  } finally {
    await heartbeat({ memberEpoch: leaveEpoch });
  }
}

async function poll(isDone: () => Promise<boolean>, failure: string): Promise<void> {
  const endMs = monotonicMs() + timeoutMs;
  while (!(await isDone())) {
    if (monotonicMs() > endMs) throw new Error(`${failure} within ${timeoutMs} ms`);
    await sleep(pollMs);
  }
}

/** Takes over the transactional id as a new instance would, which aborts the open transaction. */
export async function fenceProducer(client: Client, transactionalId: string): Promise<void> {
  const { transactionTimeoutMs } = await describeTransaction(client, transactionalId).catch((error: unknown) => {
    if (!(error instanceof KafkaError) || error.code !== errorCode.TRANSACTIONAL_ID_NOT_FOUND) throw error;
    throw new RangeError(`transactionalId: no producer has the transactional id ${transactionalId}`);
  });
  await terminateTransaction(client, transactionalId, {
    requestTimeoutMs: transactionTimeoutMs,
    callTimeoutMs: timeoutMs,
  });
}

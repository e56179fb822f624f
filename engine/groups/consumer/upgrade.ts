import { errorCode } from '../../protocol/errors.ts';
import { emptyBytes } from '../../protocol/types.ts';
import type { ClassicGroup } from '../classic-group.ts';
import type { ClassicMember } from '../classic-member.ts';
import { rejectAll } from '../join.ts';
import { respondToSyncs } from '../rebalance.ts';
import type { GroupContext } from '../types.ts';
import { readAssignment, readSubscription } from './classic-protocol.ts';
import { type ConsumerMember, memberState } from './member.ts';
import { metadataHash } from './metadata-hash.ts';
import type { TopicPartitions } from './partition-sets.ts';
import { groupError, type Rejection } from './rejection.ts';
import type { ServedGroup } from './served-group.ts';

/**
 * A classic group becomes a group of the consumer protocol when the first member of that protocol joins
 * (`group.consumer.migration.policy`). Its members keep their partitions and continue with the classic protocol.
 */

/** Writes the records that replace the classic group. Returns null on success. */
export function writeUpgrade(context: GroupContext, served: ServedGroup, classic: ClassicGroup): Rejection | null {
  const { id } = classic;
  if (classic.state === 'Empty') {
    served.write({ kind: 'group', groupId: id, value: null });
    return null;
  }
  const refused = upgradeError(context, classic);
  if (refused !== null) return refused;
  const members: ConsumerMember[] = [];
  for (const member of classic.members.values()) {
    const upgraded = upgradedMember(context, classic, member);
    if (upgraded === null) return groupError(errorCode.GROUP_ID_NOT_FOUND, unreadableMessage(id));
    members.push(upgraded);
  }
  rejectAll(context, classic, errorCode.REBALANCE_IN_PROGRESS);
  respondToSyncs(context, classic, errorCode.REBALANCE_IN_PROGRESS);
  cancelSessions(context, classic);
  served.write({ kind: 'group', groupId: id, value: null });
  writeMembers(context, served, members, classic.generationId);
  return null;
}

const unreadableMessage = (id: string): string =>
  `The classic group ${id} cannot change to the consumer protocol: the data of its assignor would be lost.`;

function upgradeError({ consumerConfig }: GroupContext, { id, members, usesConsumerProtocol }: ClassicGroup) {
  const { migrationPolicy, maxSize } = consumerConfig(id);
  const refuse = (reason: string): Rejection =>
    groupError(
      errorCode.GROUP_ID_NOT_FOUND,
      `The classic group ${id} cannot change to the consumer protocol: ${reason}.`,
    );
  if (migrationPolicy !== 'upgrade' && migrationPolicy !== 'bidirectional') {
    return refuse('group.consumer.migration.policy does not allow it');
  }
  if (!usesConsumerProtocol) return refuse('its members are not consumers');
  return members.size > maxSize ? refuse('it has more members than group.consumer.max.size') : null;
}

/** Returns null if the data of the member or its leader cannot be read, or if some of it would be lost. */
function upgradedMember(
  { topics }: GroupContext,
  { protocolName, generationId }: ClassicGroup,
  { id, membership, protocols, assignment, rebalanceTimeoutMs, sessionTimeoutMs }: ClassicMember,
): ConsumerMember | null {
  const metadata = protocols.find(({ name }) => name === protocolName)?.metadata ?? protocols[0]?.metadata;
  const subscription = readSubscription(metadata ?? emptyBytes, topics);
  const given = readAssignment(assignment, topics);
  if (subscription === null || given === null || given.hasUserData) return null;
  const { instanceId, clientId, clientHost } = membership;
  return {
    id,
    instanceId,
    rackId: subscription.rackId,
    clientId,
    clientHost,
    topics: subscription.topics,
    pattern: '',
    rebalanceTimeoutMs,
    assignor: null,
    classic: { sessionTimeoutMs, supportedProtocols: protocols },
    epoch: generationId,
    previousEpoch: generationId,
    state: memberState.stable,
    assigned: ownedSince(given.partitions, generationId),
    revoking: new Map(),
  };
}

function ownedSince(
  listed: readonly TopicPartitions[],
  epoch: number,
): ReadonlyMap<string, ReadonlyMap<number, number>> {
  return new Map(
    listed.map(({ topicId, partitions }) => [topicId, new Map(partitions.map((partition) => [partition, epoch]))]),
  );
}

function writeMembers(context: GroupContext, served: ServedGroup, members: ConsumerMember[], epoch: number): void {
  const groupId = served.group.id;
  for (const member of members) served.write({ kind: 'member', groupId, of: member.id, value: member });
  const hash = metadataHash(served.group.topics.keys(), (name) => context.topics.find(name));
  served.write({ kind: 'groupEpoch', groupId, of: '', value: { epoch, metadataHash: hash } });
  for (const { id, assigned } of members) {
    const target = new Map(Array.from(assigned, ([topicId, partitions]) => [topicId, [...partitions.keys()]]));
    served.write({ kind: 'target', groupId, of: id, value: target });
  }
  served.write({ kind: 'targetEpoch', groupId, of: '', value: { epoch, atMs: 0 } });
  for (const member of members) served.write({ kind: 'current', groupId, of: member.id, value: member });
}

function cancelSessions({ deadlines }: GroupContext, { members }: ClassicGroup): void {
  for (const { session } of members.values()) deadlines.cancel(session);
}

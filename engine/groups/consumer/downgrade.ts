import type { GroupMetadataValue } from '../../protocol/generated/group-metadata-value.js';
import { emptyBytes, type Init } from '../../protocol/types.ts';
import { dropGroup } from '../decisions.ts';
import { prepareRebalance, renewSession } from '../rebalance.ts';
import type { Cause } from '../rebalances.ts';
import { restoreGroup } from '../replay.ts';
import type { GroupContext } from '../types.ts';
import type { AssignedPartitions } from './assign/types.ts';
import { readSubscription, writeAssignment } from './classic-protocol.ts';
import type { ConsumerMember } from './member.ts';
import type { ServedGroup } from './served-group.ts';
import { targetOf } from './targets.ts';

/** The record of the classic group that replaces a consumer group. */
interface Downgraded {
  readonly value: Init<GroupMetadataValue>;
  readonly members: readonly ConsumerMember[];
}

/** Downgrades the group if only classic members remain. Returns false if others remain or the policy forbids it. */
export function writeDowngrade(
  context: GroupContext,
  served: ServedGroup,
  leaving: readonly ConsumerMember[],
  cause: Cause,
): boolean {
  const { group } = served;
  const left = [...group.members.values()].filter(({ id }) => !leaving.some((member) => member.id === id));
  if (left.length === 0 || !mayDowngrade(context, served, leaving, left.length)) return false;
  writeClassic(context, served, left, cause);
  return true;
}

/** Whether the group becomes a classic one with `size` members when the given ones leave or are replaced. */
export function mayDowngrade(
  context: GroupContext,
  { group }: ServedGroup,
  leaving: readonly ConsumerMember[],
  size: number,
): boolean {
  const { migrationPolicy } = context.consumerConfig(group.id);
  const others = group.members.size - leaving.length;
  const areOthersClassic = group.classicCount === others && leaving.every(({ classic }) => classic === null);
  const isAllowed = migrationPolicy === 'downgrade' || migrationPolicy === 'bidirectional';
  return areOthersClassic && isAllowed && size <= context.config().maxSize;
}

/**
 * Writes the tombstones of the group, and the record of the classic one. `cause`: why its members must join again; null
 * if they need not.
 */
export function writeClassic(
  context: GroupContext,
  served: ServedGroup,
  members: readonly ConsumerMember[],
  cause: Cause | null,
): void {
  const { group } = served;
  const { epoch: generation } = group;
  const protocol = commonProtocol(members);
  const value: Init<GroupMetadataValue> = {
    protocolType: 'consumer',
    generation,
    protocol,
    leader: members[0]!.id,
    currentStateTimestamp: BigInt(context.now.wallMs),
    members: members.map((member) => classicMember(context, member, targetOf(group, member.id), protocol)),
  };
  served.writeDeletion();
  served.ended = () => beginClassicGroup(context, served, { value, members }, cause);
  served.write({ kind: 'group', groupId: group.id, value });
}

/** The first protocol that all members support. Members vote for their favourite at the next rebalance. */
function commonProtocol(members: readonly ConsumerMember[]): string {
  const [first, ...others] = members.map(({ classic }) => classic?.supportedProtocols.map(({ name }) => name) ?? []);
  return first!.find((name) => others.every((names) => names.includes(name))) ?? '';
}

function classicMember({ topics }: GroupContext, member: ConsumerMember, target: AssignedPartitions, protocol: string) {
  const { id, instanceId, clientId, clientHost, rebalanceTimeoutMs, classic } = member;
  const subscription = classic?.supportedProtocols.find(({ name }) => name === protocol)?.metadata ?? emptyBytes;
  const version = readSubscription(subscription, topics)?.version ?? 0;
  return {
    memberId: id,
    groupInstanceId: instanceId,
    clientId,
    clientHost,
    rebalanceTimeout: rebalanceTimeoutMs,
    sessionTimeout: classic?.sessionTimeoutMs ?? 0,
    subscription,
    assignment: writeAssignment(target, version, topics),
  };
}

function beginClassicGroup(
  context: GroupContext,
  served: ServedGroup,
  { value, members }: Downgraded,
  cause: Cause | null,
): void {
  const { id } = served.group;
  dropGroup(context, served);
  const classic = restoreGroup(context, { kind: 'group', groupId: id, value });
  for (const { id: memberId, classic: membership } of members) {
    const member = classic.members.get(memberId);
    if (member !== undefined && membership !== null) classic.setProtocols(member, membership.supportedProtocols);
  }
  for (const member of classic.members.values()) renewSession(context, member);
  if (cause !== null) prepareRebalance(context, classic, cause);
}

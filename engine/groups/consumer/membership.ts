import { errorCode } from '../../protocol/errors.ts';
import { type ConsumerMember, newMember, restartingEpoch } from './member.ts';
import { holdsAll, type TopicPartitions } from './partition-sets.ts';
import { groupError, isRejection, type Rejection } from './rejection.ts';
import { writeRemoval } from './removal.ts';
import type { ServedGroup } from './served-group.ts';
import { targetOf } from './targets.ts';

/** The identity that a client claims. */
export interface Claim {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly memberEpoch: number;
  readonly topicPartitions: readonly TopicPartitions[] | null;
}

/** The member that sends a heartbeat. It may be a new one. */
export function findMember(served: ServedGroup, claim: Claim): ConsumerMember | Rejection {
  const { group } = served;
  const { memberId, instanceId, memberEpoch } = claim;
  if (memberEpoch === 0) {
    if (instanceId !== null) return joinAsInstance(served, memberId, instanceId, false);
    return group.members.get(memberId) ?? newMember(memberId);
  }
  const known = claimedMember(served, memberId, instanceId);
  if (isRejection(known)) return known;
  return epochError(known, claim) ?? known;
}

interface GroupMembers<Member> {
  readonly id: string;
  readonly members: ReadonlyMap<string, Member>;
  memberOfInstance(instanceId: string): Member | undefined;
}

/** Looks up the member with the claimed member ID and instance ID. */
export function claimedMember<Member extends { readonly id: string }>(
  { group }: { readonly group: GroupMembers<Member> },
  memberId: string,
  instanceId: string | null,
): Member | Rejection {
  if (instanceId === null) return group.members.get(memberId) ?? unknownMember(group.id, memberId);
  const known = group.memberOfInstance(instanceId);
  if (known === undefined) return groupError(errorCode.UNKNOWN_MEMBER_ID, `Instance id ${instanceId} is unknown.`);
  if (known.id === memberId) return known;
  const reason = `Static member ${memberId} with instance id ${instanceId} was fenced by member ${known.id}.`;
  return groupError(errorCode.FENCED_INSTANCE_ID, reason);
}

function unknownMember(groupId: string, memberId: string): Rejection {
  return groupError(errorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${groupId}.`);
}

export function unreleasedInstance(memberId: string, owner: Pick<ConsumerMember, 'id' | 'instanceId'>): Rejection {
  const reason = `Static member ${memberId} with instance id ${owner.instanceId} cannot join the group because the instance id is owned by ${owner.id} member.`;
  return groupError(errorCode.UNRELEASED_INSTANCE_ID, reason);
}

/**
 * Joins a static member, which inherits all partitions of the instance's previous member. In the consumer protocol,
 * that member must first have left for a restart.
 */
export function joinAsInstance(
  served: ServedGroup,
  memberId: string,
  instanceId: string,
  isClassic: boolean,
): ConsumerMember | Rejection {
  const { group } = served;
  const before = group.memberOfInstance(instanceId);
  if (before === undefined) return group.members.get(memberId) ?? newMember(memberId);
  if (!isClassic && before.classic === null && before.epoch !== restartingEpoch) {
    // The same member rejoins if it missed the response or was fenced.
    return before.id === memberId ? before : unreleasedInstance(memberId, before);
  }
  const member = { ...before, id: memberId, epoch: 0, previousEpoch: 0 };
  const target = targetOf(group, before.id);
  const groupId = group.id;
  writeRemoval(served, before.id);
  served.write({ kind: 'member', groupId, of: memberId, value: member });
  served.write({ kind: 'target', groupId, of: memberId, value: target });
  served.write({ kind: 'current', groupId, of: memberId, value: member });
  return member;
}

/**
 * A member with its previous epoch is still accepted if it claims only partitions that it has: it may have missed a
 * response.
 */
function epochError(member: ConsumerMember, { memberEpoch, topicPartitions }: Claim): Rejection | null {
  const { epoch, previousEpoch, assigned } = member;
  if (memberEpoch === 0 || memberEpoch === epoch) return null;
  const hasOlderEpoch = memberEpoch < epoch;
  const mayUsePreviousEpoch =
    memberEpoch === previousEpoch && topicPartitions !== null && holdsAll(assigned, topicPartitions);
  if (hasOlderEpoch && mayUsePreviousEpoch) return null;
  const reason =
    `The consumer group member has a ${hasOlderEpoch ? 'smaller' : 'greater'} member epoch (${memberEpoch}) than the one ` +
    `known by the group coordinator (${epoch}). The member must abandon all its partitions and rejoin.`;
  return groupError(errorCode.FENCED_MEMBER_EPOCH, reason);
}

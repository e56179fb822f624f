import { groupLimits } from '../../base/coordinator-limits.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { JoinGroupRequest } from '../../protocol/generated/join-group-request.js';
import type { GroupCaller } from '../../protocol/group-calls.ts';
import type { Waiter } from '../../protocol/topic-machine.ts';
import type { BatchedGroup } from '../batched-group.ts';
import { bytesOf } from '../classic-group.ts';
import { decide } from '../decisions.ts';
import { writeGroupDeletion } from '../deletion.ts';
import { distinctProtocols, joinGroup, knownIdSince, newGroupRecord, validateJoinRequest } from '../join.ts';
import { groupOfType } from '../lookup.ts';
import { consumerProtocolType } from '../subscribed-topics.ts';
import type { GroupContext } from '../types.ts';
import { type ClassicSubscription, readSubscription } from './classic-protocol.ts';
import { mayDowngrade, writeClassic } from './downgrade.ts';
import { type ClassicMembership, type ConsumerMember, isSameMetadata, newMember } from './member.ts';
import { claimedMember, joinAsInstance } from './membership.ts';
import { isRejection } from './rejection.ts';
import type { ServedGroup } from './served-group.ts';
import { advanceMember, cancelTimer, fenceTimer, reconcileMember, renewSession } from './steps.ts';
import { changeSubscription } from './subscriptions.ts';

interface JoinOutcome {
  readonly member: ConsumerMember;
  /** This member's join downgrades the group to the classic protocol. */
  readonly isDowngrade: boolean;
}

/**
 * JoinGroup for a group of the consumer protocol. The member gets its partitions from the coordinator, like the others,
 * and need not wait for the rest of the group. A group without members becomes a classic one, if its kind allows that.
 */
export function classicJoin(
  context: GroupContext,
  batched: BatchedGroup,
  { request: asked, caller }: { readonly request: JoinGroupRequest; readonly caller: GroupCaller },
  waiter: Waiter,
): void {
  const refuse = (code: number, memberId = ''): null => {
    context.respond(waiter, 'joinGroup', { memberId, errorCode: code, protocolName: null });
    return null;
  };
  // The request's bytes are in memory that will be reused.
  const protocols = distinctProtocols(asked).map((protocol) => ({ ...protocol, unknownTaggedFields: [] }));
  const request = { ...asked, protocols };
  const isTooLarge = bytesOf(protocols) > groupLimits.memberBytes;
  const fault = isTooLarge ? errorCode.INVALID_REQUEST : validateJoinRequest(context, request, caller);
  if (fault !== 0) {
    refuse(fault, request.memberId);
    return;
  }
  decide(context, batched, {
    run: () => {
      const { group } = batched;
      if (group.members.size === 0 && batched.givesWayToClassic) {
        if (request.memberId !== '') return refuse(errorCode.UNKNOWN_MEMBER_ID, request.memberId);
        writeGroupDeletion(context, batched);
        batched.write(newGroupRecord(context, group.id));
        return () => joinGroup(context, request, caller, waiter);
      }
      const served = groupOfType<ServedGroup>(context, 'consumer', group.id);
      if (served === undefined) return refuse(errorCode.INCONSISTENT_GROUP_PROTOCOL);
      const memberId = request.memberId === '' ? context.newMemberId() : request.memberId;
      const refused = joinError(context, served, request, memberId);
      if (refused !== 0) return refuse(refused);
      const needsId = request.memberId === '' && request.groupInstanceId === null && caller.version >= knownIdSince;
      if (needsId) return refuse(errorCode.MEMBER_ID_REQUIRED, memberId);
      const joined = join(context, served, { ...request, memberId }, caller, request.memberId === '');
      if (typeof joined === 'number') return refuse(joined);
      // The member's removal may be next in this batch.
      cancelTimer(context, served, joined.member.id, 'join');
      return () => finish(context, served, joined, request, waiter);
    },
    refuse,
  });
}

function joinError(
  { consumerConfig, usage }: GroupContext,
  { group }: ServedGroup,
  { protocolType, protocols, groupInstanceId }: JoinGroupRequest,
  memberId: string,
): number {
  const { maxSize, migrationPolicy } = consumerConfig(group.id);
  if (migrationPolicy === 'disabled') return errorCode.INCONSISTENT_GROUP_PROTOCOL;
  if (!group.members.has(memberId) && !group.instances.has(groupInstanceId ?? '')) {
    if (group.members.size >= maxSize) return errorCode.GROUP_MAX_SIZE_REACHED;
    if (usage.bytes >= groupLimits.memberBytesPerPartition) return errorCode.COORDINATOR_NOT_AVAILABLE;
  }
  const isSupported = protocols.some(({ name }) => group.classicProtocols.of(name) === group.classicCount);
  return protocolType === consumerProtocolType && isSupported ? 0 : errorCode.INCONSISTENT_GROUP_PROTOCOL;
}

function join(
  context: GroupContext,
  served: ServedGroup,
  request: JoinGroupRequest,
  caller: GroupCaller,
  isNew: boolean,
): JoinOutcome | number {
  const { group } = served;
  const { memberId, groupInstanceId: instanceId } = request;
  const subscription = readSubscription(request.protocols[0]!.metadata, context.topics);
  if (subscription === null) return errorCode.INCONSISTENT_GROUP_PROTOCOL;
  const replaced = instanceId === null ? undefined : group.memberOfInstance(instanceId);
  const downgrades = replaced !== undefined && mayDowngrade(context, served, [replaced], group.members.size);
  const before = memberBefore(served, memberId, instanceId, isNew);
  if (isRejection(before)) return before.errorCode;
  const told = requestedMetadata(before, request, caller, subscription);
  served.caller = caller;
  const change = changeSubscription(context, served, before, told, null);
  if (isRejection(change)) return change.errorCode;
  const step = { isSubscriptionNew: change.isNew, owned: subscription.owned };
  if (!downgrades) {
    const member = advanceMember(context, served, memberId, step);
    if (isRejection(member)) return member.errorCode;
    // Start the session even if the response is late, because the client may never send another request.
    renewSession(context, served, memberId);
    return { member, isDowngrade: false };
  }
  // If the target assignment is outdated, the classic group's members will compute a new one.
  const isOutdated = change.isNew || group.assignmentEpoch < group.epoch;
  const member = isOutdated ? group.members.get(memberId)! : reconcileMember(context, served, memberId, step);
  if (isRejection(member)) return member.errorCode;
  const cause = isOutdated
    ? { reason: `${memberId} replaced a member that used the consumer protocol`, joined: [memberId] }
    : null;
  writeClassic(context, served, [...group.members.values()], cause);
  return { member, isDowngrade: true };
}

function memberBefore(served: ServedGroup, memberId: string, instanceId: string | null, isNew: boolean) {
  if (instanceId === null) return served.group.members.get(memberId) ?? newMember(memberId);
  return isNew ? joinAsInstance(served, memberId, instanceId, true) : claimedMember(served, memberId, instanceId);
}

function requestedMetadata(
  before: ConsumerMember,
  { groupInstanceId, rebalanceTimeoutMs, sessionTimeoutMs, protocols }: JoinGroupRequest,
  { clientId, clientHost }: GroupCaller,
  { topics, rackId }: ClassicSubscription,
): ConsumerMember {
  const classic: ClassicMembership = {
    sessionTimeoutMs,
    supportedProtocols: protocols.map(({ name, metadata }) => ({ name, metadata })),
  };
  const told = {
    ...before,
    instanceId: groupInstanceId ?? before.instanceId,
    rackId: rackId ?? before.rackId,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : rebalanceTimeoutMs,
    topics,
    pattern: '',
    clientId,
    clientHost,
    classic,
  };
  return isSameMetadata(told, before) ? before : told;
}

function finish(
  context: GroupContext,
  served: ServedGroup,
  { member, isDowngrade }: JoinOutcome,
  request: JoinGroupRequest,
  waiter: Waiter,
): void {
  const { id: memberId, epoch: generationId } = member;
  if (!isDowngrade && served.group.members.has(memberId)) {
    cancelTimer(context, served, memberId, 'join');
    const timer = fenceTimer(context, served, memberId, 'sync', 'did not send SyncGroup');
    context.deadlines.set(timer, context.now.monotonicMs + request.rebalanceTimeoutMs);
  }
  const protocolName = request.protocols[0]!.name;
  context.respond(waiter, 'joinGroup', { memberId, generationId, protocolType: consumerProtocolType, protocolName });
}

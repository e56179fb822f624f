import { errorCode } from '../../protocol/errors.ts';
import type { HeartbeatRequest } from '../../protocol/generated/heartbeat-request.js';
import type { LeaveGroupRequest, MemberIdentity } from '../../protocol/generated/leave-group-request.js';
import type { SyncGroupRequest } from '../../protocol/generated/sync-group-request.js';
import type { GroupCall } from '../../protocol/group-calls.ts';
import type { Waiter } from '../../protocol/topic-machine.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { decide } from '../decisions.ts';
import { consumerProtocolType } from '../subscribed-topics.ts';
import type { GroupContext } from '../types.ts';
import { readSubscription, writeAssignment } from './classic-protocol.ts';
import { removeMembers } from './leaving.ts';
import { type ConsumerMember, memberState, nameOf } from './member.ts';
import { claimedMember } from './membership.ts';
import { assignmentOf } from './partition-sets.ts';
import { isRejection } from './rejection.ts';
import type { ServedGroup } from './served-group.ts';
import { cancelTimer, fenceTimer, renewSession } from './steps.ts';
import { targetOf } from './targets.ts';

/** Calls of the classic protocol. Their members may belong to a group of the consumer protocol. */
export type ClassicCall = Extract<GroupCall, { readonly api: 'joinGroup' | 'syncGroup' | 'heartbeat' | 'leaveGroup' }>;

export function isClassicCall(call: { readonly api: string }): call is ClassicCall {
  return ['joinGroup', 'syncGroup', 'heartbeat', 'leaveGroup'].includes(call.api);
}

export function callAsClassic(
  context: GroupContext,
  served: ServedGroup,
  call: Exclude<ClassicCall, { api: 'joinGroup' }>,
  waiter: Waiter,
) {
  switch (call.api) {
    case 'syncGroup':
      return classicSync(context, served, call.request, waiter);
    case 'heartbeat':
      return classicHeartbeat(context, served, call.request, waiter);
    case 'leaveGroup':
      return classicLeave(context, served, call.request, waiter);
  }
}

/** Looks up and validates a classic member. Returns the member or an error code. */
function classicMember(
  served: ServedGroup,
  { memberId, groupInstanceId }: { readonly memberId: string; readonly groupInstanceId: string | null },
): ConsumerMember | number {
  const member = claimedMember(served, memberId, groupInstanceId);
  if (isRejection(member)) return member.errorCode;
  return member.classic === null ? errorCode.UNKNOWN_MEMBER_ID : member;
}

/** Asks a member to rejoin, within its rebalance timeout, when it can get new partitions or must revoke some. */
function classicHeartbeat(context: GroupContext, served: ServedGroup, request: HeartbeatRequest, waiter: Waiter) {
  const member = classicMember(served, request);
  const respond = (code: number): void => context.respond(waiter, 'heartbeat', { errorCode: code });
  if (typeof member === 'number') return respond(member);
  if (member.epoch !== request.generationId) return respond(errorCode.ILLEGAL_GENERATION);
  renewSession(context, served, member.id);
  if (!mustJoin(served, member)) return respond(0);
  awaitJoin(context, served, member);
  respond(errorCode.REBALANCE_IN_PROGRESS);
}

function mustJoin(served: ServedGroup, member: ConsumerMember): boolean {
  const { group } = served;
  if (member.epoch < group.assignmentEpoch) return true;
  if (member.state === memberState.unrevoked) return true;
  return member.state === memberState.unreleased && !isWaitingForOthers(served, member);
}

function isWaitingForOthers({ group }: ServedGroup, { id, assigned }: ConsumerMember): boolean {
  for (const [topicId, partitions] of targetOf(group, id)) {
    const own = assigned.get(topicId);
    if (partitions.some((partition) => own?.has(partition) !== true && group.isOwned(topicId, partition))) return true;
  }
  return false;
}

function awaitJoin(context: GroupContext, served: ServedGroup, { id, rebalanceTimeoutMs }: ConsumerMember): void {
  const timer = fenceTimer(context, served, id, 'join', 'did not rejoin');
  if (timer.index === -1) context.deadlines.set(timer, context.now.monotonicMs + rebalanceTimeoutMs);
}

/** Responds with the partitions that the member is assigned. */
function classicSync(context: GroupContext, served: ServedGroup, request: SyncGroupRequest, waiter: Waiter) {
  const { protocolType, protocolName, generationId } = request;
  const refuse = (code: number): void => context.respond(waiter, 'syncGroup', { errorCode: code });
  const member = classicMember(served, request);
  if (typeof member === 'number') return refuse(member);
  if (member.epoch !== generationId) return refuse(errorCode.ILLEGAL_GENERATION);
  const protocol = member.classic?.supportedProtocols[0];
  const isOther =
    (protocolType !== null && protocolType !== consumerProtocolType) ||
    (protocolName !== null && protocolName !== protocol?.name);
  if (isOther) return refuse(errorCode.INCONSISTENT_GROUP_PROTOCOL);
  if (served.group.assignmentEpoch > member.epoch && member.state !== memberState.unrevoked) {
    awaitJoin(context, served, member);
    return refuse(errorCode.REBALANCE_IN_PROGRESS);
  }
  cancelTimer(context, served, member.id, 'sync');
  renewSession(context, served, member.id);
  const version = readSubscription(protocol?.metadata ?? emptyBytes, context.topics)?.version ?? 0;
  const assignment = writeAssignment(assignmentOf(member.assigned), version, context.topics);
  context.respond(waiter, 'syncGroup', { protocolType, protocolName, assignment });
}

function classicLeave(context: GroupContext, served: ServedGroup, request: LeaveGroupRequest, waiter: Waiter): void {
  decide(context, served, {
    run: () => {
      const leaving = new Set<ConsumerMember>();
      const members = request.members.map((identity) => {
        const member = leavingMember(served, identity);
        if (typeof member !== 'number') leaving.add(member);
        const { memberId, groupInstanceId } = identity;
        return { memberId, groupInstanceId, errorCode: typeof member === 'number' ? member : 0 };
      });
      const left = Array.from(leaving, nameOf);
      const reasons = request.members.map(({ reason }) => reason ?? 'no reason given').join(', ');
      const cause = { reason: `${left.join(', ')} left (${reasons})`, left };
      const ended = removeMembers(context, served, [...leaving], cause);
      return () => {
        ended();
        context.respond(waiter, 'leaveGroup', { members });
      };
    },
    refuse: (code) => context.respond(waiter, 'leaveGroup', { errorCode: code }),
  });
}

/** Administrators can remove a static member by its instance id alone. */
function leavingMember(served: ServedGroup, { memberId, groupInstanceId }: MemberIdentity): ConsumerMember | number {
  const byInstance = groupInstanceId !== null && memberId === '';
  const id = byInstance ? (served.group.instances.get(groupInstanceId) ?? '') : memberId;
  const member = claimedMember(served, id, groupInstanceId);
  return isRejection(member) ? member.errorCode : member;
}

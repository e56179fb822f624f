import { groupLimits } from '../base/coordinator-limits.ts';
import { appendErrorOf } from '../protocol/append-errors.ts';
import { errorCode } from '../protocol/errors.ts';
import type { HeartbeatRequest } from '../protocol/generated/heartbeat-request.js';
import type { LeaveGroupRequest, MemberIdentity } from '../protocol/generated/leave-group-request.js';
import type { MemberResponse } from '../protocol/generated/leave-group-response.js';
import type { SyncGroupRequest } from '../protocol/generated/sync-group-request.js';
import type { Waiter } from '../protocol/topic-machine.ts';
import { emptyBytes, type Init } from '../protocol/types.ts';
import type { ClassicGroup } from './classic-group.ts';
import {
  evictMember,
  rebalanceOrCompleteJoin,
  removePendingJoin,
  renewSession,
  respondToSync,
  respondToSyncs,
} from './rebalance.ts';
import { type Cause, secondsText } from './rebalances.ts';
import type { AppendOutcome, GroupContext } from './types.ts';

export function heartbeat(context: GroupContext, request: HeartbeatRequest, waiter: Waiter): void {
  context.respond(waiter, 'heartbeat', { errorCode: heartbeatError(context, request) });
}

function heartbeatError(context: GroupContext, request: HeartbeatRequest): number {
  const { groupId, memberId, groupInstanceId, generationId } = request;
  if (groupId === '') return errorCode.INVALID_GROUP_ID;
  const group = context.groups.get(groupId);
  if (group === undefined) return errorCode.UNKNOWN_MEMBER_ID;
  if (group.state === 'Dead') return errorCode.COORDINATOR_NOT_AVAILABLE;
  const refused = group.validateMember(memberId, groupInstanceId);
  if (refused !== 0) return refused;
  if (generationId !== group.generationId) return errorCode.ILLEGAL_GENERATION;
  renewSession(context, group.member(memberId));
  return group.state === 'PreparingRebalance' ? errorCode.REBALANCE_IN_PROGRESS : 0;
}

export function syncGroup(context: GroupContext, request: SyncGroupRequest, waiter: Waiter) {
  const { groupId, memberId } = request;
  const refuse = (code: number): void => context.respond(waiter, 'syncGroup', { errorCode: code });
  if (groupId === '') return refuse(errorCode.INVALID_GROUP_ID);
  const group = context.groups.get(groupId);
  if (group === undefined) return refuse(errorCode.UNKNOWN_MEMBER_ID);
  const refused = syncError(group, request);
  if (refused !== 0) return refuse(refused);
  // This assignment may be uncommitted, so the next coordinator could issue a different one for the same generation.
  if (group.state === 'Stable' && context.groupsInTail.has(groupId)) return refuse(errorCode.COORDINATOR_NOT_AVAILABLE);
  const member = group.member(memberId);
  if (member.syncing !== null) respondToSync(context, group, member, errorCode.REBALANCE_IN_PROGRESS);
  member.syncing = waiter;
  group.pendingSyncs.delete(memberId);
  if (group.pendingSyncs.size === 0) context.deadlines.cancel(group.syncDeadline);
  if (group.state === 'Stable') {
    renewSession(context, member);
    respondToSync(context, group, member, 0);
  } else if (group.leaderId === memberId) recordAssignments(context, group, request);
}

function syncError(group: ClassicGroup, request: SyncGroupRequest): number {
  if (group.state === 'Dead') return errorCode.COORDINATOR_NOT_AVAILABLE;
  const refused = group.validateMember(request.memberId, request.groupInstanceId);
  if (refused !== 0) return refused;
  if (request.generationId !== group.generationId) return errorCode.ILLEGAL_GENERATION;
  const { protocolType, protocolName } = request;
  const isOther =
    (protocolType !== null && protocolType !== group.protocolType) ||
    (protocolName !== null && protocolName !== group.protocolName);
  if (isOther) return errorCode.INCONSISTENT_GROUP_PROTOCOL;
  return group.state === 'PreparingRebalance' ? errorCode.REBALANCE_IN_PROGRESS : 0;
}

/**
 * The leader's assignments take effect when they are recorded (see replay.ts). Members that the leader left out get an
 * empty one.
 */
function recordAssignments(context: GroupContext, group: ClassicGroup, request: SyncGroupRequest): void {
  const { generationId } = group;
  // A leader that missed its response sends another assignment. Keep the first, which is already being written, because
  // a second record would override it after a restart.
  if (group.assignedGenerationId === generationId) return;
  group.assignedGenerationId = generationId;
  const given = new Map(request.assignments.map(({ memberId, assignment }) => [memberId, assignment]));
  const assignments = new Map<string, Uint8Array>();
  let moreBytes = 0;
  for (const { id, assignment: before } of group.members.values()) {
    const assignment = given.get(id);
    // The request's bytes are in memory that will be reused.
    assignments.set(id, assignment === undefined ? emptyBytes : new Uint8Array(assignment));
    moreBytes += (assignment?.length ?? 0) - before.length;
  }
  const outcome: AppendOutcome = {
    committed: () => {
      if (group.state === 'Stable' && group.generationId === generationId) respondToSyncs(context, group, 0);
    },
    failed: (code) => {
      if (group.state !== 'CompletingRebalance' || group.generationId !== generationId) return;
      const response = appendErrorOf(code);
      for (const member of group.members.values()) group.setAssignment(member, emptyBytes);
      respondToSyncs(context, group, response);
      rebalanceOrCompleteJoin(context, group, { reason: `its assignments could not be recorded (${response})` });
    },
  };
  if (moreBytes > 0 && context.usage.bytes + moreBytes > groupLimits.memberBytesPerPartition) {
    outcome.failed(errorCode.COORDINATOR_NOT_AVAILABLE);
  } else context.append([{ kind: 'group', groupId: group.id, value: group.metadata(assignments) }], outcome);
}

export function leaveGroup(context: GroupContext, request: LeaveGroupRequest, waiter: Waiter) {
  const { groupId, members } = request;
  const refuse = (code: number): void => context.respond(waiter, 'leaveGroup', { errorCode: code });
  if (groupId === '') return refuse(errorCode.INVALID_GROUP_ID);
  const group = context.groups.get(groupId);
  if (group === undefined) {
    const unknown = members.map((member) => responseOf(member, errorCode.UNKNOWN_MEMBER_ID));
    return context.respond(waiter, 'leaveGroup', { members: unknown });
  }
  if (group.state === 'Dead') return refuse(errorCode.COORDINATOR_NOT_AVAILABLE);
  const causes: Cause[] = [];
  const responses = members.map((member) => {
    const cause = leaveCause(group, member);
    const code = leave(context, group, member);
    if (code === 0) causes.push(cause);
    return responseOf(member, code);
  });
  if (causes.length > 0 && group.state !== 'Empty') rebalanceOrCompleteJoin(context, group, mergeCauses(causes));
  // If the last member left, the response waits until that is recorded.
  context.whenDecided(() => context.respond(waiter, 'leaveGroup', { members: responses }));
}

function responseOf({ memberId, groupInstanceId }: MemberIdentity, code: number): Init<MemberResponse> {
  return { memberId, groupInstanceId, errorCode: code };
}

/** Administrators may remove a static member by its instance id alone. */
function leave(context: GroupContext, group: ClassicGroup, { memberId, groupInstanceId }: MemberIdentity): number {
  if (memberId === '') {
    const known = groupInstanceId === null ? undefined : group.staticMemberId(groupInstanceId);
    if (known === undefined) return errorCode.UNKNOWN_MEMBER_ID;
    evictMember(context, group, group.member(known));
    return 0;
  }
  if (group.pendingJoins.has(memberId)) {
    removePendingJoin(context, group, memberId);
    return 0;
  }
  const refused = group.validateMember(memberId, groupInstanceId);
  if (refused !== 0) return refused;
  evictMember(context, group, group.member(memberId));
  return 0;
}

/** The prefix of the reason that Java's consumer sends if the application did not call `poll` in time (KIP-800). */
const pollTimeOut = 'consumer poll timeout has expired';

/** The cause that a leaving member gives for the rebalance. Call this before the member is removed. */
function leaveCause(group: ClassicGroup, { memberId, groupInstanceId, reason }: MemberIdentity): Cause {
  const id = memberId === '' ? (group.staticMemberId(groupInstanceId ?? '') ?? '') : memberId;
  const member = group.members.get(id);
  if (member !== undefined && reason?.startsWith(pollTimeOut) === true) {
    return { reason: `${id} did not poll for ${secondsText(member.rebalanceTimeoutMs)}`, timedOut: [id] };
  }
  return { reason: `${id} left (${reason ?? 'no reason given'})`, left: [id] };
}

/** Members that leave with one request cause one rebalance. */
function mergeCauses(causes: readonly Cause[]): Cause {
  return {
    reason: causes.map(({ reason }) => reason).join(', '),
    left: causes.flatMap(({ left = [] }) => left),
    timedOut: causes.flatMap(({ timedOut = [] }) => timedOut),
  };
}

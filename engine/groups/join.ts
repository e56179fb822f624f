import { groupLimits } from '../base/coordinator-limits.ts';
import { appendErrorOf } from '../protocol/append-errors.ts';
import { errorCode } from '../protocol/errors.ts';
import type { JoinGroupRequest } from '../protocol/generated/join-group-request.js';
import type { GroupCaller } from '../protocol/group-calls.ts';
import type { Waiter } from '../protocol/topic-machine.ts';
import { isWritable } from '../protocol/utf8.ts';
import { bytesOf, ClassicGroup } from './classic-group.ts';
import type { ClassicMember, MemberProtocol } from './classic-member.ts';
import type { GroupMetadataRecord } from './group-records.ts';
import { type JoinAttempt, updateMember } from './join-attempt.ts';
import {
  addPendingJoin,
  completeJoinWhenAllJoined,
  joinResponseOf,
  makeMember,
  newMemberTimeoutMs,
  onJoinTimeout,
  onSyncTimeout,
  rebalanceOrCompleteJoin,
  rejectJoin,
  removePendingJoin,
  renewSession,
  respondToJoin,
} from './rebalance.ts';
import { replaceStaticMember } from './static-members.ts';
import type { GroupContext } from './types.ts';

/** From this version on a member first gets an id and then joins with it (KIP-394). */
export const knownIdSince = 4;
/** A placeholder with the length of the UUID at the end of a member ID. */
const anyUuid = '00000000-0000-0000-0000-000000000000';
/** In version 0 the session timeout is also the rebalance timeout. */
const rebalanceTimeoutSince = 1;

export function joinGroup(context: GroupContext, request: JoinGroupRequest, caller: GroupCaller, waiter: Waiter) {
  const { groupId, memberId, sessionTimeoutMs } = request;
  const refuse = (code: number): void => rejectJoin(context, waiter, code, memberId);
  const fault = validateJoinRequest(context, request, caller);
  if (fault !== 0) return refuse(fault);
  const protocols = distinctProtocols(request);
  const bytes = bytesOf(protocols);
  if (bytes > groupLimits.memberBytes) return refuse(errorCode.INVALID_REQUEST);
  const known = context.groups.get(groupId);
  const moreBytes = bytes - bytesOf(knownProtocols(known, request));
  if (moreBytes > 0 && context.usage.bytes + moreBytes > groupLimits.memberBytesPerPartition) {
    return refuse(errorCode.COORDINATOR_NOT_AVAILABLE);
  }
  const joining: JoinAttempt = {
    memberId,
    instanceId: request.groupInstanceId,
    protocolType: request.protocolType,
    protocols,
    sessionTimeoutMs,
    rebalanceTimeoutMs: caller.version >= rebalanceTimeoutSince ? request.rebalanceTimeoutMs : sessionTimeoutMs,
    caller,
    waiter,
  };
  if (known !== undefined) return joinKnown(context, known, joining);
  if (memberId !== '') return refuse(errorCode.UNKNOWN_MEMBER_ID);
  if (!hasRoomForGroup(context)) return refuse(errorCode.COORDINATOR_NOT_AVAILABLE);
  const group = makeGroup(context, groupId);
  joinKnown(context, group, joining);
  appendNewGroup(context, group);
}

/** Validates a request independently of the group's state, and returns 0 or an error code. */
export function validateJoinRequest(context: GroupContext, request: JoinGroupRequest, caller: GroupCaller): number {
  const { groupId, sessionTimeoutMs } = request;
  const { minSessionTimeoutMs, maxSessionTimeoutMs } = context.config();
  if (groupId === '' || !isWritable(groupId)) return errorCode.INVALID_GROUP_ID;
  if (!isRecordable(request, caller)) return errorCode.INVALID_REQUEST;
  const isInRange = sessionTimeoutMs >= minSessionTimeoutMs && sessionTimeoutMs <= maxSessionTimeoutMs;
  return isInRange ? 0 : errorCode.INVALID_SESSION_TIMEOUT;
}

/**
 * Whether a member's data fits in a record and a response: text that is not valid UTF-8 grows when it is decoded.
 * Otherwise the group could be neither recorded nor described.
 */
function isRecordable(
  { protocolType, groupInstanceId, protocols }: JoinGroupRequest,
  { clientId }: GroupCaller,
): boolean {
  const texts = [protocolType, clientId, `${groupInstanceId ?? clientId}-${anyUuid}`];
  return texts.every(isWritable) && protocols.every(({ name }) => isWritable(name));
}

/** The member's earlier protocols, whose memory is freed when the new ones replace them. */
function knownProtocols(
  group: ClassicGroup | undefined,
  { memberId, groupInstanceId }: JoinGroupRequest,
): readonly MemberProtocol[] {
  const isRestartedInstance = memberId === '' && groupInstanceId !== null;
  const id = isRestartedInstance ? group?.staticMemberId(groupInstanceId) : memberId;
  return group?.members.get(id ?? '')?.protocols ?? [];
}

/** Deduplicates the protocols by name, as Kafka does. */
export function distinctProtocols({ protocols }: JoinGroupRequest): MemberProtocol[] {
  const byName = new Map<string, MemberProtocol>();
  for (const { name, metadata } of protocols) {
    // The request's bytes are in memory that will be reused.
    if (!byName.has(name)) byName.set(name, { name, metadata: new Uint8Array(metadata) });
  }
  return [...byName.values()];
}

/** Limits the number of groups, so that abandoned groups cannot exhaust memory. */
export function hasRoomForGroup({ groups, batched }: GroupContext): boolean {
  return groups.size + batched.size < groupLimits.groupsPerPartition;
}

/** Creates a group without members. */
export function makeGroup(context: GroupContext, groupId: string): ClassicGroup {
  const group = new ClassicGroup(
    groupId,
    context.usage,
    (ended) => onJoinTimeout(context, ended),
    (ended) => onSyncTimeout(context, ended),
  );
  group.stateTimestampMs = context.now.wallMs;
  context.groups.set(groupId, group);
  return group;
}

/** Records a new group. If that fails, the group does not exist, and its members are removed. */
function appendNewGroup(context: GroupContext, group: ClassicGroup): void {
  context.append([newGroupRecord(context, group.id)], {
    committed: () => {},
    failed: (code) => {
      if (context.groups.get(group.id) !== group || group.generationId > 0) return;
      rejectAll(context, group, appendErrorOf(code));
      group.clear();
      context.groups.delete(group.id);
    },
  });
}

export function newGroupRecord({ now }: GroupContext, groupId: string): GroupMetadataRecord {
  const currentStateTimestamp = BigInt(now.wallMs);
  const value = { protocolType: '', generation: 0, protocol: null, leader: null, currentStateTimestamp, members: [] };
  return { kind: 'group', groupId, value };
}

/** Refuses all waiting joins and cancels the group's timers. */
export function rejectAll(context: GroupContext, group: ClassicGroup, code: number): void {
  for (const member of group.members.values()) {
    respondToJoin(context, group, member, { memberId: member.id, errorCode: code, protocolName: null });
    context.deadlines.cancel(member.session);
  }
  for (const deadline of group.pendingJoins.values()) context.deadlines.cancel(deadline);
  context.deadlines.cancel(group.joinDeadline);
  context.deadlines.cancel(group.syncDeadline);
}

function joinKnown(context: GroupContext, group: ClassicGroup, joining: JoinAttempt): void {
  const { memberId, waiter, protocolType, protocols } = joining;
  if (group.state === 'Dead') {
    rejectJoin(context, waiter, errorCode.COORDINATOR_NOT_AVAILABLE, memberId);
  } else if (!acceptsMember(context, group, memberId)) {
    const member = group.members.get(memberId);
    if (member !== undefined) {
      context.deadlines.cancel(member.session);
      group.remove(memberId);
    }
    removePendingJoin(context, group, memberId);
    rejectJoin(context, waiter, errorCode.GROUP_MAX_SIZE_REACHED, '');
    completeJoinWhenAllJoined(context, group);
  } else if (!group.supports(protocolType, protocols)) {
    rejectJoin(context, waiter, errorCode.INCONSISTENT_GROUP_PROTOCOL, memberId);
  } else if (memberId === '') joinNew(context, group, joining);
  else rejoin(context, group, joining);
}

/** `group.max.size` limits the waiting joins while a rebalance is being prepared, and the members at other times. */
function acceptsMember(context: GroupContext, group: ClassicGroup, memberId: string): boolean {
  const { maxSize } = context.config();
  const member = group.members.get(memberId);
  if (group.state === 'Empty') return true;
  if (group.state !== 'PreparingRebalance') return member !== undefined || group.members.size < maxSize;
  return (member !== undefined && member.joining !== null) || group.joiningCount < maxSize;
}

function joinNew(context: GroupContext, group: ClassicGroup, joining: JoinAttempt): void {
  const { instanceId, caller, waiter } = joining;
  const timeMs = instanceId === null ? undefined : Math.max(context.now.wallMs, group.lastIssuedMs + 1);
  const id = `${instanceId ?? caller.clientId}-${context.newUuid(timeMs)}`;
  if (instanceId !== null) {
    const replaced = group.staticMemberId(instanceId);
    if (replaced === undefined) addMember(context, group, id, joining);
    else replaceStaticMember(context, group, group.member(replaced), id, joining);
  } else if (caller.version < knownIdSince) addMember(context, group, id, joining);
  else if (group.pendingJoins.size >= groupLimits.pendingJoins) {
    rejectJoin(context, waiter, errorCode.GROUP_MAX_SIZE_REACHED, '');
  } else {
    addPendingJoin(context, group, id, joining.sessionTimeoutMs);
    rejectJoin(context, waiter, errorCode.MEMBER_ID_REQUIRED, id);
  }
}

function rejoin(context: GroupContext, group: ClassicGroup, joining: JoinAttempt): void {
  const { memberId, instanceId, waiter, protocols } = joining;
  if (instanceId === null && group.pendingJoins.has(memberId)) {
    removePendingJoin(context, group, memberId);
    addMember(context, group, memberId, joining);
    return;
  }
  const refused = group.validateMember(memberId, instanceId);
  if (refused !== 0) {
    rejectJoin(context, waiter, refused, memberId);
    return;
  }
  const member = group.member(memberId);
  const isUnchanged = member.hasSameProtocols(protocols);
  // A leader that joins again with the same data wants a rebalance, because topics may have changed.
  const isSettled = group.state === 'CompletingRebalance' || (group.state === 'Stable' && group.leaderId !== memberId);
  if (isUnchanged && isSettled) context.respond(waiter, 'joinGroup', joinResponseOf(group, memberId));
  else {
    updateMember(context, group, member, joining);
    rebalanceOrCompleteJoin(context, group, { reason: rejoinReason(group, member, isUnchanged) });
  }
}

function addMember(context: GroupContext, group: ClassicGroup, id: string, joining: JoinAttempt): void {
  const { instanceId, protocolType, protocols, waiter } = joining;
  const { clientId, clientHost } = joining.caller;
  const member = makeMember(context, group, id, { instanceId, clientId, clientHost, protocolType });
  member.protocols = protocols;
  member.rebalanceTimeoutMs = joining.rebalanceTimeoutMs;
  member.sessionTimeoutMs = joining.sessionTimeoutMs;
  member.isNew = true;
  if (group.state === 'PreparingRebalance' && group.previousState === 'Empty') group.newMemberAdded = true;
  group.add(member);
  group.setJoining(member, waiter);
  renewSession(context, member, newMemberTimeoutMs);
  rebalanceOrCompleteJoin(context, group, { reason: `${id} joins`, joined: [id] });
}

function rejoinReason({ leaderId }: ClassicGroup, { id }: ClassicMember, isUnchanged: boolean): string {
  if (!isUnchanged) return `${id} rejoined with a different subscription`;
  return id === leaderId ? `the leader ${id} rejoined: topics or partitions may have changed` : `${id} rejoined`;
}

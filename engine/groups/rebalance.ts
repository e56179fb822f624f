import { groupLimits } from '../base/coordinator-limits.ts';
import { Deadline } from '../base/deadlines.ts';
import { appendErrorOf } from '../protocol/append-errors.ts';
import { errorCode } from '../protocol/errors.ts';
import type { JoinGroupResponse } from '../protocol/generated/join-group-response.js';
import type { Waiter } from '../protocol/topic-machine.ts';
import { emptyBytes, type Init } from '../protocol/types.ts';
import type { ClassicGroup } from './classic-group.ts';
import { ClassicMember, type Membership } from './classic-member.ts';
import { type Cause, formatMembers, secondsText } from './rebalances.ts';
import type { GroupContext } from './types.ts';

/** Starts a rebalance, or completes the join phase of the current one if all members have rejoined. */

export function rebalanceOrCompleteJoin(context: GroupContext, group: ClassicGroup, cause: Cause): void {
  if (group.state !== 'PreparingRebalance') {
    prepareRebalance(context, group, cause);
    return;
  }
  context.rebalances.add(group.id, cause);
  completeJoinWhenAllJoined(context, group);
}

/** The initial rebalance delay runs to its end, even if all members have joined. */
export function completeJoinWhenAllJoined(context: GroupContext, group: ClassicGroup): void {
  if (group.state !== 'PreparingRebalance' || !group.hasAllJoined) return;
  if (group.previousState === 'Empty' && !group.isAwaitingPending) return;
  completeJoin(context, group);
}

export function prepareRebalance(context: GroupContext, group: ClassicGroup, cause: Cause): void {
  const { deadlines, now, logger } = context;
  const { reason } = cause;
  if (group.state === 'CompletingRebalance') {
    for (const member of group.members.values()) group.setAssignment(member, emptyBytes);
    respondToSyncs(context, group, errorCode.REBALANCE_IN_PROGRESS);
  }
  deadlines.cancel(group.syncDeadline);
  const isInitial = group.state === 'Empty';
  group.moveTo('PreparingRebalance', now.wallMs);
  logger.info({ group: group.id, generation: group.generationId, reason }, 'rebalancing a group');
  const epochOrGeneration = group.generationId + 1;
  context.rebalances.begin({ ...cause, atMs: now.wallMs, groupId: group.id, protocol: 'classic', epochOrGeneration });
  if (isInitial) beginInitialDelay(context, group);
  else if (group.hasAllJoined) completeJoin(context, group);
  else deadlines.set(group.joinDeadline, now.monotonicMs + group.rebalanceTimeoutMs);
}

/** The initial rebalance delay is extended while new members keep joining, up to the rebalance timeout. */
function beginInitialDelay(context: GroupContext, group: ClassicGroup): void {
  const delayMs = Math.max(context.config().initialRebalanceDelayMs, 0);
  group.initialDelayMs = delayMs;
  group.initialDelayLeftMs = Math.max(group.rebalanceTimeoutMs - delayMs, 0);
  context.deadlines.set(group.joinDeadline, context.now.monotonicMs + delayMs);
}

/** Called when the join phase times out. */
export function onJoinTimeout(context: GroupContext, group: ClassicGroup): void {
  if (group.state !== 'PreparingRebalance') return;
  const isInitial = group.previousState === 'Empty';
  if (!isInitial || !group.newMemberAdded || group.initialDelayLeftMs === 0) {
    if (!isInitial || !awaitPending(context, group)) completeJoin(context, group);
    return;
  }
  group.newMemberAdded = false;
  const delayMs = Math.min(Math.max(context.config().initialRebalanceDelayMs, 0), group.initialDelayLeftMs);
  group.initialDelayLeftMs = Math.max(group.initialDelayLeftMs - group.initialDelayMs, 0);
  group.initialDelayMs = delayMs;
  context.deadlines.set(group.joinDeadline, context.now.monotonicMs + delayMs);
}

/**
 * A client that was just given an id joins with it at once. So the first generation waits for such clients, briefly and
 * once; otherwise, when many members start together, each could cause another rebalance. Apache Kafka does not wait.
 */
function awaitPending(context: GroupContext, group: ClassicGroup): boolean {
  if (group.isAwaitingPending || group.pendingJoins.size === 0) return false;
  group.isAwaitingPending = true;
  context.deadlines.set(group.joinDeadline, context.now.monotonicMs + groupLimits.awaitPendingMs);
  return true;
}

/**
 * Removes members that did not rejoin, and starts the next generation. Absent static members remain until their
 * sessions expire.
 */
function completeJoin(context: GroupContext, group: ClassicGroup): void {
  const { deadlines, now, logger } = context;
  group.isAwaitingPending = false;
  deadlines.cancel(group.joinDeadline);
  const late = [...group.members.values()].filter(({ joining, isStatic }) => joining === null && !isStatic);
  if (late.length > 0) {
    const timedOut = late.map(({ id }) => id);
    const reason = `no JoinGroup was received from ${formatMembers(timedOut)} within ${secondsText(group.rebalanceTimeoutMs)}`;
    context.rebalances.add(group.id, { timedOut }, reason);
  }
  for (const member of late) forget(context, group, member);
  if (group.members.size > 0 && !group.electJoinedLeader()) {
    const delayMs = Math.max(group.rebalanceTimeoutMs, groupLimits.minRebalanceMs);
    deadlines.set(group.joinDeadline, now.monotonicMs + delayMs);
    return;
  }
  group.beginGeneration(now.wallMs);
  const { generationId } = group;
  if (group.members.size === 0) {
    logger.info({ group: group.id, generation: generationId }, 'a group is empty');
    storeEmpty(context, group);
    return;
  }
  logger.info(
    { group: group.id, generation: generationId, members: group.members.size },
    'a group started a new generation',
  );
  for (const member of group.members.values()) {
    respondToJoin(context, group, member, joinResponseOf(group, member.id));
    renewSession(context, member);
    member.isNew = false;
    group.pendingSyncs.add(member.id);
  }
  deadlines.set(group.syncDeadline, now.monotonicMs + group.rebalanceTimeoutMs);
}

/** Records that a group has no members, because the retention of its offsets counts from now on. */
function storeEmpty(context: GroupContext, group: ClassicGroup): void {
  context.append([{ kind: 'group', groupId: group.id, value: group.metadata(new Map()) }], {
    committed: () => {},
    failed: (code) => {
      context.logger.warn({ group: group.id, code: appendErrorOf(code) }, 'an empty group could not be recorded');
    },
  });
}

/** Removes members that did not ask for their assignment in time. */
export function onSyncTimeout(context: GroupContext, group: ClassicGroup): void {
  if (group.state !== 'CompletingRebalance' && group.state !== 'Stable') return;
  if (group.pendingSyncs.size === 0) return;
  const late = [...group.pendingSyncs];
  const timeoutMs = group.rebalanceTimeoutMs;
  for (const id of late) {
    const member = group.members.get(id);
    if (member !== undefined) forget(context, group, member);
    group.pendingSyncs.delete(id);
  }
  prepareRebalance(context, group, {
    reason: `no SyncGroup was received from ${formatMembers(late)} within ${secondsText(timeoutMs)}`,
    timedOut: late,
  });
}

/** The response that tells a member about its generation; the leader's response lists all members. */
export function joinResponseOf(group: ClassicGroup, memberId: string): Init<JoinGroupResponse> {
  const isLeader = group.leaderId === memberId;
  return {
    memberId,
    generationId: group.generationId,
    protocolType: group.protocolType,
    protocolName: group.protocolName,
    leader: group.leaderId ?? '',
    members: isLeader ? [...group.members.values()].map((member) => member.described(group.protocolName)) : [],
  };
}

export function rejectJoin(context: GroupContext, waiter: Waiter, code: number, memberId: string): void {
  context.respond(waiter, 'joinGroup', { memberId, errorCode: code, protocolName: null });
}

export function respondToJoin(
  context: GroupContext,
  group: ClassicGroup,
  member: ClassicMember,
  reply: Init<JoinGroupResponse>,
): void {
  const { joining } = member;
  if (joining === null) return;
  group.setJoining(member, null);
  context.respond(joining, 'joinGroup', reply);
}

/**
 * Responds to all members that wait for an assignment. Their sessions start again, because none ran while they waited.
 */
export function respondToSyncs(context: GroupContext, group: ClassicGroup, code: number): void {
  for (const member of group.members.values()) {
    if (respondToSync(context, group, member, code)) renewSession(context, member);
  }
}

export function respondToSync(
  context: GroupContext,
  group: ClassicGroup,
  member: ClassicMember,
  code: number,
): boolean {
  const { syncing, assignment } = member;
  if (syncing === null) return false;
  member.syncing = null;
  const { protocolType, protocolName } = group;
  const told = code === 0 ? { protocolType, protocolName, assignment } : {};
  context.respond(syncing, 'syncGroup', { errorCode: code, ...told });
  return true;
}

export function renewSession(context: GroupContext, member: ClassicMember, timeoutMs = member.sessionTimeoutMs): void {
  context.deadlines.set(member.session, context.now.monotonicMs + timeoutMs);
}

/** Creates a member that is removed when its session expires. */
export function makeMember(
  context: GroupContext,
  group: ClassicGroup,
  id: string,
  membership: Membership,
): ClassicMember {
  return new ClassicMember(id, membership, (member) => onSessionExpired(context, group, member));
}

/** Adds a pending member, which is dropped if it does not join within the timeout. */
export function addPendingJoin(context: GroupContext, group: ClassicGroup, id: string, timeoutMs: number): void {
  const deadline = new Deadline(() => dropPendingJoin(context, group, id));
  group.addPendingJoin(id, deadline);
  context.deadlines.set(deadline, context.now.monotonicMs + timeoutMs);
}

export function removePendingJoin(context: GroupContext, group: ClassicGroup, id: string): void {
  const deadline = group.pendingJoins.get(id);
  if (deadline === undefined) return;
  context.deadlines.cancel(deadline);
  group.removePendingJoin(id);
}

function dropPendingJoin(context: GroupContext, group: ClassicGroup, id: string): void {
  removePendingJoin(context, group, id);
  completeJoinWhenAllJoined(context, group);
}

function onSessionExpired(context: GroupContext, group: ClassicGroup, member: ClassicMember): void {
  if (group.members.get(member.id) !== member || member.isHeldByWaiting) return;
  context.logger.info({ group: group.id, member: member.id }, 'member removed: session timeout expired');
  evictMember(context, group, member);
  if (group.state === 'Empty' || group.state === 'Dead') return;
  const silentMs = member.isNew ? newMemberTimeoutMs : member.sessionTimeoutMs;
  rebalanceOrCompleteJoin(context, group, {
    reason: `${member.id} sent no heartbeat for ${secondsText(silentMs)}`,
    timedOut: [member.id],
  });
}

/** Removes a member from its group, and rejects its waiting requests. */
export function evictMember(context: GroupContext, group: ClassicGroup, member: ClassicMember): void {
  respondToJoin(context, group, member, {
    memberId: '',
    errorCode: errorCode.UNKNOWN_MEMBER_ID,
    protocolName: null,
  });
  forget(context, group, member);
}

function forget(context: GroupContext, group: ClassicGroup, member: ClassicMember): void {
  respondToSync(context, group, member, errorCode.UNKNOWN_MEMBER_ID);
  context.deadlines.cancel(member.session);
  group.remove(member.id);
}

/** How long a new member may wait for its first generation. It cannot send heartbeats before that. */
export const newMemberTimeoutMs = groupLimits.newMemberTimeoutMs;

import { appendErrorOf } from '../protocol/append-errors.ts';
import { errorCode } from '../protocol/errors.ts';
import type { JoinGroupResponse } from '../protocol/generated/join-group-response.js';
import type { Init } from '../protocol/types.ts';
import type { ClassicGroup } from './classic-group.ts';
import type { ClassicMember } from './classic-member.ts';
import { type JoinAttempt, updateMember } from './join-attempt.ts';
import {
  completeJoinWhenAllJoined,
  joinResponseOf,
  makeMember,
  prepareRebalance,
  rebalanceOrCompleteJoin,
  renewSession,
  respondToJoin,
  respondToSync,
} from './rebalance.ts';
import type { Cause } from './rebalances.ts';
import type { GroupContext } from './types.ts';

/** The first version that supports SkipAssignment. */
const skipAssignmentSince = 9;

/** A static member was restarted: the new process replaces it, and the old one is fenced (KIP-345). */
export function replaceStaticMember(
  context: GroupContext,
  group: ClassicGroup,
  replaced: ClassicMember,
  newId: string,
  joining: JoinAttempt,
): void {
  const leaderBefore = group.leaderId;
  fence(context, group, replaced);
  const member = makeMember(context, group, newId, replaced.membership);
  replaceMember(group, replaced, member);
  renewSession(context, member);
  updateMember(context, group, member, joining);
  if (group.state === 'Stable') {
    // No rebalance is needed unless the selected protocol changes.
    if (group.selectProtocol() === group.protocolName) {
      recordReplacement(context, group, replaced, member, joining, leaderBefore);
    } else rebalanceOrCompleteJoin(context, group, changeOf(replaced.id, newId, ', with different protocols'));
  } else if (group.state === 'CompletingRebalance') {
    // The leader may be making an assignment for the old process.
    prepareRebalance(context, group, changeOf(replaced.id, newId));
  } else completeJoinWhenAllJoined(context, group);
}

function changeOf(before: string, now: string, remark = ''): Cause {
  return { reason: `${now} replaced ${before}${remark}`, joined: [now], left: [before] };
}

function replaceMember(group: ClassicGroup, replaced: ClassicMember, member: ClassicMember): void {
  member.protocols = replaced.protocols;
  member.rebalanceTimeoutMs = replaced.rebalanceTimeoutMs;
  member.sessionTimeoutMs = replaced.sessionTimeoutMs;
  member.assignment = replaced.assignment;
  group.replace(replaced, member);
}

function fence(context: GroupContext, group: ClassicGroup, member: ClassicMember): void {
  const reply = { memberId: member.id, errorCode: errorCode.FENCED_INSTANCE_ID, protocolName: null };
  respondToJoin(context, group, member, reply);
  respondToSync(context, group, member, errorCode.FENCED_INSTANCE_ID);
  context.deadlines.cancel(member.session);
}

function recordReplacement(
  context: GroupContext,
  group: ClassicGroup,
  replaced: ClassicMember,
  member: ClassicMember,
  joining: JoinAttempt,
  leaderBefore: string | null,
): void {
  const { generationId } = group;
  // If a rebalance has begun, the member has joined it, and gets its response with the others.
  const isStill = (): boolean =>
    group.members.get(member.id) === member && group.state === 'Stable' && group.generationId === generationId;
  const value = group.metadata(group.assignments());
  context.append([{ kind: 'group', groupId: group.id, value }], {
    committed: () => {
      if (!isStill()) return;
      respondToJoin(context, group, member, replacementReply(group, member, joining.caller.version, leaderBefore));
    },
    failed: (code) => {
      if (!isStill()) return;
      respondToJoin(context, group, member, {
        memberId: '',
        generationId: group.generationId,
        protocolType: group.protocolType,
        protocolName: group.protocolName,
        leader: leaderBefore ?? '',
        errorCode: appendErrorOf(code),
      });
      // A timed-out record is still written, so the log will contain the new member.
      if (code === errorCode.REQUEST_TIMED_OUT) return;
      context.deadlines.cancel(member.session);
      group.replace(member, replaced);
      renewSession(context, replaced);
    },
  });
}

/** A client that does not support SkipAssignment is not named as the leader, so that it computes no assignment. */
function replacementReply(
  group: ClassicGroup,
  member: ClassicMember,
  version: number,
  leaderBefore: string | null,
): Init<JoinGroupResponse> {
  const reply = joinResponseOf(group, member.id);
  if (version >= skipAssignmentSince) return { ...reply, skipAssignment: group.leaderId === member.id };
  return { ...reply, leader: leaderBefore ?? '', members: [] };
}

import { groupLimits } from '../../base/coordinator-limits.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ShareGroupHeartbeatRequest } from '../../protocol/generated/share-group-heartbeat-request.js';
import type { ShareGroupReplies, ShareHeartbeatCall } from '../../protocol/share-group-calls.ts';
import type { Waiter } from '../../protocol/topic-machine.ts';
import { isSameList, leavingEpoch, nameOf } from '../consumer/member.ts';
import { isSameAssignment } from '../consumer/partition-sets.ts';
import { groupError, isRejection, type Rejection } from '../consumer/rejection.ts';
import { decide } from '../decisions.ts';
import { groupOfType, missingGroup, serveGroup, wrongTypeError } from '../lookup.ts';
import type { Cause } from '../rebalances.ts';
import type { GroupContext } from '../types.ts';
import { dueForInitialization, initializeSubscribed, uninitializedPartitions } from './initialization.ts';
import { removeMember, renewSession, updateEpoch } from './membership.ts';
import { listOf } from './records.ts';
import { ServedShareGroup } from './served-share-group.ts';
import { heartbeatIntervalMs } from './settings.ts';
import { newShareMember, type ShareGroupMember } from './share-group.ts';
import type { TopicSet } from './state-partitions.ts';
import { hasUnassigned, reconcile, updateTargets } from './targets.ts';

type Reply = ShareGroupReplies['shareHeartbeat'];

/** The shortened heartbeat interval for a member that is waiting for its first partitions. */
const waitingIntervalMs = 500;

/** ShareGroupHeartbeat: a member joins, renews its session and gets its assignment, or leaves. */
export function shareHeartbeat(context: GroupContext, call: ShareHeartbeatCall, waiter: Waiter): void {
  const { groupId, memberId, memberEpoch } = call.request;
  const respond = (reply: Reply): null => {
    context.respond(waiter, 'shareHeartbeat', reply);
    return null;
  };
  const served =
    memberEpoch === leavingEpoch
      ? (groupOfType<ServedShareGroup>(context, 'share', groupId) ?? missingGroup(context, 'share', groupId))
      : serveShareGroup(context, groupId, memberEpoch === 0);
  if (isRejection(served)) {
    respond(served);
    return;
  }
  decide(context, served, {
    run: () => {
      const refused = memberError(context, served, call.request);
      if (refused !== null) return respond(refused);
      const member = served.group.members.get(memberId) ?? newShareMember(memberId);
      const { reply, committed } = (memberEpoch === leavingEpoch ? leave : processHeartbeat)(
        context,
        served,
        member,
        call,
      );
      return () => {
        committed();
        respond(reply);
      };
    },
    refuse: (code) => respond({ errorCode: code }),
  });
}

/** A share group never replaces a group of another type, even an empty one. */
export function serveShareGroup(
  context: GroupContext,
  groupId: string,
  mayCreate: boolean,
): ServedShareGroup | Rejection {
  if (context.groups.has(groupId)) return wrongTypeError('share', groupId);
  return serveGroup(context, 'share', groupId, mayCreate, () => new ServedShareGroup(groupId, context.usage));
}

function memberError(
  { settings, usage }: GroupContext,
  { group }: ServedShareGroup,
  { memberId, memberEpoch }: ShareGroupHeartbeatRequest,
): Rejection | null {
  const member = group.members.get(memberId);
  if (member !== undefined) return memberEpoch <= 0 ? null : epochError(member, memberEpoch);
  const maxSize = settings(group.id).broker.number('group.share.max.size');
  if (memberEpoch !== leavingEpoch && group.members.size >= maxSize) {
    const reason = `The share group has reached its maximum capacity of ${maxSize} members.`;
    return groupError(errorCode.GROUP_MAX_SIZE_REACHED, reason);
  }
  if (memberEpoch !== 0)
    return groupError(errorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${group.id}.`);
  if (usage.bytes < groupLimits.memberBytesPerPartition) return null;
  return groupError(
    errorCode.COORDINATOR_NOT_AVAILABLE,
    'This coordinator partition has reached its memory limit for group members.',
  );
}

/** A member that missed its last response still has the previous epoch. */
function epochError({ epoch, previousEpoch }: ShareGroupMember, told: number): Rejection | null {
  if (told === epoch || (told < epoch && told === previousEpoch)) return null;
  const how = `member epoch (${told}) than the one known by the group coordinator (${epoch})`;
  const fault =
    told > epoch
      ? `greater ${how}`
      : `smaller ${how}, and it does not match the previous member epoch (${previousEpoch})`;
  const reason = `The share group member has a ${fault}. The member must abandon all its partitions and rejoin.`;
  return groupError(errorCode.FENCED_MEMBER_EPOCH, reason);
}

interface Decided {
  readonly reply: Reply;
  committed(): void;
}

function leave(context: GroupContext, served: ServedShareGroup, member: ShareGroupMember): Decided {
  const name = nameOf(member);
  const committed = removeMember(context, served, member.id, { reason: `${name} left`, left: [name] });
  return { reply: { memberId: member.id, memberEpoch: leavingEpoch }, committed };
}

function processHeartbeat(
  context: GroupContext,
  served: ServedShareGroup,
  member: ShareGroupMember,
  call: ShareHeartbeatCall,
): Decided {
  const { group } = served;
  const change = writeMetadata(served, member, call);
  const isSettled = change === null && served.settled === group.head && served.topicsVersion === context.topics.version;
  const { isNew, isWaiting, due } = isSettled ? nothingNew : advance(context, served, change);
  const next = reconcile(context, served, member.id, isNew);
  const committed = due.length === 0 ? () => {} : initializeSubscribed(context, served, due);
  renewSession(context, served, member.id);
  const isTold =
    call.request.subscribedTopicNames !== null ||
    (next !== member && !isSameAssignment(member.assigned, next.assigned));
  const intervalMs = heartbeatIntervalMs(context.settings(group.id));
  const reply = {
    memberId: member.id,
    memberEpoch: next.epoch,
    heartbeatIntervalMs: isWaiting && next.assigned.size === 0 ? Math.min(intervalMs, waitingIntervalMs) : intervalMs,
    ...(isTold ? { assignment: { topicPartitions: listOf(next.assigned) } } : {}),
  };
  return { reply, committed };
}

/** Records the request's fields, keeping any that it omits. Returns a rebalance cause if the subscription changed. */
function writeMetadata(
  served: ServedShareGroup,
  member: ShareGroupMember,
  { request, caller }: ShareHeartbeatCall,
): Cause | null {
  const { clientId, clientHost } = caller;
  const rackId = request.rackId ?? member.rackId;
  const topics =
    request.subscribedTopicNames === null ? member.topics : [...new Set(request.subscribedTopicNames)].sort();
  const isSame = isSameList(topics, member.topics);
  if (isSame && rackId === member.rackId && clientId === member.clientId && clientHost === member.clientHost)
    return null;
  const isKnown = served.group.members.has(member.id);
  served.record('member', { rackId, clientId, clientHost, topics }, member.id);
  const name = nameOf({ id: member.id, clientId });
  if (isSame) return null;
  return isKnown ? { reason: `${name} changed its subscription` } : { reason: `${name} joined`, joined: [name] };
}

interface Progress {
  /** The group epoch was bumped. */
  readonly isNew: boolean;
  /** Partitions are about to be assigned. */
  readonly isWaiting: boolean;
  /** The partitions to initialize now. */
  readonly due: readonly TopicSet[];
}

const nothingNew: Progress = { isNew: false, isWaiting: false, due: [] };

/** Updates the group epoch and the target assignment as needed, and checks for partitions to initialize. */
function advance(context: GroupContext, served: ServedShareGroup, change: Cause | null): Progress {
  const { group } = served;
  const isOpen = (): boolean => group.head.epoch > group.head.assignmentEpoch;
  const lacking = uninitializedPartitions(context, served);
  const { due, isRetry } = dueForInitialization(context, served, lacking);
  let cause = change;
  if (isRetry) cause ??= { reason: 'the state of its partitions is initialised again' };
  if (cause === null && !isOpen() && hasUnassigned(group, context.topics))
    cause = { reason: 'new partitions are ready' };
  const isNew = updateEpoch(context, served, cause);
  updateTargets(context, served);
  served.settled = lacking.length === 0 && !isOpen() ? group.head : null;
  return {
    isNew,
    isWaiting: lacking.length > 0 || (isOpen() && group.head.partitions.initialized.size > 0),
    due,
  };
}

/** Identifies the member behind a heartbeat, and updates its metadata. */
import { groupLimits } from '../../base/coordinator-limits.ts';
import { errorCode } from '../../protocol/errors.ts';
import type {
  StreamsGroupHeartbeatRequest as Request,
  TaskOffset,
} from '../../protocol/generated/streams-group-heartbeat-request.js';
import type { StreamsHeartbeatCall } from '../../protocol/streams-calls.ts';
import { restartingEpoch } from '../consumer/member.ts';
import { claimedMember, unreleasedInstance } from '../consumer/membership.ts';
import { groupError, isRejection, type Rejection } from '../consumer/rejection.ts';
import type { GroupContext } from '../types.ts';
import { newMember, type StreamsMember } from './member.ts';
import { mapOf } from './records.ts';
import { ownedBy } from './request-checks.ts';
import type { ServedStreamsGroup } from './served-streams-group.ts';
import { reportBytes, type StreamsGroup } from './streams-group.ts';
import { eachTask, taskOf } from './tasks.ts';

/** The member may be a new one, which is not in the group yet. */
export function findMember(
  context: GroupContext,
  served: ServedStreamsGroup,
  request: Request,
  maxSize: number,
): StreamsMember | Rejection {
  const { group } = served;
  const { memberId, instanceId } = request;
  if (request.memberEpoch !== 0) {
    const known = claimedMember(served, memberId, instanceId);
    return isRejection(known) ? known : (epochError(known, request) ?? known);
  }
  const before = instanceId === null ? undefined : group.memberOfInstance(instanceId);
  if (before !== undefined) {
    if (before.epoch === restartingEpoch) return replaceMember(served, before, memberId);
    if (before.id !== memberId) return unreleasedInstance(memberId, before);
  }
  const known = group.members.get(memberId);
  if (known !== undefined) return known;
  if (group.members.size >= maxSize) {
    const reason = `The streams group has reached its maximum capacity of ${maxSize} members.`;
    return groupError(errorCode.GROUP_MAX_SIZE_REACHED, reason);
  }
  if (context.usage.bytes < groupLimits.memberBytesPerPartition) return newMember(memberId);
  return groupError(
    errorCode.COORDINATOR_NOT_AVAILABLE,
    'This coordinator partition has reached its memory limit for group members.',
  );
}

/** A restarted static member inherits its predecessor's state. */
function replaceMember(served: ServedStreamsGroup, before: StreamsMember, id: string): StreamsMember | Rejection {
  if (id !== before.id && served.group.members.has(id))
    return groupError(
      errorCode.INVALID_REQUEST,
      `Member ${id} is already in the group and cannot replace another member.`,
    );
  const member = { ...before, id, epoch: 0, previousEpoch: 0 };
  const target = served.group.targetOf(before.id);
  served.recordRemoval(before.id);
  served.record('member', member, id);
  served.record('target', target, id);
  served.record('current', member, id);
  served.stage?.rename(before.id, id);
  return member;
}

/** A member with its previous epoch is accepted if it claims only tasks that it has: it may have missed a response. */
function epochError({ epoch, previousEpoch, assigned }: StreamsMember, request: Request): Rejection | null {
  const { memberEpoch } = request;
  if (memberEpoch === epoch) return null;
  const owned = ownedBy(request);
  const mayUsePreviousEpoch = memberEpoch === previousEpoch && memberEpoch < epoch && owned !== null;
  if (mayUsePreviousEpoch && eachTask(owned).every(([task, role]) => assigned.get(task) === role)) return null;
  const reason =
    `The streams group member has a ${memberEpoch < epoch ? 'smaller' : 'greater'} member epoch (${memberEpoch}) than ` +
    `the one known by the group coordinator (${epoch}). The member must abandon all its partitions and rejoin.`;
  return groupError(errorCode.FENCED_MEMBER_EPOCH, reason);
}

/** Applies the request's fields to the member. Omitted fields are unchanged. */
export function withRequest(member: StreamsMember, { request, caller }: StreamsHeartbeatCall): StreamsMember {
  const { rebalanceTimeoutMs, userEndpoint, clientTags } = request;
  const endpoint = userEndpoint === null ? null : { host: userEndpoint.host, port: userEndpoint.port };
  return {
    ...member,
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? member.rebalanceTimeoutMs : rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? member.topologyEpoch,
    processId: request.processId ?? member.processId,
    endpoint: request.memberEpoch === 0 ? endpoint : (endpoint ?? member.endpoint),
    tags: clientTags === null ? member.tags : mapOf(clientTags),
  };
}

/** The version of StreamsGroupHeartbeat whose clients report the progress of warm-up tasks. */
const warmUpSince = 1;

/** Keeps the offsets that a member reports. They are only hints, so they are dropped if memory is short. */
export function storeOffsetReport({ usage }: GroupContext, group: StreamsGroup, call: StreamsHeartbeatCall): void {
  const { memberId, taskOffsets, taskEndOffsets } = call.request;
  const known = group.reportOf(memberId);
  const canWarmUp = call.caller.version >= warmUpSince;
  if (taskOffsets === null && taskEndOffsets === null && canWarmUp === known.canWarmUp) return;
  const offsets = taskOffsets === null ? known.offsets : byTask(taskOffsets);
  const report = {
    offsets,
    endOffsets: taskEndOffsets === null ? known.endOffsets : byTask(taskEndOffsets),
    canWarmUp,
  };
  const fits = usage.bytes - reportBytes(known) + reportBytes(report) <= groupLimits.memberBytesPerPartition;
  group.setReport(memberId, fits ? report : { offsets: new Map(), endOffsets: new Map(), canWarmUp: false });
}

function byTask(offsets: readonly TaskOffset[]) {
  return new Map(offsets.map(({ subtopologyId, partition, offset }) => [taskOf(subtopologyId, partition), offset]));
}

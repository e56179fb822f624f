import { groupLimits } from '../../base/coordinator-limits.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ConsumerGroupHeartbeatRequest } from '../../protocol/generated/consumer-group-heartbeat-request.js';
import type { ConsumerGroupHeartbeatResponse } from '../../protocol/generated/consumer-group-heartbeat-response.js';
import type { ConsumerHeartbeatCall } from '../../protocol/group-calls.ts';
import type { Waiter } from '../../protocol/topic-machine.ts';
import type { Init } from '../../protocol/types.ts';
import { decide } from '../decisions.ts';
import { serveGroup } from '../lookup.ts';
import type { GroupContext } from '../types.ts';
import { leave } from './leaving.ts';
import { type ConsumerMember, isSameMetadata, leavingEpoch, restartingEpoch } from './member.ts';
import { findMember } from './membership.ts';
import { isSameOwned, listOwned } from './partition-sets.ts';
import { groupError, isRejection, type Rejection } from './rejection.ts';
import { heartbeatError } from './request-checks.ts';
import { ServedGroup } from './served-group.ts';
import { advanceMember, renewSession } from './steps.ts';
import { changeSubscription } from './subscriptions.ts';
import { writeUpgrade } from './upgrade.ts';

/** ConsumerGroupHeartbeat: a member joins, renews its session, reconciles its assignment or leaves. */
export function consumerHeartbeat(context: GroupContext, call: ConsumerHeartbeatCall, waiter: Waiter) {
  const { groupId, memberEpoch } = call.request;
  const refuse = (refused: Init<ConsumerGroupHeartbeatResponse>): void => {
    context.respond(waiter, 'consumerHeartbeat', refused);
  };
  const fault = heartbeatError(call.request, call.caller.version, context.consumerConfig(groupId).assignors);
  if (fault !== null) return refuse(fault);
  if (memberEpoch === leavingEpoch || memberEpoch === restartingEpoch) return leave(context, call.request, waiter);
  const served = serveGroup(
    context,
    'consumer',
    groupId,
    memberEpoch === 0,
    () => new ServedGroup(groupId, context.usage),
  );
  if (isRejection(served)) return refuse(served);
  decide(context, served, {
    run: () => {
      const reply = processHeartbeat(context, served, call);
      if (isRejection(reply)) {
        refuse(reply);
        return null;
      }
      return () => context.respond(waiter, 'consumerHeartbeat', reply);
    },
    refuse: (code) => refuse({ errorCode: code }),
  });
}

function processHeartbeat(
  context: GroupContext,
  served: ServedGroup,
  { request, caller, patternFault }: ConsumerHeartbeatCall,
): Init<ConsumerGroupHeartbeatResponse> | Rejection {
  const { group } = served;
  const { memberEpoch } = request;
  const refused = beginGroup(context, served) ?? capacityError(context, served, request);
  if (refused !== null) return refused;
  const id = request.memberId === '' ? context.newMemberId() : request.memberId;
  const member = findMember(served, { ...request, memberId: id });
  if (isRejection(member)) return member;
  const told = requestedMetadata(member, request, caller.clientId, caller.clientHost);
  served.caller = caller;
  const change = changeSubscription(context, served, member, told, patternFault);
  if (isRejection(change)) return change;
  const next = advanceMember(context, served, id, { isSubscriptionNew: change.isNew, owned: request.topicPartitions });
  if (isRejection(next)) return next;
  renewSession(context, served, id);
  const isTold = memberEpoch === 0 || isFullRequest(request) || !isSameOwned(member.assigned, next.assigned);
  return {
    memberId: id,
    memberEpoch: next.epoch,
    heartbeatIntervalMs: context.consumerConfig(group.id).heartbeatIntervalMs,
    ...(isTold ? { assignment: { topicPartitions: listOwned(next.assigned) } } : {}),
  };
}

/** A new group replaces the classic one with the same name, if there is one. */
function beginGroup(context: GroupContext, served: ServedGroup): Rejection | null {
  if (served.isRecorded || served.replaces !== null) return null;
  const classic = context.groups.get(served.group.id);
  if (classic === undefined) return null;
  served.replaces = classic;
  const refused = writeUpgrade(context, served, classic);
  // Start sessions for the classic members, so that any that have already failed time out.
  if (refused === null) for (const id of served.group.members.keys()) renewSession(context, served, id);
  return refused;
}

function capacityError(
  { consumerConfig, usage }: GroupContext,
  { group }: ServedGroup,
  { memberId, instanceId }: ConsumerGroupHeartbeatRequest,
): Rejection | null {
  if (group.members.has(memberId) || group.instances.has(instanceId ?? '')) return null;
  const { maxSize } = consumerConfig(group.id);
  if (group.members.size >= maxSize) {
    const reason = `The consumer group has reached its maximum capacity of ${maxSize} members.`;
    return groupError(errorCode.GROUP_MAX_SIZE_REACHED, reason);
  }
  if (usage.bytes < groupLimits.memberBytesPerPartition) return null;
  return groupError(
    errorCode.COORDINATOR_NOT_AVAILABLE,
    'This coordinator partition has reached its memory limit for group members.',
  );
}

/** Applies the request's fields to the member. Omitted fields are unchanged. */
function requestedMetadata(
  member: ConsumerMember,
  request: ConsumerGroupHeartbeatRequest,
  clientId: string,
  clientHost: string,
): ConsumerMember {
  const { instanceId, rackId, rebalanceTimeoutMs, serverAssignor, subscribedTopicNames, subscribedTopicRegex } =
    request;
  const told = {
    ...member,
    instanceId: instanceId ?? member.instanceId,
    rackId: rackId ?? member.rackId,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? member.rebalanceTimeoutMs : rebalanceTimeoutMs,
    assignor: serverAssignor ?? member.assignor,
    topics: subscribedTopicNames === null ? member.topics : [...new Set(subscribedTopicNames)].sort(),
    pattern: subscribedTopicRegex ?? member.pattern,
    clientId,
    clientHost,
    classic: null,
  };
  return isSameMetadata(told, member) ? member : told;
}

/** Clients send all fields when they join, and after errors. */
function isFullRequest(request: ConsumerGroupHeartbeatRequest): boolean {
  const { rebalanceTimeoutMs, subscribedTopicNames, subscribedTopicRegex, topicPartitions } = request;
  const hasSubscription = subscribedTopicNames !== null || subscribedTopicRegex !== null;
  return rebalanceTimeoutMs !== -1 && hasSubscription && topicPartitions !== null;
}

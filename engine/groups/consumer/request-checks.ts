import { errorCode } from '../../protocol/errors.ts';
import type { ConsumerGroupHeartbeatRequest } from '../../protocol/generated/consumer-group-heartbeat-request.js';
import { isWritable } from '../../protocol/utf8.ts';
import { leavingEpoch, restartingEpoch } from './member.ts';
import { groupError, type Rejection } from './rejection.ts';

/** From this version on members choose their ids themselves (KIP-1082). */
const ownIdSince = 1;

/** Validates a heartbeat independently of the group's state. Returns null if it is valid. */
export function heartbeatError(
  request: ConsumerGroupHeartbeatRequest,
  version: number,
  assignors: readonly string[],
): Rejection | null {
  const fault = emptyFieldError(request, version) ?? epochError(request) ?? unwritableError(request);
  if (fault !== null) return groupError(errorCode.INVALID_REQUEST, fault);
  const { serverAssignor } = request;
  if (serverAssignor === null || assignors.includes(serverAssignor)) return null;
  const known = assignors.join(', ');
  const reason = `ServerAssignor ${serverAssignor} is not supported. Supported assignors: ${known}.`;
  return groupError(errorCode.UNSUPPORTED_ASSIGNOR, reason);
}

function emptyFieldError(request: ConsumerGroupHeartbeatRequest, version: number): string | null {
  const { groupId, memberId, memberEpoch, instanceId, rackId } = request;
  const needsId = version >= ownIdSince || memberEpoch > 0 || memberEpoch === leavingEpoch;
  if (needsId && memberId === '') return "MemberId can't be empty.";
  if (groupId === '') return "GroupId can't be empty.";
  if (instanceId === '') return "InstanceId can't be empty.";
  return rackId === '' ? "RackId can't be empty." : null;
}

function epochError(request: ConsumerGroupHeartbeatRequest): string | null {
  const { memberEpoch, instanceId, rebalanceTimeoutMs, topicPartitions, subscribedTopicNames } = request;
  if (memberEpoch < restartingEpoch) return 'MemberEpoch is invalid.';
  if (memberEpoch === restartingEpoch) return instanceId === null ? "InstanceId can't be null." : null;
  if (memberEpoch !== 0) return null;
  if (rebalanceTimeoutMs === -1) return 'RebalanceTimeoutMs must be provided in first request.';
  if (topicPartitions === null || topicPartitions.length > 0) {
    return 'TopicPartitions must be empty when (re-)joining.';
  }
  const isSubscribed = subscribedTopicNames !== null || request.subscribedTopicRegex !== null;
  return isSubscribed
    ? null
    : 'Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.';
}

/** Invalid UTF-8 grows when it is decoded, and may then no longer fit in a record or a response. */
function unwritableError(request: ConsumerGroupHeartbeatRequest): string | null {
  const { groupId, memberId, instanceId, rackId, subscribedTopicNames, subscribedTopicRegex } = request;
  const texts = [groupId, memberId, instanceId, rackId, subscribedTopicRegex, ...(subscribedTopicNames ?? [])];
  return texts.every((text) => isWritable(text ?? '')) ? null : 'A string in the request is too long.';
}

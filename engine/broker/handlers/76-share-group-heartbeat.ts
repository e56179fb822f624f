import { errorCode } from '../../protocol/errors.ts';
import type { ShareGroupHeartbeatRequest } from '../../protocol/generated/share-group-heartbeat-request.js';
import { isWritable } from '../../protocol/utf8.ts';
import { callerOf, callGroup } from '../ask-groups.ts';
import { servesShareGroups, shareGroupIdError } from '../group-protocols.ts';
import type { HandlerOf } from '../handler.ts';

/** The length of a UUID in Java's text format. */
const maxMemberIdLength = 36;

/** ShareGroupHeartbeat, version 1: the only request by which members of a share group (KIP-932) join, get partitions and leave. */
export const handleShareGroupHeartbeat: HandlerOf<'ShareGroupHeartbeat'> = (request, context, services, respond) => {
  const caller = callerOf(context);
  const fault = shareGroupIdError(request.groupId) ?? validationError(request, caller.clientId);
  if (!servesShareGroups(services)) respond({ errorCode: errorCode.UNSUPPORTED_VERSION });
  else if (fault !== null) respond({ errorCode: errorCode.INVALID_REQUEST, errorMessage: fault });
  else {
    const call = { api: 'shareHeartbeat', request, caller } as const;
    callGroup(services, context, request.groupId, call, (code, reply) => respond(reply ?? { errorCode: code }));
  }
};

function validationError(request: ShareGroupHeartbeatRequest, clientId: string): string | null {
  const { groupId, memberId, memberEpoch, rackId, subscribedTopicNames } = request;
  if (memberId === '' || memberId.length > maxMemberIdLength) return 'Invalid member id in the request.';
  if (memberId.trim() === '') return "MemberId can't be empty.";
  if (groupId.trim() === '') return "GroupId can't be empty.";
  if (rackId?.trim() === '') return "RackId can't be empty.";
  if (memberEpoch < -1) return 'MemberEpoch is invalid.';
  const names = subscribedTopicNames ?? [];
  if (memberEpoch === 0 && names.length === 0) return 'SubscribedTopicNames must be set in first request.';
  // Invalid UTF-8 grows when it is decoded, and may then no longer fit in a record or a response.
  return [rackId ?? '', clientId, ...names].every(isWritable) ? null : 'A string in the request is too long.';
}

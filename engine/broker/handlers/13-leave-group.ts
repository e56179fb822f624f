import type { LeaveGroupRequest } from '../../protocol/generated/leave-group-request.js';
import { callGroup } from '../ask-groups.ts';
import type { HandlerOf } from '../handler.ts';

/** LeaveGroup, versions 0 to 5: for one member, and from version 3 for several, by id or by instance id alone. */
const severalSince = 3;

export const handleLeaveGroup: HandlerOf<'LeaveGroup'> = (request, context, services, respond) => {
  const isOfOne = context.version < severalSince;
  callGroup(
    services,
    context,
    request.groupId,
    { api: 'leaveGroup', request: toBatchedRequest(request, isOfOne) },
    (code, reply) => {
      const response = reply ?? { errorCode: code };
      // In these versions the member's code is the code of the whole request.
      if (isOfOne) respond({ errorCode: response.errorCode || (response.members?.[0]?.errorCode ?? 0) });
      else respond(response);
    },
  );
};

function toBatchedRequest(request: LeaveGroupRequest, isOfOne: boolean): LeaveGroupRequest {
  if (!isOfOne) return request;
  const { memberId, unknownTaggedFields } = request;
  return { ...request, members: [{ memberId, groupInstanceId: null, reason: null, unknownTaggedFields }] };
}

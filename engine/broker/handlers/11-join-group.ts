import { principalText } from '../../security/principal.ts';
import { callerOf, callGroupAndWait } from '../ask-groups.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * JoinGroup, versions 0 to 9: the classic protocol. The response waits until the group has its next generation. From
 * version 4 a member without an id first gets one (MEMBER_ID_REQUIRED, KIP-394). Static membership from 5 (KIP-345).
 * From 9 a restarted leader need not assign (KIP-814).
 */
const nullProtocolSince = 7;

export const handleJoinGroup: HandlerOf<'JoinGroup'> = (request, context, services, respond) => {
  const caller = { ...callerOf(context), principal: principalText(context.identity.principal) };
  callGroupAndWait(services, context, request.groupId, { api: 'joinGroup', request, caller }, (code, reply) => {
    const response = reply ?? { errorCode: code, memberId: request.memberId, protocolName: null };
    const protocolName = response.protocolName ?? (context.version < nullProtocolSince ? '' : null);
    respond({ ...response, protocolName });
  });
};

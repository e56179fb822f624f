import { errorCode } from '../../protocol/errors.ts';
import { callGroupAndWait } from '../ask-groups.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * SyncGroup, versions 0 to 5: returns a member's assignment. The leader's request contains the assignments, and the
 * other members wait for it. From version 5 protocol type and name are required (KIP-559).
 */
const protocolSince = 5;

export const handleSyncGroup: HandlerOf<'SyncGroup'> = (request, context, services, respond) => {
  const saysNothing = request.protocolType === null || request.protocolName === null;
  if (context.version >= protocolSince && saysNothing) {
    respond({ errorCode: errorCode.INCONSISTENT_GROUP_PROTOCOL });
    return;
  }
  callGroupAndWait(services, context, request.groupId, { api: 'syncGroup', request }, (code, reply) => {
    respond(reply ?? { errorCode: code });
  });
};

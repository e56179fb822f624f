import { errorCode } from '../../protocol/errors.ts';
import { callGroup } from '../ask-groups.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * Heartbeat, versions 0 to 4. Sessions begin when a group is loaded, so every heartbeat is accepted while it is
 * loading.
 */
export const handleHeartbeat: HandlerOf<'Heartbeat'> = (request, context, services, respond) => {
  callGroup(services, context, request.groupId, { api: 'heartbeat', request }, (code, reply) => {
    respond(reply ?? { errorCode: code === errorCode.COORDINATOR_LOAD_IN_PROGRESS ? 0 : code });
  });
};

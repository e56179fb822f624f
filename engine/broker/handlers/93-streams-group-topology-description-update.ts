import { errorCode } from '../../protocol/errors.ts';
import { callGroup } from '../ask-groups.ts';
import { servesStreamsGroups } from '../group-protocols.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * StreamsGroupTopologyDescriptionUpdate, version 0: a member of a streams group sends the processors and stores of its
 * topology, after a heartbeat asked for them (KIP-1331).
 */
export const handleStreamsGroupTopologyDescriptionUpdate: HandlerOf<'StreamsGroupTopologyDescriptionUpdate'> = (
  request,
  context,
  services,
  respond,
) => {
  if (!servesStreamsGroups(services)) respond({ errorCode: errorCode.UNSUPPORTED_VERSION });
  else if (services.config().values.get('group.streams.topology.description.plugin.class') === null) {
    const errorMessage = 'The broker has no streams group topology description plugin configured.';
    respond({ errorCode: errorCode.UNSUPPORTED_VERSION, errorMessage });
  } else {
    const call = { api: 'streamsDescription', request } as const;
    callGroup(services, context, request.groupId, call, (code, reply) => respond(reply ?? { errorCode: code }));
  }
};

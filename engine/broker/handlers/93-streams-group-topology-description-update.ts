import { errorCode } from '../../protocol/errors.ts';
import type { StreamsGroupTopologyDescriptionUpdateRequest } from '../../protocol/generated/streams-group-topology-description-update-request.js';
import type { StreamsGroupTopologyDescriptionUpdateResponse } from '../../protocol/generated/streams-group-topology-description-update-response.js';
import type { Init } from '../../protocol/types.ts';
import { callGroup } from '../ask-groups.ts';
import { servesStreamsGroups } from '../group-protocols.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * StreamsGroupTopologyDescriptionUpdate, version 0: a member of a streams group sends the processors and stores of its
 * topology, after a heartbeat asked for them (KIP-1331).
 */
export function handleStreamsGroupTopologyDescriptionUpdate(
  request: StreamsGroupTopologyDescriptionUpdateRequest,
  context: Request,
  services: BrokerServices,
  respond: (response: Init<StreamsGroupTopologyDescriptionUpdateResponse>) => void,
): void {
  if (!servesStreamsGroups(services)) respond({ errorCode: errorCode.UNSUPPORTED_VERSION });
  else if (services.config().values.get('group.streams.topology.description.plugin.class') === null) {
    const errorMessage = 'The broker has no streams group topology description plugin configured.';
    respond({ errorCode: errorCode.UNSUPPORTED_VERSION, errorMessage });
  } else {
    const call = { api: 'streamsDescription', request } as const;
    callGroup(services, context, request.groupId, call, (code, reply) => respond(reply ?? { errorCode: code }));
  }
}

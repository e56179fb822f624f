import { errorCode } from '../../protocol/errors.ts';
import type { DeleteShareGroupOffsetsRequest } from '../../protocol/generated/delete-share-group-offsets-request.js';
import type { DeleteShareGroupOffsetsResponse } from '../../protocol/generated/delete-share-group-offsets-response.js';
import type { Init } from '../../protocol/types.ts';
import { callGroupAndWait } from '../ask-groups.ts';
import { shareGroupRefusal, shareOffsetsFailure } from '../group-protocols.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * DeleteShareGroupOffsets, version 0: deletes the state of a share group without members in whole topics.
 */
export function handleDeleteShareGroupOffsets(
  request: DeleteShareGroupOffsetsRequest,
  context: Request,
  services: BrokerServices,
  respond: (response: Init<DeleteShareGroupOffsetsResponse>) => void,
): void {
  const refuse = (code: number): void => respond(shareOffsetsFailure(code));
  const refused = shareGroupRefusal(services, request.groupId);
  if (refused !== errorCode.NONE) refuse(refused);
  else {
    const call = { api: 'deleteShareOffsets', request } as const;
    callGroupAndWait(services, context, request.groupId, call, (code, reply) =>
      reply ? respond(reply) : refuse(code),
    );
  }
}

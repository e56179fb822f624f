import { errorCode } from '../../protocol/errors.ts';
import type { AlterShareGroupOffsetsRequest } from '../../protocol/generated/alter-share-group-offsets-request.js';
import type { AlterShareGroupOffsetsResponse } from '../../protocol/generated/alter-share-group-offsets-response.js';
import type { Init } from '../../protocol/types.ts';
import { callGroupAndWait } from '../ask-groups.ts';
import { shareGroupRefusal, shareOffsetsFailure } from '../group-protocols.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * AlterShareGroupOffsets, version 0: sets the start offsets of a share group without members, and creates the group.
 * All that was delivered or acknowledged in these partitions is forgotten.
 */
export function handleAlterShareGroupOffsets(
  request: AlterShareGroupOffsetsRequest,
  context: Request,
  services: BrokerServices,
  respond: (response: Init<AlterShareGroupOffsetsResponse>) => void,
): void {
  const refuse = (code: number): void => respond(shareOffsetsFailure(code));
  const refused = shareGroupRefusal(services, request.groupId);
  if (refused !== errorCode.NONE) refuse(refused);
  else {
    const call = { api: 'alterShareOffsets', request } as const;
    callGroupAndWait(services, context, request.groupId, call, (code, reply) =>
      reply ? respond(reply) : refuse(code),
    );
  }
}

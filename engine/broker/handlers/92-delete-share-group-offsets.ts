import { errorCode } from '../../protocol/errors.ts';
import { callGroupAndWait } from '../ask-groups.ts';
import { shareGroupRefusal, shareOffsetsFailure } from '../group-protocols.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * DeleteShareGroupOffsets, version 0: deletes the state of a share group without members in whole topics.
 */
export const handleDeleteShareGroupOffsets: HandlerOf<'DeleteShareGroupOffsets'> = (
  request,
  context,
  services,
  respond,
) => {
  const refuse = (code: number): void => respond(shareOffsetsFailure(code));
  const refused = shareGroupRefusal(services, request.groupId);
  if (refused !== errorCode.NONE) refuse(refused);
  else {
    const call = { api: 'deleteShareOffsets', request } as const;
    callGroupAndWait(services, context, request.groupId, call, (code, reply) =>
      reply ? respond(reply) : refuse(code),
    );
  }
};

import { errorCode } from '../../protocol/errors.ts';
import { callGroupAndWait } from '../ask-groups.ts';
import { shareGroupRefusal, shareOffsetsFailure } from '../group-protocols.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * AlterShareGroupOffsets, version 0: sets the start offsets of a share group without members, and creates the group.
 * All that was delivered or acknowledged in these partitions is forgotten.
 */
export const handleAlterShareGroupOffsets: HandlerOf<'AlterShareGroupOffsets'> = (
  request,
  context,
  services,
  respond,
) => {
  const refuse = (code: number): void => respond(shareOffsetsFailure(code));
  const refused = shareGroupRefusal(services, request.groupId);
  if (refused !== errorCode.NONE) refuse(refused);
  else {
    const call = { api: 'alterShareOffsets', request } as const;
    callGroupAndWait(services, context, request.groupId, call, (code, reply) =>
      reply ? respond(reply) : refuse(code),
    );
  }
};

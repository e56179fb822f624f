import { errorCode, errorMessage } from '../../protocol/errors.ts';
import type { GroupCall, GroupReplies } from '../../protocol/group-calls.ts';
import { callGroupAndWait } from '../ask-groups.ts';
import { shareGroupError } from '../group-protocols.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

type OffsetChangeCall = Extract<GroupCall, { readonly api: 'alterShareOffsets' | 'deleteShareOffsets' }>;

/**
 * Sends an offset change to a share group's coordinator. A top-level failure returns only an error code and message.
 */
export function changeShareOffsets<Call extends OffsetChangeCall>(
  services: BrokerServices,
  context: Request,
  call: Call,
  respond: (response: GroupReplies[Call['api']] | { errorCode: number; errorMessage: string }) => void,
): void {
  const refuse = (code: number): void => {
    const isOff = code === errorCode.UNSUPPORTED_VERSION;
    respond({ errorCode: code, errorMessage: isOff ? 'The version of API is not supported.' : errorMessage(code) });
  };
  const { groupId } = call.request;
  const refused = shareGroupError(services, groupId);
  if (refused !== errorCode.NONE) refuse(refused);
  else callGroupAndWait(services, context, groupId, call, (code, reply) => (reply ? respond(reply) : refuse(code)));
}

import { errorCode } from '../../protocol/errors.ts';
import { principalText } from '../../security/principal.ts';
import { callerOf, callGroup } from '../ask-groups.ts';
import { servesConsumerProtocol } from '../group-protocols.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * ConsumerGroupHeartbeat, versions 0 and 1: the only request by which members of the consumer protocol (KIP-848) join,
 * get partitions and leave. From version 1 members choose their ids, and may subscribe by a regular expression.
 */
export const handleConsumerGroupHeartbeat: HandlerOf<'ConsumerGroupHeartbeat'> = (
  request,
  context,
  services,
  respond,
) => {
  if (!servesConsumerProtocol(services)) {
    respond({ errorCode: errorCode.UNSUPPORTED_VERSION });
    return;
  }
  const caller = { ...callerOf(context), principal: principalText(context.identity.principal) };
  const ask = (patternFault: string | null): void => {
    const call = { api: 'consumerHeartbeat', request, caller, patternFault } as const;
    callGroup(services, context, request.groupId, call, (code, reply) => respond(reply ?? { errorCode: code }));
  };
  const { subscribedTopicRegex: pattern } = request;
  if (pattern === null || pattern === '') ask(null);
  else {
    services.patterns.faultIn(pattern).then(ask, (error: unknown) => services.fail(context, error));
  }
};

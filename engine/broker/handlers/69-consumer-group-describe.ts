import { describeByPartition } from '../describe-by-partition.ts';
import { servesConsumerProtocol } from '../group-protocols.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * ConsumerGroupDescribe, versions 0 and 1: groups of the consumer protocol with their epochs, members and assignments.
 * From version 1 the response says which protocol each member uses (KIP-1099).
 */
export const handleConsumerGroupDescribe: HandlerOf<'ConsumerGroupDescribe'> = (
  request,
  context,
  services,
  respond,
) => {
  describeByPartition(
    services,
    context,
    request,
    servesConsumerProtocol(services) ? 'consumerDescribe' : null,
    respond,
  );
};

import type { ConsumerGroupDescribeRequest } from '../../protocol/generated/consumer-group-describe-request.js';
import type { ConsumerGroupDescribeResponse } from '../../protocol/generated/consumer-group-describe-response.js';
import type { Init } from '../../protocol/types.ts';
import { describeByPartition } from '../describe-by-partition.ts';
import { servesConsumerProtocol } from '../group-protocols.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * ConsumerGroupDescribe, versions 0 and 1: groups of the consumer protocol with their epochs, members and assignments.
 * From version 1 the answer says which protocol each member uses (KIP-1099).
 */
export function handleConsumerGroupDescribe(
  request: ConsumerGroupDescribeRequest,
  context: Request,
  services: BrokerServices,
  respond: (response: Init<ConsumerGroupDescribeResponse>) => void,
): void {
  describeByPartition(
    services,
    context,
    request,
    servesConsumerProtocol(services) ? 'consumerDescribe' : null,
    respond,
  );
}

import type { ShareGroupDescribeRequest } from '../../protocol/generated/share-group-describe-request.js';
import type { ShareGroupDescribeResponse } from '../../protocol/generated/share-group-describe-response.js';
import type { Init } from '../../protocol/types.ts';
import { describeByPartition } from '../describe-by-partition.ts';
import { servesShareGroups } from '../group-protocols.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/** ShareGroupDescribe, version 1: share groups with their epochs, members and assignments. */
export function handleShareGroupDescribe(
  request: ShareGroupDescribeRequest,
  context: Request,
  services: BrokerServices,
  respond: (response: Init<ShareGroupDescribeResponse>) => void,
): void {
  describeByPartition(services, context, request, servesShareGroups(services) ? 'shareDescribe' : null, respond);
}

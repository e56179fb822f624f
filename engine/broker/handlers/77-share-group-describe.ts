import { describeByPartition } from '../describe-by-partition.ts';
import { servesShareGroups } from '../group-protocols.ts';
import type { HandlerOf } from '../handler.ts';

/** ShareGroupDescribe, version 1: share groups with their epochs, members and assignments. */
export const handleShareGroupDescribe: HandlerOf<'ShareGroupDescribe'> = (request, context, services, respond) => {
  describeByPartition(services, context, request, servesShareGroups(services) ? 'shareDescribe' : null, respond);
};

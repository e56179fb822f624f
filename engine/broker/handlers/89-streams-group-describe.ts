import type { StreamsGroupDescribeRequest } from '../../protocol/generated/streams-group-describe-request.js';
import type { StreamsGroupDescribeResponse } from '../../protocol/generated/streams-group-describe-response.js';
import type { Init } from '../../protocol/types.ts';
import { describeWith } from '../describe-by-partition.ts';
import { servesStreamsGroups } from '../group-protocols.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * StreamsGroupDescribe, versions 0 and 1: streams groups with their epochs, topology, members and tasks. From version 1
 * the answer names the assignor (KIP-1357), and may have the description of the topology (KIP-1331).
 */
export function handleStreamsGroupDescribe(
  request: StreamsGroupDescribeRequest,
  context: Request,
  services: BrokerServices,
  respond: (response: Init<StreamsGroupDescribeResponse>) => void,
): void {
  const withDescription = request.includeTopologyDescription;
  const callOf = (groupIds: readonly string[]) => ({ api: 'streamsDescribe', groupIds, withDescription }) as const;
  describeWith(services, context, request, { callOf: servesStreamsGroups(services) ? callOf : null, bytesOf }, respond);
}

/** Roughly what a value takes in an answer. */
function bytesOf(value: unknown): number {
  if (typeof value === 'string') return value.length + 1;
  if (typeof value !== 'object' || value === null) return 4;
  return Object.values(value).reduce((sum: number, part) => sum + bytesOf(part), 1);
}

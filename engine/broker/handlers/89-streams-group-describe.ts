import { describeWith } from '../describe-by-partition.ts';
import { servesStreamsGroups } from '../group-protocols.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * StreamsGroupDescribe, versions 0 and 1: streams groups with their epochs, topology, members and tasks. From version 1
 * the response names the assignor (KIP-1357), and may have the description of the topology (KIP-1331).
 */
export const handleStreamsGroupDescribe: HandlerOf<'StreamsGroupDescribe'> = (request, context, services, respond) => {
  const withDescription = request.includeTopologyDescription;
  const callOf = (groupIds: readonly string[]) => ({ api: 'streamsDescribe', groupIds, withDescription }) as const;
  describeWith(services, context, request, { callOf: servesStreamsGroups(services) ? callOf : null, bytesOf }, respond);
};

/** The approximate encoded size of a value. */
function bytesOf(value: unknown): number {
  if (typeof value === 'string') return value.length + 1;
  if (typeof value !== 'object' || value === null) return 4;
  return Object.values(value).reduce((sum: number, part) => sum + bytesOf(part), 1);
}

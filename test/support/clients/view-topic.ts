import { apiKey } from '#engine/protocol/api-table.ts';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { ClusterNode } from '../nodes/cluster.ts';
import { callOnce } from './test-connection.ts';

export interface PartitionView {
  readonly leader: number;
  readonly isr: readonly number[];
}

/** Returns a topic's partitions according to the first broker that responds, or an empty list if none does. */
export async function viewTopic(nodes: readonly ClusterNode[], topic: string): Promise<readonly PartitionView[]> {
  for (const { place, isRunning } of nodes) {
    if (!isRunning) continue;
    const request = { topics: [{ name: topic }] };
    const { topics } = await callOnce<MetadataResponse>(place.port, apiKey.Metadata, 12, request);
    const partitions = [...(topics[0]?.partitions ?? [])].sort((a, b) => a.partitionIndex - b.partitionIndex);
    if (partitions.length > 0) return partitions.map(({ leaderId, isrNodes }) => ({ leader: leaderId, isr: isrNodes }));
  }
  return [];
}

/** Checks whether a node has caught up again. */
import { PartitionSummary } from '#engine/metadata/stop-risks.ts';
import type { ReplicaPlacement } from '../model.ts';

export function partitionsText(partitions: readonly ReplicaPlacement[]): string {
  const summary = new PartitionSummary();
  for (const partition of partitions) summary.add(partition);
  return summary.text;
}

/** The broker's out-of-sync replicas that have a leader to fetch from. */
export function laggingPartitions(id: number, partitions: Iterable<ReplicaPlacement>): ReplicaPlacement[] {
  return [...partitions].filter(
    ({ replicas, inSync, leader }) => leader >= 0 && replicas.includes(id) && !inSync.includes(id),
  );
}

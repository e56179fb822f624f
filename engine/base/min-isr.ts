/** The minimum ISR size of a partition, which its leader, the controller and the metrics all take from here. */
import type { NodeId } from './brands.ts';

/** `min.insync.replicas`, or null if nobody has set it. */
export type ConfiguredMinIsr = number | null;

export interface ReplicaSets {
  readonly replicas: readonly NodeId[];
  readonly addingReplicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
}

/**
 * By default, two disks have each committed record if the partition can still spare a replica then. A replica that is
 * being added counts only once it is in sync, because a reassignment must not stop the writes.
 *
 * @param pendingCount how many of the replicas are being added and are not in sync.
 */
export function minIsr(configured: ConfiguredMinIsr, replicaCount: number, pendingCount: number): number {
  if (configured !== null) return Math.min(configured, replicaCount);
  return replicaCount - pendingCount >= 3 ? 2 : 1;
}

export function minIsrOf(configured: ConfiguredMinIsr, { replicas, addingReplicas, isr }: ReplicaSets): number {
  return minIsr(configured, replicas.length, pendingReplicas(addingReplicas, isr).length);
}

/** Those of the replicas that are being added which are not in sync. */
export function pendingReplicas(adding: readonly NodeId[], isr: readonly NodeId[]): readonly NodeId[] {
  return adding.length === 0 ? adding : adding.filter((id) => !isr.includes(id));
}

/**
 * Which replicas must have flushed a record before it is committed, and which ones an elected replica must compare after
 * a system crash. Any two such groups share a replica (docs/internals/replication.md).
 */
import type { NodeId } from '../../base/brands.ts';
import { type AssignedReplicas, originalReplicas, targetReplicas } from '../../base/reassignment.ts';

export type QuorumSets = readonly (readonly NodeId[])[];

/** A reassignment may be completed or cancelled at any moment, so its target and its original replicas each need a quorum. */
export function quorumSetsOf(assigned: AssignedReplicas): QuorumSets {
  const isReassigning = assigned.addingReplicas?.length || assigned.removingReplicas?.length;
  return isReassigning ? [targetReplicas(assigned), originalReplicas(assigned)] : [assigned.replicas];
}

export function majorityOf({ length }: readonly NodeId[]): number {
  return (length >> 1) + 1;
}

/** The offset that a majority of the set has reached, or all of `offsets` if they are fewer. Infinity without any. */
export function quorumOffset(set: readonly NodeId[], offsets: readonly number[]): number {
  const count = Math.min(majorityOf(set), offsets.length);
  return offsets.toSorted((a, b) => b - a)[count - 1] ?? Number.POSITIVE_INFINITY;
}

/** Whether these replicas include one of every majority of each set. */
export function meetsEveryMajority(sets: QuorumSets, ids: readonly NodeId[]): boolean {
  return sets.every((set) => set.filter((id) => !ids.includes(id)).length < majorityOf(set));
}

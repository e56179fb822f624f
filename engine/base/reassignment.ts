/** The two replica sets of a reassignment, which the controller and the leader must agree on. */
import type { NodeId } from './brands.ts';

export interface AssignedReplicas {
  readonly replicas: readonly NodeId[];
  readonly addingReplicas?: readonly NodeId[];
  readonly removingReplicas?: readonly NodeId[];
}

/** The replicas that remain when the reassignment completes. */
export function targetReplicas({ replicas, removingReplicas = [] }: AssignedReplicas): readonly NodeId[] {
  return replicas.filter((id) => !removingReplicas.includes(id));
}

/** The replicas that remain when it is cancelled. */
export function originalReplicas({ replicas, addingReplicas = [] }: AssignedReplicas): readonly NodeId[] {
  return replicas.filter((id) => !addingReplicas.includes(id));
}

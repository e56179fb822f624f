import type { NodeId } from '../base/brands.ts';
import { originalReplicas, targetReplicas } from '../base/reassignment.ts';
import type { PartitionState } from '../metadata/image/partition-state.ts';

/**
 * The replicas of a partition during a reassignment: the old ones that will be removed are listed last until the new
 * ones are in sync.
 */
export interface Reassignment {
  readonly replicas: readonly NodeId[];
  readonly removingReplicas: readonly NodeId[];
  readonly addingReplicas: readonly NodeId[];
}

export function isReassigning({ removingReplicas, addingReplicas }: Omit<Reassignment, 'replicas'>): boolean {
  return removingReplicas.length > 0 || addingReplicas.length > 0;
}

export function planReassignment(current: readonly NodeId[], target: readonly NodeId[]): Reassignment {
  const removingReplicas = difference(current, target);
  return {
    replicas: [...target, ...removingReplicas],
    removingReplicas,
    addingReplicas: difference(target, current),
  };
}

/**
 * Replicas and ISR at the end of a reassignment. It ends when the added replicas are in sync and, if fewer are added
 * than removed, all that stay are in sync, too. Null: there is nothing to complete, or not yet.
 */
export function completedReassignment(
  partition: Reassignment & { readonly isr: readonly NodeId[] },
): { readonly replicas: readonly NodeId[]; readonly isr: readonly NodeId[] } | null {
  if (!isReassigning(partition)) return null;
  const { removingReplicas, addingReplicas } = partition;
  const replicas = targetReplicas(partition);
  const isr = partition.isr.filter((id) => !removingReplicas.includes(id));
  // A replica that an earlier request added and this one removes again is not waited for.
  const coming = addingReplicas.filter((id) => !removingReplicas.includes(id));
  const awaited = coming.length < removingReplicas.length ? replicas : coming;
  const isComplete = isr.length > 0 && replicas.length > 0 && awaited.every((id) => isr.includes(id));
  return isComplete ? { replicas, isr } : null;
}

/**
 * The state of a partition after its reassignment is cancelled: without the replicas that were being added. If only
 * those are in sync, the first of the others must take over, which may lose records.
 */
export function revertedReassignment(partition: PartitionState): {
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  readonly isUnclean: boolean;
} {
  const replicas = originalReplicas(partition);
  const isr = partition.isr.filter((id) => !partition.addingReplicas.includes(id));
  return isr.length > 0
    ? { replicas, isr, isUnclean: false }
    : { replicas, isr: replicas.slice(0, 1), isUnclean: true };
}

/** The ids in `a` that are not in `b`, in rising order. */
function difference(a: readonly NodeId[], b: readonly NodeId[]): NodeId[] {
  return a.filter((id) => !b.includes(id)).sort((x, y) => x - y);
}

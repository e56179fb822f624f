import { assert } from '../base/assert.ts';
import type { NodeId } from '../base/brands.ts';
import { containsAll, noLeader, type PartitionState } from '../metadata/image/partition-state.ts';

const isDistinct = (ids: readonly NodeId[]): boolean => ids.every((id, index) => ids.indexOf(id) === index);

const invariants = Object.entries<(state: PartitionState) => boolean>({
  'a partition must have distinct replicas': ({ replicas }) => replicas.length > 0 && isDistinct(replicas),
  'the leader must be in the ISR': ({ leader, isr }) => leader === noLeader || isr.includes(leader),
  'the ISR must be a subset of the replicas': ({ isr, replicas }) => containsAll(replicas, isr),
  'the ELR must be a subset of the replicas': ({ elr, replicas }) => containsAll(replicas, elr),
  'the ELR and the ISR must be disjoint': ({ elr, isr }) => !elr.some((id) => isr.includes(id)),
  'a reassignment must add and remove only replicas': ({ addingReplicas, removingReplicas, replicas }) =>
    containsAll(replicas, addingReplicas) && containsAll(replicas, removingReplicas),
});

/** Other releases may have written an invalid state, so a change only has to keep a valid state valid. */
export function assertValidChange(before: PartitionState, after: PartitionState): void {
  for (const [invariant, holds] of invariants) assert(holds(after) || !isValid(before), invariant);
  const needsEpoch = after.leader !== before.leader || !containsAll(after.replicas, before.replicas);
  assert(!needsEpoch || after.leaderEpoch > before.leaderEpoch, 'a new leader or a removed replica needs a new epoch');
  assert(after.partitionEpoch > before.partitionEpoch, 'each change must raise the partition epoch');
}

function isValid(state: PartitionState): boolean {
  return invariants.every(([, holds]) => holds(state));
}

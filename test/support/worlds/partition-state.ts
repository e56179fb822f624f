import type { PartitionState } from '#engine/metadata/image/partition-state.ts';

/** Returns the state of a partition whose only replica is the leader on node 1, with the given overrides. */
export function partitionState(otherwise: Partial<PartitionState> = {}): PartitionState {
  return {
    leader: 1,
    leaderEpoch: 0,
    partitionEpoch: 0,
    leaderRecoveryState: 0,
    replicas: [1],
    isr: [1],
    elr: [],
    lastKnownElr: [],
    removingReplicas: [],
    addingReplicas: [],
    directories: [],
    ...otherwise,
  };
}

/** The ID of a fake node's first log directory. */
export const firstDirectory = 'AAAAAAAAAAAAAAAAAAAAAg';

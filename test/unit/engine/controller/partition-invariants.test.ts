import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertValidChange } from '#engine/controller/partition-invariants.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';

const lists = { elr: [], lastKnownElr: [], addingReplicas: [], removingReplicas: [], directories: [] };
const epochs = { leaderEpoch: 0, partitionEpoch: 0, leaderRecoveryState: 0 };
const valid: PartitionState = { ...lists, ...epochs, leader: 1, replicas: [1, 2, 3], isr: [1, 2] };

test('a partition change that violates an invariant is rejected', () => {
  for (const [change, message] of [
    [{ replicas: [1, 2, 3, 3] }, /distinct replicas/],
    [{ isr: [2] }, /leader must be in the ISR/],
    [{ isr: [1, 4] }, /ISR must be a subset/],
    [{ elr: [4] }, /ELR must be a subset/],
    [{ elr: [2] }, /disjoint/],
    [{ addingReplicas: [4] }, /reassignment/],
    [{ leader: 2 }, /new epoch/],
    [{ replicas: [1, 2] }, /new epoch/],
    [{ partitionEpoch: 0 }, /partition epoch/],
  ] as const)
    assert.throws(() => assertValidChange(valid, { ...valid, partitionEpoch: 1, ...change }), message);
});

test('an invalid state that another release wrote can still be changed', () => {
  const before = { ...valid, elr: [4] };
  assert.doesNotThrow(() => assertValidChange(before, { ...before, isr: [1], partitionEpoch: 1 }));
});

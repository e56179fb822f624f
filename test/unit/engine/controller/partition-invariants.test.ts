import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import { changePartition, type PartitionTarget } from '#engine/controller/partition-change.ts';
import { assertValidChange } from '#engine/controller/partition-invariants.ts';
import { isReassigning, planReassignment, revertedReassignment } from '#engine/controller/reassignment.ts';
import { partitionChangeRecord } from '#engine/controller/records.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import { mergePartition } from '#engine/metadata/image/replay.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../support/samples/seeds.ts';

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

/** A target that a request or a broker's failure can lead to. Only the `active` brokers may lead. */
function randomTarget(state: PartitionState, active: readonly number[], random: SeededRandom): PartitionTarget {
  const election = random.below(4) === 0 ? 'unclean' : 'online';
  const broker = 1 + random.below(4);
  const others = [1, 2, 3, 4].filter((id) => id !== broker && random.below(2) === 0);
  const { replicas, addingReplicas, removingReplicas } = planReassignment(state.replicas, [broker, ...others]);
  const targets: PartitionTarget[] = [
    { election },
    { election: 'preferred' },
    {
      replicas,
      ...(addingReplicas.length > 0 && { addingReplicas }),
      ...(removingReplicas.length > 0 && { removingReplicas }),
    },
  ];
  if (!active.includes(broker)) {
    const isr = state.isr.filter((id) => id !== broker);
    targets.push({ isr, election }, { isr, election, uncleanBroker: broker });
  }
  if (state.leader >= 0)
    targets.push({ isr: state.replicas.filter((id) => id === state.leader || active.includes(id)), election });
  const { isUnclean, ...reverted } = revertedReassignment(state);
  if (isReassigning(state) && reverted.replicas.length > 0 && (!isUnclean || election === 'unclean'))
    targets.push({ ...reverted, addingReplicas: [], removingReplicas: [], election });
  return targets[random.below(targets.length)];
}

test('no history of failures, elections, reassignments and ELR settings violates an invariant', () => {
  for (const seed of freshSeeds(300)) {
    const random = new SeededRandom(seed);
    let state = valid;
    for (let step = 0; step < 40; step++) {
      const active = [1, 2, 3, 4].filter(() => random.below(2) === 0);
      const minIsr = 1 + random.below(3);
      const change = changePartition(state, randomTarget(state, active, random), {
        isAcceptableLeader: (id) => active.includes(id),
        defaultDirectory: () => zeroUuid,
        elrEnabled: random.below(4) > 0,
        minIsr: () => minIsr,
        hasDirectories: false,
        shrinkRaisesLeaderEpoch: false,
      });
      if (change === null) continue;
      const after = mergePartition(state, partitionChangeRecord(zeroUuid, 0, change, 2).message);
      assert.doesNotThrow(() => assertValidChange(state, after), `seed ${seed}, step ${step}`);
      state = after;
    }
  }
});

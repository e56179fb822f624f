import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionTarget } from '#engine/controller/partition-change.ts';
import { PartitionChangeCache } from '#engine/controller/partition-change-cache.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import fc from '../../../support/samples/fast-check.ts';

const lists = [[], [1], [1, 2], [2, 1]];
const usual = <T>(first: T, ...others: T[]) => fc.constantFrom(...new Array<T>(12).fill(first), ...others);
const nodes = usual<readonly number[]>(lists[2], ...lists);
const optionalNodes = usual<readonly number[] | undefined>(undefined, ...lists);
const partition: fc.Arbitrary<PartitionState> = fc.record({
  replicas: nodes,
  isr: nodes,
  removingReplicas: nodes,
  addingReplicas: nodes,
  elr: nodes,
  lastKnownElr: nodes,
  directories: usual(['a'], ['b']),
  leaderRecoveryState: usual(0, 1),
  leader: usual(1, 2),
  leaderEpoch: fc.nat(3),
  partitionEpoch: fc.nat(3),
});
/** Every field of a target, so that a new one cannot be forgotten here. */
const target: Record<keyof PartitionTarget, fc.Arbitrary<unknown>> = {
  isr: optionalNodes,
  replicas: optionalNodes,
  removingReplicas: optionalNodes,
  addingReplicas: optionalNodes,
  leaderRecoveryState: usual(undefined, 0, 1),
  directory: usual(undefined, { broker: 1, id: 'a' }, { broker: 1, id: 'b' }, { broker: 2, id: 'a' }),
  uncleanBroker: usual(undefined, 1),
  election: usual(undefined, 'online', 'unclean'),
  crashedIsr: optionalNodes,
  isFromLeader: usual(undefined, true),
};
const input = fc.record({
  topicId: usual('a', 'b'),
  partition,
  target: fc.record(target),
  exceptions: usual({}, { leaving: 1 }, { returning: 1 }),
});

test('the cache hits only for inputs that are identical apart from their epochs', () => {
  let found = 0;
  fc.assert(
    fc.property(fc.array(input, { minLength: 200, maxLength: 200 }), (inputs) => {
      const cache = new PartitionChangeCache();
      const addedFor = new Map<object, string>();
      for (const one of [...inputs, ...inputs.flatMap((each) => [each, each])]) {
        const { topicId, partition, exceptions } = one;
        const text = JSON.stringify({ ...one, partition: { ...partition, leaderEpoch: 0, partitionEpoch: 0 } });
        const known = cache.find(topicId, partition, one.target as PartitionTarget, exceptions);
        if (known === undefined) {
          const change = {};
          addedFor.set(change, text);
          cache.add({ partition, target: one.target as PartitionTarget, exceptions, change });
        } else {
          assert.equal(addedFor.get(known!), text);
          found += 1;
        }
      }
    }),
    { numRuns: 30 },
  );
  assert.ok(found > 0);
});

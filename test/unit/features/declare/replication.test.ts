import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resizeReplicas } from '#engine/base/resize-replicas.ts';

const racks = new Map([1, 2, 3, 4].map((id) => [id, id < 3 ? 'cellar' : 'attic']));

function partition(replicas: number[], leader: number, inSyncReplicas = replicas) {
  return { partition: 0, leaderEpoch: 0, replicas, leader, inSyncReplicas };
}

test('new replicas are spread evenly over the brokers of the other rack', () => {
  const placing = { racks, loads: new Map([[1, 3]]) };
  const grown = [0, 1, 2].map(() => resizeReplicas(partition([1], 1), 2, placing).join());
  assert.deepEqual(grown, ['1,3', '1,4', '1,3']);
});

test('lowering the replication factor keeps the leader and in-sync replicas in their order', () => {
  const placing = { racks, loads: new Map() };
  assert.deepEqual(resizeReplicas(partition([1, 2, 3], 2), 2, placing), [2, 3]);
  assert.deepEqual(resizeReplicas(partition([1, 2, 3], 2, [1, 2]), 2, placing), [1, 2]);
  assert.deepEqual(resizeReplicas(partition([1, 2, 3], -1, [3]), 1, placing), [3]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tableLimits } from '#engine/base/limits.ts';
import { ShapePool } from '#engine/metadata/image/partition-state.ts';
import { partitionState } from '../../../../support/worlds/partition-state.ts';

test('identical partition states are shared, and eventually freed', () => {
  const pool = new ShapePool();
  const shape = pool.intern(partitionState({ isr: [1, 2] }));
  pool.intern(partitionState({ isr: [2, 1] }));
  assert.equal(pool.intern(partitionState({ isr: [1, 2] })), shape);
  for (let id = 0; id < 2 * tableLimits.partitionShapes; id++) pool.intern(partitionState({ isr: [id] }));
  assert.ok(pool.size <= tableLimits.partitionShapes);
  assert.deepEqual(pool.intern(partitionState({ isr: [1, 2] })), shape);
});

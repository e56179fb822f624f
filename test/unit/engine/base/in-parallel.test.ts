import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { inParallel } from '#engine/base/in-parallel.ts';

test('after a failure no item starts, and the running ones finish before it is thrown', async () => {
  const finished: number[] = [];
  const work = async (item: number): Promise<void> => {
    await setImmediate();
    if (item === 1) throw new Error('the second item failed');
    await setImmediate();
    finished.push(item);
  };
  await assert.rejects(inParallel([0, 1, 2, 3, 4], 3, work), /the second item failed/);
  assert.deepEqual(finished, [0, 2]);
});

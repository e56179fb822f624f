import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Semaphore } from '#engine/base/semaphore.ts';

test('permits are granted in FIFO order, and a double release frees only one permit', async () => {
  const semaphore = new Semaphore(() => 1);
  const release = await semaphore.acquire();
  const granted: string[] = [];
  for (const name of ['second', 'third']) void semaphore.acquire().then(() => granted.push(name));
  assert.equal(semaphore.waitingCount, 2);
  release();
  release();
  await nextTurn();
  assert.deepEqual(granted, ['second']);
});

test('a failed task releases its permit', async () => {
  const semaphore = new Semaphore(() => 1);
  await assert.rejects(
    semaphore.run(() => Promise.reject(new Error('failed'))),
    /failed/,
  );
  assert.equal(await semaphore.run(async () => 7), 7);
});

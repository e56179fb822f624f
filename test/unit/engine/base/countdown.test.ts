import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countdown } from '#engine/base/countdown.ts';

test('a countdown completes once when it reaches zero, or immediately if it starts at zero', () => {
  const done: string[] = [];
  countdown(0, () => done.push('empty'));
  const oneDone = countdown(2, () => done.push('two'));
  oneDone();
  assert.deepEqual(done, ['empty']);
  oneDone();
  oneDone();
  assert.deepEqual(done, ['empty', 'two']);
});

test('a countdown also waits for operations that are added later', () => {
  let isDone = false;
  const oneDone = countdown(1, () => {
    isDone = true;
  });
  oneDone.add(2);
  oneDone();
  oneDone();
  assert.equal(isDone, false);
  oneDone();
  assert.equal(isDone, true);
});

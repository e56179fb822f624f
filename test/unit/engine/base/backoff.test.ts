import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Backoff, backoffDelayMs } from '#engine/base/backoff.ts';

const delaysOf = (backoff: Backoff, length: number): number[] => Array.from({ length }, () => backoff.nextMs());

test('a backoff doubles up to its maximum, and starts again after a reset', () => {
  const backoff = new Backoff(100, 500);
  assert.deepEqual(delaysOf(backoff, 5), [100, 200, 400, 500, 500]);
  assert.equal(backoff.count, 5);
  backoff.reset();
  assert.deepEqual([backoff.count, backoff.delayMs, backoff.delayMs], [0, 100, 100]);
  backoff.grow();
  assert.equal(backoff.delayMs, 200);
});

test('a backoff can grow by another factor', () => {
  assert.deepEqual(delaysOf(new Backoff(100, 300, 1.5), 4), [100, 150, 225, 300]);
});

test('a delay is a number within its maximum, whatever is configured and however many attempts have failed', () => {
  assert.equal(backoffDelayMs(0, 1000, 5000), 0);
  assert.equal(backoffDelayMs(1, 2 ** 53, 5000), 2 ** 53);
  assert.equal(backoffDelayMs(2000, 1000, 0), 1000);
});

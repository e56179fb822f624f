import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpenQueue } from '#engine/replica/sleeping/open-queue.ts';

test('rows begin in order, within the limits of the call and of the queue', () => {
  const queue = new OpenQueue(3);
  for (const row of [1, 2, 3, 4, 5]) queue.add(row);
  assert.deepEqual([queue.begin(2, 0), queue.begin(2, 10), queue.canBegin], [[1, 2], [3], false]);
  queue.remove(4);
  assert.deepEqual([queue.expire(0), queue.begin(9, 20), queue.hasWaiting], [[1, 2], [5], false]);
  queue.end(3);
  queue.remove(5);
  assert.deepEqual(queue.runningRows(), []);
});

test('a row begins at once only if it is running already, or there is room and no other row waits', () => {
  const queue = new OpenQueue(1);
  assert.deepEqual(
    [1, 2, 1].map((row) => queue.tryBeginNow(row, 0)),
    [true, false, true],
  );
  queue.add(1);
  assert.deepEqual([queue.isRunning(1), queue.tryBeginNow(3, 0), queue.begin(9, 0)], [false, false, [2]]);
});

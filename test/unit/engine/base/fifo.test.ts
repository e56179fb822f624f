import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fifo } from '#engine/base/fifo.ts';

test('items leave in FIFO order, even with removals in between', () => {
  const fifo = new Fifo<number>();
  const expected: number[] = [];
  let next = 0;
  // The queue grows beyond its retained capacity, drains, and grows again.
  for (const [pushed, shifted] of [
    [3, 2],
    [5000, 3000],
    [10, 1900],
    [2, 113],
    [4, 1],
    [3000, 3003],
    [7, 5],
  ] as const) {
    for (let i = 0; i < pushed; i++) {
      fifo.push(next);
      expected.push(next++);
    }
    fifo.push(-1);
    assert.equal(fifo.newest(), -1);
    assert.equal(fifo.newest(1), expected.at(-1));
    fifo.pop();
    for (let i = 0; i < shifted; i++) {
      assert.equal(fifo.first, expected[0]);
      assert.equal(fifo.shift(), expected.shift());
    }
    assert.equal(fifo.length, expected.length);
  }
  while (expected.length > 0) assert.equal(fifo.shift(), expected.shift());
  assert.deepEqual([fifo.shift(), fifo.first, fifo.newest(), fifo.length], [undefined, undefined, undefined, 0]);
  fifo.pop();
  assert.equal(fifo.length, 0);
});

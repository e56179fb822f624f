import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RowQueue } from '#engine/replica/common/row-queue.ts';
import fc from '../../../../support/samples/fast-check.ts';

const step = fc.tuple(fc.constantFrom('add', 'add', 'delete', 'shift'), fc.nat(12));

test('a row queue behaves like a set, and dequeues each member once', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const queue = new RowQueue();
      const model = new Set<number>();
      for (const [action, row] of steps) {
        if (action === 'shift') {
          const first = queue.shift();
          assert.ok(first === undefined ? model.size === 0 : model.delete(first));
        } else {
          queue[action](row);
          model[action](row);
        }
        assert.equal(queue.size, model.size);
      }
    }),
  );
});

test('rows leave in the order of their arrival', () => {
  const queue = new RowQueue();
  for (const row of [900_000, 3, 7, 3, 0]) queue.add(row);
  queue.delete(7);
  assert.deepEqual([queue.shift(), queue.shift(), queue.shift(), queue.shift()], [900_000, 3, 0, undefined]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { progressOf, totalLag } from '#features/gateway/console/groups/progress.ts';

const place = (partition: number) => ({ topic: 'orders', partition });

test('a group has lag in assigned partitions without a committed offset', () => {
  const group = { members: [[place(0), place(1)]], committed: [{ ...place(0), offset: 90 }] };
  const ranges = new Map([
    ['orders-0', { start: 0, end: 100 }],
    ['orders-1', { start: 200, end: 500 }],
  ]);
  const progress = progressOf(group, ranges);
  assert.deepEqual(
    progress.map(({ offset, behind }) => [offset, behind]),
    [
      [90, 10],
      [null, 300],
    ],
  );
  assert.equal(totalLag(progress), 310);
});

test('a partition without an offset range makes the lag unknown, and a commit beyond the end adds no lag', () => {
  const group = {
    members: null,
    committed: [
      { ...place(0), offset: 90 },
      { ...place(1), offset: 7 },
    ],
  };
  const progress = progressOf(group, new Map([['orders-0', { start: 0, end: 50 }]]));
  assert.deepEqual(
    progress.map(({ end, behind }) => [end, behind]),
    [
      [50, 0],
      [null, null],
    ],
  );
  assert.equal(totalLag(progress), null);
});

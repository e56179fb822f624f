import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DivergedPartitions } from '#features/mirror/sync/diverged-partitions.ts';

const topic = 'orders';
const topics = new Map([[topic, { partitionCount: 2 }]]);
const both = [0, 1].map((partition) => ({ topic, partition }));
const mirroring = { topic, aligning: 0, mirroring: 1, failures: [] };
const failure = { partition: 1, reason: 'diverged', message: '', endOffset: 5, recoveryOffset: 3 } as const;

test('a diverged partition does not affect the others of its topic', () => {
  const diverged = new DivergedPartitions([mirroring, { ...mirroring, mirroring: 0, failures: [failure] }], topics);
  assert.deepEqual(
    both.map((each) => [diverged.mayInclude(each), diverged.offsetOf(each)]),
    [
      [false, Number.POSITIVE_INFINITY],
      [true, 3],
    ],
  );
});

test('a partition may have diverged while a leader is silent, or is still comparing a log', () => {
  for (const reports of [[], [mirroring], [mirroring, { ...mirroring, aligning: 1 }]])
    assert.ok(both.every((each) => new DivergedPartitions(reports, topics).mayInclude(each)));
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TierPage } from '#engine/replica/common/replica-tier.ts';
import { partOf } from '#engine/replica/reading/tier.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';

const batches = [10, 12, 16].map((baseOffset) => testBatch({ baseOffset, count: 2 }));
const size = batches[0].length;
const aborted = [
  { producerId: 1, firstOffset: 5, lastOffset: 11, lastStableOffset: 0 },
  { producerId: 2, firstOffset: 14, lastOffset: 17, lastStableOffset: 0 },
];
const page: TierPage = { from: 10, upTo: 20, bytes: Buffer.concat(batches), hasDelayMarks: false, aborted };

function summary(offset: number, maxBytes: number, minOneBatch = false) {
  const part = partOf(page, offset, maxBytes, minOneBatch);
  return [part.bytes.length / size, part.nextOffset, part.aborted.map(({ producerId }) => producerId)];
}

test('a reader of the tier gets whole batches within its limit, and the aborted transactions among them', () => {
  assert.deepEqual(summary(11, 2 * size), [2, 14, [1]]);
  assert.deepEqual(summary(11, 2 * size - 1), [1, 12, [1]]);
  assert.deepEqual(summary(12, size), [1, 14, []]);
  assert.deepEqual(summary(12, 9 * size), [2, 20, [2]]);
});

test('a first batch above the limit is returned only if the reader needs at least one', () => {
  assert.deepEqual(summary(12, 1), [0, 12, []]);
  assert.deepEqual(summary(12, 1, true), [1, 14, []]);
  assert.equal(partOf(page, 12, 1, false).firstBatchBytes, size);
});

test('a reader after the last batch of a compacted page continues at its end', () => {
  assert.deepEqual([summary(18, size), partOf(page, 18, size, true).firstBatchBytes], [[0, 20, []], 0]);
});

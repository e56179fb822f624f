import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { differAt } from '#features/mirror/fetch/divergence.ts';
import { committedBatches } from '#features/mirror/fetch/fetched-batches.ts';
import { checksum } from '#native/checksum.ts';
import { oldRecords } from '../../../../support/samples/old-batches.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';

/** A batch of two records. */
const batch = (baseOffset: number): Uint8Array =>
  new BatchBuilder({ baseOffset }).append(1, null, null).append(1, null, null).build(checksum);

test('only whole batches between the fetch offset and the high watermark are taken', () => {
  const records = Buffer.concat([0, 2, 4, 6].map(batch));
  const { batches, ...rest } = committedBatches(records, 2, 6);
  assert.deepEqual(batches, Buffer.concat([2, 4].map(batch)));
  assert.deepEqual(rest, { nextOffset: 6, baseOffset: 2, hasGaps: false, isCorrupt: false });
  const partial = committedBatches(records.subarray(0, -1), 0, 8);
  assert.partialDeepStrictEqual(partial, { nextOffset: 6, isCorrupt: false });
});

test('missing offsets before or between batches are reported as gaps', async () => {
  assert.equal(committedBatches(batch(2), 1, 9).hasGaps, true);
  assert.equal(committedBatches(Buffer.concat([0, 3].map(batch)), 0, 9).hasGaps, true);
  assert.equal(committedBatches(batch(0), 1, 9).hasGaps, false);
  const old = committedBatches(Buffer.concat(await oldRecords(1, 0, 20)), 0, 99);
  assert.partialDeepStrictEqual(old, { nextOffset: 20, hasGaps: false });
});

test('a corrupt response never makes the reader throw or read past the high watermark', async () => {
  const whole = Buffer.concat([...(await oldRecords(1, 0, 4)), ...[4, 6, 8].map(batch)]);
  const random = new SeededRandom(54);
  for (let round = 0; round < 20_000; round++) {
    const records = Buffer.from(whole.subarray(0, random.below(whole.length + 1)));
    for (let count = random.below(4); count > 0; count--) records[random.below(records.length + 1)] = random.below(256);
    const { batches, nextOffset } = committedBatches(records, 0, 10);
    assert.ok(batches.length <= records.length && nextOffset <= 10, `round ${round}`);
    assert.equal(differAt(0, records, records, random.oneIn(2)), false);
  }
});

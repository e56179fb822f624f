import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchLayout } from '#engine/protocol/batch-layout.ts';
import { sealBatch } from '#engine/protocol/records/batch-view.ts';
import { beginsBefore, isValidBatch, truncationOffsetFor } from '#engine/replica/common/replicated-batches.ts';
import { validationError } from '#engine/replica/importing/copied-batches.ts';
import { checksum } from '#native/checksum.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const batchAt = (baseOffset: number, partitionLeaderEpoch = 3, count = 2) =>
  testBatch({ baseOffset, partitionLeaderEpoch, count });

/** A batch at offset 10 with one field changed and a valid checksum. */
function withField(at: number, value: number): Uint8Array {
  const batch = Buffer.from(batchAt(10));
  batch.writeInt32BE(value, at);
  sealBatch(batch, 0, checksum);
  return batch;
}

const faultOf = (...batches: Uint8Array[]) => validationError(Buffer.concat(batches), 10, 5, checksum);

test('copied batches may have gaps and any epoch below the limit', () => {
  assert.equal(faultOf(), null);
  assert.equal(faultOf(batchAt(10, 0, 1), batchAt(11), batchAt(20, 4)), null);
});

test('copied batches are refused with the reason if their offsets, epochs or records are wrong', () => {
  const cases: [RegExp, ...Uint8Array[]][] = [
    [/wrong CRC/, batchAt(10).with(-1, 9)],
    [/offset 9 cannot follow offset 9/, batchAt(9)],
    [/offset 11 cannot follow offset 11/, batchAt(10), batchAt(11)],
    [/cannot follow/, withField(batchLayout.lastOffsetDelta, -1)],
    [/cannot follow/, withField(0, 0x7fff_0000)],
    [/leader epoch 5 is not below/, batchAt(10, 5)],
    [/contradicts/, batchAt(10, 2), batchAt(12, 4), batchAt(14, 2)],
    [/record count/, withField(batchLayout.recordCount, 3)],
    [/record count/, withField(batchLayout.recordCount, -1)],
    [/bad records/, withField(batchLayout.recordCount + 4, 0x7f00_0000)],
    [/codec/, withField(batchLayout.attributes, 5 << 16)],
    [/after offset 11 are not a complete batch/, batchAt(10), batchAt(12).subarray(0, -1)],
  ];
  for (const [reason, ...batches] of cases) assert.match(faultOf(...batches) ?? 'accepted', reason);
});

test('a follower accepts only intact batches that continue its log', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  await appendTo(log, { count: 10, partitionLeaderEpoch: 3 });
  const accepts = (...batches: Uint8Array[]) => isValidBatch(log, checksum, Buffer.concat(batches), 0);
  assert.deepEqual([accepts(batchAt(10)), accepts(batchAt(10, 3, 1)), accepts(batchAt(20))], [true, true, true]);
  const invalid = [
    [batchAt(9)],
    [batchAt(10).with(-1, 9)],
    [withField(batchLayout.lastOffsetDelta, -1)],
    [withField(0, 0x7fff_0000)],
    [batchAt(20), batchAt(12)],
    [batchAt(10, 7), batchAt(12)],
  ];
  for (const [index, batches] of invalid.entries()) assert.equal(accepts(...batches), false, `case ${index}`);
});

test('only an empty log starts again at a batch that contains its start offset', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture(), { logStartOffset: 11 });
  assert.deepEqual(
    [9, 10, 11].map((offset) => beginsBefore(log, batchAt(offset))),
    [-1, 10, -1],
  );
  assert.equal(beginsBefore(log, batchAt(10).subarray(0, 8)), -1);
  assert.equal(beginsBefore(log, batchAt(-1, 3, 20)), -1);
  await appendTo(log);
  assert.equal(beginsBefore(log, batchAt(11)), -1);
});

test('a replica truncates to where the last epoch that it shares with its source ends in either log', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  assert.equal(truncationOffsetFor(log, 2, 7), 7);
  for (const partitionLeaderEpoch of [2, 4]) await appendTo(log, { count: 5, partitionLeaderEpoch });
  const offsets = [truncationOffsetFor(log, 2, 3), truncationOffsetFor(log, 2, 8), truncationOffsetFor(log, 3, 2)];
  assert.deepEqual(offsets, [3, 5, 5]);
});

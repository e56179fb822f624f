/** The producers of batches that were corrupt or missing when the log was opened. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import { resumeLog } from '#engine/log/open-log.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { appendTo, logFixture, testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { batchBytes, type Files, openStored, pathOf, storedLog, without } from '../stored-log.ts';

const producerOf = (offset: number) => ({
  producerId: BigInt(100 + offset),
  producerEpoch: 0,
  baseSequence: 0,
  timestampMs: 1_000_000,
});
const snapshotsOf = (files: Files) => Object.keys(files).filter((path) => path.endsWith('.snapshot'));

/** Each of ten batches has its own producer. The snapshots after offset 4 are gone, so the log is replayed from there. */
async function intactFiles(): Promise<Files> {
  return without(await storedLog(10, producerOf), pathOf(8, '.snapshot'), pathOf(10, '.snapshot'));
}

/** The header of the batch at offset 5 is zeroed, which also hides offsets 6 and 7 from the replay. */
async function corruptFiles() {
  const intact = await intactFiles();
  const original = Uint8Array.from(intact[pathOf(4)]);
  return { intact, original, files: { ...intact, [pathOf(4)]: original.slice().fill(0, batchBytes, 2 * batchBytes) } };
}

async function repair(log: PartitionLog, original: Uint8Array): Promise<void> {
  const repairs = log.repair;
  await repairs.overwrite(repairs.segmentsFrom(4, 1)[0], 0, [original]);
}

test('an intact log has a complete producer state after its replay', async () => {
  const { log } = await openStored(await intactFiles());
  assert.deepEqual([log.producers.hasSkippedBatches, log.producers.size], [false, 10]);
});

test('the producers of corrupt batches are restored after the repair', async () => {
  const { files, original } = await corruptFiles();
  const { log } = await openStored(files);
  await appendTo(log, producerOf(10));
  assert.deepEqual([log.producers.hasSkippedBatches, log.producers.size], [true, 8]);
  await repair(log, original);
  await log.repair.restoreProducers();
  assert.deepEqual([log.producers.hasSkippedBatches, log.producers.size], [false, 11]);
  log.setHighWatermark(11);
  assert.equal(log.lastStableOffset, 11);
});

test('a producer that only a corrupt header names is forgotten after the repair', async () => {
  const { intact, original } = await corruptFiles();
  const holed = original.slice().fill(0, batchBytes + 30, 2 * batchBytes);
  const { log, suspected } = await openStored({ ...intact, [pathOf(4)]: holed });
  const ids = () => [...log.producers.entries()].map(([key]) => Number(key)).sort((a, b) => a - b);
  assert.deepEqual([ids().includes(0), ids().includes(105), suspected], [true, false, [4]]);
  await repair(log, original);
  assert.equal(log.producers.hasSkippedBatches, true);
  await log.repair.restoreProducers();
  assert.deepEqual(ids(), [100, 101, 102, 103, 104, 105, 106, 107, 108, 109]);
});

test('a missing segment, or one that is cut between two batches, leaves the producer state incomplete', async () => {
  const intact = await intactFiles();
  const cut = { ...intact, [pathOf(4)]: intact[pathOf(4)].slice(0, 3 * batchBytes) };
  for (const files of [cut, without(intact, pathOf(4))])
    assert.equal((await openStored(files)).log.producers.hasSkippedBatches, true);
});

test('no snapshot keeps an incomplete state, so the next opening finds the repaired producers', async () => {
  const { files, original } = await corruptFiles();
  const { log, disk } = await openStored(files);
  for (let offset = 10; offset < 14; offset++) await appendTo(log, producerOf(offset));
  await repair(log, original);
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  assert.deepEqual(snapshotsOf(disk.contents()), [pathOf(4, '.snapshot')]);
  const reopened = await openStored(disk.contents(), { recoveryPoint: 14, highWatermark: 14 });
  assert.deepEqual([reopened.log.producers.hasSkippedBatches, reopened.log.producers.size], [false, 14]);
});

test('snapshots are taken again once the skipped batches are deleted', async () => {
  const { log, disk } = await openStored((await corruptFiles()).files);
  log.retention.deleteRecordsBefore(7);
  assert.equal(log.producers.hasSkippedBatches, true);
  log.retention.deleteRecordsBefore(8);
  await completed((done) => log.close(done));
  assert.ok(pathOf(10, '.snapshot') in disk.contents());
});

test('a log that is handed to another shard still knows that its producer state is incomplete', async () => {
  const { log, disk } = await openStored((await corruptFiles()).files);
  const data = log.lifecycle.export((error) => assert.equal(error, null));
  const { environment } = logFixture();
  const location = { disk, environment, topic: 'topic', partition: 0, topicId: testTopicId, config: defaultLogConfig };
  assert.equal(resumeLog(location, data).producers.hasSkippedBatches, true);
});

test('a log keeps its producers if restoring them fails', async () => {
  const { files, original } = await corruptFiles();
  let isFailing = false;
  const { log } = await openStored(
    files,
    {},
    { fault: ({ kind }) => (isFailing && kind === 'read' ? { code: 'EMFILE' } : null) },
  );
  await repair(log, original);
  isFailing = true;
  await assert.rejects(log.repair.restoreProducers(), { code: 'EMFILE' });
  assert.deepEqual([log.producers.hasSkippedBatches, log.producers.size], [true, 7]);
});

test('only the batches up to the last one that fails its CRC count as skipped', async () => {
  const intact = await intactFiles();
  const skippedEndWith = async (...offsets: number[]) => {
    const bytes = Uint8Array.from(intact[pathOf(4)]);
    for (const offset of offsets) bytes[(offset - 3) * batchBytes - 1] ^= 1;
    return (await openStored({ ...intact, [pathOf(4)]: bytes })).log.producers.skippedEndOffset;
  };
  assert.deepEqual([await skippedEndWith(5), await skippedEndWith(4, 6), await skippedEndWith(4, 7)], [6, 7, 8]);

  // The length of batch 5 now includes batch 6, which its offsets do not show.
  const merged = Buffer.from(intact[pathOf(4)]);
  merged.writeInt32BE(merged.readInt32BE(batchBytes + 8) + batchBytes, batchBytes + 8);
  assert.equal((await openStored({ ...intact, [pathOf(4)]: merged })).log.producers.skippedEndOffset, 7);
});

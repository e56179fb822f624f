/** ListOffsets for the greatest timestamp, when only a batch header still has it, as after compaction. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { promised } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { lookupTimestamp, type OffsetAndTimestamp } from '#engine/log/read/offset-lookup.ts';
import { batchLayout } from '#engine/protocol/batch-layout.ts';
import { sealBatch } from '#engine/protocol/records/batch-view.ts';
import { checksum } from '#native/checksum.ts';
import { batchBytes, openStored, pathOf, storedLog } from '../stored-log.ts';

/** The headers of the first batches have these timestamps, but all records are older. */
async function logWithHeaders(...timestampsMs: number[]): Promise<PartitionLog> {
  const files = await storedLog(10, (offset) => ({ timestampMs: timestampsMs[offset] ?? 1000 }));
  const segment = Buffer.from(files[pathOf(0)]);
  for (const offset of timestampsMs.keys()) {
    segment.writeBigInt64BE(1000n, offset * batchBytes + batchLayout.baseTimestamp);
    sealBatch(segment, offset * batchBytes, checksum);
  }
  return (await openStored({ ...files, [pathOf(0)]: segment }, { config: { retentionMs: 1000 } })).log;
}

async function latestOf(log: PartitionLog): Promise<number[]> {
  const found = await promised<OffsetAndTimestamp>((done) => log.lookup.offsetFor(lookupTimestamp.maxTimestamp, done));
  return [found.offset, found.timestampMs];
}

test('the first batch with the greatest timestamp is found, before and after retention has checked its age', async () => {
  const log = await logWithHeaders(2000, 8000, 8000);
  assert.deepEqual(await latestOf(log), [1, 8000]);
  assert.equal(await promised((done) => log.retention.apply(9000, done)), 0);
  assert.deepEqual(await latestOf(log), [1, 8000]);
});

test('after DeleteRecords, the search ends at the remaining batch with the greatest timestamp', async () => {
  const log = await logWithHeaders(9000, 2000, 8000);
  log.retention.deleteRecordsBefore(1);
  assert.deepEqual(await latestOf(log), [2, 8000]);
});

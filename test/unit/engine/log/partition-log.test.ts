import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { batchBaseOffset, batchSizeBytes } from '#engine/protocol/records/batch-view.ts';
import { partitionFilesOf } from '../../../crash/states/files-of-state.ts';
import { checkPartitionFiles } from '../../../support/nodes/check-partition-files.ts';
import { appendTo, logFixture, openTestLog, readFrom, testBatch } from '../../../support/worlds/log-fixture.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../support/worlds/simulated-disk.ts';

const later: SimulatedDiskOptions = { defer: (_operation, run) => void setImmediate(run) };

for (const [name, options] of [
  ['synchronous', {}],
  ['asynchronous', later],
] as const) {
  test(`batches are appended and read back with ${name} disk I/O`, async () => {
    const fixture = logFixture();
    const disk = new SimulatedDisk(options);
    const log = await openTestLog(disk, fixture, { config: { segmentBytes: 2000 } });
    const written: Uint8Array[] = [];
    for (let i = 0; i < 40; i++) {
      const batch = testBatch({ baseOffset: log.nextOffset, count: 1 + (i % 3), partitionLeaderEpoch: 0 });
      log.stage(batch, 0, batch.length);
      written.push(batch);
      if (i % 3 === 0) await completed((done) => log.submit(done));
    }
    await completed((done) => log.submit(done));
    assert.equal(log.logEndOffset, log.nextOffset);
    assert.ok(log.segmentCount > 1);
    let offset = 0;
    const read: number[] = [];
    while (offset < log.logEndOffset) {
      const response = await readFrom(log, offset, 300);
      assert.ok(response !== 'out-of-range' && response.nextOffset > offset);
      for (let at = 0; at < response.bytes.length; at += batchSizeBytes(response.bytes, at)) {
        const size = batchSizeBytes(response.bytes, at);
        read.push(batchBaseOffset(response.bytes, at));
        assert.deepEqual(response.bytes.slice(at, at + size), written[read.length - 1]);
      }
      offset = response.nextOffset;
    }
    assert.equal(read.length, written.length);
    assert.equal(await readFrom(log, log.logEndOffset + 1), 'out-of-range');
  });

  test(`a log reopens at its previous end offset with ${name} disk I/O`, async () => {
    const fixture = logFixture();
    const disk = new SimulatedDisk(options);
    const log = await openTestLog(disk, fixture, { config: { segmentBytes: 2000 } });
    for (let i = 0; i < 30; i++) await appendTo(log, { count: 2 });
    await completed((done) => log.flush(done));
    assert.equal(log.flushedOffset, 60);
    const again = await openTestLog(disk.copy(options), fixture, { cleanShutdown: false });
    assert.equal(again.logEndOffset, 60);
    assert.equal(again.segmentCount, log.segmentCount);
    assert.equal(again.epochs.latest, 0);
    await appendTo(again);
    const response = await readFrom(again, 59);
    assert.ok(response !== 'out-of-range' && response.nextOffset === 61);
  });
}

test('a read returns no batch at or above its upper bound', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  for (let i = 0; i < 10; i++) await appendTo(log, { count: 5 });
  const response = await readFrom(log, 12, 1 << 20, 30);
  assert.ok(response !== 'out-of-range');
  assert.equal(batchBaseOffset(response.bytes, 0), 10);
  assert.equal(response.nextOffset, 30);
  assert.deepEqual(await readFrom(log, 30, 1 << 20, 30), { bytes: new Uint8Array(0), nextOffset: 30 });
});

test('a segment that is truncated to zero bytes is indexed like a new segment', async () => {
  const fixture = logFixture();
  const disk = new SimulatedDisk();
  const config = { segmentBytes: 2000, indexIntervalBytes: 150 };
  const log = await openTestLog(disk, fixture, { config });
  const offsets: number[] = [];
  while (log.segmentCount < 2) offsets.push(await appendTo(log, { valueBytes: 100 }));
  const base = offsets.at(-1)!;
  for (let n = 0; n < 3; n++) await appendTo(log, { valueBytes: 100 });
  await completed((done) => log.truncateTo(base, done));
  assert.deepEqual([log.logEndOffset, log.segmentCount], [base, 2]);
  for (let n = 0; n < 3; n++) await appendTo(log, { valueBytes: 100 });
  await completed((done) => log.close(done));
  const files = partitionFilesOf(disk.contents(), 'topic-0');
  checkPartitionFiles(files, { isClosed: true, indexIntervalBytes: config.indexIntervalBytes });
});

test('a first batch that exceeds the requested size is read in full', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  await appendTo(log, { valueBytes: 9000 });
  await appendTo(log);
  const response = await readFrom(log, 0, 100);
  assert.ok(response !== 'out-of-range');
  assert.equal(response.nextOffset, 1);
  assert.ok(response.bytes.length > 9000);
});

test('a failed write reports its error and takes the directory offline', async () => {
  let failing = false;
  const disk = new SimulatedDisk({
    fault: (operation) => (failing && operation.kind === 'write' ? { code: 'ENOSPC', writtenBytes: 20 } : null),
  });
  const log = await openTestLog(disk, logFixture());
  await appendTo(log);
  const sizeBytes = disk.contents()['topic-0/00000000000000000000.log'].length;
  failing = true;
  await assert.rejects(appendTo(log), { code: 'ENOSPC' });
  assert.equal(log.logEndOffset, 1);
  assert.equal(disk.isOnline(), false);
  assert.equal(disk.contents()['topic-0/00000000000000000000.log'].length, sizeBytes);
  await assert.rejects(appendTo(log), { code: 'ENOSPC' });
});

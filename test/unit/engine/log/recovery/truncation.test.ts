import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import type { LogError } from '#engine/log/common/log-error.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { AbortedTransaction } from '#engine/log/producers/aborted-transaction.ts';
import { batchBaseOffset } from '#engine/protocol/records/batch-view.ts';
import { holdingDisk } from '../../../../support/worlds/holding-disk.ts';
import { appendTo, logFixture, openTestLog, readFrom, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const abortedIn = (log: PartitionLog) =>
  promised<AbortedTransaction[]>((done) => log.lookup.abortedTransactions(0, log.logEndOffset, done));

const config = { segmentBytes: 5000, indexIntervalBytes: 100 };

test('loading the indexes of a segment while it is truncated does not bring back removed entries', async () => {
  const before = new SimulatedDisk();
  const written = await openTestLog(before, logFixture(), { config });
  while (written.segmentCount < 3) await appendTo(written, { valueBytes: 20 });
  await completed((done) => written.flush(done));
  await completed((done) => written.close(done));

  const { disk, kinds, held } = holdingDisk([], { files: before.contents() });
  const log = await openTestLog(disk, logFixture(), { config });
  kinds.add('readFile').add('read');
  const truncationOffset = Math.floor(log.logEndOffset / 2) + 2;
  const truncating = completed((done) => log.truncateTo(truncationOffset, done));
  const reading = readFrom(log, truncationOffset - 1);
  assert.equal(held.length, 2, 'both load the indexes, a file at a time');
  // The reader gets the indexes while the truncation looks for its position.
  const lookForPlace = () => {
    for (let file = 0; file < 3; file++) held.shift()!();
  };
  for (let file = 0; file < 2; file++) held.pop()!();
  const last = held.pop()!;
  lookForPlace();
  last();
  kinds.clear();
  while (held.length > 0) held.shift()!();
  await truncating;
  const read = await reading;
  assert.ok(read !== 'out-of-range');

  for (let i = 0; i < 30; i++) await appendTo(log, { valueBytes: 50 });
  for (let offset = log.logEndOffset - 1; offset >= 0; offset--) {
    const found = await readFrom(log, offset, 1);
    assert.ok(found !== 'out-of-range');
    assert.equal(batchBaseOffset(found.bytes, 0), offset);
  }
});

test('a read during a truncation does not record positions of later batches', async () => {
  const { disk, kinds, held } = holdingDisk([]);
  const log = await openTestLog(disk, logFixture(), { config });
  for (let i = 0; i < 20; i++) await appendTo(log, { valueBytes: 20 });
  const endOffset = log.logEndOffset;
  kinds.add('read');
  const reading = readFrom(log, endOffset - 1);
  while (held.length === 0) await null;
  kinds.clear();
  await completed((done) => log.truncateTo(10, done));
  while (log.logEndOffset < endOffset + 30) await appendTo(log, { valueBytes: 50 });
  held.shift()!();
  // The reader then has to look for the batch again.
  await reading.catch((error: LogError) => assert.equal(error.reason, 'gone'));
  const found = await readFrom(log, endOffset, 1);
  assert.ok(found !== 'out-of-range');
  assert.equal(batchBaseOffset(found.bytes, 0), endOffset);
});

test('an aborted transaction that was truncated does not return after a power failure', async () => {
  const disk = new SimulatedDisk();
  const written = await openTestLog(disk, logFixture(), { config });
  await appendTo(written);
  const producer = { producerId: 7n, producerEpoch: 0 };
  await appendTo(written, { ...producer, isTransactional: true, baseSequence: 0 });
  const marker = testMarker('abort', 0, { ...producer, baseOffset: 2, partitionLeaderEpoch: 0 });
  written.stage(marker, 0, marker.length);
  await completed((done) => written.submit(done));
  await completed((done) => written.flush(done));
  await completed((done) => written.close(done));

  const log = await openTestLog(disk, logFixture(), { config });
  assert.equal((await abortedIn(log)).length, 1);
  await completed((done) => log.truncateTo(1, done));
  while (log.segmentCount < 2) await appendTo(log, { partitionLeaderEpoch: 1 });
  await completed((done) => log.flush(done));
  const { recoveryPoint } = log;
  const left = disk.crash({ survives: ({ kind }) => kind === 'name' });
  const again = await openTestLog(left, logFixture(), { config, cleanShutdown: false, recoveryPoint });
  assert.equal(again.logEndOffset, log.logEndOffset);
  assert.deepEqual(await abortedIn(again), []);
});

test('while a log is being truncated, its open transactions stay hidden from read_committed consumers', async () => {
  const { disk, kinds, held } = holdingDisk([]);
  const log = await openTestLog(disk, logFixture(), { config });
  await appendTo(log);
  const stable = log.logEndOffset;
  await appendTo(log, { isTransactional: true, producerId: 7n, producerEpoch: 0, baseSequence: 0 });
  for (let i = 0; i < 3; i++) await appendTo(log);
  log.setHighWatermark(log.logEndOffset - 1);
  assert.equal(log.lastStableOffset, stable);
  kinds.add('read').add('readFile').add('truncate').add('sync').add('list');
  let isCut = false;
  const truncating = completed((done) => log.truncateTo(log.logEndOffset - 1, done)).then(() => {
    isCut = true;
  });
  let steps = 0;
  while (!isCut) {
    assert.equal(log.lastStableOffset, stable, `step ${steps}`);
    held.shift()?.();
    steps++;
    await new Promise((resolve) => setImmediate(resolve));
  }
  await truncating;
  assert.ok(steps > 3);
  assert.equal(log.lastStableOffset, stable);
});

test('a completed truncation is durable', async () => {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture(), { config });
  for (let i = 0; i < 10; i++) await appendTo(log);
  await completed((done) => log.flush(done));
  await completed((done) => log.truncateTo(4, done));
  const left = disk.crash({ survives: () => false });
  const again = await openTestLog(left, logFixture(), { config, cleanShutdown: false });
  assert.equal(again.logEndOffset, 4);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logLimits } from '#engine/base/limits.ts';
import { completed, promised } from '#engine/base/promised.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import { offsetFileName } from '#engine/log/files/file-names.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { decodeProducerSnapshot } from '#engine/log/producers/producer-snapshot.ts';
import { checksum } from '#native/checksum.ts';
import { checkPartitionFiles } from '../../../../support/nodes/check-partition-files.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { RecordingDisk } from '../../../../support/worlds/recording-disk.ts';
import { type DiskOperation, SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { openStored, storedLog } from '../stored-log.ts';

test("each producer's last five batches are still deduplicated after a clean close", async () => {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture());
  for (let i = 0; i < 7; i++) {
    await appendTo(log, { producerId: 7n, producerEpoch: 0, baseSequence: 2 * i, count: 2, valueBytes: 5000 });
    await appendTo(log, { producerId: 8n, producerEpoch: 0, baseSequence: i });
  }
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  const again = await openTestLog(disk.copy(), logFixture());
  const verdicts = [];
  for (const i of [1, 2, 3, 4, 5, 6, 7]) {
    const bytes = testBatch({ producerId: 7n, producerEpoch: 0, baseSequence: 2 * i, count: 2 });
    await promised((done) => again.recallBatches(bytes, 0, done));
    verdicts.push(again.producers.check(bytes, 0, 'client'));
  }
  assert.deepEqual(verdicts, ['out-of-order-sequence-number', ...Array.from({ length: 5 }, () => 'duplicate'), 'ok']);
});

const config = { segmentBytes: 1000, indexIntervalBytes: 100 };

test('the indexes survive a power failure after a clean close', async () => {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture(), { config });
  for (let i = 0; i < 12; i++) await appendTo(log, { valueBytes: 80, timestampMs: 1_000_100 - (i % 5) });
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  const files = Object.entries(disk.crash({ survives: () => false }).contents());
  const inLog = new Map(files.map(([path, bytes]) => [path.slice('topic-0/'.length), bytes]));
  const checked = checkPartitionFiles(inLog, { isClosed: true, indexIntervalBytes: config.indexIntervalBytes });
  assert.equal(checked.endOffset, 12);
  assert.ok(checked.segments > 1);
});

test('a log that was not written to is closed without a sync', async () => {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture(), { config });
  for (let i = 0; i < 12; i++) await appendTo(log, { valueBytes: 80 });
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  const kinds: string[] = [];
  const second = disk.copy({
    fault: ({ kind }) => {
      kinds.push(kind);
      return null;
    },
  });
  const again = await openTestLog(second, logFixture(), { config });
  await completed((done) => again.close(done));
  assert.ok(kinds.includes('read') && !kinds.includes('sync') && !kinds.includes('syncDirectory'), kinds.join());
});

test('a clean stop syncs each file of a log once, and its directory once', async () => {
  // The manifest records only an end that the high watermark does not.
  for (const [highWatermark, manifest] of [
    [3, []],
    [2, ['partition.metadata.tmp']],
  ] as const) {
    const disk = new RecordingDisk<never>(new SimulatedDisk());
    const log = await openTestLog(disk, logFixture());
    for (let i = 0; i < 3; i++) await appendTo(log, { producerId: 7n, producerEpoch: 0, baseSequence: i });
    log.setHighWatermark(highWatermark);
    const before = disk.recorded.length;
    await completed((done) => log.flushForClose(done));
    const flushed = disk.recorded.length;
    await completed((done) => log.close(done));
    const steps = disk.recorded.slice(before);
    assert.deepEqual(disk.recorded.slice(flushed), [], 'nothing is left to the close');
    const synced = steps.flatMap((step) => (step.kind === 'sync' ? [step.path.slice('topic-0/'.length)] : []));
    // An empty offset index needs no sync.
    const names = ['00000000000000000000.log', '00000000000000000000.timeindex', '00000000000000000003.snapshot.tmp'];
    assert.deepEqual(synced.sort(), [...names, 'leader-epoch-checkpoint.tmp', ...manifest]);
    assert.equal(steps.filter(({ kind }) => kind === 'syncDirectory').length, 1);
  }
});

test('the producer snapshot for a new segment is encoded incrementally, with the state at the roll', async () => {
  const disk = new SimulatedDisk();
  const fixture = logFixture();
  const log = await openTestLog(disk, fixture, { config: { segmentBytes: 1_000_000 } });
  const producers = logLimits.producersPerSlice * 2 + 2;
  for (let id = 0; id < producers; id++) {
    const batch = testBatch({ producerId: BigInt(id), producerEpoch: 0, baseSequence: 0, baseOffset: id });
    log.stage(batch, 0, batch.length);
  }
  log.setConfig({ ...defaultLogConfig, segmentBytes: 1000 });
  const last = { producerId: BigInt(producers - 1), producerEpoch: 0 };
  for (const baseSequence of [1, 2]) await appendTo(log, { ...last, baseSequence });
  const path = `topic-0/${offsetFileName(producers, '.snapshot')}`;
  let slices = 1;
  for (; disk.contents()[path] === undefined && slices < 10; slices++) fixture.clock.advance(0);
  assert.equal(slices, 3);
  const snapshot = decodeProducerSnapshot(disk.contents()[path]!, checksum)!;
  assert.equal(snapshot.size, producers);
  assert.equal(snapshot.get(producers - 1)?.lastSequence, 0);
});

/** Opens a stored log, lets `use` work on it, and closes it. Returns the changes and flushes of its files. */
async function writesOfVisit(use: (log: PartitionLog) => unknown, cleanShutdown = true, recordCount = 10) {
  const writes: string[] = [];
  const fault = ({ kind, path }: DiskOperation) => {
    if (/write|sync|replace|truncate|rename/i.test(kind)) writes.push(`${kind} ${path}`);
    return null;
  };
  const { log, disk } = await openStored(await storedLog(recordCount), { cleanShutdown }, { fault });
  await use(log);
  await completed((done) => log.flushForClose(done));
  await completed((done) => log.close(done));
  return { writes, files: disk.contents() };
}

test('a log that has only led in new epochs closes without a write or a flush', async () => {
  const { writes } = await writesOfVisit((log) => [3, 4].map((epoch) => log.epochs.assign(epoch)));
  assert.deepEqual(writes, []);
});

test('a small log that was only read does not write its empty offset index again', async () => {
  const { writes, files } = await writesOfVisit(() => {}, true, 1);
  assert.deepEqual([writes, files[`topic-0/${offsetFileName(0, '.index')}`].length], [[], 0]);
});

test('a log is flushed at its close after an append, a truncation or a recovery', async () => {
  const visits = [
    await writesOfVisit((log) => appendTo(log)),
    await writesOfVisit((log) => completed((done) => log.truncateTo(9, done))),
    await writesOfVisit(() => {}, false),
  ];
  for (const { writes } of visits)
    assert.ok(
      writes.some((each) => /^sync .*8\.log$/.test(each)),
      writes.join(),
    );
});

test('an epoch that was not stored at a flush is stored once it has a record', async () => {
  const { files } = await writesOfVisit(async (log) => {
    log.epochs.assign(3);
    await completed((done) => log.flush(done));
    await appendTo(log, { partitionLeaderEpoch: 3 });
  });
  assert.equal(Buffer.from(files['topic-0/leader-epoch-checkpoint']).toString(), '0\n2\n0 0\n3 10\n');
});

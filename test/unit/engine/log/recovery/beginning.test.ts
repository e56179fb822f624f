import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { AbortedTransaction } from '#engine/log/producers/aborted-transaction.ts';
import { encodeProducerSnapshot } from '#engine/log/producers/producer-snapshot.ts';
import type { LogBeginning } from '#engine/log/recovery/beginning.ts';
import { checksum } from '#native/checksum.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { appendTo, logFixture, openTestLog, readFrom, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { crashStates, RecordingDisk } from '../../../../support/worlds/recording-disk.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const config = { isTiered: true };
const producer = { producerId: 7n, producerEpoch: 0, isTransactional: true };
const epochs = [
  { epoch: 1, startOffset: 2 },
  { epoch: 3, startOffset: 40 },
];
const offsetsOf = (log: PartitionLog) => [log.logStartOffset, log.localLogStartOffset, log.logEndOffset];

/** The tier holds offsets 2 to 99, and a transaction that began at offset 5 is open. */
async function tierBeginning(): Promise<LogBeginning> {
  const source = await openTestLog(new SimulatedDisk(), logFixture());
  await appendTo(source, { count: 5 });
  await appendTo(source, { ...producer, baseSequence: 0 });
  return {
    logStartOffset: 2,
    localLogStartOffset: 100,
    epochs: [{ epoch: 0, startOffset: 0 }, ...epochs, { epoch: 4, startOffset: 100 }],
    producerSnapshot: encodeProducerSnapshot(source.producers.entries(), checksum),
  };
}

async function begunLog(disk = new SimulatedDisk()): Promise<PartitionLog> {
  const log = await openTestLog(disk, logFixture(), { config });
  await appendTo(log, { count: 3 });
  const beginning = await tierBeginning();
  await completed((done) => log.beginWith(beginning, done));
  return log;
}

test('a log that starts at the end of the remote log restores its epochs and open transactions', async () => {
  const log = await begunLog();
  assert.deepEqual(offsetsOf(log), [2, 100, 100]);
  assert.deepEqual(log.epochs.entries, epochs);
  assert.equal(log.lastStableOffset, 5);
  assert.equal(await readFrom(log, 99), 'out-of-range');
  const marker = testMarker('abort', 0, { ...producer, baseOffset: 100, partitionLeaderEpoch: 4 });
  log.stage(marker, 0, marker.length);
  await completed((done) => log.submit(done));
  const aborted = await promised<AbortedTransaction[]>((done) => log.lookup.abortedTransactions(2, 50, done));
  assert.deepEqual(aborted, [{ producerId: 7, firstOffset: 5, lastOffset: 100, lastStableOffset: 101 }]);
  const read = await promised<LogBeginning>((done) => log.lookup.beginning(done));
  assert.deepEqual(read.producerSnapshot, (await tierBeginning()).producerSnapshot);
});

test("a log's initial state is written atomically across power failures", async () => {
  const start = { files: {}, directories: [] };
  const disk = new RecordingDisk<true>(new SimulatedDisk(start));
  const log = await openTestLog(disk, logFixture(), { config });
  const beginning = await tierBeginning();
  await completed((done) => log.beginWith(beginning, done));
  disk.mark(true);
  await appendTo(log, { partitionLeaderEpoch: 3 });
  const ends = new Set<number>();
  const choices = { random: new SeededRandom(1), maxDropped: 3, dropsPerStep: 50, allSubsetsUpTo: 10 };
  for (const { image, marks, description } of crashStates(start, disk.recorded, choices)) {
    const again = await openTestLog(new SimulatedDisk(image), logFixture(), { config, cleanShutdown: false });
    ends.add(again.logEndOffset);
    const found = [again.logStartOffset, again.epochs.entries, again.producers.hasOpenTransaction];
    const isBegun = marks.length > 0 || again.logEndOffset > 0;
    assert.deepEqual(found, isBegun ? [0, epochs, true] : [0, [], false], description);
  }
  assert.ok(ends.has(0) && ends.has(100));
});

test('truncation keeps epochs and producer state unless it goes below the local log start offset', async () => {
  const log = await begunLog();
  await appendTo(log, { partitionLeaderEpoch: 4 });
  await completed((done) => log.truncateTo(100, done));
  assert.deepEqual(
    [offsetsOf(log), log.epochs.entries, log.producers.hasOpenTransaction],
    [[2, 100, 100], epochs, true],
  );
  await completed((done) => log.truncateTo(60, done));
  assert.deepEqual([offsetsOf(log), log.epochs.entries, log.producers.hasOpenTransaction], [[2, 2, 2], [], false]);
});

test('the log start offset can advance within the remote log, and moves to the local log when tiering ends', async () => {
  const log = await begunLog();
  log.retention.deleteRecordsBefore(50);
  assert.deepEqual([offsetsOf(log), log.epochs.entries], [[50, 100, 100], [{ epoch: 3, startOffset: 50 }]]);
  assert.equal(log.setConfig({ ...defaultLogConfig, ...config }), false);
  assert.equal(log.setConfig(defaultLogConfig), true);
  assert.deepEqual(offsetsOf(log), [100, 100, 100]);
});

test('a corrupt snapshot is rejected, and the log is unchanged', async () => {
  const log = await begunLog();
  const damaged = { ...(await tierBeginning()), localLogStartOffset: 200, producerSnapshot: new Uint8Array(12) };
  await assert.rejects(
    completed((done) => log.beginWith(damaged, done)),
    /producer snapshot .* at offset 200 is damaged/,
  );
  assert.deepEqual(offsetsOf(log), [2, 100, 100]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logLimits } from '#engine/base/limits.ts';
import type { LogConfig } from '#engine/base/log-config.ts';
import { completed, promised } from '#engine/base/promised.ts';
import { restoreEpochStep } from '#engine/base/restore.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import { offsetFileName } from '#engine/log/files/file-names.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import {
  appendTo,
  logFixture,
  openTestLog,
  type TestBatch,
  testBatch,
} from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

test('a duplicate is acknowledged only after the flush that flush.messages requires for its original', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  await appendTo(log, { count: 2 });
  log.setConfig({ ...defaultLogConfig, flushMessages: 2 });
  await completed((done) => log.submit(done));
  assert.equal(log.flushedOffset, 2);
});

const batchOf = (baseSequence: number, producerEpoch = 0) => ({ producerId: 7n, producerEpoch, baseSequence });

/** A log that was closed after these batches, and is opened again. */
async function reopenedAfter(batches: readonly TestBatch[], config: Partial<LogConfig> = { segmentBytes: 500 }) {
  const [disk, fixture] = [new SimulatedDisk(), logFixture()];
  const first = await openTestLog(disk, fixture, { config });
  for (const batch of batches) await appendTo(first, batch);
  await completed((done) => first.flush(done));
  await completed((done) => first.close(done));
  return { disk, fixture, log: await openTestLog(disk, fixture, { config }) };
}

/** The offset of the original, or the verdict if the batch is no duplicate. */
async function retry(log: PartitionLog, batch: TestBatch): Promise<number | string> {
  const bytes = testBatch(batch);
  await promised((done) => log.recallBatches(bytes, 0, done));
  const verdict = log.producers.check(bytes, 0, 'client');
  return verdict === 'duplicate' ? log.producers.duplicateBaseOffset : verdict;
}

const outOfOrder = 'out-of-order-sequence-number';

test('the search for a retried batch takes none of another epoch or producer, or from before a restart of the sequence', async () => {
  const strangers = [batchOf(3, 0), { ...batchOf(3, 1), producerId: 8n }];
  for (const earlier of [...strangers.map((batch) => [batch]), [batchOf(3, 1), batchOf(9, 1)]]) {
    const { log } = await reopenedAfter([...earlier, batchOf(4, 1), batchOf(5, 1)]);
    assert.deepEqual([await retry(log, batchOf(3, 1)), await retry(log, batchOf(4, 1))], [outOfOrder, earlier.length]);
  }
});

test('the search for a retried batch does not reach into restored records', async () => {
  const { log } = await reopenedAfter([batchOf(3), { ...batchOf(4), partitionLeaderEpoch: restoreEpochStep }]);
  assert.equal(await retry(log, batchOf(3)), outOfOrder);
});

test('a retried batch is found across the wrap of sequence numbers', async () => {
  const wrapping = [batchOf(2 ** 31 - 2), { ...batchOf(2 ** 31 - 1), count: 2 }, batchOf(1)];
  const { log } = await reopenedAfter(wrapping);
  assert.deepEqual([await retry(log, wrapping[1]), await retry(log, wrapping[0])], [1, 0]);
});

test('a log is searched only for a batch that precedes the known ones, within a limit, and in vain only once', async (t) => {
  const others = Array.from({ length: 200 }, () => ({ valueBytes: 100 }));
  const { log, disk } = await reopenedAfter([batchOf(0), ...others, batchOf(1), batchOf(2)]);
  t.mock.property(logLimits as { retrySearchBytes: number }, 'retrySearchBytes', 10_000);
  const reads = t.mock.method(disk, 'read').mock;
  const verdicts = [];
  for (const sequence of [2, 3, 4]) verdicts.push(await retry(log, batchOf(sequence)));
  assert.deepEqual([verdicts, reads.callCount()], [[202, 'ok', outOfOrder], 0]);
  assert.equal(await promised((done) => log.recallBatches(testBatch(batchOf(0)), 0, done)), true);
  reads.resetCalls();
  assert.deepEqual([await retry(log, batchOf(0)), await retry(log, batchOf(1))], [outOfOrder, 201]);
  assert.equal(reads.callCount(), 0);
});

test('the search for a retried batch passes a corrupt segment, and reports it', async () => {
  const { log, disk, fixture } = await reopenedAfter([batchOf(0), { valueBytes: 400 }, batchOf(1)]);
  const file = disk.file(`topic-0/${offsetFileName(1, '.log')}`);
  await completed((done) => disk.write(file, 0, [new Uint8Array(40)], done));
  assert.equal(await retry(log, batchOf(0)), 0);
  assert.match(JSON.stringify(fixture.logger.lines), /a part of a log cannot be read/);
});

test('a retry whose original is corrupt fails without a verdict, and finds it after the repair', async () => {
  const { log, disk } = await reopenedAfter([batchOf(0), { ...batchOf(1), valueBytes: 400 }, batchOf(2)]);
  const file = disk.file(`topic-0/${offsetFileName(1, '.log')}`);
  const intact = disk.contents()[file.path].slice(0, 40);
  await completed((done) => disk.write(file, 0, [new Uint8Array(40)], done));
  await assert.rejects(retry(log, batchOf(1)), { reason: 'corrupt' });
  await completed((done) => disk.write(file, 0, [intact], done));
  assert.equal(await retry(log, batchOf(1)), 1);
});

test('a search adds nothing to the state of a log that was truncated meanwhile', async (t) => {
  const { log, disk } = await reopenedAfter([batchOf(0), batchOf(1), batchOf(2)], {});
  const read = disk.read.bind(disk);
  let resume = () => {};
  t.mock.method(disk, 'read', (...call: Parameters<typeof read>) => void (resume = () => read(...call)), { times: 1 });
  const searching = promised((done) => log.recallBatches(testBatch(batchOf(0)), 0, done));
  const truncating = completed((done) => log.truncateFully(0, done));
  resume();
  await Promise.all([searching, truncating]);
  assert.equal(await retry(log, batchOf(0)), 'ok');
});

test('a log is not searched for a producer or an epoch that began after the snapshot', async (t) => {
  const { log, disk } = await reopenedAfter([batchOf(0), batchOf(1)]);
  const stranger = (baseSequence: number) => ({ ...batchOf(baseSequence), producerId: 8n });
  const reads = t.mock.method(disk, 'read').mock;
  for (const sequence of [1000, 1001]) {
    await appendTo(log, stranger(sequence));
    assert.equal(await retry(log, stranger(5)), outOfOrder);
  }
  await appendTo(log, batchOf(0, 1));
  assert.equal(await retry(log, batchOf(2 ** 31 - 1, 1)), outOfOrder);
  assert.equal(reads.callCount(), 0);
});

test('a retried batch is found if its producer has expired according to the snapshot, but wrote again', async () => {
  const [disk, fixture, config] = [new SimulatedDisk(), logFixture(), { producerIdExpirationMs: 1000 }];
  const nowMs = fixture.clock.wallMs();
  const first = await openTestLog(disk, fixture, { config });
  await appendTo(first, { ...batchOf(0), timestampMs: nowMs - 900 });
  await completed((done) => first.flush(done));
  await completed((done) => first.close(done));
  const second = await openTestLog(disk, fixture, { config });
  await appendTo(second, { ...batchOf(1), timestampMs: nowMs });
  const log = await openTestLog(disk.copy(), fixture, { config: { producerIdExpirationMs: 500 }, recoveryPoint: 1 });
  assert.equal(await retry(log, batchOf(0)), 0);
});

test('the search for a retried batch reaches nearly as far as its limit', async (t) => {
  const limitBytes = 200_000;
  t.mock.property(logLimits as { retrySearchBytes: number }, 'retrySearchBytes', limitBytes);
  const other = { valueBytes: 100 };
  const others = (bytes: number) => Array.from({ length: bytes / testBatch(other).length }, () => other);
  const batches = [...others(limitBytes), batchOf(0), ...others(0.9 * limitBytes), batchOf(1)];
  const { log } = await reopenedAfter(batches, { indexIntervalBytes: 200 });
  assert.equal(await retry(log, batchOf(0)), others(limitBytes).length);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CompressionCodec, CompressionError, compressionCodec } from '#engine/base/codec.ts';
import { DirectoryHealth } from '#engine/base/directory-health.ts';
import { completed, promised } from '#engine/base/promised.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { OffsetAndTimestamp } from '#engine/log/read/offset-lookup.ts';
import { batchAttributesOf, sealBatch, setBatchAttributes } from '#engine/protocol/records/batch-view.ts';
import { checksum } from '#native/checksum.ts';
import { appendTo, logFixture, openTestLog, readFrom, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { type DiskOperation, type Fault, SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const segmented = { segmentBytes: 600, indexIntervalBytes: 100 };

async function filledLog(config = {}) {
  const fixture = logFixture();
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, fixture, { config: { ...segmented, ...config } });
  for (let i = 0; i < 30; i++) await appendTo(log, { timestampMs: 1_000_000 + i * 100 });
  return { fixture, disk, log };
}

const applyRetention = (log: PartitionLog, nowMs: number) =>
  promised<number>((done) => log.retention.apply(nowMs, done));
const lookUp = (log: PartitionLog, timestampMs: number) =>
  promised<OffsetAndTimestamp>((done) => log.lookup.offsetFor(timestampMs, done));
const names = (disk: SimulatedDisk, suffix: string) =>
  Object.keys(disk.contents()).filter((name) => name.endsWith(suffix));

test('retention by time deletes whole segments below the high watermark, and removes their files later', async () => {
  const { fixture, disk, log } = await filledLog({ retentionMs: 1000 });
  assert.equal(await applyRetention(log, 1_003_000), 0);
  log.setHighWatermark(30);
  const before = log.segmentCount;
  const deleted = await applyRetention(log, 1_003_000);
  assert.ok(deleted > 0 && log.segmentCount === before - deleted);
  assert.ok(log.logStartOffset > 0 && log.logStartOffset <= 20);
  assert.equal(await readFrom(log, log.logStartOffset - 1), 'out-of-range');
  assert.equal(names(disk, '.log.deleted').length, deleted);
  fixture.clock.advance(60_000);
  assert.deepEqual(names(disk, '.deleted'), []);
  assert.equal(names(disk, '.log').length, log.segmentCount);
});

test('on a full disk, the active segment is deleted once all its records are below the log start offset', async () => {
  const health = new DirectoryHealth(new Int32Array(DirectoryHealth.wordsFor(0)));
  const log = await openTestLog(new SimulatedDisk({ health }), logFixture(), { config: { retentionMs: -1 } });
  for (let i = 0; i < 3; i++) await appendTo(log, {});
  log.setHighWatermark(3);
  health.beginMeasurement()(1 << 20, 1 << 20, true);
  log.retention.deleteRecordsBefore(2);
  assert.equal(await applyRetention(log, 0), 0);
  log.retention.deleteRecordsBefore(3);
  assert.deepEqual([await applyRetention(log, 0), await applyRetention(log, 0)], [1, 0]);
  assert.deepEqual([log.logStartOffset, log.logEndOffset], [3, 3]);
});

test('a failed rename does not prevent the deletion of other segments', async () => {
  let failures = 0;
  const fault = ({ kind }: DiskOperation): Fault | null =>
    kind === 'rename' && failures++ === 0 ? { code: 'EMFILE' } : null;
  const fixture = logFixture();
  const disk = new SimulatedDisk({ fault });
  const log = await openTestLog(disk, fixture, { config: { ...segmented, retentionMs: 1000 } });
  for (let i = 0; i < 30; i++) await appendTo(log, { timestampMs: 1_000_000 + i * 100 });
  log.setHighWatermark(30);
  const before = log.segmentCount;
  await assert.rejects(applyRetention(log, 1_003_000), { code: 'EMFILE' });
  assert.ok(log.segmentCount < before - 1);
  fixture.clock.advance(60_000);
  assert.equal(names(disk, '.log').length, log.segmentCount + 1);
});

test('a reader continues at the log start offset while the earlier segments are being deleted', async () => {
  const queue: (() => void)[] = [];
  let isDeferring = false;
  const disk = new SimulatedDisk({ defer: (_, run) => (isDeferring ? void queue.push(run) : run()) });
  const log = await openTestLog(disk, logFixture(), { config: { ...segmented, retentionMs: 1000 } });
  for (let i = 0; i < 30; i++) await appendTo(log, { timestampMs: 1_000_000 + i * 100 });
  log.setHighWatermark(30);
  const { log: sameLog } = await filledLog({ retentionMs: 1000 });
  sameLog.setHighWatermark(30);
  assert.ok((await applyRetention(sameLog, 1_003_000)) > 1);
  const start = sameLog.logStartOffset;
  // The reader is at the end of the last deleted segment, and its cached position points into that segment.
  for (let next = 0; next < start; ) {
    const read = await readFrom(log, next, 1, start);
    assert.ok(read !== 'out-of-range');
    next = read.nextOffset;
  }
  isDeferring = true;
  const deleting = applyRetention(log, 1_003_000);
  while (log.logStartOffset === 0) queue.shift()!();
  const reading = readFrom(log, start, 1 << 20, 30);
  while (queue.length > 0) {
    queue.shift()!();
    await null;
  }
  const read = await reading;
  assert.ok(read !== 'out-of-range' && read.nextOffset > start, 'what is there is read');
  assert.ok((await deleting) > 1);
});

test('retention deletes an expired active segment, and rolls a new segment at the log end offset', async () => {
  const { disk, log } = await filledLog({ retentionMs: 1000 });
  log.setHighWatermark(30);
  await applyRetention(log, 2_000_000);
  assert.equal(log.segmentCount, 1);
  assert.equal(log.logStartOffset, 30);
  // After a crash, only this file name shows the log end offset.
  assert.deepEqual(names(disk, '.log'), ['topic-0/00000000000000000030.log']);
  assert.equal(await applyRetention(log, 3_000_000), 0);
  assert.equal(await appendTo(log), 30);
});

test("retention uses the segment's modification time if records have no timestamp", async () => {
  const fixture = logFixture();
  const { clock } = fixture;
  const disk = new SimulatedDisk({ wallMs: () => clock.nowMs });
  const choices = { config: { ...segmented, retentionMs: 1000 }, highWatermark: 5 };
  const written = await openTestLog(disk, fixture, choices);
  for (let i = 0; i < 5; i++) {
    clock.advance(400);
    await appendTo(written, { timestampMs: -1 });
  }
  written.setHighWatermark(5);
  const lastWriteMs = clock.nowMs;
  assert.equal(written.segmentCount, 1);
  assert.equal(await applyRetention(written, lastWriteMs + 1000), 0, 'it was begun long ago, and written just now');
  assert.equal(written.retention.dueMs, lastWriteMs + 1000);
  await completed((done) => written.close(done));
  clock.advance(1000);
  const opened = await openTestLog(disk, fixture, choices);
  assert.equal(await applyRetention(opened, lastWriteMs + 1000), 0);
  assert.equal(opened.retention.dueMs, lastWriteMs + 1000);
  assert.equal(await applyRetention(opened, lastWriteMs + 1001), 1, 'it was opened just now, and written long ago');
  assert.equal(opened.logStartOffset, 5);
});

test('retention by size keeps at least retention.bytes', async () => {
  const { log } = await filledLog({ retentionMs: -1 });
  log.setHighWatermark(30);
  const before = log.sizeBytes;
  log.setConfig({ ...defaultLogConfig, ...segmented, retentionMs: -1, retentionBytes: before - 700 });
  assert.equal(await applyRetention(log, 1_003_000), 1);
  assert.ok(log.sizeBytes >= before - 700 && log.sizeBytes < before);
});

test('a compacted log keeps its segments, except those before the log start', async () => {
  const { log } = await filledLog({ retentionMs: 1, cleanupDelete: false, cleanupCompact: true });
  log.setHighWatermark(30);
  assert.equal(await applyRetention(log, 9_000_000), 0);
  assert.equal(log.retention.deleteRecordsBefore(20), true);
  assert.equal(log.retention.deleteRecordsBefore(10), false);
  assert.equal(log.logStartOffset, 20);
  assert.ok((await applyRetention(log, 9_000_000)) > 0);
  assert.equal(log.logStartOffset, 20);
  assert.equal(await readFrom(log, 19), 'out-of-range');
});

test('if the start of an open transaction was deleted, the last stable offset is the log start offset', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  const open = { isTransactional: true, producerId: 7n, producerEpoch: 0, baseSequence: 0 };
  for (const batch of [{}, open, {}, {}, {}]) await appendTo(log, batch);
  log.setHighWatermark(5);
  assert.equal(log.lastStableOffset, 1);
  assert.ok(log.retention.deleteRecordsBefore(3));
  assert.deepEqual([log.logStartOffset, log.lastStableOffset], [3, 3]);
});

test('offsets are looked up by timestamp and by the special timestamps', async () => {
  const { log } = await filledLog();
  log.setHighWatermark(30);
  assert.deepEqual(await lookUp(log, 1_000_450), { offset: 5, timestampMs: 1_000_500, leaderEpoch: 0 });
  assert.deepEqual(await lookUp(log, 0), { offset: 0, timestampMs: 1_000_000, leaderEpoch: 0 });
  assert.deepEqual(await lookUp(log, 1_002_901), { offset: -1, timestampMs: -1, leaderEpoch: -1 });
  assert.deepEqual(await lookUp(log, -1), { offset: 30, timestampMs: -1, leaderEpoch: 0 });
  log.retention.deleteRecordsBefore(7);
  assert.deepEqual(await lookUp(log, 0), { offset: 7, timestampMs: 1_000_700, leaderEpoch: 0 });
  for (const place of [-2, -4])
    assert.deepEqual(await lookUp(log, place), { offset: 7, timestampMs: -1, leaderEpoch: 0 });
  assert.deepEqual(await lookUp(log, -3), { offset: 29, timestampMs: 1_002_900, leaderEpoch: 0 });
  for (const place of [-5, -6]) assert.equal((await lookUp(log, place)).offset, -1);
});

test('deleted records in a remaining segment do not hide later records from timestamp lookups', async () => {
  const { log } = await filledLog();
  log.setHighWatermark(30);
  const { segmentCount } = log;
  assert.ok(log.retention.deleteRecordsBefore(25));
  assert.equal(log.segmentCount, segmentCount);
  for (const time of [0, 1_000_100, 1_002_500]) {
    assert.deepEqual(await lookUp(log, time), { offset: 25, timestampMs: 1_002_500, leaderEpoch: 0 });
  }
});

test('the max timestamp lookup ignores writes in flight', async () => {
  const { log } = await filledLog();
  const latest = { offset: 29, timestampMs: 1_002_900, leaderEpoch: 0 };
  const { segmentCount } = log;
  for (let baseOffset = 30; log.segmentCount < segmentCount + 2; baseOffset++) {
    const batch = testBatch({ baseOffset, timestampMs: 2_000_000 + baseOffset, partitionLeaderEpoch: 0 });
    log.stage(batch, 0, batch.length);
    assert.deepEqual(await lookUp(log, -3), latest);
  }
  await completed((done) => log.submit(done));
  const { logEndOffset } = log;
  const last = { offset: logEndOffset - 1, timestampMs: 2_000_000 + logEndOffset - 1, leaderEpoch: 0 };
  assert.deepEqual(await lookUp(log, -3), last);
});

test('the max timestamp lookup skips deleted records', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  await appendTo(log, { count: 4, timestampMs: 5000, timestampStepMs: -10 });
  log.setHighWatermark(4);
  log.retention.deleteRecordsBefore(2);
  assert.deepEqual(await lookUp(log, -3), { offset: 2, timestampMs: 4980, leaderEpoch: 0 });
});

test('the max timestamp lookup finds the latest remaining record for every log start offset', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture(), { config: segmented });
  const times: number[] = [];
  for (let batch = 0; batch < 14; batch++) {
    const [timestampMs, timestampStepMs] = [9000 - 100 * batch + 350 * (batch % 3), batch % 2 === 0 ? -60 : 25];
    await appendTo(log, { count: 3, timestampMs, timestampStepMs });
    times.push(timestampMs, timestampMs + timestampStepMs, timestampMs + 2 * timestampStepMs);
  }
  assert.ok(log.segmentCount > 2);
  log.setHighWatermark(times.length);
  for (let start = 1; start < times.length; start++) {
    log.retention.deleteRecordsBefore(start);
    const timestampMs = Math.max(...times.slice(start));
    assert.deepEqual(await lookUp(log, -3), { offset: times.indexOf(timestampMs, start), timestampMs, leaderEpoch: 0 });
  }
  log.retention.deleteRecordsBefore(times.length);
  assert.equal((await lookUp(log, -3)).offset, -1);
});

test('without timestamps, the max timestamp lookup returns the first record, as in Apache Kafka', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture(), {
    config: { indexIntervalBytes: 0, segmentIndexBytes: 40 },
  });
  assert.equal((await lookUp(log, -3)).offset, -1);
  for (let i = 0; i < 20; i++) await appendTo(log, { timestampMs: -1 });
  assert.ok(log.segmentCount > 2);
  assert.deepEqual(await lookUp(log, -3), { offset: 0, timestampMs: -1, leaderEpoch: 0 });
  log.setHighWatermark(20);
  log.retention.deleteRecordsBefore(15);
  assert.deepEqual(await lookUp(log, -3), { offset: 15, timestampMs: -1, leaderEpoch: 0 });
  log.retention.deleteRecordsBefore(20);
  assert.equal((await lookUp(log, -3)).offset, -1);
  await appendTo(log, { timestampMs: 5 });
  assert.deepEqual(await lookUp(log, -3), { offset: 20, timestampMs: 5, leaderEpoch: 0 });
});

test('a timestamp lookup decompresses a batch within limits, and falls back to its base offset', async () => {
  let fails = false;
  const fixture = logFixture({
    decompress(codec: CompressionCodec, bytes: Uint8Array) {
      assert.equal(codec, compressionCodec.gzip);
      if (fails) throw new CompressionError('too-large', 'more than the limit');
      return bytes;
    },
    decompressOldLz4: () => assert.fail('not asked for'),
    compressSync: () => assert.fail('not asked for'),
    costOf: () => assert.fail('not asked for'),
    decompressBounded: () => assert.fail('not asked for'),
    compress: () => Promise.reject(new Error('not asked for')),
  });
  const log = await openTestLog(new SimulatedDisk(), fixture);
  await appendTo(log);
  const batch = testBatch({ baseOffset: 1, count: 5, timestampMs: 2_000_000, timestampStepMs: 10 });
  // `decompress` returns its input, so only the header has to say gzip.
  setBatchAttributes(batch, 0, batchAttributesOf(batch, 0) | compressionCodec.gzip);
  sealBatch(batch, 0, checksum);
  log.stage(batch, 0, batch.length);
  await completed((done) => log.submit(done));
  assert.equal((await lookUp(log, 2_000_015)).offset, 3);
  fails = true;
  assert.equal((await lookUp(log, 2_000_015)).offset, 1);
});

test('a segment rolls on segment.ms, a full index, or a relative offset overflow', async () => {
  const byTime = await openTestLog(new SimulatedDisk(), logFixture(), { config: { segmentMs: 1000 } });
  for (const timestampMs of [5000, 6000, 6001, 7001, 7002]) await appendTo(byTime, { timestampMs });
  assert.equal(byTime.segmentCount, 3);
  const byIndex = await openTestLog(new SimulatedDisk(), logFixture(), {
    config: { indexIntervalBytes: 0, segmentIndexBytes: 40 },
  });
  for (let i = 0; i < 20; i++) await appendTo(byIndex, { timestampMs: 1_000_000 + i });
  assert.ok(byIndex.segmentCount > 3);
  const byOffset = await openTestLog(new SimulatedDisk(), logFixture());
  await appendTo(byOffset);
  const far = testBatch({ baseOffset: 0x80000000, partitionLeaderEpoch: 0 });
  byOffset.stage(far, 0, far.length);
  await completed((done) => byOffset.submit(done));
  assert.equal(byOffset.segmentCount, 2);
  assert.equal(byOffset.logEndOffset, 0x80000001);
});

test('flush.messages delays responses until a shared flush', async () => {
  const waiting: (() => void)[] = [];
  const kinds: string[] = [];
  const defer = (operation: DiskOperation, run: () => void) => {
    kinds.push(operation.kind);
    if (operation.kind === 'sync') waiting.push(run);
    else run();
  };
  const disk = new SimulatedDisk({ defer });
  const log = await openTestLog(disk, logFixture(), { config: { flushMessages: 1 } });
  const acknowledgedBatches: number[] = [];
  for (let i = 0; i < 4; i++) {
    const batch = testBatch({ baseOffset: log.nextOffset });
    log.stage(batch, 0, batch.length);
    log.submit((error) => {
      assert.equal(error, null);
      acknowledgedBatches.push(i);
    });
  }
  assert.deepEqual(acknowledgedBatches, []);
  waiting.shift()!();
  assert.deepEqual(acknowledgedBatches, [0]);
  assert.equal(log.flushedOffset, 1);
  // This disk queues a file's writes after its flush: one batch went out with the next, and two were gathered.
  waiting.shift()!();
  assert.deepEqual(acknowledgedBatches, [0, 1]);
  waiting.shift()!();
  assert.deepEqual(acknowledgedBatches, [0, 1, 2, 3]);
  assert.equal(kinds.filter((kind) => kind === 'sync').length, 3);
  assert.equal(log.flushedOffset, 4);
});

test('a failed flush is reported, and takes the directory offline', async () => {
  const disk = new SimulatedDisk({ fault: (operation) => (operation.kind === 'sync' ? { code: 'EIO' } : null) });
  const log = await openTestLog(disk, logFixture(), { config: { flushMessages: 1 } });
  await assert.rejects(appendTo(log), { code: 'EIO' });
  assert.equal(disk.isOnline(), false);
  assert.equal(log.flushedOffset, 0);
  await assert.rejects(appendTo(log), { code: 'EIO' });
});

test('a deleted topic leaves a renamed directory', async () => {
  const { disk, log } = await filledLog();
  const hex = '0123456789abcdef0123456789abcdef';
  assert.equal(await promised<string | null>((done) => log.lifecycle.retire(hex, done)), `topic-0.${hex}-delete`);
  const names = Object.keys(disk.contents());
  assert.ok(names.length > 0 && names.every((name) => name.startsWith(`topic-0.${hex}-delete/`)));
  const empty = await openTestLog(new SimulatedDisk(), logFixture());
  assert.equal(await promised<string | null>((done) => empty.lifecycle.retire(hex, done)), null);
});

test('the files of many small segments are removed in few operations', async (t) => {
  const fixture = logFixture();
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, fixture, { config: { segmentMs: 1, retentionMs: 1000 } });
  for (let i = 0; i <= 70; i++) await appendTo(log, { timestampMs: i < 70 ? 1000 + 10 * i : 1_000_000 });
  log.setHighWatermark(71);
  const removeFiles = t.mock.method(disk, 'removeFiles');
  assert.equal(await applyRetention(log, 1_000_000), 70);
  assert.equal(removeFiles.mock.callCount(), 3);
  assert.deepEqual([names(disk, '.deleted').length, names(disk, '.snapshot').length <= 1], [70, true]);
  fixture.clock.advance(60_000);
  assert.deepEqual(
    removeFiles.mock.calls.slice(3).map(({ arguments: [, files] }) => files.length),
    [32, 32, 6],
  );
  assert.deepEqual([names(disk, '.deleted'), names(disk, '.log').length], [[], 1]);
});

test('segment.ms applies to records without timestamps, even if the log is closed between all of them', async () => {
  const fixture = logFixture();
  const disk = new SimulatedDisk({ wallMs: () => fixture.clock.nowMs });
  const counts: number[] = [];
  for (let highWatermark = 0; highWatermark < 7; highWatermark++) {
    const log = await openTestLog(disk, fixture, { config: { segmentMs: 1000 }, highWatermark });
    await appendTo(log, { timestampMs: -1 });
    counts.push(log.segmentCount);
    await completed((done) => log.close(done));
    fixture.clock.advance(400);
  }
  assert.deepEqual(counts, [1, 1, 1, 2, 2, 3, 3]);
});

test('segment.ms counts from the opening of a log if the creation time of its segment is unknown or unreadable', async () => {
  for (const failure of [null, { code: 'EIO' } as const]) {
    const fixture = logFixture();
    // The files of this disk have no times.
    const disk = new SimulatedDisk({ fault: ({ kind }) => (kind === 'modifiedMs' ? failure : null) });
    // The second segment has a producer snapshot at its base offset, whose time would count.
    for (const [highWatermark, segmentCount] of [1, 2, 2].entries()) {
      const log = await openTestLog(disk, fixture, { config: { segmentMs: 1000 }, highWatermark });
      await appendTo(log, { timestampMs: -1, producerId: 1n, producerEpoch: 0, baseSequence: highWatermark });
      assert.equal(log.segmentCount, segmentCount);
      await completed((done) => log.close(done));
      fixture.clock.advance(2000);
    }
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CompressionError } from '#engine/base/codec.ts';
import { cleanerLimits } from '#engine/base/partition-limits.ts';
import { completed, promised } from '#engine/base/promised.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import type { CleaningReport } from '#engine/log/compaction/cleaning-request.ts';
import type { CleaningPlan } from '#engine/log/compaction/plan-cleaning.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { OffsetAndTimestamp } from '#engine/log/read/offset-lookup.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { batchBaseOffset, batchLastOffset } from '#engine/protocol/records/batch-view.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { cleanTestLog, type JobHooks, jobsOver, testSettings } from '../../../../support/worlds/cleaning-jobs.ts';
import { batchesOf, recordsIn } from '../../../../support/worlds/compaction-model.ts';
import {
  type LogFixture,
  logFixture,
  openTestLog,
  readFrom,
  testBatch,
  testMarker,
} from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../../support/worlds/simulated-disk.ts';

const config = {
  cleanupCompact: true,
  cleanupDelete: false,
  segmentBytes: 1000,
  indexIntervalBytes: 100,
  fileDeleteDelayMs: 10,
  minCleanableDirtyRatio: 0.5,
};

type Config = Parameters<typeof openTestLog>[2] extends infer C | undefined
  ? NonNullable<(C & object)['config' & keyof C]>
  : never;

interface FilledLog {
  readonly disk: SimulatedDisk;
  readonly fixture: LogFixture;
  readonly log: PartitionLog;
}

/** Appends single records over a few keys, about 8 per segment, with timestamps 10 ms apart. */
async function append(
  log: PartitionLog,
  fixture: LogFixture,
  count: number,
  codec: 0 | 1 = 0,
  keys = 5,
): Promise<void> {
  for (let left = count; left > 0; left--) {
    fixture.clock.advance(10);
    const baseOffset = log.nextOffset;
    const builder = new BatchBuilder({ baseOffset, partitionLeaderEpoch: 0 });
    builder.append(
      fixture.clock.nowMs,
      Buffer.from(`key-${baseOffset % keys}`),
      Buffer.from(`${baseOffset}`.padEnd(50)),
    );
    const bytes = await builder.buildCompressed(checksum, compression, codec);
    log.stage(bytes, 0, bytes.length);
    await completed((done) => log.submit(done));
  }
  log.setHighWatermark(log.logEndOffset);
}

async function filledLog(
  changes: Config = {},
  options: SimulatedDiskOptions = {},
  codec: 0 | 1 = 0,
  count = 60,
): Promise<FilledLog> {
  const disk = new SimulatedDisk(options);
  const fixture = logFixture(compression);
  const log = await openTestLog(disk, fixture, { config: { ...config, ...changes } });
  await append(log, fixture, count, codec);
  await completed((done) => log.flush(done));
  assert.ok(count < 60 || log.segmentCount >= 5);
  return { disk, fixture, log };
}

const planOf = (log: PartitionLog, nowMs: number): Promise<CleaningPlan> =>
  promised<CleaningPlan>((done) => log.cleaner.plan(nowMs, done));

const strays = (disk: SimulatedDisk): string[] =>
  Object.keys(disk.contents()).filter((name) => /\.(cleaned|swap)$/.test(name));

test('batches of any size keep their order, even those larger than one write', async () => {
  const { disk, fixture, log } = await filledLog({ segmentBytes: 8 * cleanerLimits.writeBytes }, {}, 0, 10);
  const shares = [0.6, 0.6, 1.5, 1.5, 0.001, 1.5, 0.6, 7];
  for (const share of shares) {
    const builder = new BatchBuilder({ baseOffset: log.nextOffset, partitionLeaderEpoch: 0 });
    const value = new Uint8Array(Math.floor(share * cleanerLimits.writeBytes)).fill(log.nextOffset);
    const bytes = builder.append(fixture.clock.nowMs, Buffer.from(`large-${log.nextOffset}`), value).build(checksum);
    log.stage(bytes, 0, bytes.length);
    await completed((done) => log.submit(done));
  }
  const before = await batchesOf(log);
  await cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs);
  assert.ok(Buffer.concat(await batchesOf(log)).equals(Buffer.concat(before.slice(5))));
});

test('reads, lookups and appends continue while segments are replaced', async () => {
  const random = new SeededRandom(3);
  const defer: SimulatedDiskOptions['defer'] = ({ kind }, run) => {
    const later = (turns: number): void => void setImmediate(() => (turns === 0 ? run() : later(turns - 1)));
    // Files are renamed faster than a segment is scanned.
    later(kind === 'read' ? random.below(15) : random.below(2));
  };
  // Without an entry in its index a segment is scanned from its start, in several reads.
  const coarse = { segmentBytes: 12_000, indexIntervalBytes: 1 << 20, fileDeleteDelayMs: 0 };
  const { disk, fixture, log } = await filledLog(coarse, { defer }, 0, 600);
  const keys = 400;
  let isOver = false;
  let reads = 0;
  const read = async (): Promise<void> => {
    while (!isOver) {
      const offset = random.below(log.logEndOffset);
      const response = await readFrom(log, offset, 1 + random.below(300)).catch((error: Error) => error);
      // The caller locates the offset again when its location has become stale.
      if (response instanceof Error) assert.match(response.message, /is gone/);
      else {
        assert.ok(response !== 'out-of-range' && response.bytes.length > 0, `nothing at ${offset}`);
        assert.ok(batchLastOffset(response.bytes, 0) >= offset);
        if (offset >= log.logEndOffset - 5) assert.equal(batchBaseOffset(response.bytes, 0), offset);
        reads++;
      }
      const timestampMs = 1_000_000 + random.below(5000);
      const found = await promised<OffsetAndTimestamp>((done) => log.lookup.offsetFor(timestampMs, done));
      assert.ok(found.offset >= 0 && found.timestampMs >= timestampMs);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  const readers = Array.from({ length: 12 }, read);
  for (let round = 0; round < 8; round++) {
    const cleaning = cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs, { ...testSettings, readBytes: 4000 });
    await append(log, fixture, 300, 0, keys);
    const report = await cleaning;
    assert.equal(report.status, 'cleaned', report.detail);
    fixture.clock.advance(1);
  }
  isOver = true;
  await Promise.all(readers);
  assert.ok(reads > 50, `${reads} reads`);
  await completed((done) => log.close(done));
  assert.deepEqual(strays(disk), []);
});

test('closing or truncating a log stops its cleaning first', async () => {
  for (const how of ['close', 'truncate'] as const) {
    const { disk, fixture, log } = await filledLog();
    let ending: Promise<void> | undefined;
    const beforeReplace = (): void => {
      // The cleaned segment is complete; the next step finds that its sources are gone.
      ending ??= completed((done) => (how === 'close' ? log.close(done) : log.truncateTo(7, done)));
    };
    const report = await cleanTestLog(log, jobsOver(disk, { beforeReplace }), fixture.clock.nowMs);
    await ending;
    assert.equal(report.status, 'stopped');
    assert.deepEqual(strays(disk), []);
    if (how === 'close') continue;
    assert.equal(log.logEndOffset, 7);
    assert.deepEqual(
      recordsIn(await batchesOf(log)).map(({ offset }) => offset),
      [0, 1, 2, 3, 4, 5, 6],
    );
    await append(log, fixture, 40);
    assert.equal((await cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs)).status, 'cleaned');
  }
});

test('cleaning stops when compaction is disabled', async () => {
  const { disk, fixture, log } = await filledLog();
  const before = recordsIn(await batchesOf(log));
  const beforeReplace = (): void =>
    void log.setConfig({ ...defaultLogConfig, ...config, cleanupCompact: false, cleanupDelete: true });
  const report = await cleanTestLog(log, jobsOver(disk, { beforeReplace }), fixture.clock.nowMs);
  assert.equal(report.status, 'stopped');
  assert.deepEqual(recordsIn(await batchesOf(log)), before);
  assert.deepEqual(strays(disk), []);
});

test('truncation below the cleaned offset lowers it', async () => {
  const { disk, fixture, log } = await filledLog();
  await cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs);
  assert.ok(log.cleanedOffset > 20);
  await completed((done) => log.truncateTo(20, done));
  assert.ok(log.cleanedOffset <= 20);
});

test('segments that retention deletes during a cleaning are skipped', async () => {
  const { disk, fixture, log } = await filledLog({ cleanupDelete: true, retentionBytes: 100_000 });
  let isDeleted = false;
  const verdicts: string[] = [];
  const beforeReplace = async (): Promise<void> => {
    if (isDeleted) return;
    isDeleted = true;
    log.retention.deleteRecordsBefore(15);
    await promised<number>((done) => log.retention.apply(fixture.clock.nowMs, done));
  };
  const settings = { ...testSettings };
  const request = (asked: Parameters<NonNullable<Parameters<typeof jobsOver>[1] & object>['request'] & object>[0]) => ({
    ...asked,
    // Prevents segments from being merged.
    segmentBytes: 1,
  });
  const hooks = { beforeReplace, request, afterReplace: (verdict: string) => void verdicts.push(verdict) };
  const report = await cleanTestLog(log, jobsOver(disk, hooks), fixture.clock.nowMs, settings);
  assert.equal(report.status, 'cleaned');
  assert.equal(verdicts[0], 'gone');
  assert.ok(verdicts.slice(1).includes('replaced'));
  assert.deepEqual(strays(disk), []);
});

test('if retention deletes a segment during a merge, the other segments are cleaned in the next pass', async () => {
  const { disk, fixture, log } = await filledLog({ cleanupDelete: true, retentionBytes: 100_000 });
  let isDeleted = false;
  const beforeReplace = async (): Promise<void> => {
    if (isDeleted) return;
    isDeleted = true;
    log.retention.deleteRecordsBefore(10);
    assert.equal(await promised<number>((done) => log.retention.apply(fixture.clock.nowMs, done)), 1);
  };
  const inThrees: JobHooks['request'] = (asked) => ({ ...asked, segmentBytes: 3000 });
  await cleanTestLog(log, jobsOver(disk, { beforeReplace, request: inThrees }), fixture.clock.nowMs);
  const { status } = await cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs);
  assert.equal(status, 'cleaned');
  const clean = recordsIn(await batchesOf(log)).filter(({ offset }) => offset < log.cleanedOffset);
  assert.equal(clean.length, new Set(clean.map(({ key }) => key)).size, 'a key has one record');
  assert.deepEqual(strays(disk), []);
});

test("committed records survive when retention deletes their producer's earlier aborted transaction", async () => {
  const changes = { cleanupDelete: true };
  const { disk: first, fixture, log: writer } = await filledLog(changes, {}, 0, 1);
  const producer = { producerId: 5n, producerEpoch: 0, partitionLeaderEpoch: 0, isTransactional: true };
  for (const [baseSequence, kind] of (['abort', 'commit'] as const).entries()) {
    const builder = new BatchBuilder({ ...producer, baseOffset: writer.nextOffset, baseSequence });
    const batch = builder.append(fixture.clock.nowMs, Buffer.from(kind), Buffer.from('value')).build(checksum);
    writer.stage(batch, 0, batch.length);
    const marker = testMarker(kind, 0, { ...producer, baseOffset: writer.nextOffset });
    writer.stage(marker, 0, marker.length);
    await append(writer, fixture, 20);
  }
  await completed((done) => writer.flush(done));
  await completed((done) => writer.close(done));

  let isSlow = false;
  let readIndex: (() => void) | undefined;
  const defer: SimulatedDiskOptions['defer'] = ({ kind }, run) => {
    if (isSlow && kind === 'readFile') readIndex ??= run;
    else if (kind === 'rename') setImmediate(run);
    else run();
  };
  const disk = first.copy({ defer });
  const log = await openTestLog(disk, fixture, {
    config: { ...config, ...changes },
    recoveryPoint: writer.logEndOffset,
    highWatermark: writer.logEndOffset,
  });
  isSlow = true;
  const cleaning = cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs);
  await new Promise((resolve) => setImmediate(resolve));
  isSlow = false;
  log.retention.deleteRecordsBefore(20);
  const deleting = promised<number>((done) => log.retention.apply(fixture.clock.nowMs, done));
  readIndex!();
  assert.ok((await deleting) > 0);
  assert.equal((await cleaning).status, 'cleaned');
  assert.ok(recordsIn(await batchesOf(log)).some(({ key }) => key === 'commit'));
});

test('a corrupt batch aborts the cleaning, and a batch that is too large to decompress is kept unchanged', async () => {
  const broken = await filledLog();
  const files = { ...broken.disk.contents() };
  const name = `topic-0/${'0'.repeat(20)}.log`;
  files[name]![200]! ^= 1;
  const disk = new SimulatedDisk({ files });
  const log = await openTestLog(disk, broken.fixture, { config, recoveryPoint: 60, highWatermark: 60 });
  const report = await cleanTestLog(log, jobsOver(disk), 0);
  assert.equal(report.status, 'corrupt');
  assert.match(report.detail, /00000\.log at \d+/);
  assert.deepEqual(disk.contents()[name], files[name]);
  assert.deepEqual(strays(disk), []);

  const bomb = await filledLog({}, {}, 1);
  const decompress = (): never => {
    throw new CompressionError('too-large', 'more than the limit');
  };
  const hooks = { compression: { ...compression, decompress } };
  const large = await cleanTestLog(bomb.log, jobsOver(bomb.disk, hooks), 0);
  assert.equal(large.status, 'cleaned');
  assert.equal((await cleanTestLog(bomb.log, jobsOver(bomb.disk), 0)).status, 'cleaned');
});

test('a full disk ends the cleaning, and the log stays usable', async () => {
  let isFull = true;
  const fault: SimulatedDiskOptions['fault'] = ({ kind, path, bytes }) =>
    isFull && kind === 'write' && bytes > 0 && path.endsWith('.cleaned') ? { code: 'ENOSPC' } : null;
  const { disk, fixture, log } = await filledLog({}, { fault });
  const report = await cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs);
  assert.equal(report.status, 'failed');
  assert.match(report.detail, /ENOSPC/);
  assert.deepEqual(strays(disk), []);
  await append(log, fixture, 10);
  isFull = false;
  assert.equal((await cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs)).status, 'cleaned');
});

test('a failed segment swap takes the directory offline, and is completed when the log reopens', async () => {
  let renames = Number.POSITIVE_INFINITY;
  const fault: SimulatedDiskOptions['fault'] = ({ kind }) => {
    if (kind !== 'rename') return null;
    return renames-- > 0 ? null : { code: 'EIO' };
  };
  const { disk, fixture, log } = await filledLog({}, { fault });
  const before = recordsIn(await batchesOf(log));
  renames = 5;
  const report = await cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs);
  assert.equal(report.status, 'failed');
  assert.equal(disk.isOnline(), false);
  assert.notEqual(log.failure, null);
  const next = disk.copy();
  const again = await openTestLog(next, fixture, { config, cleanShutdown: false, recoveryPoint: 60 });
  const after = recordsIn(await batchesOf(again));
  assert.ok(
    after.length < before.length && after.every((record) => before.some(({ offset }) => offset === record.offset)),
  );
  assert.deepEqual(after.slice(-5), before.slice(-5));
  assert.deepEqual(strays(next), []);
});

test('files left by an interrupted cleaning cause no data loss when a later cleaning is also interrupted', async () => {
  const fault: SimulatedDiskOptions['fault'] = ({ kind, path }) =>
    kind === 'rename' && path.endsWith('.log.swap') && Number(path.slice(-29, -9)) >= 60 ? { code: 'EIO' } : null;
  const { disk, fixture, log } = await filledLog({}, { fault });
  await append(log, fixture, 60, 0, 1000);
  const left = disk.file(`topic-0/${'1'.padStart(20, '0')}.log.cleaned`);
  await promised<number>((done) => disk.write(left, 0, [new Uint8Array(1)], done));
  await cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs);
  assert.equal(disk.isOnline(), false);
  const again = await openTestLog(disk.copy(), fixture, { config, cleanShutdown: false, recoveryPoint: 120 });
  // Each record has a unique key.
  const newest = recordsIn(await batchesOf(again)).filter(({ offset }) => offset >= 60);
  assert.equal(newest.length, 60);
});

test('a cleaning is due only for a dirty log, and stops before the active segment and open transactions', async () => {
  const { disk, fixture, log } = await filledLog();
  const first = await planOf(log, fixture.clock.nowMs);
  assert.equal(first.dirtyRatio, 1);
  assert.equal(first.isDue, true);
  const report = await cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs);
  assert.equal(report.cleanedOffset, first.firstUncleanableOffset);
  assert.ok(report.cleanedOffset < log.logEndOffset, 'the active segment is not');
  const second = await planOf(log, fixture.clock.nowMs);
  assert.deepEqual([second.dirtyRatio, second.isDue, second.nextCheckMs], [0, false, Number.POSITIVE_INFINITY]);
  const baseOffset = log.nextOffset;
  const producer = { producerId: 9n, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  const open = testBatch({ baseOffset, partitionLeaderEpoch: 0, ...producer });
  log.stage(open, 0, open.length);
  await append(log, fixture, 60);
  const third = await planOf(log, fixture.clock.nowMs);
  assert.ok(third.firstUncleanableOffset <= baseOffset, 'an open transaction holds the rest back');
  assert.equal(log.lastStableOffset, baseOffset);
});

test('min.compaction.lag.ms protects recent records, and max.compaction.lag.ms bounds their wait', async () => {
  const { fixture, log } = await filledLog({ minCompactionLagMs: 300 });
  const nowMs = fixture.clock.nowMs;
  const held = await planOf(log, nowMs);
  // With one record every 10 ms, the last 30 and their segments are too recent.
  assert.ok(held.firstUncleanableOffset > 10 && held.firstUncleanableOffset <= 30, `${held.firstUncleanableOffset}`);
  assert.ok(held.nextCheckMs > nowMs && held.nextCheckMs <= nowMs + 300);
  assert.ok((await planOf(log, held.nextCheckMs + 10)).firstUncleanableOffset > held.firstUncleanableOffset);

  const lazy = { minCleanableDirtyRatio: 1, maxCompactionLagMs: 10_000 };
  log.setConfig({ ...defaultLogConfig, ...config, ...lazy });
  assert.equal((await planOf(log, nowMs)).isDue, false);
  const due = (await planOf(log, nowMs)).nextCheckMs;
  assert.equal((await planOf(log, due + 1)).isDue, true);
});

test('the active segment of a compacted topic rolls when max.compaction.lag.ms has elapsed', async () => {
  for (const cleanupCompact of [true, false]) {
    const fixture = logFixture();
    const choices = { config: { ...config, segmentBytes: 1 << 20, maxCompactionLagMs: 1000, cleanupCompact } };
    const log = await openTestLog(new SimulatedDisk(), fixture, choices);
    await append(log, fixture, 2);
    fixture.clock.advance(2000);
    await append(log, fixture, 1);
    assert.equal(log.segmentCount, cleanupCompact ? 2 : 1);
  }
});

test('a log that was closed, or whose topic was deleted, has nothing to clean', async () => {
  const { disk, fixture, log } = await filledLog();
  await completed((done) => log.close(done));
  const changes = { ...config, maxCompactionLagMs: 10_000 };
  for (const end of [
    (again: PartitionLog) => completed((done) => again.lifecycle.retire('0'.repeat(32), done)),
    (again: PartitionLog) => completed((done) => again.close(done)),
  ]) {
    const again = await openTestLog(disk.copy(), fixture, { config: changes, highWatermark: 60 });
    await end(again);
    assert.equal((await planOf(again, fixture.clock.nowMs)).isDue, false);
  }
});

test('one cleaning of a log runs at a time', async () => {
  const { disk, fixture, log } = await filledLog();
  const plan = await planOf(log, fixture.clock.nowMs);
  const clean = (): Promise<CleaningReport> =>
    new Promise((resolve) => log.cleaner.clean(plan, testSettings, jobsOver(disk), resolve));
  const [first, second] = await Promise.all([clean(), clean()]);
  assert.deepEqual([first!.status, second!.status], ['cleaned', 'stopped']);
  assert.equal(log.lifecycle.isIdle, true);
});

test('a log whose records all have timestamp 0 is cleaned, even after it was reopened', async () => {
  const fixture = logFixture(compression);
  let disk = new SimulatedDisk();
  let log = await openTestLog(disk, fixture, { config });
  for (let round = 0; round < 2; round++) {
    for (let i = 0; i < 60; i++) {
      const batch = new BatchBuilder({ baseOffset: log.nextOffset, partitionLeaderEpoch: 0 })
        .append(0, Buffer.from(`key ${i % 4}`), new Uint8Array(50))
        .build(checksum);
      log.stage(batch, 0, batch.length);
      await completed((done) => log.submit(done));
    }
    const report = await cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs);
    assert.equal(report.status, 'cleaned', report.detail);
    await completed((done) => log.close(done));
    disk = new SimulatedDisk({ files: disk.contents() });
    const { logEndOffset } = log;
    log = await openTestLog(disk, fixture, { config, recoveryPoint: logEndOffset, highWatermark: logEndOffset });
    assert.equal(log.logEndOffset, logEndOffset);
  }
});

test('a log whose sealed segments are not durable yet is checked again without new records', async (t) => {
  const { fixture, log } = await filledLog();
  t.mock.getter(Reflect.get(log, 'state'), 'recoveryPoint', () => 0);
  const { isDue, nextCheckMs } = await planOf(log, fixture.clock.nowMs);
  assert.deepEqual([isDue, nextCheckMs], [false, fixture.clock.nowMs + 1]);
});

test('a log is not idle while it is being cleaned, so it is neither closed nor passed to another shard', async () => {
  const { disk, fixture, log } = await filledLog();
  const during: boolean[] = [];
  const beforeReplace = async () => void during.push(log.lifecycle.isIdle || log.lifecycle.isExportable);
  assert.equal((await cleanTestLog(log, jobsOver(disk, { beforeReplace }), fixture.clock.nowMs)).status, 'cleaned');
  assert.deepEqual(new Set(during), new Set([false]));
  assert.equal(log.lifecycle.isIdle, true);
});

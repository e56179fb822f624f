/** Cuts the power at every step of each operation that writes the manifest. No crash may look like damage. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { manifestIn } from '../../../../support/samples/manifests.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { cleanTestLog, jobsOver } from '../../../../support/worlds/cleaning-jobs.ts';
import { logFixture, openTestLog, readFrom } from '../../../../support/worlds/log-fixture.ts';
import { crashStates, RecordingDisk } from '../../../../support/worlds/recording-disk.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { type Files, openStored, storedLog } from '../stored-log.ts';

const recordCount = 10;
const batchAt = (baseOffset: number) =>
  new BatchBuilder({ baseOffset, partitionLeaderEpoch: 0 })
    .append(1000 + baseOffset, Buffer.from(`${baseOffset % 2}`), Buffer.from('value'))
    .build(checksum);
const segmentBytes = 2 * batchAt(0).length;

async function append(log: PartitionLog, count: number): Promise<void> {
  for (let left = count; left > 0; left--) {
    const batch = batchAt(log.nextOffset);
    log.stage(batch, 0, batch.length);
    await completed((done) => log.submit(done));
  }
}

interface Operation {
  readonly config?: object;
  /** The offsets that the checkpoints have throughout. By default, all records are committed and flushed. */
  readonly checkpoints?: object;
  run(log: PartitionLog, disk: RecordingDisk<never>): Promise<unknown>;
}

const operations: Record<string, Operation> = {
  retention: {
    config: { retentionBytes: segmentBytes },
    run: (log) => promised((done) => log.retention.apply(0, done)),
  },
  'retention of all records': {
    config: { retentionMs: 1 },
    run: (log) => promised((done) => log.retention.apply(1e9, done)),
  },
  'a cleaning that merges segments into one of the same size': {
    config: { cleanupCompact: true, cleanupDelete: false },
    run: async (log, disk) => {
      log.setConfig({ ...defaultLogConfig, cleanupCompact: true, cleanupDelete: false });
      await cleanTestLog(log, jobsOver(disk), 0);
      assert.equal(log.segmentCount, 2);
    },
  },
  'a truncation below the high watermark': { run: (log) => completed((done) => log.truncateTo(3, done)) },
  'a truncation to the start': { run: (log) => completed((done) => log.truncateTo(0, done)) },
  'a restart at an earlier offset': { run: (log) => completed((done) => log.truncateFully(5, done)) },
  'a restart at a later offset': {
    checkpoints: { logStartOffset: recordCount },
    run: (log) => completed((done) => log.truncateFully(20, done)),
  },
  'a close with uncommitted records': {
    run: async (log) => {
      await append(log, 1);
      await completed((done) => log.flushForClose(done));
      await completed((done) => log.close(done));
    },
  },
  'the flush of sealed segments': { run: (log) => append(log, 5) },
};

for (const [name, { config: changes, checkpoints, run }] of Object.entries(operations)) {
  test(`a power failure during ${name} leaves a log that lacks nothing`, async () => {
    const config = { segmentBytes, ...changes };
    const before = new SimulatedDisk();
    const first = await openTestLog(before, logFixture(), { config });
    await append(first, recordCount);
    first.setHighWatermark(recordCount);
    await completed((done) => first.flush(done));
    await completed((done) => first.close(done));
    const start = { files: structuredClone({ ...before.contents() }), directories: ['topic-0'] };
    const disk = new RecordingDisk<never>(new SimulatedDisk(start));
    const offsets = { recoveryPoint: first.recoveryPoint, highWatermark: recordCount };
    await run(await openTestLog(disk, logFixture(), { config, ...offsets }), disk);
    const manifests = new Set<string>();
    const choices = { maxDropped: 3, dropsPerStep: 20, random: new SeededRandom(1) };
    for (const { image, description } of crashStates(start, disk.recorded, choices)) {
      assert.ok(manifestIn(image.files) !== null, `${description}: the manifest is intact`);
      manifests.add(JSON.stringify(manifestIn(image.files)));
      const crashed = { config, ...offsets, ...checkpoints, cleanShutdown: false, replicaCount: 3 };
      const { log, suspected } = await openStored(image.files, crashed);
      assert.deepEqual([suspected, log.evidence.lackedEnd], [[], null], description);
      for (let offset = log.logStartOffset; offset < log.logEndOffset; offset++) await readFrom(log, offset);
    }
    assert.ok(manifests.size > 1, 'the operation has written the manifest');
  });
}

const segmentsIn = (files: Files, directory: RegExp) =>
  Object.entries(files)
    .filter(([path, bytes]) => directory.test(path) && path.endsWith('.log') && bytes.length > 0)
    .map(([path, bytes]) => [path.split('/')[1], Buffer.from(bytes).toString('hex')])
    .sort();

for (const isDamaged of [false, true]) {
  test(`a power failure while ${isDamaged ? 'a damaged' : 'an open'} log is set aside leaves it whole or empty, and loses no segment`, async () => {
    const start = { files: await storedLog(), directories: ['topic-0'] };
    const all = segmentsIn(start.files, /^topic-0\//);
    const disk = new RecordingDisk<never>(new SimulatedDisk(structuredClone(start)));
    const offsets = { recoveryPoint: recordCount, highWatermark: recordCount };
    const opened = await openTestLog(disk, logFixture(), { ...offsets, setAside: isDamaged });
    if (!isDamaged) await completed((done) => opened.copies.setAside(done));
    const choices = { maxDropped: 3, dropsPerStep: 20, random: new SeededRandom(1) };
    let resumedCount = 0;
    for (const { image, description } of crashStates(start, disk.recorded, choices)) {
      resumedCount += Number(manifestIn(image.files)!.isSettingAside);
      const { log, disk: left, suspected } = await openStored(image.files, { cleanShutdown: false, replicaCount: 3 });
      assert.deepEqual([suspected, log.evidence.lackedEnd], [[], null], description);
      const isEmpty = log.logEndOffset === 0;
      assert.deepEqual(segmentsIn(left.contents(), isEmpty ? /-stray\// : /^topic-0\//), all, description);
      const expected = isEmpty ? { offset: recordCount, flushedOffset: recordCount, loss: 'evident' } : null;
      assert.deepEqual(log.evidence.expectedEnd, expected, description);
    }
    assert.ok(resumedCount > all.length, 'the loader has finished the work');
  });
}

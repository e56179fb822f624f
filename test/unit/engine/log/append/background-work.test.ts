import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DiskFile, Done } from '#engine/base/disk.ts';
import type { LogConfig } from '#engine/base/log-config.ts';
import { completed, promised } from '#engine/base/promised.ts';
import { lookupTimestamp, type OffsetAndTimestamp } from '#engine/log/read/offset-lookup.ts';
import { appendTo, logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { batchBytes, openStored, pathOf, smallSegments, storedLog } from '../stored-log.ts';

class PriorityDisk extends SimulatedDisk {
  readonly wereInBackground: boolean[] = [];

  override sync(file: DiskFile, done: Done<void>, inBackground = false): void {
    if (file.path.endsWith('.log')) this.wereInBackground.push(inBackground);
    super.sync(file, done);
  }
}

test('a flush has a low priority only if neither a request nor flush.messages waits for it', async () => {
  const prioritiesOf = async (inBackground: boolean, config: Partial<LogConfig> = {}) => {
    const disk = new PriorityDisk();
    const log = await openTestLog(disk, logFixture(), { config });
    await appendTo(log);
    await completed((done) => log.flush(done, inBackground));
    return disk.wereInBackground;
  };
  assert.deepEqual(await prioritiesOf(false), [false]);
  assert.deepEqual(await prioritiesOf(true), [true]);
  assert.deepEqual(await prioritiesOf(true, { flushMessages: 100 }), [false]);
  assert.ok(!(await prioritiesOf(true, { writeCaching: false })).includes(true));
});

test('retention names the limit that made it delete', async () => {
  const reasonFor = async (config: Partial<LogConfig>, startOffset = 0) => {
    const { log } = await openStored(await storedLog(), { config });
    log.retention.deleteRecordsBefore(startOffset);
    log.retention.setHighestTieredOffset(7);
    assert.equal(await promised((done) => log.retention.apply(6000, done)), 1);
    return log.retention.lastDeletion.deletionReason;
  };
  const bytes = 6 * batchBytes;
  assert.equal(await reasonFor({ retentionMs: 1000 }), 'retention.ms=1000');
  assert.equal(await reasonFor({ retentionBytes: bytes }), `retention.bytes=${bytes}`);
  assert.equal(await reasonFor({ retentionMs: -1, retentionBytes: bytes }), `retention.bytes=${bytes}`);
  assert.equal(await reasonFor({ isTiered: true, localRetentionMs: 1000 }), 'local.retention.ms=1000');
  assert.equal(await reasonFor({}, 4), 'they are below the log start offset');
});

test('retention does not name a disabled time limit, although it knows that the records are old', async () => {
  const retentionBytes = 6 * batchBytes;
  const config = { ...smallSegments, retentionMs: -1, retentionBytes };
  const log = await openTestLog(new SimulatedDisk(), logFixture(), { config });
  for (let count = 0; count < 10; count++) await appendTo(log, { timestampMs: 1000 });
  log.setHighWatermark(log.logEndOffset);
  assert.equal(await promised((done) => log.retention.apply(1e12, done)), 1);
  assert.equal(log.retention.lastDeletion.deletionReason, `retention.bytes=${retentionBytes}`);
});

test('after DeleteRecords has removed the latest record, only its segment is scanned for the next latest', async () => {
  const files = await storedLog(10, (offset) => ({ timestampMs: { 0: 9000, 2: 8000 }[offset] ?? 1000 + offset }));
  const read = new Set<string>();
  const fault = ({ kind, path }: { kind: string; path: string }) => {
    if (kind === 'read' && path.endsWith('.log')) read.add(path);
    return null;
  };
  const { log } = await openStored(files, {}, { fault });
  log.retention.deleteRecordsBefore(1);
  read.clear();
  const found = await promised<OffsetAndTimestamp>((done) => log.lookup.offsetFor(lookupTimestamp.maxTimestamp, done));
  assert.deepEqual([found.offset, found.timestampMs, [...read]], [2, 8000, [pathOf(0)]]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { ReadLocation } from '#engine/log/read/reader.ts';
import type { CorruptRange } from '#engine/log/segments/corrupt-ranges.ts';
import { withManifest } from '../../../../support/samples/manifests.ts';
import { holdingDisk } from '../../../../support/worlds/holding-disk.ts';
import { appendTo, logFixture, openTestLog, readFrom } from '../../../../support/worlds/log-fixture.ts';
import { batchBytes, openStored, pathOf, storedLog, without } from '../stored-log.ts';

const locate = (log: PartitionLog, offset: number) =>
  promised<ReadLocation>((done) => log.reader.locate(offset, 1 << 20, log.logEndOffset, true, done));
const retain = (log: PartitionLog, nowMs: number) => promised<number>((done) => log.retention.apply(nowMs, done));

async function nextAfter(log: PartitionLog, offset: number): Promise<number> {
  const read = await readFrom(log, offset);
  assert.ok(read !== 'out-of-range');
  return read.nextOffset;
}

function quarantine(log: PartitionLog, range: CorruptRange): void {
  const repair = log.repair;
  repair.quarantine(repair.segmentsFrom(0, 1)[0], [range]);
}

const secondBatch = { fromBytes: batchBytes, toBytes: 2 * batchBytes, firstOffset: 1, nextOffset: 2 };

test('reads end before a quarantined range, fail inside it, and continue after it', async () => {
  const { log } = await openStored(await storedLog());
  quarantine(log, secondBatch);
  assert.equal(await nextAfter(log, 0), 1);
  await assert.rejects(nextAfter(log, 1), { reason: 'corrupt' });
  assert.deepEqual([await nextAfter(log, 2), await nextAfter(log, 4)], [4, 8]);
  assert.deepEqual(
    [0, 1, 2].map((offset) => log.lookup.isKnownCorrupt(offset)),
    [false, true, false],
  );
  assert.equal(log.lifecycle.isUnderRepair, true);
});

test('a reader that reaches corrupt bytes without offsets gets an error instead of waiting forever', async () => {
  const files = await storedLog();
  files[pathOf(0)] = Buffer.concat([files[pathOf(0)], new Uint8Array(100)]);
  const { log } = await openStored(files);
  quarantine(log, { fromBytes: 4 * batchBytes, toBytes: 4 * batchBytes + 100, firstOffset: 4, nextOffset: 4 });
  assert.equal(await nextAfter(log, 0), 4);
  await assert.rejects(nextAfter(log, 4), { reason: 'corrupt' });
});

test('a read that was located before its log closed or its segment was deleted does not touch the file', async () => {
  const ends = [(log: PartitionLog) => completed((done) => log.close(done)), (log: PartitionLog) => retain(log, 1e12)];
  for (const end of ends) {
    const { log } = await openStored(await storedLog());
    const location = await locate(log, 0);
    await end(log);
    const target = new Uint8Array(batchBytes);
    await assert.rejects(
      promised((done) => log.reader.readInto(location, target, done)),
      { reason: 'gone' },
    );
    await assert.rejects(
      completed((done) => log.reader.readPart(location, 0, target, done)),
      { reason: 'gone' },
    );
    assert.deepEqual(target, new Uint8Array(batchBytes));
  }
});

test('a file that shrinks under a reader is reported as corrupt', async () => {
  const { log, disk } = await openStored(await storedLog());
  const location = await locate(log, 0);
  await completed((done) => disk.truncate(disk.file(pathOf(0)), batchBytes, done));
  const target = new Uint8Array(location.lengthBytes);
  await assert.rejects(
    promised((done) => log.reader.readInto(location, target, done)),
    { reason: 'corrupt' },
  );
  await assert.rejects(
    completed((done) => log.reader.readPart(location, 1, target.subarray(0, batchBytes), done)),
    { reason: 'corrupt' },
  );
});

test('an index that cannot be opened fails the read, and is not mistaken for an empty or corrupt one', async () => {
  for (const suffix of ['.index', '.timeindex']) {
    let isFailing = true;
    const { log } = await openStored(
      await storedLog(),
      {},
      {
        fault: ({ kind, path }) =>
          isFailing && kind === 'readFile' && path === pathOf(0, suffix) ? { code: 'EMFILE' } : null,
      },
    );
    await assert.rejects(nextAfter(log, 2), { code: 'EMFILE' });
    isFailing = false;
    assert.equal(await nextAfter(log, 2), 4);
  }
});

test('a segment that awaits repair expires only with the next intact one', async () => {
  const { log } = await openStored(await storedLog(), { config: { retentionMs: 1000 } });
  quarantine(log, secondBatch);
  assert.equal(await retain(log, 6000), 0);
  assert.equal(await retain(log, 9500), 2);
  assert.deepEqual([log.logStartOffset, log.lifecycle.isUnderRepair], [8, false]);
});

test('a segment that was emptied just now does not hold back the retention of the expired ones after it', async () => {
  const files = without(await storedLog(), pathOf(0, '.index'), pathOf(0, '.timeindex'));
  const { log, disk } = await openStored(
    { ...files, [pathOf(0)]: new Uint8Array(0) },
    { config: { retentionMs: 1000 } },
  );
  disk.nodeAt(pathOf(0))!.modifiedMs = 9400;
  assert.equal(await retain(log, 9500), 2);
});

test('a time index that understates the age of a segment deletes no young records', async () => {
  const files = await storedLog();
  const times = Buffer.from(files[pathOf(0, '.timeindex')].subarray(0, 12));
  const { log, suspected } = await openStored(
    { ...files, [pathOf(0, '.timeindex')]: times },
    { config: { retentionMs: 1000 } },
  );
  assert.equal(await retain(log, 4500), 0);
  assert.deepEqual(suspected, [0]);
  assert.equal(await retain(log, 5001), 1);
});

test('a file that has vanished from an open log starts a repair', async () => {
  const { log, disk, suspected } = await openStored(await storedLog());
  const check = () => new Promise<void>((resolve) => log.evidence.checkFiles(resolve));
  await check();
  assert.deepEqual(suspected, []);
  await completed((done) => disk.remove(pathOf(4), done));
  await check();
  assert.deepEqual(suspected, [4]);
});

test('a missing segment fails its readers, is reported for repair, and leaves the log start offset', async () => {
  for (const baseOffset of [0, 4]) {
    const { log, suspected } = await openStored(without(await storedLog(), pathOf(baseOffset)));
    assert.deepEqual([log.logStartOffset, log.logEndOffset, suspected], [0, 10, [baseOffset]]);
    await assert.rejects(nextAfter(log, baseOffset + 1), { reason: 'corrupt' });
    assert.equal(await nextAfter(log, baseOffset + 4), Math.min(10, baseOffset + 8));
  }
});

test('the leftovers of a cleaning do not hide a missing segment, at the first start or at the next', async () => {
  const options = { config: { cleanupCompact: true }, cleanShutdown: false, recoveryPoint: 10, highWatermark: 10 };
  const stored = await storedLog();
  const replaced = ['.log', '.index', '.timeindex'].map((suffix) => pathOf(4, `${suffix}.deleted`));
  for (const leftovers of [replaced, [pathOf(0, '.log.cleaned')]]) {
    let files = without(stored, pathOf(4));
    for (const name of leftovers) files[name] = new Uint8Array(0);
    for (let start = 0; start < 2; start++) {
      const { disk, suspected } = await openStored(files, options);
      assert.deepEqual(suspected, [4]);
      files = disk.contents();
    }
  }
});

test('a segment that vanishes after a crash in its swap is missing at every start', async () => {
  const options = { config: { cleanupCompact: true }, cleanShutdown: false, recoveryPoint: 10, highWatermark: 10 };
  const stored = await storedLog();
  /** `old` is the suffix that the indexes of the replaced segment have got so far. */
  const interrupted = (old: string) => {
    const files = without(stored, pathOf(4));
    for (const name of [pathOf(4, '.index'), pathOf(4, '.timeindex')]) {
      delete files[name];
      Object.assign(files, { [`${name}.swap`]: stored[name], [name + old]: stored[name] });
    }
    return files;
  };
  for (const old of ['', '.deleted']) {
    let files = { ...interrupted(old), [pathOf(4, '.log.deleted')]: stored[pathOf(4)] };
    for (let start = 0; start < 2; start++) {
      const { log, disk, suspected } = await openStored(files, options);
      assert.deepEqual([log.logEndOffset, suspected], [10, [4]]);
      await assert.rejects(nextAfter(log, 5), { reason: 'corrupt' });
      files = disk.contents();
    }
  }
});

test('the indexes of a segment below the log start offset are leftovers, not a loss', async () => {
  const { log, disk, suspected } = await openStored(without(await storedLog(), pathOf(0)), { logStartOffset: 4 });
  assert.deepEqual([log.segmentCount, suspected, pathOf(0, '.index') in disk.contents()], [2, [], false]);
});

test('a segment that another broker has emptied by compaction lacks nothing', async () => {
  const files = without(withManifest(await storedLog(), null), pathOf(4, '.timeindex'));
  const emptied = { ...files, [pathOf(4)]: new Uint8Array(0), [pathOf(4, '.index')]: new Uint8Array(8) };
  const { log, suspected } = await openStored(emptied, { config: { cleanupCompact: true }, cleanedOffset: 8 });
  assert.deepEqual([await nextAfter(log, 4), suspected], [10, []]);
});

test('no read begins while the log is being closed', async () => {
  const { disk, kinds, held } = holdingDisk([]);
  const log = await openTestLog(disk, logFixture());
  await appendTo(log);
  const location = await locate(log, 0);
  kinds.add('syncDirectory');
  log.close(assert.ifError);
  assert.equal(held.length, 1);
  await assert.rejects(
    promised((done) => log.reader.readInto(location, new Uint8Array(batchBytes), done)),
    { reason: 'gone' },
  );
  await assert.rejects(locate(log, 0), { reason: 'closed' });
});

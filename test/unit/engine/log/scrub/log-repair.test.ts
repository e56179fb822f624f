import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import { readFrom, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { batchBytes, openStored, pathOf, storedLog } from '../stored-log.ts';

const range = { fromBytes: batchBytes, toBytes: 2 * batchBytes, firstOffset: 5, nextOffset: 6 };

/** A log whose batch at offset 5 is corrupt and quarantined. */
async function corruptLog() {
  const files = await storedLog();
  const original = Uint8Array.from(files[pathOf(4)]);
  files[pathOf(4)][range.toBytes - 1] ^= 1;
  const { log, disk } = await openStored(files);
  const repair = log.repair;
  const [segment] = repair.segmentsFrom(5, 1);
  repair.quarantine(segment, [range]);
  return { log, disk, repair, segment, original, batch: original.slice(range.fromBytes, range.toBytes) };
}

test('a verification covers the segments that have records from the log start offset on', async () => {
  const { log } = await openStored(await storedLog());
  const basesFrom = (offset: number, count = 9) =>
    log.repair.segmentsFrom(offset, count).map(({ baseOffset }) => baseOffset);
  assert.deepEqual([basesFrom(0), basesFrom(0, 2), basesFrom(7), basesFrom(10)], [[0, 4, 8], [0, 4], [4, 8], []]);
  log.retention.deleteRecordsBefore(8);
  assert.deepEqual(basesFrom(0), [8]);
});

test('a batch that is repaired in place is durable, and can be read once the quarantine is lifted', async () => {
  const { log, disk, repair, segment, original, batch } = await corruptLog();
  await repair.hold(async () => {
    await repair.overwrite(segment, range.fromBytes, [batch]);
    repair.quarantine(segment, []);
    assert.equal(log.lifecycle.isUnderRepair, true);
  });
  assert.equal(log.lifecycle.isUnderRepair, false);
  assert.deepEqual(await readFrom(log, 4), { bytes: original, nextOffset: 8 });
  assert.deepEqual([...disk.crash().contents()[pathOf(4)]], [...original]);
});

test('a rewritten segment replaces the corrupt one', async () => {
  const { log, repair, segment, original, batch } = await corruptLog();
  await repair.hold(() => repair.rewrite(segment, [{ range, batches: [batch] }], []));
  assert.deepEqual(
    [log.lifecycle.isUnderRepair, log.cleaner.isRunning, repair.isCurrent(segment)],
    [false, false, false],
  );
  assert.deepEqual(await readFrom(log, 4), { bytes: original, nextOffset: 8 });
});

test('a rewrite with a corrupt or misplaced batch leaves the files as they were', async () => {
  const { log, disk, repair, segment, batch } = await corruptLog();
  const before = disk.contents();
  for (const wrong of [batch.with(batchBytes - 1, 9), testBatch({ baseOffset: 4 }), testBatch({ baseOffset: 6 })]) {
    await assert.rejects(repair.rewrite(segment, [{ range, batches: [wrong] }], []), { reason: 'corrupt' });
    assert.deepEqual([disk.contents(), log.cleaner.isRunning], [before, false]);
  }
});

test('a repair changes nothing once its segment is deleted or its log is closed', async () => {
  for (const isClosed of [false, true]) {
    const { log, repair, segment, batch } = await corruptLog();
    await (isClosed ? completed((done) => log.close(done)) : promised((done) => log.retention.apply(1e12, done)));
    await assert.rejects(repair.overwrite(segment, range.fromBytes, [batch]), { reason: 'gone' });
    await assert.rejects(repair.rewrite(segment, [{ range, batches: [batch] }], []), { reason: 'gone' });
    await assert.rejects(repair.read(segment, 0, 10), { reason: 'gone' });
  }
});

test('a truncation stops a rewrite, which would bring the truncated records back', async () => {
  const { log, repair, segment, batch } = await corruptLog();
  let truncated: Promise<void> | undefined;
  function* batches() {
    truncated = completed((done) => log.truncateTo(5, done));
    yield batch;
  }
  await assert.rejects(repair.rewrite(segment, [{ range, batches: batches() }], []), { reason: 'gone' });
  await truncated;
  assert.deepEqual([log.logEndOffset, log.sizeBytes], [5, 5 * batchBytes]);
});

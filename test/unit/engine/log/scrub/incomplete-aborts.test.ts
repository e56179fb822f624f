/** A transaction index that lacks entries would show aborted records to read_committed consumers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { AbortedTransaction } from '#engine/log/producers/aborted-transaction.ts';
import type { LogRepair } from '#engine/log/scrub/log-repair.ts';
import { cleanTestLog, jobsOver } from '../../../../support/worlds/cleaning-jobs.ts';
import { appendTo, logFixture, openTestLog, readFrom, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { ScrubbedCluster } from '../../../../support/worlds/scrubbed-cluster.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { openStored, pathOf, smallSegments, without } from '../stored-log.ts';

const path = pathOf(0, '.txnindex');
const entryBytes = 34;
const isIncomplete = /txnindex may be incomplete/;

const abortsOf = (log: PartitionLog, offset = 0) =>
  promised<AbortedTransaction[]>((done) => log.lookup.abortedTransactions(offset, log.logEndOffset, done));
const segmentAt = (log: PartitionLog, offset: number) => log.repair.segmentsFrom(offset, 1)[0];

/** A closed log whose first segment has two aborted transactions. */
async function storedAborts() {
  const disk = new SimulatedDisk();
  const config = { ...smallSegments, segmentBytes: smallSegments.segmentBytes + 50 };
  const log = await openTestLog(disk, logFixture(), { config });
  for (const producerId of [1n, 2n]) {
    await appendTo(log, { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true });
    const place = { baseOffset: log.nextOffset, partitionLeaderEpoch: 0 };
    const marker = testMarker('abort', 0, { ...place, producerId, producerEpoch: 0 });
    log.stage(marker, 0, marker.length);
    await completed((done) => log.submit(done));
  }
  while (log.logEndOffset < 10) await appendTo(log, {});
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  const files = { ...disk.contents() };
  assert.equal(files[path].length, 2 * entryBytes);
  return files;
}

const files = await storedAborts();
const shortened = files[path].subarray(0, entryBytes);

test('a segment whose transaction index is incomplete reports no aborts and is not uploaded, but is still read', async () => {
  for (const damaged of [{ ...files, [path]: shortened }, without(files, path)]) {
    const { log } = await openStored(damaged);
    assert.ok(log.lookup.mayHaveAborts);
    await assert.rejects(abortsOf(log), isIncomplete);
    await assert.rejects(
      promised((done) => log.retention.sealedSegments().next(1e12, done)),
      isIncomplete,
    );
    assert.deepEqual(await abortsOf(log, 4), []);
    assert.notEqual(await readFrom(log, 0), 'out-of-range');
    assert.ok(log.lifecycle.isUnderRepair, 'a log that was closed would forget the mark');
  }
});

test('a transaction index that is empty, or shorter than when it was last loaded, counts as incomplete', async () => {
  const emptied = await openStored({ ...files, [path]: new Uint8Array(0) });
  await assert.rejects(abortsOf(emptied.log), isIncomplete);
  const { log, disk, suspected } = await openStored(files);
  assert.equal((await abortsOf(log)).length, 2);
  segmentAt(log, 0).indexState.unload();
  await completed((done) => disk.replaceFile(path, shortened, done));
  await assert.rejects(abortsOf(log), isIncomplete);
  assert.deepEqual([emptied.suspected, suspected], [[-1], [0]]);

  await completed((done) => disk.replaceFile(path, files[path], done));
  await log.repair.confirmAborts(segmentAt(log, 0));
  assert.equal((await abortsOf(log)).length, 2, 'the restored file replaces the loaded index');
});

test('the mark survives a rewrite of the batches and a truncation', async () => {
  const { log } = await openStored({ ...files, [path]: shortened });
  await log.repair.rewrite(segmentAt(log, 0), [], await log.repair.abortedIn(segmentAt(log, 0)));
  await assert.rejects(abortsOf(log), isIncomplete);
  await completed((done) => log.truncateTo(1, done));
  await assert.rejects(abortsOf(log), isIncomplete);
});

test('neither a truncation nor a verification leaves an empty transaction index', async () => {
  const truncated = await openStored(files);
  await completed((done) => truncated.log.truncateTo(1, done));
  await completed((done) => truncated.log.close(done));
  assert.equal(truncated.disk.contents()[path], undefined);

  const empty = pathOf(4, '.txnindex');
  const { log, disk } = await openStored({ ...files, [empty]: new Uint8Array(0) });
  await assert.rejects(abortsOf(log, 4), isIncomplete);
  await log.repair.confirmAborts(segmentAt(log, 4));
  assert.deepEqual([await abortsOf(log, 4), disk.contents()[empty]], [[], undefined]);
});

for (const [name, laterCount] of Object.entries({ sealed: 20, active: 0 })) {
  test(`the incomplete transaction index of the ${name} segment is rebuilt after a reader has failed`, async () => {
    const world = await ScrubbedCluster.start({ nodes: 1 });
    for (const producer of [1, 2]) {
      await world.write(['aborted'], producer);
      await world.end(producer, 'abort');
    }
    for (let count = 0; count <= laterCount; count++) await world.write(['committed']);
    await world.replicated();
    const partition = await world.replica(1);
    const segment = segmentAt(partition.log, 0);
    segment.indexes!.transactions.table.truncateTo(1);
    if (laterCount > 0) {
      const [[stored, bytes]] = world.files(1, /\.txnindex$/);
      const replace = completed((done) => partition.disk!.replaceFile(stored, bytes.subarray(0, entryBytes), done));
      await world.cluster.finish(replace);
    }
    segment.markAbortsIncomplete();
    const failure = await world.consume(1).catch((error: Error) => error);
    assert.ok(failure instanceof Error && isIncomplete.test(failure.message));
    partition.readFailed(failure, 0);
    await world.cluster.until(() => !partition.log.lifecycle.isUnderRepair, 'the index is rebuilt');
    assert.deepEqual(await world.consume(1), world.committed);
  });
}

test('the manifest keeps the length of a transaction index that was loaded incomplete', async () => {
  const { log, disk } = await openStored({ ...files, [path]: shortened });
  await assert.rejects(abortsOf(log), isIncomplete);
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  await assert.rejects(abortsOf((await openStored({ ...disk.contents() })).log), isIncomplete);
});

for (const hasLostRange of [false, true]) {
  const where = hasLostRange ? 'after a lost range' : 'without reading earlier segments';
  test(`an empty transaction index of a segment without abort markers is confirmed ${where}`, async (t) => {
    const world = await ScrubbedCluster.start({ nodes: 1 });
    for (let count = 0; count < 20; count++) {
      await world.write(['committed'], 1);
      await world.end(1, 'commit');
    }
    await world.replicated();
    const lost = world.batches(1)[1];
    const { path: doubted, offset } = world.batches(1).find((batch) => batch.path === world.files(1)[2][0])!;
    await world.restartWith(1, (stored) => {
      stored[doubted.replace(/log$/, 'txnindex')] = new Uint8Array(0);
      if (hasLostRange) stored[lost.path] = Uint8Array.from(stored[lost.path]).fill(0, lost.at, lost.at + lost.length);
    });
    const partition = await world.replica(1);
    const described = t.mock.method(Object.getPrototypeOf(partition.log.repair) as LogRepair, 'describe');
    const failure = await world.cluster.finish(abortsOf(partition.log, offset)).catch((error: Error) => error);
    assert.ok(failure instanceof Error && isIncomplete.test(failure.message));
    partition.readFailed(failure, offset);
    if (hasLostRange) partition.host.suspectLog(partition.identity, -1);
    await world.cluster.until(() => !segmentAt(partition.log, offset).indexState.mayLackAborts, 'it is confirmed');
    assert.deepEqual(await world.cluster.finish(abortsOf(partition.log, offset)), []);
    const verified = described.mock.calls.map(({ result }) => result!.baseOffset);
    assert.deepEqual(new Set(hasLostRange ? verified.slice(0, 1) : verified), new Set([offset]));
  });
}

test('a doubted transaction index postpones compaction, and does not make the log uncleanable', async () => {
  const { log, disk } = await openStored(
    { ...files, [pathOf(4, '.txnindex')]: new Uint8Array(0) },
    { config: { cleanupCompact: true } },
  );
  const { status, detail } = await cleanTestLog(log, jobsOver(disk), 1e12);
  assert.match(`${status} ${detail}`, /^unreadable .*may be incomplete/);
});

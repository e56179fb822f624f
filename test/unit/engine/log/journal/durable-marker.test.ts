import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { manifestIn } from '../../../../support/samples/manifests.ts';
import { formattedFiles, shardWithJournal, testJournals } from '../../../../support/worlds/journal-fixture.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { type DiskOperation, SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const turn = () => new Promise(setImmediate);

/** A durable log whose end was in doubt until just now, so that it stores its marker when its pending commit completes. */
async function logBeforeItsMarker() {
  const held: (() => void)[] = [];
  const gate = { holdsSyncs: false, failsSegment: false };
  const disk = new SimulatedDisk({
    files: formattedFiles,
    defer: ({ kind }: DiskOperation, run: () => void) =>
      void (gate.holdsSyncs && (kind === 'sync' || kind === 'truncate') ? held.push(run) : run()),
    fault: ({ path }) => (gate.failsSegment && path.endsWith('.log') ? { code: 'EIO' } : null),
  });
  const fixture = logFixture();
  const shard = await shardWithJournal(disk, fixture, testJournals(disk, fixture));
  const log = await openTestLog(disk, shard, { config: { flushMessages: 1 } });
  log.evidence.doubtEnd();
  await appendTo(log);
  await completed((done) => log.evidence.confirmEnd(done));
  gate.holdsSyncs = true;
  const bytes = testBatch({ partitionLeaderEpoch: 0, baseOffset: 1 });
  log.stage(bytes, 0, bytes.length);
  await completed((done) => log.write(done));
  await turn();
  const hasMarker = () => manifestIn(disk.contents())!.isDurable;
  assert.deepEqual([held.length, hasMarker()], [1, false]);
  const finishSyncs = async () => {
    gate.holdsSyncs = false;
    for (const run of held.splice(0)) {
      run();
      await turn();
    }
  };
  return { log, gate, hasMarker, finishSyncs };
}

test('a log stores its durable marker with the first commit after its end was confirmed', async () => {
  const { hasMarker, finishSyncs } = await logBeforeItsMarker();
  await finishSyncs();
  assert.ok(hasMarker());
});

test('a log whose flush fails while its marker waits stores no durable marker, and can still be closed', async () => {
  const { log, gate, hasMarker, finishSyncs } = await logBeforeItsMarker();
  gate.failsSegment = true;
  const flushed = assert.rejects(completed((done) => log.flush(done)));
  await turn();
  await finishSyncs();
  await flushed;
  let isClosed = false;
  log.close(() => void (isClosed = true));
  await turn();
  assert.deepEqual([hasMarker(), isClosed], [false, true]);
});

test('a log stores no durable marker while it is removing the remains of a failed write', async () => {
  const { log, gate, hasMarker, finishSyncs } = await logBeforeItsMarker();
  gate.failsSegment = true;
  const appended = assert.rejects(appendTo(log));
  await turn();
  await finishSyncs();
  await appended;
  assert.equal(hasMarker(), false);
});

test('a log that is closed while its marker waits stores no durable marker', async () => {
  const { log, hasMarker, finishSyncs } = await logBeforeItsMarker();
  const flushed = completed((done) => log.flush(done));
  const closed = completed((done) => log.close(done));
  await turn();
  await finishSyncs();
  await Promise.all([flushed, closed]);
  assert.deepEqual([hasMarker(), log.lifecycle.isIdle], [false, true]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { isJournalName } from '#engine/log/journal/journal-file.ts';
import { formattedFiles, shardWithJournal, testJournals } from '../../../../support/worlds/journal-fixture.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { type DiskOperation, SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const turn = () => new Promise(setImmediate);

/** A durable log with two flushed records, and three more whose write to the journal waits for `syncJournal`. */
async function logWithPendingCommit() {
  const held: (() => void)[] = [];
  let isHolding = false;
  const defer = ({ kind, path }: DiskOperation, run: () => void) => {
    if (isHolding && kind === 'sync' && isJournalName(path)) held.push(run);
    else run();
  };
  const disk = new SimulatedDisk({ files: formattedFiles, defer });
  const fixture = logFixture();
  const shard = await shardWithJournal(disk, fixture, testJournals(disk, fixture));
  const log = await openTestLog(disk, shard, { config: { flushMessages: 1 } });
  await appendTo(log);
  await appendTo(log);
  isHolding = true;
  const bytes = testBatch({ partitionLeaderEpoch: 0, baseOffset: 2, count: 3 });
  log.stage(bytes, 0, bytes.length);
  await completed((done) => log.write(done));
  await turn();
  assert.deepEqual([held.length, log.flushedOffset, log.logEndOffset], [1, 2, 5]);
  const syncJournal = async () => {
    isHolding = false;
    held.shift()!();
    await turn();
  };
  return { log, syncJournal };
}

test('records are durable once the journal has them', async () => {
  const { log, syncJournal } = await logWithPendingCommit();
  await syncJournal();
  assert.deepEqual([log.flushedOffset, log.committableOffset], [5, 5]);
});

for (const offset of [2, 1, 0]) {
  test(`a late write to the journal does not make the offsets after a truncation to ${offset} durable`, async () => {
    const { log, syncJournal } = await logWithPendingCommit();
    await completed((done) => log.truncateTo(offset, done));
    await syncJournal();
    assert.deepEqual([log.logEndOffset, log.flushedOffset, log.committableOffset], [offset, offset, offset]);
  });
}

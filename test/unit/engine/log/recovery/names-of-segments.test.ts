/** A flush may run while the writes that seal a segment, and begin the next, are in flight. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { AbortedTransaction } from '#engine/log/producers/aborted-transaction.ts';
import {
  appendTo,
  logFixture,
  openTestLog,
  type TestBatch,
  testBatch,
  testMarker,
} from '../../../../support/worlds/log-fixture.ts';
import { type DiskOperation, SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const isSegmentWrite = ({ kind, path }: DiskOperation): boolean => kind === 'write' && path.endsWith('.log');

/** A log with a few segments, the last not yet full. Later operations that match `isHeld` wait for the test. */
async function heldLog(flushMessages: number, isHeld = isSegmentWrite) {
  const config = { segmentBytes: 1000, flushMessages };
  const held: (() => void)[] = [];
  let isHolding = false;
  const disk = new SimulatedDisk({
    defer: (operation, run) => {
      if (isHolding && isHeld(operation)) held.push(run);
      else run();
    },
  });
  const log = await openTestLog(disk, logFixture(), { config });
  while (log.segmentCount < 3) await appendTo(log);
  await completed((done) => log.flush(done));
  isHolding = true;
  const crashed = (keepsName: (path: string) => boolean) => {
    const left = disk.crash({ survives: ({ kind, path }) => kind === 'data' || keepsName(path) });
    return openTestLog(left, logFixture(), { config, cleanShutdown: false, recoveryPoint: log.recoveryPoint });
  };
  return { log, held, crashed };
}

function stage(log: PartitionLog, batch: TestBatch = {}): void {
  const bytes = testBatch({ ...batch, baseOffset: log.nextOffset, partitionLeaderEpoch: 0 });
  log.stage(bytes, 0, bytes.length);
}

const abortedIn = (log: PartitionLog) =>
  promised<AbortedTransaction[]>((done) => log.lookup.abortedTransactions(0, log.logEndOffset, done));

test("a segment's aborted transactions survive a power failure, even if it was sealed during a flush", async () => {
  const { log, held, crashed } = await heldLog(Number.POSITIVE_INFINITY);
  const producer = { producerId: 7n, producerEpoch: 0 };
  stage(log, { ...producer, isTransactional: true, baseSequence: 0 });
  const marker = testMarker('abort', 0, { ...producer, baseOffset: log.nextOffset, partitionLeaderEpoch: 0 });
  log.stage(marker, 0, marker.length);
  const first = completed((done) => log.submit(done));
  stage(log);
  assert.equal(log.segmentCount, 3);
  stage(log, { valueBytes: 800 });
  assert.equal(log.segmentCount, 4);
  const second = completed((done) => log.submit(done));
  while (held.length > 0) held.shift()!();
  await Promise.all([first, second]);
  const aborted = await abortedIn(log);
  assert.equal(aborted.length, 1);
  assert.deepEqual(await abortedIn(await crashed((path) => path.endsWith('.log'))), aborted);
});

test('a record acknowledged as durable survives a power failure, even the first of a segment', async () => {
  const { log, held, crashed } = await heldLog(1);
  stage(log);
  const first = completed((done) => log.submit(done));
  stage(log, { valueBytes: 900 });
  assert.equal(log.segmentCount, 4);
  const second = completed((done) => log.submit(done));
  while (held.length > 0) held.shift()!();
  await Promise.all([first, second]);
  assert.equal((await crashed(() => false)).logEndOffset, log.logEndOffset);
});

test('the recovery point passes a segment only after the directory entries of its indexes are synced', async () => {
  const isOfNames = ({ kind }: DiskOperation): boolean => kind === 'syncDirectory';
  const { log, held } = await heldLog(Number.POSITIVE_INFINITY, isOfNames);
  const sealedEnd = log.logEndOffset;
  assert.equal(log.flushedOffset, sealedEnd);
  await appendTo(log, { valueBytes: 900 });
  assert.equal(log.segmentCount, 4);
  assert.equal(held.length, 1);
  assert.ok(log.recoveryPoint < sealedEnd, `verified from ${log.recoveryPoint} on`);
  held.shift()!();
  assert.equal(log.recoveryPoint, sealedEnd);
});

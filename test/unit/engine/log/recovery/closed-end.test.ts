import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { batchLayout } from '#engine/protocol/batch-layout.ts';
import { appendTo, logFixture, openTestLog, type TestBatch } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const segment = `topic-0/${'0'.repeat(20)}.log`;

/** Closes a follower's log of two batches, of which only the first is below its high watermark, and opens it again. */
async function reopen(last: TestBatch, damage: (bytes: Uint8Array, lastBatchAt: number) => Uint8Array) {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture());
  await appendTo(log);
  const lastBatchAt = log.sizeBytes;
  await appendTo(log, last);
  await completed((done) => log.flushForClose(done));
  await completed((done) => log.close(done));
  const files = disk.contents();
  const damaged = new SimulatedDisk({ files: { ...files, [segment]: damage(files[segment]!, lastBatchAt) } });
  const opened = await openTestLog(damaged, logFixture(), { replicaCount: 3, highWatermark: 1, recoveryPoint: 2 });
  return [opened.logEndOffset, opened.evidence.expectedEnd?.offset];
}

const idempotent = { producerId: 1n, producerEpoch: 0, baseSequence: 0 };

test('a corrupt last batch after a clean shutdown is a loss, not a torn write', async () => {
  assert.deepEqual(await reopen({}, (bytes, at) => bytes.fill(0, at)), [1, 2]);
});

test('the manifest shows that a closed log has lost a whole batch', async () => {
  assert.deepEqual(await reopen(idempotent, (bytes, at) => bytes.subarray(0, at)), [1, 2]);
});

test('an intact closed log expects no more records', async () => {
  assert.deepEqual(await reopen(idempotent, (bytes) => bytes), [2, undefined]);
});

test('a corrupt header does not end a closed log inside or beyond its last batch', async () => {
  const deltaAt = batchLayout.lastOffsetDelta + 3;
  const damages = [
    (bytes: Uint8Array, at: number) => bytes.fill(0, at + batchLayout.magic),
    (bytes: Uint8Array, at: number) => bytes.with(at + deltaAt, 0),
    (bytes: Uint8Array, at: number) => bytes.with(at + deltaAt, 6),
  ];
  for (const damage of damages) assert.deepEqual(await reopen({ count: 3 }, damage), [1, 4]);
});

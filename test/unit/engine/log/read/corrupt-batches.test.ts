import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { isHealthy, noTransactions } from '#engine/log/scrub/verification.ts';
import { verifySegment } from '#engine/log/scrub/verify-segment.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { BatchStreamCheck } from '#engine/protocol/records/batch-stream-check.ts';
import { validationError } from '#engine/replica/importing/copied-batches.ts';
import { emptyBatchFor } from '#engine/scrub/repair/made-batches.ts';
import { checksum } from '#native/checksum.ts';
import { oldRecords } from '../../../../support/samples/old-batches.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { appendTo, logFixture, openTestLog, readFrom, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const batchAt = (baseOffset: number, valueBytes = 10) =>
  testBatch({ baseOffset, count: 2, partitionLeaderEpoch: 3, valueBytes });
const batchBytes = batchAt(0).length;
const dense = () => new Uint8Array(Buffer.concat([0, 2, 4, 6, 8].map((offset) => batchAt(offset))));

function verify(bytes: Uint8Array, nextOffset: number) {
  const place = { root: '', directory: '', baseOffset: 0, nextOffset, sizeBytes: bytes.length, logStartOffset: 0 };
  const segment = {
    ...place,
    epochs: [{ epoch: 3, startOffset: 0 }],
    isFlushed: true,
    isCompacted: nextOffset !== 10,
    cleanedOffset: 0,
    requiredEndOffset: 0,
  };
  const files = {
    read: async (at: number, length: number) => bytes.slice(at, at + length),
    badBlocks: new Set<number>(),
    readIndex: async () => new Uint8Array(0),
  };
  return verifySegment(
    { segment, transactions: noTransactions(), bytesPerSecond: 0, usesPageCache: false },
    files,
    checksum,
  );
}

async function rangesIn(bytes: Uint8Array, nextOffset: number): Promise<number[][]> {
  const { corrupt, disputed } = await verify(bytes, nextOffset);
  return [
    ...corrupt.map((range) => [range.firstOffset, range.nextOffset]),
    ...disputed.map(({ baseOffset }) => [baseOffset, baseOffset + 2]),
  ];
}

function passesUpload(bytes: Uint8Array, nextOffset: number): boolean {
  const check = new BatchStreamCheck(0, nextOffset, checksum);
  for (let at = 0; at < bytes.length; at += 13) if (!check.take(bytes.subarray(at, at + 13))) return false;
  return check.isAtBoundary;
}

test('any flipped bit is attributed to its batch, and blocks uploading and mirroring', async () => {
  for (let bit = 0; bit < 8 * 5 * batchBytes; bit++) {
    const bytes = dense();
    bytes[bit >> 3]! ^= 1 << (bit & 7);
    const offset = 2 * Math.floor(bit / 8 / batchBytes);
    assert.deepEqual(await rangesIn(bytes, 10), [[offset, offset + 2]], `bit ${bit}`);
    if (offset === 0 || offset === 8) continue;
    assert.equal(passesUpload(bytes, 10), false, `bit ${bit}`);
    assert.notEqual(validationError(bytes, 0, 100, checksum), null, `bit ${bit}`);
  }
});

test('the corrupt ranges cover any overwritten part of a segment', async () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 2000; round++) {
    const bytes = dense();
    const from = random.below(bytes.length);
    const span = bytes.subarray(from, from + 20 + random.below(200));
    if (random.oneIn(2)) random.fill(span);
    else span.fill(0);
    const { corrupt } = await verify(bytes, 10);
    for (const { fromBytes, toBytes } of corrupt) bytes.set(dense().subarray(fromBytes, toBytes), fromBytes);
    // An epoch is disputed only when the rest has been repaired.
    if ((await verify(bytes, 10)).disputed.length === 0) assert.deepEqual(bytes, dense(), `round ${round}`);
  }
});

test('a lowered base offset in the next batch does not narrow the reported corrupt range', async () => {
  const bytes = dense();
  bytes[2 * batchBytes - 1] = 1;
  bytes[2 * batchBytes + 7] = 3;
  assert.deepEqual(await rangesIn(bytes, 10), [[2, 6]]);
});

test('offset gaps, empty batches, large batches and old formats are not reported as corrupt', async () => {
  const empty = emptyBatchFor({ firstOffset: 60, nextOffset: 70 }, 3, checksum);
  const old = [...(await oldRecords(0, 0, 20)), ...(await oldRecords(1, 20, 40))];
  const bytes = new Uint8Array(Buffer.concat([...old, batchAt(45), batchAt(50, 1_200_000), empty, batchAt(80)]));
  assert.ok(isHealthy(await verify(bytes, 90)));
  assert.ok(passesUpload(bytes, 90));
  bytes[2_000_000] = 1;
  assert.deepEqual(await rangesIn(bytes, 90), [[47, 60]]);
});

test('batches embedded in a record are not mistaken for log batches', async () => {
  const outer = new BatchBuilder({ baseOffset: 0, partitionLeaderEpoch: 3 }).append(1, null, dense()).build(checksum);
  const bytes = new Uint8Array(Buffer.concat([outer, batchAt(1), batchAt(20)]));
  bytes[9] = 1;
  assert.deepEqual(await rangesIn(bytes, 22), [[0, 1]]);
});

async function logWithOffset(batch: number, lowByte: number) {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture());
  for (let count = 0; count < 10; count++) await appendTo(log, { count: 2 });
  await completed((done) => log.close(done));
  const file = disk.file(`topic-0/${'0'.repeat(20)}.log`);
  const corrupt = () => completed((done) => disk.write(file, batch * batchBytes + 7, [Uint8Array.of(lowByte)], done));
  return { corrupt, open: () => openTestLog(disk, logFixture(), { highWatermark: 20 }) };
}

test('a batch whose base offset was corrupted upwards is never served, even in a single-batch read', async () => {
  const { corrupt, open } = await logWithOffset(2, 12);
  const log = await open();
  await corrupt();
  await assert.rejects(readFrom(log, 4, batchBytes), { reason: 'corrupt' });
  assert.partialDeepStrictEqual(await readFrom(log, 0, 3 * batchBytes), { nextOffset: 4 });
  await assert.rejects(readFrom(log, 4, batchBytes), { reason: 'corrupt' });
});

test('the log end offset never exceeds the stored records, after opening or truncation', async () => {
  const { corrupt, open } = await logWithOffset(9, 146);
  await corrupt();
  assert.equal((await open()).logEndOffset, 20);
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  for (const offset of [0, 500]) log.stage(batchAt(offset), 0, batchBytes);
  await completed((done) => log.submit(done));
  await completed((done) => log.truncateTo(300, done));
  assert.equal(log.logEndOffset, 2);
});

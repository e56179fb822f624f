/** No checksum covers the base offset and the length of a batch, but the log relies on them to find batches. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import type { LogFailure } from '#engine/log/common/log-error.ts';
import type { OffsetAndTimestamp } from '#engine/log/read/offset-lookup.ts';
import type { ReadLocation, ReadResult } from '#engine/log/read/reader.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { BitRotDisk } from '../../../../support/worlds/bit-rot-disk.ts';
import { cleanTestLog, jobsOver } from '../../../../support/worlds/cleaning-jobs.ts';
import { batchesOf, recordsIn } from '../../../../support/worlds/compaction-model.ts';
import { logFixture, openTestLog, type TestLogOptions } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const firstLog = 'topic-0/00000000000000000000.log';
const batches = 5;
const count = 4;
const baseOffsetBytes = [0, 1, 2, 3, 4, 5, 6, 7];
/** The base offset, the length and the last offset's delta. */
const placingBytes = [...baseOffsetBytes, 8, 9, 10, 11, 23, 24, 25, 26];

/** Each record has a unique key, and its offset as its timestamp. */
function batchAt(baseOffset: number): Uint8Array {
  const builder = new BatchBuilder({ baseOffset, partitionLeaderEpoch: 0 });
  for (let offset = baseOffset; offset < baseOffset + count; offset++) {
    builder.append(offset, Buffer.from(`${offset}`.padStart(3)), new Uint8Array(10));
  }
  return builder.build(checksum);
}

const batchBytes = batchAt(0).length;
const offsetsOf = (many: number): number[] => Array.from({ length: many }, (_, batch) => batch * count);

/** Every bit of these bytes in the first batches, counted from the start of the segment. */
function* bitsOf(bytes: readonly number[], many = batches) {
  for (let batch = 0; batch < many; batch++) {
    for (const byte of bytes) {
      for (let bit = 0; bit < 8; bit++) {
        yield { batch, bit: (batch * batchBytes + byte) * 8 + bit, where: `batch ${batch}, byte ${byte}, bit ${bit}` };
      }
    }
  }
}

function flip(bytes: Uint8Array, bit: number): void {
  bytes[bit >> 3]! ^= 1 << (bit & 7);
}

async function filledLog(baseOffsets = offsetsOf(batches), choices: TestLogOptions = {}) {
  const inner = new SimulatedDisk();
  /** The bit to flip in each upcoming read of the first segment. */
  const misreads: (number | null)[] = [];
  const disk = new BitRotDisk(inner, (bytes, path, positionBytes) => {
    const bit = path === firstLog ? (misreads.shift() ?? null) : null;
    if (bit !== null) flip(bytes, bit - positionBytes * 8);
  });
  const log = await openTestLog(disk, logFixture(), choices);
  for (const batch of baseOffsets.map(batchAt)) {
    log.stage(batch, 0, batch.length);
    await completed((done) => log.submit(done));
  }
  await completed((done) => log.flush(done));
  log.setHighWatermark(log.logEndOffset);
  return { inner, disk, log, misreads };
}

async function recoveredWithFlip(files: Record<string, Uint8Array>, bit: number) {
  const damaged = files[firstLog]!.slice();
  flip(damaged, bit);
  const disk = new SimulatedDisk({ files: { ...files, [firstLog]: damaged } });
  const log = await openTestLog(disk, logFixture(), { cleanShutdown: false });
  return [log.logEndOffset, disk.contents()[firstLog]!.length / batchBytes];
}

test('a truncation that reads a flipped bit either succeeds correctly or fails without data loss', async () => {
  const kept = 3;
  let errors = 0;
  for (const { batch, bit, where } of bitsOf(placingBytes)) {
    const { inner, log, misreads } = await filledLog();
    misreads.push(bit);
    const error = await new Promise<LogFailure | null>((resolve) => log.truncateTo(kept * count, resolve));
    const expected = error === null ? kept : batches;
    const left = inner.contents()[firstLog]!.length / batchBytes;
    assert.deepEqual([log.logEndOffset, left], [expected * count, expected], where);
    if (error === null) continue;
    errors++;
    assert.match(error.message, /\.log at \d+/, where);
    assert.ok(batch <= kept, `damage after the truncation point does not matter: ${where}`);
  }
  assert.ok(errors > 0);
});

test('recovery truncates before a batch whose base offset is inconsistent with the next batch', async () => {
  const files = (await filledLog()).inner.contents();
  for (const { batch, bit, where } of bitsOf(baseOffsetBytes, batches - 1)) {
    assert.deepEqual(await recoveredWithFlip(files, bit), [batch * count, batch], where);
  }
});

test('recovery keeps a batch after a compaction gap when the next batch is damaged', async () => {
  const files = (await filledLog([0, 100, 104])).inner.contents();
  const checksumBit = (2 * batchBytes + 17) * 8;
  const offsetBit = (2 * batchBytes + 7) * 8 + 6;
  for (const bit of [checksumBit, offsetBit]) assert.deepEqual(await recoveredWithFlip(files, bit), [104, 2]);
});

test('a cleaning that misreads a base offset fails, and no record is lost or moved', async () => {
  const config = { cleanupCompact: true, cleanupDelete: false, segmentBytes: 2 * batchBytes };
  const expected = recordsIn(await batchesOf((await filledLog(offsetsOf(3), { config })).log));
  assert.equal(expected.length, 3 * count);
  // The first read maps the keys, and the second one copies the records.
  for (const before of [[], [null]]) {
    for (const { bit, where } of bitsOf(baseOffsetBytes, 2)) {
      const { disk, log, misreads } = await filledLog(offsetsOf(3), { config });
      misreads.push(...before, bit);
      assert.equal((await cleanTestLog(log, jobsOver(disk), 0)).status, 'corrupt', where);
      assert.deepEqual(recordsIn(await batchesOf(log)), expected, where);
    }
  }
});

test('a timestamp lookup fails on a corrupt batch instead of skipping the records after it', async () => {
  const { log, misreads } = await filledLog();
  const offset = 3 * count;
  const search = () => promised<OffsetAndTimestamp>((done) => log.lookup.offsetFor(offset, done));
  const timeOfBatch = () => promised<number>((done) => log.lookup.timeAtOffset(offset, log.logEndOffset, done));
  assert.deepEqual([(await search()).offset, await timeOfBatch()], [offset, offset + count - 1]);
  for (const ask of [search, timeOfBatch]) {
    misreads.push((batchBytes + 8) * 8);
    await assert.rejects(ask(), { reason: 'corrupt', message: new RegExp(`\\.log at ${batchBytes}$`) });
  }
});

test('a log with a corrupt batch below the recovery point opens with warnings about epochs and producers', async () => {
  const config = { segmentBytes: 2 * batchBytes };
  const files = (await filledLog(offsetsOf(batches), { config })).inner.contents();
  flip(files[firstLog]!, (batchBytes + 8) * 8);
  const segments = Object.fromEntries(Object.entries(files).filter(([name]) => !/snapshot|epoch/.test(name)));
  const fixture = logFixture();
  const choices = { config, cleanShutdown: false, recoveryPoint: batches * count };
  const log = await openTestLog(new SimulatedDisk({ files: segments }), fixture, choices);
  assert.equal(log.logEndOffset, batches * count);
  const warnings = JSON.stringify(fixture.logger.lines.filter(({ level }) => level === 'warn'));
  assert.match(warnings, /leader epochs after a corrupt batch are unknown/);
  assert.match(warnings, /producers after a corrupt batch are unknown/);
});

test('a read fails instead of returning nothing if its first batch seems to lie beyond the log end offset', async () => {
  const { log, misreads } = await filledLog();
  const location = await promised<ReadLocation>((done) => log.reader.locate(0, 1 << 20, log.logEndOffset, true, done));
  const read = () =>
    promised<ReadResult>((done) => log.reader.readInto(location, new Uint8Array(location.lengthBytes), done));
  // The base offset becomes 256.
  misreads.push(6 * 8);
  await assert.rejects(read(), { reason: 'corrupt', message: /\.log at 0$/ });
  assert.equal((await read()).nextOffset, batches * count);
});

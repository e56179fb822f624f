/** What a consumer gets from a segment in which a bit has flipped, through sendfile and through a copy. */
import assert from 'node:assert/strict';
import { readFileSync, readSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { FileRegion } from '#engine/base/disk.ts';
import { promised } from '#engine/base/promised.ts';
import type { ReadLocation, ReadResult } from '#engine/log/read/reader.ts';
import { freshMs, TrustedRecords, verifiedMs } from '#engine/log/state/trusted-records.ts';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { appendTo, logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { quickDirectory } from '../../../../support/worlds/quick-directory.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';

const batchCount = 5;

async function storedLog(t: TestContext, recordCount = 2) {
  const [root, fixture] = [tempDirFor(t), logFixture()];
  const disk = realDisk(root, { policy: quickDirectory() });
  const log = await openTestLog(disk, fixture);
  const batch = { valueBytes: Math.floor(40_000 / recordCount), count: recordCount };
  for (let count = 0; count < batchCount; count++) await appendTo(log, batch);
  const path = join(root, log.directory, '00000000000000000000.log');
  const intact = readFileSync(path);
  const flip = (bit: number) =>
    writeFileSync(path, intact.with(bit >> 3, intact[bit >> 3] ^ (1 << (bit & 7))), { flag: 'r+' });
  /** Reads as a fetch does, until the end or an error. */
  const consume = async (sendsFiles: boolean, maxBytes = 1 << 20): Promise<Buffer> => {
    const parts: Uint8Array[] = [];
    try {
      for (let offset = 0; offset < log.logEndOffset; ) {
        const location = await promised<ReadLocation>((done) =>
          log.reader.locate(offset, maxBytes, log.logEndOffset, true, done),
        );
        const [region, nextOffset] = await new Promise<[FileRegion | null, number]>((resolve) =>
          sendsFiles ? log.lookup.pin(location, true, true, (...result) => resolve(result)) : resolve([null, -1]),
        );
        const bytes = new Uint8Array(region?.lengthBytes ?? location.lengthBytes);
        if (region !== null) readSync(region.fd, bytes, 0, bytes.length, region.positionBytes);
        region?.release();
        const read =
          region === null
            ? await promised<ReadResult>((done) => log.reader.readInto(location, bytes, done, true))
            : { lengthBytes: bytes.length, nextOffset };
        if (read.lengthBytes === 0) break;
        parts.push(bytes.subarray(0, read.lengthBytes));
        offset = read.nextOffset;
      }
    } catch (error) {
      assert.equal((error as { reason?: string }).reason, 'corrupt');
    }
    return Buffer.concat(parts);
  };
  return { clock: fixture.clock, disk, intact, batchBytes: intact.length / batchCount, flip, consume };
}

test('a consumer gets the batches before a flipped bit, and never a changed one', async (t) => {
  const { clock, intact, batchBytes, flip, consume } = await storedLog(t);
  // No checksum covers the leader epoch, which is not part of any record.
  const headerBytes = [...Array(batchHeaderBytes).keys()].filter((at) => at < 12 || at >= 16);
  for (const batch of [0, 2, batchCount - 1]) {
    for (const at of [...headerBytes, 100, batchBytes - 1]) {
      flip(8 * (batch * batchBytes + at) + (at % 8));
      for (const [sendsFiles, maxBytes] of [[true], [true, 3.5 * batchBytes], [false]] as const) {
        clock.advance(verifiedMs + 1);
        const got = await consume(sendsFiles, maxBytes && Math.floor(maxBytes));
        const about = `byte ${at} of batch ${batch}, ${sendsFiles ? 'with' : 'without'} sendfile`;
        assert.ok(got.equals(intact.subarray(0, got.length)), about);
        if (at >= batchHeaderBytes) assert.equal(got.length, batch * batchBytes, about);
      }
    }
  }
});

test('a consumer gets no batch whose base offset has dropped by less than its number of records', async (t) => {
  const { clock, intact, batchBytes, flip, consume } = await storedLog(t, 7);
  for (let batch = 1; batch < batchCount; batch++) {
    for (const bit of [0, 1, 2]) {
      flip(8 * (batch * batchBytes + 7) + bit);
      for (const [sendsFiles, maxBytes] of [[true], [true, batchBytes], [false], [false, batchBytes]] as const) {
        clock.advance(verifiedMs + 1);
        const got = await consume(sendsFiles, maxBytes);
        const about = `bit ${bit} of batch ${batch}, ${sendsFiles ? 'with' : 'without'} sendfile`;
        assert.ok(got.equals(intact.subarray(0, got.length)), about);
      }
    }
  }
});

test('sendfile reads nothing that was just written or verified, and verifies it again after the stated times', async (t) => {
  const { clock, disk, intact, consume } = await storedLog(t);
  const { mock } = t.mock.method(disk, 'read');
  const isVerifiedAfter = async (ms: number) => {
    clock.advance(ms);
    mock.resetCalls();
    assert.ok(intact.equals(await consume(true)));
    return mock.calls.some((call) => call.arguments[2]!.length >= intact.length);
  };
  const outcomes = [];
  for (const ms of [0, freshMs, 1, verifiedMs, 1]) outcomes.push(await isVerifiedAfter(ms));
  assert.deepEqual(outcomes, [false, false, true, false, true]);
});

test('records are fresh for half of the stated time at least, and never for longer, nor after the clock is set back', () => {
  const trusted = new TrustedRecords();
  const stepMs = 300;
  for (let end = 0; end < 50; end++) {
    trusted.noteAppend(end, end * stepMs);
    for (let offset = 0; offset <= end; offset++) {
      const ageMs = (end - offset) * stepMs;
      if (ageMs <= freshMs / 2 - stepMs || ageMs > freshMs)
        assert.equal(trusted.isFresh(offset, end * stepMs), ageMs <= freshMs, `${offset} at ${end}`);
    }
  }
  assert.equal(trusted.isFresh(49, 0), false);
});

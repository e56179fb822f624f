import assert from 'node:assert/strict';
import { readSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import type { FileRegion } from '#engine/base/disk.ts';
import { logLimits } from '#engine/base/limits.ts';
import type { LogConfig } from '#engine/base/log-config.ts';
import { completed, promised } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { ReadLocation } from '#engine/log/read/reader.ts';
import { batchLastOffset, batchSizeBytes } from '#engine/protocol/records/batch-view.ts';
import { canQueryPageCache } from '#native/descriptors.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { appendTo, logFixture, openTestLog, readFrom } from '../../../../support/worlds/log-fixture.ts';
import { quickDirectory } from '../../../../support/worlds/quick-directory.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';

const kib = 1024;

function openOn(root: string, config: Partial<LogConfig> = {}): Promise<PartitionLog> {
  return openTestLog(realDisk(root, { policy: quickDirectory() }), logFixture(), { config });
}

interface SentRegion {
  readonly range: FileRegion | null;
  readonly bytes: Buffer;
}

async function regionFrom(
  log: PartitionLog,
  offset: number,
  maxBytes = 1 << 20,
  upTo = log.logEndOffset,
): Promise<SentRegion> {
  const location = await promised<ReadLocation>((done) => log.reader.locate(offset, maxBytes, upTo, true, done));
  const range = await new Promise<FileRegion | null>((resolve) => log.lookup.pin(location, true, true, resolve));
  if (range === null) return { range, bytes: Buffer.alloc(0) };
  const bytes = Buffer.alloc(range.lengthBytes);
  assert.equal(readSync(range.fd, bytes, 0, range.lengthBytes, range.positionBytes), range.lengthBytes);
  range.release();
  return { range, bytes };
}

/** Keeps the first records of a log pinned while `happens` runs. */
async function pinnedWhile(
  t: TestContext,
  config: Partial<LogConfig>,
  happens: (log: PartitionLog) => Promise<unknown>,
): Promise<{ same: boolean; wasTruncated: boolean }> {
  const log = await filledLog(t, { segmentBytes: 300 * kib, ...config }, new Array(12).fill(32 * kib));
  log.setHighWatermark(log.logEndOffset);
  const expected = await readFrom(log, 0, 200 * kib);
  assert.ok(expected !== 'out-of-range');
  const location = await promised<ReadLocation>((done) =>
    log.reader.locate(0, 200 * kib, log.logEndOffset, true, done),
  );
  const range = await new Promise<FileRegion | null>((resolve) => log.lookup.pin(location, true, true, resolve));
  assert.ok(range !== null);
  let wasTruncated = false;
  range.whenTruncated(() => {
    wasTruncated = true;
  });
  await happens(log);
  const bytes = Buffer.alloc(range.lengthBytes);
  const length = readSync(range.fd, bytes, 0, range.lengthBytes, range.positionBytes);
  range.release();
  return { same: length === range.lengthBytes && bytes.equals(expected.bytes.subarray(0, length)), wasTruncated };
}

/** Returns the offset after the last batch. All batches must be complete. */
function endOf(bytes: Uint8Array): number {
  let at = 0;
  let next = -1;
  while (at < bytes.length) {
    next = batchLastOffset(bytes, at) + 1;
    at += batchSizeBytes(bytes, at);
  }
  assert.equal(at, bytes.length);
  return next;
}

async function filledLog(t: TestContext, config: Partial<LogConfig>, sizes: readonly number[]): Promise<PartitionLog> {
  const log = await openOn(tempDirFor(t), config);
  for (const valueBytes of sizes) await appendTo(log, { valueBytes, count: 2 });
  return log;
}

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('records sent with sendfile', () => {
  it('are whole batches below the upper bound, and cover at least half the bytes of a normal read', async (t) => {
    const random = new SeededRandom(7);
    const below = (bound: number) => random.below(bound);
    const sizes = Array.from({ length: 300 }, () => (below(4) === 0 ? below(60 * kib) : below(4 * kib)));
    const log = await filledLog(t, { segmentBytes: 1 << 20 }, sizes);
    let pinnedCount = 0;
    for (let round = 0; round < 600; round++) {
      const offset = 2 * below(sizes.length);
      const upTo = offset + 2 * (1 + below(sizes.length - offset / 2));
      const maxBytes = below(600 * kib);
      const { range, bytes } = await regionFrom(log, offset, maxBytes, upTo);
      const read = await readFrom(log, offset, maxBytes, upTo);
      assert.ok(read !== 'out-of-range');
      if (range === null) continue;
      pinnedCount++;
      const all = await readFrom(log, offset, Math.max(bytes.length, maxBytes), upTo);
      assert.ok(all !== 'out-of-range');
      assert.deepEqual(bytes, Buffer.from(all.bytes.subarray(0, bytes.length)));
      assert.ok(endOf(bytes) <= upTo);
      assert.ok(bytes.length >= read.bytes.length / 2, `${bytes.length} of ${read.bytes.length}`);
    }
    assert.ok(pinnedCount > 100, `${pinnedCount}`);
  });

  it('cover the whole log, region by region, without an offset lookup', async (t) => {
    const log = await filledLog(t, {}, new Array(100).fill(32 * kib));
    let offset = 0;
    let pieces = 0;
    while (offset < log.logEndOffset) {
      const { range, bytes } = await regionFrom(log, offset);
      assert.ok(range !== null);
      offset = endOf(bytes);
      pieces++;
    }
    assert.equal(offset, 200);
    assert.equal(pieces, Math.ceil(100 / Math.floor((1 << 20) / (64 * kib + 100))));
  });

  it('include a first batch of any size', async (t) => {
    const log = await filledLog(t, {}, [10, 800 * kib, 10]);
    const { bytes } = await regionFrom(log, 2, 64 * kib);
    assert.equal(endOf(bytes), 4);
  });

  it('may be a single batch whose last record is the requested one', async (t) => {
    const fixture = logFixture();
    const log = await openTestLog(realDisk(tempDirFor(t), { policy: quickDirectory() }), fixture, {
      config: { indexIntervalBytes: 1 << 30 },
    });
    for (const valueBytes of [10 * kib, 100 * kib, 10, 10]) await appendTo(log, { valueBytes, count: 2 });
    // In a log that has been quiet, only the batch's header shows where the region ends.
    fixture.clock.advance(3_600_000);
    assert.equal(endOf((await regionFrom(log, 3, 64 * kib)).bytes), 4);
  });

  it('stay intact during retention, close, deletion and full truncation, without delaying them', async (t) => {
    const stays = { same: true, wasTruncated: false };
    const retention = (log: PartitionLog) => promised<number>((done) => log.retention.apply(10_000_000, done));
    assert.deepEqual(await pinnedWhile(t, { retentionMs: 1000 }, retention), stays);
    assert.deepEqual(await pinnedWhile(t, {}, (log) => completed((done) => log.close(done))), stays);
    const retired = (log: PartitionLog) =>
      promised<string | null>((done) => log.lifecycle.retire('0'.repeat(32), done));
    assert.deepEqual(await pinnedWhile(t, {}, retired), stays);
    assert.deepEqual(await pinnedWhile(t, {}, (log) => completed((done) => log.truncateFully(500, done))), stays);
    assert.deepEqual(await pinnedWhile(t, {}, (log) => completed((done) => log.truncateTo(8, done))), stays);
  });

  it('are notified when the log is truncated within them', async (t) => {
    const { wasTruncated } = await pinnedWhile(t, {}, async (log) => {
      await completed((done) => log.truncateTo(3, done));
      for (let n = 0; n < 8; n++) await appendTo(log, { valueBytes: 20 * kib });
    });
    assert.ok(wasTruncated);
  });

  it('fall back to a read if the range is small, the index is too sparse, or the data may not be cached', async (t) => {
    const few = await filledLog(t, {}, [10, 10]);
    assert.equal((await regionFrom(few, 0)).range, null);
    const coarse = await filledLog(t, { indexIntervalBytes: 1 << 30 }, new Array(300).fill(kib));
    assert.equal((await regionFrom(coarse, 0, 256 * kib)).range, null);
    const root = tempDirFor(t);
    const log = await openOn(root);
    for (let n = 0; n < 4; n++) await appendTo(log, { valueBytes: 64 * kib });
    assert.ok((await regionFrom(log, 0)).range !== null);
    await completed((done) => log.close(done));
    const again = await openOn(root);
    assert.equal((await regionFrom(again, 0)).range !== null, canQueryPageCache, 'written by an earlier process');
    assert.ok(logLimits.sentFromFileBytes < 64 * kib);
  });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { LogTail } from '#engine/log/tail/log-tail.ts';
import { positionsOnly, TailCache, type TailLimits, tailExpiryMs, tailLimitsFor } from '#engine/log/tail/tail-cache.ts';
import { batchBaseOffset, batchLastOffset } from '#engine/protocol/records/batch-view.ts';
import { walkStored } from '#engine/protocol/records/split-batches.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';
import { appendTo, logFixture, openTestLog, readFrom, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

async function logsWithTail(count: number, limits: TailLimits, segmentBytes = 1 << 30) {
  const { clock, logger, environment } = logFixture();
  const tailCache = new TailCache(limits, clock);
  const fixture = { clock, logger, environment: { ...environment, tailCache } };
  const disk = new SimulatedDisk();
  const logs: PartitionLog[] = [];
  for (let partition = 0; partition < count; partition++)
    logs.push(await openTestLog(disk, fixture, { partition, config: { segmentBytes, indexIntervalBytes: 500 } }));
  return { clock, tailCache, disk, logs };
}

interface StoredBatch {
  readonly path: string;
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly bytes: Uint8Array;
}

/** The reference model: the batches that the files hold from `offset` on. */
function batchesInFiles(disk: SimulatedDisk, partition: number, offset: number): StoredBatch[] {
  const batches: StoredBatch[] = [];
  for (const [path, file] of Object.entries(disk.contents())) {
    if (!path.startsWith(`topic-${partition}/`) || !path.endsWith('.log')) continue;
    for (const walk = walkStored(file); walk.next(); ) {
      const [baseOffset, nextOffset] = [batchBaseOffset(file, walk.at), batchLastOffset(file, walk.at) + 1];
      const bytes = file.subarray(walk.at, walk.at + walk.sizeBytes);
      if (nextOffset > offset) batches.push({ path, baseOffset, nextOffset, bytes });
    }
  }
  return batches.sort((a, b) => a.baseOffset - b.baseOffset);
}

/** What one read returns: whole batches of one segment, within the limits. */
function withinLimits(batches: readonly StoredBatch[], maxBytes: number, bound: number, minOneBatch: boolean): Buffer {
  let totalBytes = 0;
  const end = batches.findIndex(({ path, nextOffset, bytes }, at) => {
    totalBytes += bytes.length;
    return path !== batches[0].path || nextOffset > bound || (totalBytes > maxBytes && !(minOneBatch && at === 0));
  });
  return Buffer.concat(batches.slice(0, end < 0 ? undefined : end).map(({ bytes }) => bytes));
}

test('the tail agrees with the files through truncation, retention, eviction and expiry', async () => {
  const counts = { copied: 0, missed: 0 };
  for (const seed of freshSeeds(8)) {
    const random = new SeededRandom(seed);
    const limits = { entries: 16 + random.below(60), bytes: 24_000 + random.below(48_000) };
    const { clock, disk, logs } = await logsWithTail(3, limits, 40_000);
    for (let step = 0; step < 400; step++) {
      const [partition, choice] = [random.below(logs.length), random.below(100)];
      const log = logs[partition];
      const offset = Math.max(log.logStartOffset, log.logEndOffset - random.below(8));
      if (choice < 45) {
        const valueBytes = random.below(random.oneIn(5) ? 9000 : 200);
        await appendTo(log, { count: 1 + random.below(2), valueBytes, timestampMs: 1_000_000 + step });
      } else if (choice < 49) await completed((done) => log.truncateTo(offset, done));
      else if (choice < 51) {
        log.setHighWatermark(offset);
        log.retention.deleteRecordsBefore(log.highWatermark);
        await promised((done) => log.retention.apply(clock.wallMs(), done));
      } else if (choice < 53) clock.advance(tailExpiryMs);
      else if (offset < log.logEndOffset) {
        const [maxBytes, bound, minOneBatch] = [random.below(30_000), offset + 1 + random.below(8), random.oneIn(2)];
        const stored = batchesInFiles(disk, partition, offset);
        const expected = withinLimits(stored, maxBytes, bound, minOneBatch);
        const range = log.reader.selectTail(offset, maxBytes, bound, minOneBatch);
        if (range !== null) {
          assert.equal(range.lengthBytes, expected.length, `seed ${seed}, step ${step}`);
          const below = stored.filter(({ nextOffset }) => nextOffset <= bound).map(({ bytes }) => bytes.length);
          assert.equal(log.reader.bytesBetween(offset, bound), below.reduce((sum, bytes) => sum + bytes, 0) || 1);
        }
        if (range?.isKept === true && range.lengthBytes > 0) {
          const copy = Buffer.alloc(range.lengthBytes);
          range.copyTo(copy, 0);
          assert.ok(copy.equals(expected), `seed ${seed}, step ${step}`);
          counts.copied += 1;
        } else {
          await readFrom(log, offset);
          counts.missed += 1;
        }
      }
    }
  }
  for (const [what, count] of Object.entries(counts)) assert.ok(count >= 10, `only ${count} reads were ${what}`);
});

test('a log keeps bytes only after a reader has missed them, and only until they expire', async () => {
  const { clock, tailCache, logs } = await logsWithTail(1, { entries: 16, bytes: 32_768 });
  const [log] = logs;
  const isKept = (offset: number) => log.reader.selectTail(offset, 1 << 20, offset + 1, true)!.isKept;
  assert.equal(isKept(await appendTo(log)), false);
  assert.equal(tailCache.ring.allocatedBytes, 0);
  await readFrom(log, 0);
  assert.equal(isKept(await appendTo(log)), true);
  clock.advance(tailExpiryMs);
  clock.advance(tailExpiryMs);
  assert.equal(isKept(1), false);
});

test('a reader that lags by several batches gets them all from the tail', async () => {
  const { logs } = await logsWithTail(2, { entries: 16, bytes: 32_768 });
  for (let round = 0; round < 3; round++) for (const log of logs) await appendTo(log, { count: 2 });
  for (const log of logs)
    assert.partialDeepStrictEqual({ ...log.reader.selectTail(0, 1 << 20, 6, true) }, { count: 3, nextOffset: 6 });
});

test('the tail continues over a gap between batches, but starts again if the log end has moved otherwise', () => {
  const tail = new LogTail(new TailCache(positionsOnly, logFixture().clock));
  const segment = { sizeBytes: 0, isGone: false };
  const add = (fromOffset: number, baseOffset: number): void => {
    const batch = testBatch({ baseOffset });
    tail.add(segment as never, fromOffset, batch, 0, batch.length);
  };
  const countFrom = (offset: number) => tail.select(offset, 1 << 20, 100, true)?.count;
  add(0, 0);
  add(1, 5);
  assert.deepEqual([0, 3].map(countFrom), [2, 1]);
  add(20, 20);
  assert.deepEqual([0, 10, 20].map(countFrom), [undefined, undefined, 1]);
});

test('large batches are kept for a reader that copies them, however many others use sendfile', async () => {
  const { tailCache } = await logsWithTail(0, tailLimitsFor(64 << 20));
  const segment = { sizeBytes: 0 } as Parameters<LogTail['add']>[0];
  const tail = new LogTail(tailCache);
  const batch = testBatch({ valueBytes: 40_000 });
  let keptCount = 0;
  tailCache.keep = () => void keptCount++;
  const keptAfterPins = (count: number): number => {
    const before = keptCount;
    for (let pin = 0; pin < count; pin++) tail.wasPinned();
    tail.add(segment, 0, batch, 0, batch.length);
    return keptCount - before;
  };
  tail.wasMissed(batch.length);
  assert.equal(keptAfterPins(7), 1);
  tail.wasRead(batch.length);
  assert.equal(keptAfterPins(7), 1);
  tail.wasRead(100);
  assert.equal(keptAfterPins(1), 0);
});

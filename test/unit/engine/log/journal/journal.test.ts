import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteRanges } from '#engine/base/byte-ranges.ts';
import type { Done } from '#engine/base/disk.ts';
import { journalLimits } from '#engine/base/io-limits.ts';
import { completed } from '#engine/base/promised.ts';
import { FrameBuilder, FrameChecksum, findFrames } from '#engine/log/journal/frames.ts';
import { decodeJournal, isJournalName } from '#engine/log/journal/journal-file.ts';
import { checksum } from '#native/checksum.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeed } from '../../../../support/samples/seeds.ts';
import { holdingDisk } from '../../../../support/worlds/holding-disk.ts';
import { formattedFiles, shardWithJournal, testJournals } from '../../../../support/worlds/journal-fixture.ts';
import { logFixture } from '../../../../support/worlds/log-fixture.ts';
import type { SimulatedDiskOptions } from '../../../../support/worlds/simulated-disk.ts';

const block = 4096;
const pathOf = (partition: number) => `t-${partition}/00000000000000000000.log`;

/** A journal of `blocks` blocks beside 100 segments. */
async function setUp(blocks: number, options: SimulatedDiskOptions = {}, firstBlocks = blocks) {
  const segments = Object.fromEntries(Array.from({ length: 100 }, (_, index) => [pathOf(index), new Uint8Array(0)]));
  const holding = holdingDisk([], { files: { ...formattedFiles, ...segments }, ...options });
  const { disk } = holding;
  const fixture = logFixture();
  const sizes = { journalBytes: blocks * block, firstBytes: firstBlocks * block };
  const shard = await shardWithJournal(disk, fixture, testJournals(disk, fixture, sizes));
  const name = Object.keys(disk.contents()).find(isJournalName)!;
  const results: unknown[] = [];
  const append = (partition: number, bytes = new Uint8Array(10), positionBytes = 1) =>
    shard.journal.tryAppend(7, pathOf(partition), positionBytes, ByteRanges.of([bytes]), (error) =>
      results.push(error),
    );
  const release = async () => {
    holding.kinds.clear();
    for (const run of holding.held.splice(0)) run();
    await turn();
  };
  const frameChecksum = new FrameChecksum(checksum, name);
  return { ...holding, ...shard, results, append, release, frameChecksum, bytes: () => disk.contents()[name] };
}

const turn = () => new Promise(setImmediate);

test('one write makes the appends of a turn durable, and the next ones gather meanwhile', async () => {
  const { append, kinds, held, results, counts, release } = await setUp(1024);
  kinds.add('sync');
  for (let partition = 0; partition < 100; partition++) assert.ok(append(partition));
  await turn();
  for (let partition = 0; partition < 50; partition++) {
    assert.ok(append(partition));
    await turn();
  }
  assert.deepEqual([held.length, results.length], [1, 0]);
  held.pop()!();
  assert.equal(results.length, 100);
  await release();
  assert.deepEqual(results, new Array(150).fill(null));
  assert.deepEqual(counts, { writes: 2, checkpoints: 0, overflows: 0 });
});

test('a frame gathers for a while if writes to segments are queued', async () => {
  const { append, counts, disk, clock } = await setUp(16);
  Object.assign(disk, { hasQueuedWrites: true });
  for (let partition = 0; partition < 5; partition++) {
    assert.ok(append(partition));
    await turn();
  }
  assert.equal(counts.writes, 0);
  clock.advance(journalLimits.gatherMs);
  assert.equal(counts.writes, 1);
});

test('checkpoints are spread over a quarter of the journal, and keep a quarter free', async () => {
  const { append, counts, journal } = await setUp(1600);
  let [maxAtOnce, maxUsedBytes] = [0, 0];
  for (let frame = 0; frame < 2000; frame++) {
    const before = counts.checkpoints;
    for (let partition = 0; partition < 100; partition++) assert.ok(append(partition));
    await turn();
    maxAtOnce = Math.max(maxAtOnce, counts.checkpoints - before);
    maxUsedBytes = Math.max(maxUsedBytes, journal.usedBytes);
  }
  assert.ok(counts.checkpoints >= 200 && counts.checkpoints <= 500, `${counts.checkpoints} syncs in 2.5 laps`);
  assert.ok(maxAtOnce <= 2, `${maxAtOnce} syncs after one frame`);
  assert.ok(maxUsedBytes <= 0.76 * journal.sizeBytes, `${maxUsedBytes} bytes were in use`);
});

/** Writes 2.5 laps of small entries to a journal whose disk has a shared flush. Returns how many segments each got. */
async function withSharedFlush(isAdmitted: boolean) {
  const { append, counts, disk } = await setUp(400);
  const attempts: number[] = [];
  const syncFiles = (paths: readonly string[], _bytes: number, done: Done<boolean>) => {
    attempts.push(paths.length);
    queueMicrotask(() => done(null, isAdmitted));
  };
  Object.assign(disk, { syncFiles });
  for (let frame = 0; frame < 500; frame++) {
    for (let partition = 0; partition < 100; partition++) assert.ok(append(partition));
    await turn();
  }
  return { attempts, checkpoints: counts.checkpoints };
}

test('segments with few bytes each share one flush for three quarters of the journal', async () => {
  assert.deepEqual(await withSharedFlush(true), { attempts: [100, 100, 100], checkpoints: 3 });
});

test('segments are synced one by one if a shared flush is refused, which is tried again each half lap', async () => {
  const { attempts, checkpoints } = await withSharedFlush(false);
  assert.ok(attempts.length >= 3 && attempts.length <= 4 && checkpoints >= 300, `${attempts}; ${checkpoints}`);
});

test('segments with many bytes each share a flush only if the writes of the journal are slow', async () => {
  for (const writeMs of [0, 2 * journalLimits.slowWriteMs]) {
    let whileWriting = () => {};
    const fault: SimulatedDiskOptions['fault'] = ({ kind }) => {
      if (kind === 'write') whileWriting();
      return null;
    };
    const { append, disk, clock, counts } = await setUp(2200, { fault });
    whileWriting = () => clock.advance(writeMs);
    let sharedCount = 0;
    const syncFiles = (_paths: unknown, _bytes: unknown, done: Done<boolean>) => done(null, ++sharedCount > 0);
    Object.assign(disk, { syncFiles });
    for (let frame = 0; frame < 60; frame++) {
      for (let partition = 0; partition < 16; partition++) assert.ok(append(partition, new Uint8Array(8000)));
      await turn();
    }
    assert.deepEqual([sharedCount, counts.checkpoints > 1], writeMs === 0 ? [0, true] : [1, false]);
  }
});

test('the entries of a shared flush stay in the journal until it has ended', async () => {
  const { append, disk, bytes, frameChecksum } = await setUp(64);
  const held: Done<boolean>[] = [];
  Object.assign(disk, { syncFiles: (_paths: unknown, _bytes: unknown, done: Done<boolean>) => held.push(done) });
  let accepted = 0;
  for (; append(accepted); accepted++) await turn();
  assert.deepEqual([held.length, decodeJournal(bytes(), frameChecksum).entries.length], [1, accepted]);
  held[0](null, true);
  await turn();
  assert.ok(append(0));
});

test(`a journal doubles with its use, wherever its head is, and keeps its entries: seed ${freshSeed}`, async () => {
  const random = new SeededRandom(freshSeed);
  const space = { isFull: false, take: () => {}, tryTake: () => random.oneIn(25) };
  let syncedSerial = 0;
  let serial = 0;
  const fault: SimulatedDiskOptions['fault'] = ({ kind, path }) => {
    if (kind === 'sync' && path.endsWith('.log')) syncedSerial = serial;
    return null;
  };
  const { append, bytes, frameChecksum, journal } = await setUp(128, { health: space as never, fault }, 8);
  while (serial < 100 || journal.sizeBytes < 128 * block) {
    if (append(0, new Uint8Array(random.below(2 * block)), serial + 1)) serial++;
    await turn();
    const { entries, damage } = decodeJournal(bytes(), frameChecksum);
    const needed = entries.map(({ positionBytes }) => positionBytes).filter((each) => each > syncedSerial);
    assert.deepEqual([damage, needed.length, bytes().length], [null, serial - syncedSerial, journal.sizeBytes]);
  }
});

test('a journal grows in proportion to its use, and works on if it cannot grow', async () => {
  for (const [capacityBytes, blocks] of [
    [1 << 30, 64],
    [20 * block, 16],
  ]) {
    const { append, journal, disk } = await setUp(1024, { capacityBytes }, 8);
    for (let frame = 0; frame < (blocks === 64 ? 10 : 100); frame++) {
      assert.ok(append(0));
      await turn();
    }
    assert.deepEqual([journal.sizeBytes / block, disk.isOnline()], [blocks, true]);
  }
});

test('a full journal refuses appends without losing entries, and accepts them again after a checkpoint', async () => {
  const { append, kinds, held, release, counts, bytes, frameChecksum } = await setUp(16);
  kinds.add('syncDirectory');
  let accepted = 0;
  for (; append(0, Uint8Array.of(accepted), accepted); accepted++) await turn();
  assert.deepEqual([held.length, counts.overflows], [1, 1]);
  const { entries, damage } = decodeJournal(bytes(), frameChecksum);
  assert.equal(damage, null);
  assert.deepEqual(
    entries.map((entry) => entry.bytes[0]),
    Array.from({ length: accepted }, (_, index) => index),
  );
  await release();
  assert.ok(append(0));
});

test('an append that is larger than a frame is refused, and forces no checkpoint', async () => {
  const { append, counts } = await setUp(16);
  assert.ok(append(0));
  assert.equal(append(0, new Uint8Array(2 * block)), false);
  await turn();
  assert.deepEqual(counts, { writes: 1, checkpoints: 0, overflows: 1 });
});

for (const failing of [/^millrace-journal/, /\.log$/]) {
  test(`a failed fsync of ${failing} takes the directory offline, and is not retried`, async () => {
    let failures: number | null = null;
    const { append, disk, results, journal } = await setUp(16, {
      fault: ({ kind, path }) =>
        failures !== null && kind === 'sync' && failing.test(path) && ++failures > 0 ? { code: 'EIO' } : null,
    });
    failures = 0;
    let accepted = 0;
    for (; append(0) && accepted < 100; accepted++) await turn();
    assert.deepEqual([failures, disk.isOnline(), results.length], [1, false, accepted]);
    assert.equal(results.at(-1) === null, failing.test('.log'));
    await completed((done) => journal.close(done));
  });
}

test('closing completes the entries that were accepted', async () => {
  const { append, journal, results } = await setUp(16);
  append(0);
  await completed((done) => journal.close(done));
  assert.deepEqual(results, [null]);
  assert.equal(append(0), false);
});

test(`no subset of the sectors of a write loses an entry or looks like damage: seed ${freshSeed}`, async () => {
  const random = new SeededRandom(freshSeed);
  const { append, bytes, frameChecksum, disk } = await setUp(32);
  for (let serial = 1; serial < 200; serial++) {
    const before = bytes();
    const acknowledged = decodeJournal(before, frameChecksum).entries.map(({ positionBytes }) => positionBytes);
    append(random.below(3), new Uint8Array(random.below(3 * block)).fill(serial), serial);
    await turn();
    const after = bytes();
    const torn = Uint8Array.from(before);
    for (let at = 0; at < torn.length; at += 512) if (random.oneIn(2)) torn.set(after.subarray(at, at + 512), at);
    const found = decodeJournal(torn, frameChecksum);
    assert.equal(found.damage, null);
    const positions = found.entries.map(({ positionBytes }) => positionBytes);
    const complete = decodeJournal(after, frameChecksum).entries.map(({ positionBytes }) => positionBytes);
    assert.ok(
      [acknowledged, complete].some((each) => String(each) === String(positions)),
      `append ${serial}`,
    );
  }
  assert.ok(disk.isOnline());
});

test('a flipped bit in any needed frame but the last is damage, and the other entries are still found', async () => {
  const { append, bytes, frameChecksum } = await setUp(16);
  for (let serial = 1; serial < 30; serial++) {
    append(0, new Uint8Array(100), serial);
    await turn();
  }
  const intact = bytes();
  const { entries } = decodeJournal(intact, frameChecksum);
  const frames = findFrames(intact, frameChecksum);
  assert.ok(entries.length > 1 && frames.length > entries.length);
  for (const { position, end } of frames.slice(0, -1)) {
    const isNeeded = end > frames.at(-1)!.tail;
    for (const at of [0, 5, 13, 30, 40, 150]) {
      const damaged = Uint8Array.from(intact);
      damaged[(position % intact.length) + at] ^= 4;
      const found = decodeJournal(damaged, frameChecksum);
      assert.equal(found.damage, isNeeded ? `it is corrupt at byte ${position % intact.length}` : null);
      assert.equal(found.entries.length, entries.length - Number(isNeeded));
    }
  }
});

test('a journal that was zeroed, truncated or swapped for another one is damaged', async () => {
  const { bytes, frameChecksum } = await setUp(16);
  assert.deepEqual(decodeJournal(bytes(), frameChecksum), { entries: [], damage: null });
  assert.equal(decodeJournal(bytes().fill(0), frameChecksum).damage, 'it has no intact frame');
  assert.equal(decodeJournal(bytes().slice(0, block), frameChecksum).damage, 'it has 4096 bytes instead of 65536');
  assert.equal(decodeJournal(bytes(), new FrameChecksum(checksum, 'another')).damage, 'it has no intact frame');
});

test('a frame has these bytes, and an entry outside a segment is damage', () => {
  const frameChecksum = new FrameChecksum(checksum, 'millrace-journal-0123456789abcdef');
  const frameOf = (path: string) => {
    const builder = new FrameBuilder(new Uint8Array(block));
    builder.add(3, path, 70, ByteRanges.of([Uint8Array.of(1), Uint8Array.of(2)]));
    return builder.finish({ journalBytes: block, position: block, previousEnd: block, tail: block }, frameChecksum);
  };
  const header = ['a8ffc260', '00000054', '00001000', '40b0000000000000'.repeat(3)];
  const entry = ['4008000000000000', '00000046', '00000002', '001c', Buffer.from(pathOf(0)).toString('hex'), '0102'];
  assert.equal(Buffer.from(frameOf(pathOf(0))).toString('hex'), [...header, ...entry].join('').padEnd(2 * block, '0'));
  for (const path of ['meta.properties', '../t-0/00000000000000000000.log', 't-0/0.log']) {
    assert.deepEqual(decodeJournal(frameOf(path), frameChecksum), { entries: [], damage: 'it is corrupt at byte 0' });
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError, type DiskFile, type Done } from '#engine/base/disk.ts';
import { completed } from '#engine/base/promised.ts';
import { isHealthy, noTransactions, type ScrubbedSegment } from '#engine/log/scrub/verification.ts';
import { verifyOnDisk } from '#engine/log/scrub/verify-segment.ts';
import { blockBytes, readFromDisk, windowBytes } from '#engine/log/segments/segment-window.ts';
import { checksum } from '#native/checksum.ts';
import { logFixture, openTestLog, testBatch, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../../support/worlds/simulated-disk.ts';
import { batchBytes, type Files, openStored, pathOf, storedLog, without } from '../stored-log.ts';

function verify(files: Files, segment: ScrubbedSegment, options: SimulatedDiskOptions = {}) {
  const request = { segment, transactions: noTransactions(), bytesPerSecond: 0, usesPageCache: true };
  return verifyOnDisk(new SimulatedDisk({ ...options, files }), checksum, request);
}

/** Verifies the segment from offset 4 to 7 after `damage`. */
async function findingsAfter(
  damage: (files: Files) => unknown,
  overrides: Partial<ScrubbedSegment> = {},
  options: SimulatedDiskOptions = {},
) {
  const files = await storedLog();
  const repair = (await openStored(files)).log.repair;
  const segment = repair.describe(repair.segmentsFrom(4, 1)[0]);
  damage(files);
  const sizeBytes = files[pathOf(4)]?.length ?? segment.sizeBytes;
  return verify(files, { ...segment, sizeBytes, ...overrides }, options);
}

const flip = (suffix: string, at: number, mask = 1) => {
  return (files: Files) => (files[pathOf(4, suffix)][at] ^= mask);
};
const range = (from: number, to: number, firstOffset: number, nextOffset: number) => {
  return { fromBytes: from * batchBytes, toBytes: to * batchBytes, firstOffset, nextOffset };
};
const dropIndexes = (files: Files) => ['.index', '.timeindex'].map((suffix) => delete files[pathOf(4, suffix)]);

test('an intact segment is healthy, also with preallocated indexes or none', async () => {
  const preallocate = (files: Files) => {
    for (const path of [pathOf(4, '.index'), pathOf(4, '.timeindex')])
      files[path] = Buffer.concat([files[path], new Uint8Array(48)]);
  };
  for (const change of [() => null, preallocate, dropIndexes]) {
    const findings = await findingsAfter(change);
    assert.deepEqual([isHealthy(findings), findings.gaps, findings.hasTransactions], [true, [], false]);
    assert.deepEqual(
      findings.lastIndexed,
      change === dropIndexes ? null : { offset: 7, positionBytes: 3 * batchBytes },
    );
  }
});

test('a corrupt range covers only the corrupt batch, whether its records or its length are wrong', async () => {
  for (const at of [0, 1, 2, 3]) {
    for (const byte of [11, batchBytes - 1]) {
      const findings = await findingsAfter(flip('.log', at * batchBytes + byte));
      assert.deepEqual(findings.corrupt, [range(at, at + 1, 4 + at, 5 + at)]);
      assert.deepEqual([isHealthy(findings), findings.hasCorruptIndex, findings.transactions], [false, false, null]);
    }
  }
});

test('corruption below the log start offset needs no repair', async () => {
  const damage = flip('.log', 2 * batchBytes - 1);
  assert.equal((await findingsAfter(damage, { logStartOffset: 5 })).corrupt.length, 1);
  assert.ok(isHealthy(await findingsAfter(damage, { logStartOffset: 6 })));
});

test('a corrupt header below the log start offset is reported only if reads must pass it', async () => {
  for (const byte of [7, 11, 26]) {
    const damage = flip('.log', batchBytes + byte, 64);
    assert.ok(isHealthy(await findingsAfter(damage, { logStartOffset: 6 })), 'the index points behind it');
    const findings = await findingsAfter((files) => [damage(files), dropIndexes(files)], { logStartOffset: 6 });
    assert.deepEqual(findings.corrupt, [range(1, 2, 5, 6)], `byte ${byte}`);
  }
});

test('a short segment is corrupt if the manifest requires more, and otherwise has a gap', async () => {
  const shorten = (files: Files) => (files[pathOf(4)] = files[pathOf(4)].subarray(0, 3 * batchBytes));
  const unindexed = (files: Files) => [shorten(files), dropIndexes(files)];
  const lost = [range(3, 3, 7, 8)];
  assert.deepEqual((await findingsAfter(unindexed)).corrupt, lost);
  assert.deepEqual((await findingsAfter(shorten)).corrupt, lost);
  const { corrupt, gaps } = await findingsAfter(unindexed, { requiredEndOffset: 0 });
  assert.deepEqual([corrupt, gaps], [[], lost]);
});

test('a missing file is one corrupt range', async () => {
  assert.deepEqual((await findingsAfter((files) => delete files[pathOf(4)])).corrupt, [range(0, 4, 4, 8)]);
});

test('an index is corrupt if an entry is wrong, is missing at its end, or cannot be read', async () => {
  const dropLastTime = (files: Files) =>
    (files[pathOf(4, '.timeindex')] = files[pathOf(4, '.timeindex')].slice(0, -12));
  for (const damage of [flip('.index', 7), flip('.index', 3, 8), flip('.timeindex', 7), dropLastTime]) {
    const findings = await findingsAfter(damage);
    assert.deepEqual([findings.corrupt, findings.hasCorruptIndex, isHealthy(findings)], [[], true, false]);
  }
  assert.ok(isHealthy(await findingsAfter(dropLastTime, { isFlushed: false })));
  const failing = (code: 'EIO' | 'EMFILE') =>
    findingsAfter(() => null, {}, { fault: ({ path }) => (path.endsWith('.index') ? { code } : null) });
  assert.equal((await failing('EIO')).hasCorruptIndex, true);
  await assert.rejects(failing('EMFILE'), { code: 'EMFILE' });
});

test('a single leader epoch that contradicts the history is disputed, but a run of them is not', async () => {
  const { disputed } = await findingsAfter(flip('.log', batchBytes + 15));
  assert.deepEqual(
    disputed.map(({ field, positionBytes, baseOffset, leaderEpoch }) => [
      field,
      positionBytes,
      baseOffset,
      leaderEpoch,
    ]),
    [['leaderEpoch', batchBytes, 5, 0]],
  );
  assert.ok(isHealthy(await findingsAfter(() => null, { epochs: [{ epoch: 9, startOffset: 0 }] })));
});

async function sealedLog(batches: readonly Uint8Array[]) {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture());
  for (const batch of batches) log.stage(batch, 0, batch.length);
  await completed((done) => log.submit(done));
  const repair = log.repair;
  const [first] = repair.segmentsFrom(0, 1);
  await repair.seal(first);
  return { files: { ...disk.contents() }, segment: repair.describe(first) };
}

test('a transaction index that lacks an abort or hides other records is corrected from the markers', async () => {
  const of = (baseOffset: number, id: bigint) => ({
    baseOffset,
    partitionLeaderEpoch: 0,
    producerId: id,
    producerEpoch: 0,
  });
  const { files, segment } = await sealedLog([
    testBatch({ ...of(0, 1n), isTransactional: true, baseSequence: 0 }),
    testMarker('commit', 0, of(1, 1n)),
    testBatch({ ...of(2, 1n), isTransactional: true, baseSequence: 1 }),
    testBatch({ ...of(3, 2n), isTransactional: true, baseSequence: 0 }),
    testBatch({ ...of(4, 1n), isTransactional: true, baseSequence: 2 }),
    testMarker('abort', 0, of(5, 1n)),
  ]);
  const intact = await verify(files, segment);
  assert.deepEqual([isHealthy(intact), intact.hasTransactions], [true, true]);
  assert.deepEqual([...intact.transactions!.open.values()], [3]);
  const path = pathOf(0, '.txnindex');
  const withByte = (at: number, value: number) => ({ ...files, [path]: Uint8Array.from(files[path]).with(at, value) });
  // The entry has the producer ID, the first offset, the last offset and the last stable offset.
  for (const damaged of [without(files, path), withByte(9, 2), withByte(17, 1), withByte(17, 3), withByte(33, 4)]) {
    const { hasCorruptIndex, aborted } = await verify(damaged, segment);
    const offsets = aborted?.map((entry) => [entry.firstOffset, entry.lastOffset, entry.lastStableOffset]);
    assert.deepEqual([hasCorruptIndex, offsets], [true, [[2, 5, 3]]]);
  }
  assert.ok(isHealthy(await verify(without(files, path), { ...segment, isFlushed: false })));
});

test('a batch that is larger than the window is verified to its last byte', async () => {
  const sizes = [10, windowBytes + 100, 10];
  const batches = sizes.map((valueBytes, baseOffset) => testBatch({ baseOffset, valueBytes, partitionLeaderEpoch: 0 }));
  const { files, segment } = await sealedLog(batches);
  assert.ok(isHealthy(await verify(files, segment)));
  files[pathOf(0)][segment.sizeBytes - batchBytes - 1] ^= 1;
  assert.equal(isHealthy(await verify(files, segment)), false);
});

class BadBlockDisk extends SimulatedDisk {
  override read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void {
    const isBad = positionBytes < 2 * blockBytes && positionBytes + into.length > blockBytes;
    if (isBad) done(new DiskError('EIO', 'read', file.path), 0);
    else super.read(file, positionBytes, into, recent, done);
  }
}

test('only the block with a bad sector reads as zeros, and other errors fail the read', async () => {
  const files = { file: new Uint8Array(4 * blockBytes).fill(7) };
  const disk = new BadBlockDisk({ files });
  const read = await readFromDisk(disk, disk.file('file'))(100, 3 * blockBytes);
  assert.deepEqual(
    read,
    files.file
      .slice()
      .fill(0, blockBytes, 2 * blockBytes)
      .slice(100, 100 + 3 * blockBytes),
  );
  const failing = new SimulatedDisk({ files, fault: () => ({ code: 'EMFILE' }) });
  await assert.rejects(readFromDisk(failing, failing.file('file'))(0, 10), { code: 'EMFILE' });
});

test('a batch is corrupt if only its last byte, which is zero, lies in an unreadable block', async () => {
  const batchOf = (valueBytes: number) => testBatch({ valueBytes, partitionLeaderEpoch: 0 });
  const batch = batchOf(4000 + blockBytes + 1 - batchOf(4000).length);
  assert.deepEqual([batch.length, batch.at(-1)], [blockBytes + 1, 0]);
  const { files, segment } = await sealedLog([batch]);
  const request = { segment, transactions: noTransactions(), bytesPerSecond: 0, usesPageCache: true };
  const { corrupt } = await verifyOnDisk(new BadBlockDisk({ files }), checksum, request);
  assert.deepEqual(corrupt, [{ fromBytes: 0, toBytes: batch.length, firstOffset: 0, nextOffset: 1 }]);
});

test('two brief read errors in a row are no bad sector', async () => {
  const { files, segment } = await sealedLog([testBatch({ valueBytes: blockBytes, partitionLeaderEpoch: 0 })]);
  let left = 2;
  const fault: SimulatedDiskOptions['fault'] = ({ kind }) => (kind === 'read' && left-- > 0 ? { code: 'EIO' } : null);
  assert.ok(isHealthy(await verify(files, segment, { fault })));
  assert.ok(left < 0);
});

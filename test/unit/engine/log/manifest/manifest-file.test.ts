import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import { allUncleanEpochs, noUncleanEpochs } from '#engine/log/manifest/manifest.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { LogState } from '#engine/log/state/log-state.ts';
import { manifestIn, withManifest } from '../../../../support/samples/manifests.ts';
import { appendTo, logFixture, openTestLog, readFrom, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { privateField } from '../../../../support/worlds/private-field.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../../support/worlds/simulated-disk.ts';
import { batchBytes, type Files, openStored, pathOf, smallSegments, storedLog, without } from '../stored-log.ts';

const path = 'topic-0/partition.metadata';
const replicated = { replicaCount: 3 };
const withoutSegment = (files: Files, baseOffset: number): Files =>
  Object.fromEntries(Object.entries(files).filter(([name]) => !name.startsWith(pathOf(baseOffset, ''))));

/** A log with one segment, whose later writes of the manifest wait for the test. */
async function logWithHeldManifest(config: object = {}) {
  const held: (() => void)[] = [];
  let isHolding = false;
  const disk = new SimulatedDisk({
    defer: (operation, run) => (isHolding && operation.path.startsWith(path) ? held.push(run) : run()),
  });
  const log = await openTestLog(disk, logFixture(), { config: { ...smallSegments, ...config } });
  await appendTo(log);
  isHolding = true;
  const release = (): void => {
    isHolding = false;
    for (const run of held.splice(0)) run();
  };
  return { log, disk, held, release };
}

test('no append or flush waits for the manifest, but a change of its directory does', async () => {
  const { log, disk, held, release } = await logWithHeldManifest();
  while (log.segmentCount < 4) await appendTo(log);
  await completed((done) => log.flush(done));
  assert.deepEqual([held.length, log.lifecycle.isIdle], [1, false]);
  let isRenamed = false;
  log.lifecycle.renameTo('topic-1', () => (isRenamed = true));
  assert.equal(isRenamed, false);
  release();
  assert.deepEqual([isRenamed, manifestIn(disk.contents(), 'topic-1')!.layout!.segments.length], [true, 3]);
});

test('a log with one committed segment writes its manifest only once, and a log that is only read never does', async () => {
  let writeCount = 0;
  const fault: SimulatedDiskOptions['fault'] = ({ kind, path: written }) => {
    if (kind === 'replaceFile' && written === path) writeCount++;
    return null;
  };
  const disk = new SimulatedDisk({ fault });
  const close = async (log: PartitionLog) => {
    await completed((done) => log.flushForClose(done));
    await completed((done) => log.close(done));
  };
  for (let highWatermark = 0; highWatermark < 3; highWatermark++) {
    const log = await openTestLog(disk, logFixture(), { highWatermark });
    await appendTo(log);
    log.setHighWatermark(log.logEndOffset);
    await close(log);
  }
  assert.equal(writeCount, 1);
  for (const recoveryPoint of [0, 9])
    await close((await openStored(await storedLog(), { recoveryPoint }, { fault })).log);
  assert.equal(writeCount, 1);
});

test('a log that is opened and closed formats its manifest once, and again only for a doubt that has changed', async (t) => {
  const { mock } = t.mock.method(JSON, 'stringify');
  for (const unclean of [-1, 3]) {
    const files = await storedLog();
    mock.resetCalls();
    const { log, disk } = await openStored(files);
    await completed((done) => log.flushForClose(done));
    if (unclean >= 0) privateField<LogState>(log, 'state').manifest.adoptUncleanEpochs({ unclean, unverified: -1 });
    await completed((done) => log.close(done));
    const formatCount = mock.calls.filter(({ arguments: [value] }) => value?.layout !== undefined).length;
    assert.deepEqual([formatCount, manifestIn(disk.contents())!.uncleanEpochs.unclean], [unclean < 0 ? 1 : 2, unclean]);
  }
});

test('a segment that has vanished with all its files is missed at every start, also in a compacted log', async () => {
  for (const baseOffset of [0, 4]) {
    let files = withoutSegment(await storedLog(), baseOffset);
    for (const cleanShutdown of [true, false, true]) {
      const config = { cleanupCompact: true };
      const { log, disk, suspected } = await openStored(files, { config, cleanShutdown, recoveryPoint: 0 });
      assert.deepEqual([log.logStartOffset, log.logEndOffset, suspected], [0, 10, [baseOffset]]);
      await assert.rejects(readFrom(log, baseOffset), { reason: 'corrupt' });
      files = disk.contents();
    }
  }
});

test('a segment that was cut between two batches is missed at every start, and its first records stay readable', async () => {
  let files = await storedLog();
  files[pathOf(4)] = files[pathOf(4)].subarray(0, 2 * batchBytes);
  for (let start = 0; start < 2; start++) {
    const { log, disk, suspected } = await openStored(files);
    assert.deepEqual([suspected, ((await readFrom(log, 4)) as { nextOffset: number }).nextOffset], [[4], 6]);
    await assert.rejects(readFrom(log, 6), { reason: 'corrupt' });
    files = disk.contents();
  }
});

test('a truncation into missing records ends the log before them', async () => {
  const files = await storedLog();
  files[pathOf(4)] = files[pathOf(4)].subarray(0, batchBytes);
  for (const [left, endOffset] of [
    [files, 5],
    [withoutSegment(files, 4), 4],
  ] as const) {
    const { log } = await openStored(left, { highWatermark: 0 });
    await completed((done) => log.truncateTo(7, done));
    assert.deepEqual([log.logEndOffset, await appendTo(log)], [endOffset, endOffset]);
  }
});

test('a manifest counts in its generation, and in a log directory that has none', async () => {
  const files = withManifest(withoutSegment(await storedLog(), 0), {
    generation: 7,
    uncleanEpochs: { unclean: 2, unverified: 1 },
  });
  for (const [generation, logStartOffset] of [
    [7, 0],
    [0, 0],
    [8, 4],
  ]) {
    const { log, disk } = await openStored(files, { ...replicated, generation });
    assert.deepEqual([log.logStartOffset, log.evidence.uncleanEpochs.unclean], [logStartOffset, 2]);
    assert.equal(manifestIn(disk.contents())!.generation, generation);
  }
});

test("a gap in another broker's log is kept, and the other replicas are asked about it at every start", async () => {
  let files = withManifest(withoutSegment(await storedLog(), 4), null);
  assert.deepEqual((await openStored(files, { replicaCount: 1 })).suspected, []);
  for (let start = 0; start < 2; start++) {
    const { log, disk, suspected } = await openStored(files, replicated);
    assert.deepEqual([suspected, ((await readFrom(log, 4)) as { nextOffset: number }).nextOffset], [[0], 10]);
    files = disk.contents();
  }
});

test('a replica that has lost its manifest doubts its start, its end and its epochs, unless it is the only one', async () => {
  const stored = withoutSegment(await storedLog(), 0);
  const flipped = stored[path].with(-20, stored[path].at(-20)! ^ 1);
  for (let files of [without(stored, path), { ...stored, [path]: flipped }, { ...stored, [path]: new Uint8Array(0) }]) {
    const sole = (await openStored(files, { replicaCount: 1 })).log;
    assert.deepEqual(
      [sole.logStartOffset, sole.evidence.expectedEnd, sole.evidence.uncleanEpochs],
      [4, null, noUncleanEpochs],
    );
    const tiered = await openStored(files, { ...replicated, config: { isTiered: true } });
    assert.deepEqual([tiered.log.localLogStartOffset, tiered.suspected], [4, []]);
    for (let start = 0; start < 2; start++) {
      const { log, disk, suspected, logger } = await openStored(files, replicated);
      const { expectedEnd, uncleanEpochs } = log.evidence;
      assert.deepEqual(
        [log.logStartOffset, suspected, expectedEnd?.loss, uncleanEpochs],
        [0, [0], 'evident', allUncleanEpochs],
      );
      assert.equal(
        logger.lines.some(({ message }) => message.includes('cannot be read')),
        false,
        'no loss is claimed',
      );
      files = disk.crash().contents();
    }
  }
});

test('a replica whose log directory has lost the record of its end compares itself with the others', async () => {
  const files = await storedLog();
  const layout = manifestIn(files)!.layout!;
  const committed = withManifest(files, {
    layout: { ...layout, segments: layout.segments.slice(0, -1), contiguousOffset: 8 },
  });
  assert.equal((await openStored(committed, replicated)).log.evidence.expectedEnd, null);
  const { log } = await openStored(committed, { ...replicated, highWatermark: 0 });
  assert.equal(log.evidence.expectedEnd?.loss, 'suspected');
});

test('segments that retention had deleted are set aside, unless a crash explains them', async () => {
  const files = await storedLog(14);
  const offsets = { highWatermark: 14, recoveryPoint: 13 };
  const { log, disk } = await openStored(files, { ...offsets, config: { retentionBytes: 6 * batchBytes } });
  assert.equal(await promised((done) => log.retention.apply(0, done)), 2);
  const copied = { ...withoutSegment(files, 4), [path]: disk.contents()[path] };
  const straysOf = async (left: Files, cleanShutdown = false) => {
    const opened = await openStored(left, { ...offsets, cleanShutdown });
    const names = Object.keys(opened.disk.contents()).filter((name) => /-stray\/.*\.log$/.test(name));
    return [opened.log.logStartOffset, names.length, pathOf(0) in opened.disk.contents()];
  };
  assert.deepEqual(await straysOf(copied), [8, 0, false]);
  assert.deepEqual(await straysOf(copied, true), [8, 1, false]);
  assert.deepEqual(await straysOf(withoutSegment(copied, 8)), [8, 1, false]);
});

test('retention frees a disk that has no room for the manifest, which is written afterwards', async () => {
  let disk: SimulatedDisk | undefined;
  const isFull = (written: string) => written === path && disk !== undefined && pathOf(0) in disk.contents();
  const fault: SimulatedDiskOptions['fault'] = (operation) => (isFull(operation.path) ? { code: 'ENOSPC' } : null);
  const opened = await openStored(await storedLog(), { config: { retentionBytes: 6 * batchBytes } }, { fault });
  disk = opened.disk;
  assert.equal(await promised((done) => opened.log.retention.apply(0, done)), 1);
  assert.equal(manifestIn(disk.contents())!.layout!.startOffset, 4);
});

test('on a full disk, retention does not wait for the manifest', async () => {
  let isHolding = false;
  const defer: SimulatedDiskOptions['defer'] = (operation, run) => (isHolding && operation.path === path) || run();
  const health = { isFull: true } as never;
  const { log, disk } = await openStored(
    await storedLog(),
    { config: { retentionBytes: 6 * batchBytes } },
    { defer, health },
  );
  isHolding = true;
  assert.equal(await promised((done) => log.retention.apply(0, done)), 1);
  assert.equal(pathOf(0) in disk.contents(), false);
});

test('a known loss outlasts the generation of its manifest', async () => {
  const { disk } = await openStored(withoutSegment(await storedLog(), 4));
  const { log } = await openStored(disk.contents(), { generation: 7 });
  await assert.rejects(readFrom(log, 4), { reason: 'corrupt' });
});

test('a future log that lacks a flushed segment does not open, so that it is copied again', async () => {
  for (const cleanShutdown of [true, false])
    await assert.rejects(openStored(withoutSegment(await storedLog(), 4), { hasNoGaps: true, cleanShutdown }), {
      reason: 'corrupt',
    });
});

test('the checkpoints count again once a truncation is confirmed', async () => {
  const { log, disk } = await openStored(await storedLog());
  await completed((done) => log.truncateTo(5, done));
  const lackedEnd = async () =>
    (await openStored(disk.crash().contents(), { cleanShutdown: false })).log.evidence.lackedEnd;
  assert.equal(await lackedEnd(), null);
  await completed((done) => log.evidence.confirmTruncation(done));
  assert.deepEqual(await lackedEnd(), { offset: 10, flushedOffset: 5 });
});

test('a transaction index that has lost entries is noticed when the log opens, and shows no aborted record', async () => {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture(), { config: { segmentBytes: 4 * batchBytes + 20 } });
  for (let producerId = 0n; producerId < 4n; producerId++) {
    await appendTo(log, { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true });
    const marker = testMarker('abort', 0, {
      producerId,
      producerEpoch: 0,
      baseOffset: log.nextOffset,
      partitionLeaderEpoch: 0,
    });
    log.stage(marker, 0, marker.length);
    await completed((done) => log.submit(done));
  }
  log.setHighWatermark(8);
  await completed((done) => log.flushForClose(done));
  await completed((done) => log.close(done));
  const files = disk.contents();
  const abortedAfter = async (left: Files) => {
    const opened = await openStored(left, { highWatermark: 8, recoveryPoint: 7 });
    const suspectCount = opened.suspected.length;
    const found = promised<readonly unknown[]>((done) => opened.log.lookup.abortedTransactions(0, 8, done));
    return [
      suspectCount,
      await found.then(
        ({ length }) => length,
        ({ reason }) => reason,
      ),
    ];
  };
  assert.deepEqual(await abortedAfter(files), [0, 4]);
  // The active segment is recovered instead.
  for (const [baseOffset, expected] of [
    [0, [1, 'corrupt']],
    [4, [0, 4]],
  ] as const) {
    const index = pathOf(baseOffset, '.txnindex');
    for (const left of [without(files, index), { ...files, [index]: files[index].subarray(0, 34) }])
      assert.deepEqual(await abortedAfter(left), expected, index);
  }
});

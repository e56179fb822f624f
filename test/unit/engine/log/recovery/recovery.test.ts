import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logLimits } from '#engine/base/limits.ts';
import { completed, promised } from '#engine/base/promised.ts';
import { encodeText } from '#engine/log/files/text-lines.ts';
import { LoadedIndexes } from '#engine/log/segments/loaded-indexes.ts';
import { batchBaseOffset, batchSizeBytes } from '#engine/protocol/records/batch-view.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { withManifest, withNewManifest } from '../../../../support/samples/manifests.ts';
import { oldBatch } from '../../../../support/samples/old-batches.ts';
import {
  appendTo,
  type LogFixture,
  logFixture,
  openTestLog,
  readFrom,
  testBatch,
  testMarker,
  testTopicId,
} from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const firstLog = 'topic-0/00000000000000000000.log';
const config = { segmentBytes: 600, indexIntervalBytes: 100 };

async function filledLog(batches = 30): Promise<{ fixture: LogFixture; files: Record<string, Uint8Array> }> {
  const fixture = logFixture();
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, fixture, { config });
  for (let i = 0; i < batches; i++) {
    const producer = { producerId: BigInt(i % 2), producerEpoch: 0, baseSequence: i >> 1 };
    await appendTo(log, { ...producer, timestampMs: 1_000_000 + i, partitionLeaderEpoch: i < 10 ? 0 : 3 });
  }
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  return { fixture, files: disk.contents() };
}

function logNames(files: Record<string, Uint8Array>): string[] {
  return Object.keys(files)
    .filter((name) => name.endsWith('.log'))
    .sort();
}

function opened(fixture: LogFixture, files: Record<string, Uint8Array>, cleanShutdown: boolean, recoveryPoint = 0) {
  const disk = new SimulatedDisk({ files });
  return openTestLog(disk, fixture, { config, cleanShutdown, recoveryPoint }).then((log) => ({ log, disk }));
}

test('a torn tail is truncated, at every byte, even after a supposedly clean shutdown', async () => {
  const { fixture, files } = await filledLog(3);
  const whole = files[firstLog];
  const batchBytes = whole.length / 3;
  for (let length = 0; length < whole.length; length += 7) {
    const torn = { ...files, [firstLog]: whole.slice(0, length) };
    for (const cleanShutdown of [false, true]) {
      const { log, disk } = await opened(fixture, torn, cleanShutdown);
      const kept = Math.floor(length / batchBytes);
      assert.equal(log.logEndOffset, kept);
      assert.equal(disk.contents()[firstLog].length, kept * batchBytes);
      assert.equal(await appendTo(log), kept);
    }
  }
});

test('the log is truncated before a batch with a bad checksum, and later segments are removed', async () => {
  const { fixture, files } = await filledLog();
  const names = logNames(files);
  assert.ok(names.length > 3);
  const broken = files[names[1]].slice();
  broken[broken.length - 1] ^= 1;
  const { log, disk } = await opened(fixture, { ...files, [names[1]]: broken }, false);
  const left = logNames(disk.contents());
  assert.deepEqual(left, names.slice(0, 2));
  assert.ok(log.logEndOffset > Number(names[1].slice(8, 28)));
  assert.ok(log.logEndOffset < Number(names[2].slice(8, 28)));
  assert.ok(log.producers.entryOf(0)!.lastOffset < log.logEndOffset);
  assert.deepEqual(
    Object.keys(disk.contents()).filter((name) => name > names[2] && name.endsWith('.index')),
    [],
  );
  assert.ok(fixture.logger.lines.some((line) => line.level === 'warn'));
});

test('a batch that is larger than one read is verified in all its pieces, in every format', async () => {
  const { recoveryChunkBytes: chunk } = logLimits;
  const value = new Uint8Array(2.5 * chunk).map((_, index) => index % 251);
  const record = { offset: 1, timestampMs: 1_000_000, key: null, value };
  const [first, last] = [testBatch(), testBatch({ baseOffset: 2 })];
  const endAfterCrash = async (bytes: Uint8Array) =>
    (await opened(logFixture(), { [firstLog]: Uint8Array.from(bytes) }, false)).log.logEndOffset;
  for (const large of [
    testBatch({ baseOffset: 1, valueBytes: value.length }),
    oldBatch(0, record),
    oldBatch(1, record),
  ]) {
    const whole = Buffer.concat([first, large, last]);
    assert.equal(await endAfterCrash(whole), 3);
    for (const at of [40, chunk - 1, chunk, 2 * chunk + 100, large.length - 1]) {
      const broken = Uint8Array.from(whole);
      broken[first.length + at] ^= 1;
      assert.equal(await endAfterCrash(broken), 1, `a bit at ${at}`);
      assert.equal(await endAfterCrash(whole.subarray(0, first.length + at)), 1, `torn at ${at}`);
    }
  }
});

test('recovery keeps the offset gaps of a compacted replica, even if the topic is no longer compacted', async () => {
  const fixture = logFixture();
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, fixture, { config: { ...config, cleanupCompact: true } });
  for (let baseOffset = 0; baseOffset < 150; baseOffset += 5) {
    const batch = testBatch({ baseOffset, partitionLeaderEpoch: 0 });
    log.stage(batch, 0, batch.length);
    await completed((done) => log.submit(done));
  }
  assert.ok(log.segmentCount > 3);
  await completed((done) => log.flush(done));
  const { log: again } = await opened(fixture, disk.contents(), false);
  assert.equal(again.logEndOffset, log.logEndOffset);
});

test("recovery leaves no offset gap if a power failure loses a segment's tail and the whole next segment", async () => {
  const { fixture, files } = await filledLog();
  const [next, last] = logNames(files).reverse();
  const [lost] = splitBatches(files[last]).slice(-1);
  const left = files[last].subarray(0, files[last].length - lost.length);
  const truncated = { ...withNewManifest(files), [last]: left, [next]: new Uint8Array(0) };
  for (const cleanupCompact of [false, true]) {
    const choices = { config: { ...config, cleanupCompact }, cleanShutdown: false };
    const log = await openTestLog(new SimulatedDisk({ files: truncated }), fixture, choices);
    assert.equal(log.logEndOffset, batchBaseOffset(lost, 0));
  }
});

test('segments below the recovery point are not scanned', async () => {
  const { fixture, files } = await filledLog();
  const names = logNames(files);
  const broken = files[names[0]].slice();
  broken[70] ^= 1;
  const { log } = await opened(fixture, { ...files, [names[0]]: broken }, false, 30);
  assert.equal(log.logEndOffset, 30);
});

test('recovery keeps the indexes of at most two segments in memory', async () => {
  const { fixture, files } = await filledLog();
  const names = logNames(files);
  const written = new Set<string>();
  let maxHeld = 0;
  let looked = 0;
  const fault = ({ kind, path }: { kind: string; path: string }): null => {
    if (kind === 'write') written.add(path);
    if (kind !== 'read' || !names.includes(path)) return null;
    looked = Math.max(looked, names.indexOf(path) + 1);
    const held = names.slice(0, looked).filter((name) => !written.has(name.replace('.log', '.index')));
    maxHeld = Math.max(maxHeld, held.length);
    return null;
  };
  const log = await openTestLog(new SimulatedDisk({ files, fault }), fixture, { config, cleanShutdown: false });
  assert.equal(log.logEndOffset, 30);
  assert.ok(looked > 4 && looked === names.length, `${looked} segments`);
  assert.ok(maxHeld <= 2, `${maxHeld} of ${names.length} segments had indexes that were in no file`);
});

test('missing, torn and damaged indexes are rebuilt', async () => {
  const { fixture, files } = await filledLog();
  const indexes = Object.keys(files).filter((name) => /index$/.test(name));
  assert.ok(indexes.length > 2, 'closed segments have indexes too');
  const damages: ((bytes: Uint8Array) => Uint8Array | null)[] = [
    () => null,
    (bytes) => bytes.slice(0, bytes.length - 3),
    (bytes) => bytes.slice().fill(0),
    (bytes) => bytes.slice().fill(0xff),
    () => new Uint8Array(0),
    () => new Uint8Array(240),
  ];
  for (const damage of damages) {
    const damaged: Record<string, Uint8Array> = { ...files };
    for (const name of indexes) {
      const bytes = damage(files[name]);
      if (bytes === null) delete damaged[name];
      else damaged[name] = bytes;
    }
    const { log, disk } = await opened(fixture, damaged, true, 30);
    assert.equal(log.logEndOffset, 30);
    for (let offset = 0; offset < 30; offset++) {
      const response = await readFrom(log, offset, 100);
      assert.ok(response !== 'out-of-range' && response.nextOffset === offset + 1);
      await new Promise<void>((resolve, reject) =>
        log.lookup.offsetFor(1_000_000 + offset, (error, found) => {
          if (error !== null) reject(error);
          assert.equal(found.offset, offset);
          resolve();
        }),
      );
    }
    await completed((done) => log.flush(done));
    await completed((done) => log.close(done));
    for (const name of indexes.filter((each) => each !== indexes.at(-1))) {
      if (name.startsWith(logNames(files).at(-1)!.slice(0, -4))) continue;
      assert.deepEqual(disk.contents()[name], files[name], name);
    }
  }
});

test('the log start offset survives a power failure before the first segment is synced', async () => {
  const fixture = logFixture();
  // The flush after a roll first writes a producer snapshot. This disk never completes that write.
  const disk = new SimulatedDisk({ defer: ({ path }, run) => void (path.endsWith('.snapshot') || run()) });
  const log = await openTestLog(disk, fixture, { config });
  while (log.segmentCount < 2) await appendTo(log);
  const endOffset = log.logEndOffset;
  const crashed = disk.crash({ survives: (change) => change.kind === 'data' || change.path !== firstLog });
  const left = await openTestLog(crashed, fixture, { config, cleanShutdown: false });
  assert.deepEqual([left.logStartOffset, left.logEndOffset], [0, endOffset]);
});

test('a log without its indexes and its recovery point is flushed before any index is loaded', async () => {
  const { fixture, files } = await filledLog();
  const left = Object.entries(files).filter(([name]) => !name.endsWith('index'));
  const { log, disk } = await opened(fixture, Object.fromEntries(left), true, 0);
  await completed((done) => log.flush(done));
  assert.equal(disk.offlineReason, null);
  for (let offset = 0; offset < 30; offset++) {
    const response = await readFrom(log, offset, 100);
    assert.ok(response !== 'out-of-range' && response.nextOffset === offset + 1);
  }
});

test('a flush leaves the directory online if the indexes of an open log were removed', async () => {
  const { fixture, files } = await filledLog();
  const { log, disk } = await opened(fixture, files, true, 0);
  for (let offset = 0; offset < 30; offset++) await readFrom(log, offset, 100);
  for (const name of Object.keys(files)) if (name.endsWith('index')) await completed((done) => disk.remove(name, done));
  await completed((done) => log.flush(done));
  assert.equal(disk.offlineReason, null);
});

test('a flush fails if a transaction index was removed, so that recovery rebuilds it', async () => {
  const fixture = logFixture();
  const written = new SimulatedDisk();
  const first = await openTestLog(written, fixture, { config });
  await appendTo(first, { producerId: 1n, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  const marker = testMarker('abort', 0, { baseOffset: 1, partitionLeaderEpoch: 0, producerId: 1n, producerEpoch: 0 });
  first.stage(marker, 0, marker.length);
  await completed((done) => first.submit(done));
  for (let i = 0; i < 20; i++) await appendTo(first, {});
  await completed((done) => first.close(done));
  const { log, disk } = await opened(fixture, written.contents(), true, 0);
  await completed((done) => disk.remove(firstLog.replace('.log', '.txnindex'), done));
  await assert.rejects(
    completed((done) => log.flush(done)),
    /txnindex: ENOENT/,
  );
});

test('a corrupt snapshot or epoch file is rebuilt from the batches', async () => {
  const { fixture, files } = await filledLog();
  const damaged: Record<string, Uint8Array> = { ...files, 'topic-0/leader-epoch-checkpoint': Uint8Array.of(1, 2, 3) };
  for (const name of Object.keys(files)) if (name.endsWith('.snapshot')) damaged[name] = files[name].slice(0, 20);
  const { log } = await opened(fixture, damaged, true, 30);
  assert.equal(log.producers.entryOf(1)?.lastSequence, 14);
  assert.equal(log.producers.entryOf(0)?.lastOffset, 28);
  assert.equal(log.epochs.forOffset(9), 0);
  assert.equal(log.epochs.forOffset(10), 3);
  assert.deepEqual(log.epochs.endOffsetFor(0), { epoch: 0, endOffset: 10 });
});

test('temporary files from deletion and cleaning are removed, and an interrupted swap is completed', async () => {
  const { fixture, files } = await filledLog();
  const names = logNames(files);
  const extra = {
    'topic-0/00000000000000000000.log.deleted': new Uint8Array(5),
    'topic-0/00000000000000000500.index.cleaned': new Uint8Array(5),
    'topic-0/00000000000000000700.timeindex': new Uint8Array(12),
    'topic-0/leader-epoch-checkpoint.tmp': new Uint8Array(5),
    [`${names[1]}.swap`]: files[names[1]],
    [`${names[1].replace('.log', '.index')}.swap`]: new Uint8Array(8),
  };
  const { [names[1]]: _replaced, ...others } = files;
  const { log, disk } = await opened(fixture, { ...others, ...extra }, true, 30);
  assert.equal(log.logEndOffset, 30);
  assert.deepEqual(logNames(disk.contents()), names);
  assert.deepEqual(disk.contents()[names[1]], files[names[1]]);
  assert.deepEqual(
    Object.keys(disk.contents()).filter((name) => /deleted|cleaned|swap|tmp|700/.test(name)),
    [],
  );
});

test('a segment has the transaction index that is left after an interrupted swap', async () => {
  const { fixture, files } = await filledLog();
  const [, second] = logNames(files);
  const aborts = second.replace('.log', '.txnindex');
  const entry = new Uint8Array(34);
  const interruptions = {
    'the swap is abandoned': { [`${second}.cleaned`]: files[second], [`${aborts}.swap`]: entry },
    'the swap file is torn': { [`${second}.swap`]: files[second].subarray(0, -1), [`${aborts}.swap`]: entry },
    'only the old segment had aborts': { [`${second}.swap`]: files[second], [aborts]: entry },
  };
  for (const [name, extra] of Object.entries(interruptions)) {
    for (const readsDirectories of [false, true]) {
      const disk = new SimulatedDisk({ files: { ...files, ...extra }, readsDirectories });
      const log = await openTestLog(disk, fixture, { config, recoveryPoint: 30 });
      assert.equal(disk.contents()[aborts], undefined, name);
      for (let offset = 0; offset < 30; offset++) assert.notEqual(await readFrom(log, offset), 'out-of-range', name);
    }
  }
});

test('transactions stay aborted if recovery renames the swap file of their index', async () => {
  const fixture = logFixture();
  const written = new SimulatedDisk();
  const first = await openTestLog(written, fixture, { config });
  await appendTo(first, { producerId: 1n, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  const marker = testMarker('abort', 0, { baseOffset: 1, partitionLeaderEpoch: 0, producerId: 1n, producerEpoch: 0 });
  first.stage(marker, 0, marker.length);
  await completed((done) => first.submit(done));
  for (let i = 0; i < 20; i++) await appendTo(first, {});
  await completed((done) => first.flush(done));
  await completed((done) => first.close(done));
  for (const suffixes of [['.txnindex'], ['.log', '.index', '.timeindex', '.txnindex']]) {
    const swapped = suffixes.map((suffix) => firstLog.replace('.log', suffix));
    const files = Object.fromEntries(
      Object.entries(written.contents()).map(([name, bytes]) => [
        swapped.includes(name) ? `${name}.swap` : name,
        bytes,
      ]),
    );
    for (const readsDirectories of [false, true]) {
      const disk = new SimulatedDisk({ files, readsDirectories });
      const log = await openTestLog(disk, fixture, { config, cleanShutdown: false, recoveryPoint: 22 });
      const aborted = await promised((done) => log.lookup.abortedTransactions(0, 22, done));
      assert.deepEqual(aborted, [{ producerId: 1, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 }]);
    }
  }
});

test('an incomplete swap file replaces nothing while the old segments exist', async () => {
  const { fixture, files } = await filledLog();
  const [, second, third] = logNames(files);
  const torn = Uint8Array.from(Buffer.concat([files[second], files[third]]).subarray(0, -1));
  const { log, disk } = await opened(fixture, { ...files, [`${second}.swap`]: torn }, true, 30);
  assert.equal(log.logEndOffset, 30);
  assert.deepEqual(disk.contents(), files);
});

test('a swap file that was emptied, or cut between two batches, replaces nothing either', async () => {
  const { fixture, files } = await filledLog();
  const [, second] = logNames(files);
  for (const sizeBytes of [0, batchSizeBytes(files[second], 0)]) {
    const cut = { [`${second}.swap`]: files[second].subarray(0, sizeBytes) };
    assert.deepEqual((await opened(fixture, { ...files, ...cut }, true, 30)).disk.contents(), files);
  }
});

test("another topic's directory is refused", async () => {
  const { fixture, files } = await filledLog(1);
  const disk = new SimulatedDisk({ files });
  await assert.rejects(openTestLog(disk, fixture, { topicId: 'BBBBBBBBBBBBBBBBBBBBBQ' }), { reason: 'other-topic' });
  assert.deepEqual(disk.contents(), files);
});

test('aborted transactions and the last stable offset survive a crash', async () => {
  const fixture = logFixture();
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, fixture, { config });
  const transaction = { isTransactional: true, producerEpoch: 0, baseSequence: 0 };
  for (let i = 0; i < 8; i++) await appendTo(log, { ...transaction, producerId: BigInt(i), valueBytes: 200 });
  for (let i = 0; i < 4; i++) {
    const marker = testMarker('abort', 0, {
      baseOffset: log.nextOffset,
      producerId: BigInt(i),
      producerEpoch: 0,
      partitionLeaderEpoch: 0,
    });
    log.stage(marker, 0, marker.length);
    await completed((done) => log.submit(done));
  }
  log.setHighWatermark(log.logEndOffset);
  assert.equal(log.lastStableOffset, 4);
  const expected = [0, 1, 2, 3].map((i) => ({
    producerId: i,
    firstOffset: i,
    lastOffset: 8 + i,
    lastStableOffset: i + 1,
  }));
  const abortedIn = (of: typeof log, from: number, to: number) =>
    new Promise<unknown>((resolve, reject) =>
      of.lookup.abortedTransactions(from, to, (error, found) => (error === null ? resolve(found) : reject(error))),
    );
  assert.deepEqual(await abortedIn(log, 0, 12), expected);
  assert.deepEqual(await abortedIn(log, 0, 1), expected.slice(0, 1));
  // Without memory for the indexes of sealed segments, they are read from the files.
  const environment = { ...fixture.environment, loadedIndexes: new LoadedIndexes(0) };
  for (const copy of [disk.copy(), disk.crash()]) {
    const short = { ...fixture, environment };
    const again = await openTestLog(copy, short, { config, cleanShutdown: false, highWatermark: 12 });
    assert.equal(again.logEndOffset, 12);
    assert.equal(again.lastStableOffset, 4);
    assert.deepEqual(await abortedIn(again, 0, 12), expected);
    await completed((done) => again.close(done));
    const later = await openTestLog(copy, fixture, { config, recoveryPoint: 0, highWatermark: 12 });
    assert.equal(later.lastStableOffset, 4);
    assert.deepEqual(await abortedIn(later, 0, 12), expected);
  }
});

test('no producer snapshot remains if all records above the log start offset are lost', async () => {
  const { fixture, files } = await filledLog();
  const later = logNames(files).slice(1);
  const left: Record<string, Uint8Array> = { ...files, [firstLog]: files[firstLog].slice(0, 100) };
  for (const name of later) delete left[name];
  const isSnapshot = (name: string): boolean => name.endsWith('.snapshot');
  assert.ok(Object.keys(left).filter(isSnapshot).length > 1);
  const choices = { config, cleanShutdown: false, logStartOffset: 5 };
  const disk = new SimulatedDisk({ files: left });
  const log = await openTestLog(disk, fixture, choices);
  assert.equal(log.logEndOffset, 5);
  assert.equal(log.producers.size, 0);
  assert.deepEqual(Object.keys(disk.contents()).filter(isSnapshot), []);
});

test("batches with a decreasing leader epoch are kept, and the resulting epochs match Apache Kafka's", async () => {
  const fixture = logFixture();
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, fixture, { config: { ...config, segmentBytes: 10_000 } });
  for (const partitionLeaderEpoch of [5, 5, 0, 0, 1, 7]) await appendTo(log, { partitionLeaderEpoch });
  const { log: again } = await opened(fixture, disk.contents(), false);
  assert.equal(again.logEndOffset, 6);
  assert.deepEqual(
    [0, 2, 4, 5].map((offset) => again.epochs.forOffset(offset)),
    [5, 5, 5, 7],
  );
});

test('recovery keeps a gap between segments unless this node is known to have written the log', async () => {
  const files = {
    [firstLog]: testBatch({ baseOffset: 0, count: 100, partitionLeaderEpoch: 0 }),
    'topic-0/00000000000000000150.log': testBatch({ baseOffset: 150, count: 100, partitionLeaderEpoch: 0 }),
  };
  const { log } = await opened(logFixture(), files, false);
  assert.deepEqual([log.logStartOffset, log.logEndOffset], [0, 250]);
  // Simulates an Apache Kafka log whose topic ID was edited.
  for (const end of ['\n', '\r\n']) {
    const metadata = encodeText(`version: 0${end}topic_id: ${testTopicId}${end}`);
    const edited = await opened(logFixture(), { ...files, 'topic-0/partition.metadata': metadata }, false);
    assert.equal(edited.log.logEndOffset, 250);
  }
  const read = await readFrom(log, 100);
  assert.ok(read !== 'out-of-range');
  assert.equal(batchBaseOffset(read.bytes, 0), 150);
});

test('recovery truncates at a gap among unflushed segments, unless another broker has written the log', async () => {
  const fixture = logFixture();
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, fixture, { config });
  while (log.segmentCount < 4) await appendTo(log, { valueBytes: 100 });
  const { [logNames(disk.contents())[1]!]: _lost, ...left } = withNewManifest(disk.contents());
  const [, next] = logNames(disk.contents());
  const { log: again } = await opened(fixture, left, false);
  assert.equal(again.logEndOffset, Number(next!.slice('topic-0/'.length, -'.log'.length)));

  assert.equal((await opened(fixture, withManifest(left, null), false)).log.logEndOffset, log.logEndOffset);
});

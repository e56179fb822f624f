import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Done } from '#engine/base/disk.ts';
import { diskLimits } from '#engine/base/io-limits.ts';
import { completed, promised } from '#engine/base/promised.ts';
import { DirectoryState } from '#engine/io/disk/directory-state.ts';
import { delayedBlocksFileOf, isFlushReliable, parseDirtyBytes } from '#engine/io/disk/file-system-flush.ts';
import { SharedFlushes } from '#engine/io/disk/shared-flushes.ts';
import { durableNames } from '#native/durable-names.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { until } from '../../../../support/nodes/until.ts';
import { DiskCalls } from '../../../../support/worlds/disk-calls.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';

const skip = durableNames === null || process.platform !== 'linux';
const { aloneAtOnce, minBatch, maxBatch, bytesPerFlush, maxDirtyBytes } = diskLimits.sharedFlushes;
const { deniedAtOnce, gatherMs, reportedDenials } = diskLimits.sharedFlushes;
const namesOf = (count: number) => Array.from({ length: count }, (_, index) => `log-${index}`);

function setUp(t: TestContext, dirtyBytes = 0, state = new DirectoryState()) {
  const root = tempDirFor(t);
  const calls = new DiskCalls(realDisk(root, { dirtyBytes: () => dirtyBytes, state }));
  const batches = t.mock.method(durableNames!, 'runBatch').mock;
  const alone = t.mock.method(durableNames!, 'makeDirectory').mock;
  return { root, calls, batches, alone };
}

test('logs that are created and closed together share their flushes, and get the same files', { skip }, async (t) => {
  const { root, calls, batches, alone } = setUp(t);
  const { disk } = calls;
  const names = namesOf(100);
  const all = (run: (name: string) => Promise<unknown>) => Promise.all(names.map(run));
  await all((name) => calls.makeDirectory(name));
  await all((name) => calls.replaceFile(`${name}/metadata`, Buffer.from(name)));
  const files = new Map(names.map((name) => [name, disk.file(`${name}/segment`)]));
  await all((name) => calls.write(files.get(name)!, 0, Buffer.from('records')));
  await all((name) => Promise.all([calls.sync(files.get(name)!), calls.close(files.get(name)!)]));
  const writes = [
    { name: 'segment', positionBytes: 7, bytes: Buffer.from('!'), isDurable: true },
    { name: 'epochs', positionBytes: -1, bytes: Buffer.from('0'), isDurable: true },
  ];
  await all((name) => completed((done) => disk.writeFiles!(name, writes, done)));
  await all((name) => calls.syncDirectory(name));
  assert.deepEqual(await Promise.all(batches.calls.map(({ result }) => result)), [0, 0, 0, 0, 0]);
  assert.equal(alone.callCount(), aloneAtOnce);
  for (const name of names) {
    const contents = readdirSync(join(root, name)).map((file) => `${file}=${readFileSync(join(root, name, file))}`);
    assert.deepEqual(contents.sort(), ['epochs=0', `metadata=${name}`, 'segment=records!']);
  }
});

test('a few operations flush by themselves', { skip }, async (t) => {
  const { calls, batches, alone } = setUp(t);
  const count = aloneAtOnce + minBatch - 1;
  await Promise.all(namesOf(count).map((name) => calls.makeDirectory(name)));
  assert.deepEqual([batches.callCount(), alone.callCount()], [0, count]);
});

test('a batch waits for the writes of others only if it saves as much in flushes', { skip }, async (t) => {
  for (const [dirtyBytes, expected] of [
    [50 * bytesPerFlush, [0, 1, 1]],
    [maxDirtyBytes + 1, [0, 0, 0]],
  ] as const) {
    const { calls, batches } = setUp(t, dirtyBytes);
    for (const [round, count] of expected.entries()) {
      await Promise.all(namesOf(aloneAtOnce + 30).map((name) => calls.makeDirectory(`${name}-${round}`)));
      assert.equal(batches.callCount(), count);
    }
    t.mock.restoreAll();
  }
});

test('all waiting operations count for what a flush saves, also those of the next batches', { skip }, async (t) => {
  const { root, calls, batches } = setUp(t, 3 * maxBatch * bytesPerFlush);
  batches.mockImplementation(async () => 0);
  mkdirSync(join(root, 'log'));
  await Promise.all(namesOf(aloneAtOnce + 3 * maxBatch).map(() => calls.syncDirectory('log')));
  assert.equal(batches.calls[0].arguments[1].length / (24 + 'log'.length), maxBatch);
});

test('directories get their first files, alone and in a batch', { skip }, async (t) => {
  const { root, calls, batches } = setUp(t);
  const syncs = [t.mock.method(durableNames!, 'syncFile').mock, t.mock.method(durableNames!, 'syncDirectory').mock];
  const make = (name: string) => (done: Done<void>) =>
    calls.disk.makeDirectory(name, done, { name: 'file', temporaryName: 'first', bytes: Buffer.from(name) });
  await Promise.all(namesOf(40).map((name) => completed(make(name))));
  assert.deepEqual(
    [batches, ...syncs].map((each) => each.callCount()),
    [1, aloneAtOnce, 2 * aloneAtOnce],
  );
  for (const name of namesOf(40))
    assert.deepEqual([readdirSync(join(root, name)), readFileSync(join(root, name, 'file'), 'utf8')], [['file'], name]);
});

test('the fsyncs of a new directory run side by side, and its file gets its name after them', { skip }, async (t) => {
  const { root, calls } = setUp(t);
  const held: (() => void)[] = [];
  const hold = () => new Promise<number>((resolve) => held.push(() => resolve(0)));
  for (const name of ['syncFile', 'syncDirectory'] as const) t.mock.method(durableNames!, name, hold);
  const first = { name: 'file', temporaryName: 'first', bytes: Buffer.from('!') };
  const made = completed((done) => calls.disk.makeDirectory('log', done, first));
  await until(() => held.length === 3, 'three fsyncs are in flight');
  assert.deepEqual(readdirSync(join(root, 'log')), ['first']);
  for (const release of held) release();
  await made;
});

test('one flush syncs any number of files, also deleted ones, unless others have too much to write', {
  skip,
}, async (t) => {
  const paths = namesOf(2 * maxBatch).map((name, index) => (index < 3 ? `${name}/segment` : 'log-0/segment'));
  for (const [ownBytes, isDone] of [
    [0, false],
    [bytesPerFlush, true],
  ] as const) {
    const { root, calls, batches } = setUp(t, (paths.length + 1) * bytesPerFlush);
    for (const name of namesOf(2)) mkdirSync(join(root, name));
    await calls.replaceFile('log-0/segment', Buffer.from('records'));
    assert.equal(await promised((done) => calls.disk.syncFiles!(paths, ownBytes, done)), isDone);
    assert.equal(batches.callCount(), Number(isDone));
    t.mock.restoreAll();
  }
});

test('operations that are denied a batch wait for a later one while the pool is busy', async () => {
  const steps: number[] = [];
  const runBatch = (batch: readonly unknown[]) => void steps.push(batch.length);
  const shared = new SharedFlushes({ dirtyBytes: () => 150 * bytesPerFlush, runBatch, denied: assert.fail });
  const running: (() => void)[] = [];
  for (let round = 0; round < 5; round++) {
    for (let count = 0; count < aloneAtOnce + deniedAtOnce; count++)
      shared.run({ steps: () => [{ name: '' }], runAlone: (ended) => running.push(ended), shared: () => {} });
    await new Promise(setImmediate);
  }
  for (const ended of running.splice(0)) ended();
  await new Promise(setImmediate);
  assert.deepEqual([steps, running.length], [[4 * (aloneAtOnce + deniedAtOnce)], 0]);
});

test('operations that arrive turn by turn after a batch gather for the next one', { skip }, async (t) => {
  const { calls, batches, alone } = setUp(t);
  await Promise.all(namesOf(aloneAtOnce + minBatch).map((name) => calls.makeDirectory(name)));
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(performance, 'now', () => 1);
  const made: Promise<void>[] = [];
  for (const name of namesOf(minBatch)) {
    made.push(calls.makeDirectory(`${name}-later`));
    await new Promise(setImmediate);
  }
  t.mock.timers.tick(gatherMs);
  await Promise.all(made);
  assert.deepEqual([batches.callCount(), alone.callCount()], [2, aloneAtOnce]);
});

test('one flush covers what earlier processes have written, and each file is still checked', { skip }, async (t) => {
  const { calls, batches } = setUp(t);
  await calls.replaceFile('segment', Buffer.from('records'));
  const results: boolean[] = [];
  for (const path of ['segment', 'missing', 'segment'])
    results.push(await promised((done) => calls.disk.syncInherited!([path], done)));
  assert.deepEqual(results, [true, false, true]);
  assert.deepEqual(
    batches.calls.map((call) => call.arguments[2]),
    [true, false, false, false],
  );
});

test('the reason why many operations cannot share a flush is reported once', () => {
  for (const [dirtyBytes, reason] of [
    [Number.POSITIVE_INFINITY, /Linux 5.17/],
    [2 ** 40, /dirty pages/],
  ] as const) {
    const reasons: string[] = [];
    const shared = new SharedFlushes({
      dirtyBytes: () => dirtyBytes,
      runBatch: () => assert.fail(),
      denied: (each) => reasons.push(each),
    });
    for (let round = 0; round < 3; round++) assert.equal(shared.admits(reportedDenials, 0), false);
    assert.equal(reasons.length, 1);
    assert.match(reasons[0], reason);
  }
});

test('an operation that fails in a batch fails alone, and the directory stays online', { skip }, async (t) => {
  const { root, calls, batches } = setUp(t);
  const names = namesOf(40);
  const missing = names[30];
  for (const name of names) if (name !== missing) mkdirSync(join(root, name));
  for (const run of [
    (name: string) => calls.replaceFile(`${name}/file`, Buffer.from(name)),
    (name: string) => calls.sync(calls.disk.file(`${name}/file`)),
    (name: string) => calls.syncDirectory(name),
  ]) {
    const codes = await Promise.all(names.map((name) => run(name).catch(({ code }) => code)));
    assert.deepEqual(
      codes,
      names.map((name) => (name === missing ? 'ENOENT' : undefined)),
    );
  }
  assert.deepEqual([batches.callCount(), calls.disk.isOnline()], [3, true]);
});

const otherFileSystem = '/dev/shm';
const hasOtherFileSystem = existsSync(otherFileSystem) && statSync(otherFileSystem).dev !== statSync(tmpdir()).dev;

test('a log that is linked to another file system flushes by itself', {
  skip: skip || !hasOtherFileSystem,
}, async (t) => {
  const { root, calls, batches } = setUp(t);
  const names = namesOf(40);
  const elsewhere = mkdtempSync(join(otherFileSystem, 'millrace-'));
  t.after(() => rmSync(elsewhere, { recursive: true }));
  symlinkSync(elsewhere, join(root, names[30]));
  for (const name of names.toSpliced(30, 1)) mkdirSync(join(root, name));
  const inPlace = [{ name: 'file', positionBytes: 0, bytes: Buffer.from('!'), isDurable: true }];
  for (const run of [
    (name: string) => calls.replaceFile(`${name}/file`, Buffer.from(name)),
    (name: string) => completed((done) => calls.disk.writeFiles!(name, inPlace, done)),
    (name: string) => calls.sync(calls.disk.file(`${name}/file`)),
    (name: string) => calls.syncDirectory(name),
  ])
    await Promise.all(names.map(run));
  const outcomes = await Promise.all(batches.calls.map(({ result }) => result));
  assert.deepEqual(outcomes, new Array(4).fill(constants.errno.EXDEV));
  assert.deepEqual([readFileSync(join(elsewhere, 'file'), 'utf8'), calls.disk.isOnline()], ['!og-30', true]);
});

test('operations that wait for space hold up no flush', { skip }, async (t) => {
  const { calls, alone } = setUp(t, 0, new DirectoryState(new Int32Array(DirectoryState.allocate(1))));
  const file = calls.disk.file('segment');
  await calls.write(file, 0, Buffer.from('records'));
  alone.mockImplementation(async () => constants.errno.ENOSPC);
  const waiting = Promise.all(namesOf(aloneAtOnce).map((name) => calls.makeDirectory(name)));
  let isFlushed = false;
  const flushed = calls.sync(file).then(() => (isFlushed = true));
  try {
    await until(() => isFlushed, 'the segment is flushed');
  } finally {
    alone.restore();
    await Promise.all([waiting, flushed]);
  }
});

test('a failed shared flush fails all its operations, takes the directory offline and is not retried', {
  skip,
}, async (t) => {
  const { calls, batches, alone } = setUp(t);
  batches.mockImplementation(async () => -5);
  const outcomes = await Promise.allSettled(namesOf(40).map((name) => calls.makeDirectory(name)));
  assert.ok(outcomes.slice(aloneAtOnce).every((each) => each.status === 'rejected' && each.reason.code === 'EIO'));
  assert.deepEqual([batches.callCount(), calls.disk.isOnline()], [1, false]);
  assert.ok(alone.callCount() <= aloneAtOnce);
});

test('the file system is flushed only where that reports failures and reaches the storage', () => {
  const [ext4, fuse] = [0xef53, 0x65735546];
  assert.ok(isFlushReliable('5.17.0', ext4) && isFlushReliable('6.1.0-18-amd64', ext4));
  assert.ok(
    !isFlushReliable('5.15.0-91-generic', ext4) && !isFlushReliable('6.8.0', fuse) && !isFlushReliable('', ext4),
  );
  assert.equal(parseDirtyBytes('Cached: 9 kB\nDirty:    12 kB\nWriteback:  4 kB\nWritebackTmp: 1 kB\n'), 16 * 1024);
  assert.equal(parseDirtyBytes('MemTotal: 9 kB\n'), Number.POSITIVE_INFINITY);
});

test('a disk tells the journal while more logs are being opened than it has threads', { skip }, async (t) => {
  const { disk } = setUp(t).calls;
  const opened = namesOf(100).map(() => promised((done) => disk.readDirectory!('.', done)));
  assert.equal(disk.hasQueuedWrites, true);
  await Promise.all(opened);
  assert.equal(disk.hasQueuedWrites, false);
});

test('the unwritten blocks of an ext4 file system are found by the number of its device', { skip }, (t) => {
  const sys = tempDirFor(t);
  for (const path of ['dev/block', 'devices/nvme0n1p3', 'devices/sdb', 'fs/ext4/nvme0n1p3'])
    mkdirSync(join(sys, path), { recursive: true });
  symlinkSync('../../devices/nvme0n1p3', join(sys, 'dev/block/259:257'));
  symlinkSync('../../devices/sdb', join(sys, 'dev/block/8:16'));
  const file = join(sys, 'fs/ext4/nvme0n1p3/delayed_allocation_blocks');
  writeFileSync(file, '0\n');
  const found = [0x110301n, 0x810n, 0x20n].map((device) => delayedBlocksFileOf(device, sys));
  assert.deepEqual(found, [file, null, null]);
});

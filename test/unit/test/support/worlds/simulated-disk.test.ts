import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ByteRanges } from '#engine/base/byte-ranges.ts';
import { completed } from '#engine/base/promised.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { DiskCalls } from '../../../../support/worlds/disk-calls.ts';
import { holdingDisk } from '../../../../support/worlds/holding-disk.ts';
import { crashStates, RecordingDisk } from '../../../../support/worlds/recording-disk.ts';
import { type Fault, SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const text = (value: string) => new TextEncoder().encode(value);
const nothingSurvives = { survives: () => false };

function shown(disk: SimulatedDisk): Record<string, string> {
  return Object.fromEntries(
    Object.entries(disk.contents()).map(([path, bytes]) => [path, new TextDecoder().decode(bytes)]),
  );
}

it('preserves synced file contents and synced directory entries across a crash', async () => {
  const disk = new SimulatedDisk({ files: { old: text('old') } });
  const calls = new DiskCalls(disk);
  const synced = disk.file('synced');
  await calls.write(synced, 0, text('abc'));
  await calls.sync(synced);
  assert.deepEqual(shown(disk.crash(nothingSurvives)), { old: 'old' }, 'its name was not durable');
  await calls.syncDirectory('');
  await calls.write(synced, 1, text('X'));
  await calls.truncate(disk.file('old'), 1);
  await calls.remove('old');
  assert.deepEqual(shown(disk.crash(nothingSurvives)), { old: 'old', synced: 'abc' });
  assert.deepEqual(shown(disk.crash({ survives: () => true })), { synced: 'aXc' });
  assert.deepEqual(shown(disk.crash({ survives: (change) => change.kind === 'data' })), { old: 'o', synced: 'aXc' });
  await calls.rename('synced', 'renamed');
  assert.deepEqual(shown(disk.crash(nothingSurvives)), { renamed: 'abc' }, 'a rename syncs both names');
});

it('replaces a file atomically', async () => {
  const disk = new SimulatedDisk({ files: { checkpoint: text('one') } });
  const recording = new RecordingDisk<never>(disk);
  await new DiskCalls(recording).replaceFile('checkpoint', text('second'));
  const choices = { random: new SeededRandom(1), maxDropped: 3, dropsPerStep: 8 };
  const seen = new Set<string>();
  for (const state of crashStates(
    { files: { checkpoint: text('one') }, directories: [] },
    recording.recorded,
    choices,
  )) {
    seen.add(new TextDecoder().decode(state.image.files.checkpoint));
  }
  assert.deepEqual([...seen].sort(), ['one', 'second']);
});

it('tears writes at sectors and pages', async () => {
  const disk = new SimulatedDisk({ files: { f: new Uint8Array(0) } });
  await new DiskCalls(disk).write(disk.file('f'), 0, new Uint8Array(20_000).fill(1));
  const random = new SeededRandom(5);
  const sizes = new Set(Array.from({ length: 200 }, () => disk.crash({ random }).contents().f!.length));
  assert.ok([...sizes].every((size) => size === 20_000 || size % 512 === 0));
  assert.ok(sizes.has(0) && sizes.has(20_000) && sizes.size > 10);
});

it('may lose or keep in-flight writes in a crash', async () => {
  const held: (() => void)[] = [];
  const disk = new SimulatedDisk({ files: { f: text('old') }, defer: (_operation, run) => held.push(run) });
  const written = new DiskCalls(disk).write(disk.file('f'), 0, text('new'));
  assert.equal(disk.pendingChanges().length, 1);
  assert.deepEqual(shown(disk.crash(nothingSurvives)), { f: 'old' });
  assert.deepEqual(shown(disk.crash({ survives: () => true })), { f: 'new' });
  held.shift()!();
  assert.equal(await written, 3);
  assert.deepEqual(shown(disk), { f: 'new' });
});

it('injects full disks, short writes and sync failures', async () => {
  const full = new SimulatedDisk({ capacityBytes: 10 });
  const onFull = new DiskCalls(full);
  const file = full.file('f');
  await onFull.write(file, 0, new Uint8Array(10));
  await onFull.write(file, 0, new Uint8Array(10));
  await assert.rejects(onFull.write(file, 1, new Uint8Array(10)), { code: 'ENOSPC' });
  const faulty = new SimulatedDisk({
    fault: ({ kind }) => {
      if (kind === 'write') return { code: 'ESHORT', writtenBytes: 2 };
      return kind === 'sync' ? { code: 'EIO' } : null;
    },
  });
  const onFaulty = new DiskCalls(faulty);
  await assert.rejects(onFaulty.write(faulty.file('f'), 0, text('abc')), { code: 'ESHORT' });
  assert.deepEqual(shown(faulty), { f: 'ab' });
  assert.ok(faulty.isOnline());
  await assert.rejects(onFaulty.sync(faulty.file('f')), { code: 'EIO' });
  assert.ok(!faulty.isOnline() && faulty.offlineReason !== null);
});

it('makes the contents of a file durable by its name, and goes offline if the fsync fails', async () => {
  let fault: Fault | null = null;
  const disk = new SimulatedDisk({ files: { f: text('old') }, fault: () => fault });
  const syncFile = () => completed((done) => disk.syncFile('f', done));
  await new DiskCalls(disk).write(disk.file('f'), 0, text('new'));
  fault = { code: 'EMFILE' };
  await assert.rejects(syncFile(), fault);
  assert.deepEqual(shown(disk.crash(nothingSurvives)), { f: 'old' });
  fault = null;
  await syncFile();
  assert.deepEqual(shown(disk.crash(nothingSurvives)), { f: 'new' });
  fault = { code: 'EIO' };
  await assert.rejects(syncFile(), fault);
  assert.ok(!disk.isOnline());
});

it('keeps any blocks of a synchronous write until it is done, and all of them afterwards', () => {
  const { disk, held } = holdingDisk(['write', 'sync'], { files: { f: new Uint8Array(8192) } });
  const file = disk.openSynchronous('f');
  const blocksAfter = (kept: number) => {
    const { f } = disk.crashImage({ survives: (_change, index) => index === kept }).files;
    return [f[0], f[4096]];
  };
  let isDone = false;
  file.write(0, file.allocate(8192).fill(1), () => (isDone = true));
  for (const step of ['write', 'sync']) {
    assert.deepEqual([isDone, ...blocksAfter(0), ...blocksAfter(1)], [false, 1, 0, 0, 1], `before the ${step}`);
    held.shift()!();
  }
  assert.deepEqual([isDone, ...blocksAfter(-1)], [true, 1, 1]);
});

it('neither syncs the name of a synchronous file, nor goes offline when its write fails', async () => {
  let isFailing = false;
  const disk = new SimulatedDisk({ fault: ({ kind }) => (isFailing && kind === 'sync' ? { code: 'EIO' } : null) });
  const file = disk.openSynchronous('f');
  const write = () => completed((done) => file.write(0, file.allocate(4096), done));
  await write();
  assert.deepEqual(shown(disk.crash(nothingSurvives)), {});
  isFailing = true;
  await assert.rejects(write(), { code: 'EIO' });
  assert.ok(disk.isOnline());
});

it('rejects the uses of appends and synchronous files that would corrupt a real disk', () => {
  const { disk, held } = holdingDisk(['write']);
  const file = disk.openSynchronous('journal');
  const memory = file.allocate(8192);
  const write = (positionBytes: number, bytes: Uint8Array) => () => file.write(positionBytes, bytes, () => {});
  assert.throws(write(512, memory), /not aligned/);
  assert.throws(write(0, memory.subarray(0, 512)), /not aligned/);
  assert.throws(write(0, memory.subarray(4096)), /other memory/);
  assert.throws(write(0, new Uint8Array(4096)), /other memory/);
  write(0, memory)();
  assert.throws(write(0, memory), /while it is writing/);
  assert.throws(() => file.close(() => {}), /during a write/);
  disk.append(disk.file('log'), 0, ByteRanges.of([memory]), () => {});
  memory[0] = 1;
  assert.throws(held[0], /write to journal changed/);
  assert.throws(held[1], /write to log changed/);
});

it('enumerates crash states, each with the marks reached before the crash', async () => {
  const recording = new RecordingDisk<string>(new SimulatedDisk());
  const calls = new DiskCalls(recording);
  const file = recording.file('f');
  await calls.write(file, 0, text('ab'));
  recording.mark('written');
  await calls.sync(file);
  await calls.syncDirectory('');
  recording.mark('durable');
  await calls.write(file, 2, text('cd'));
  const choices = { random: new SeededRandom(1), maxDropped: 2, dropsPerStep: 4 };
  const states = [...crashStates({ files: {}, directories: [] }, recording.recorded, choices)];
  const contents = (marked: boolean) =>
    new Set(
      states
        .filter((state) => state.marks.includes('durable') === marked)
        .map((state) => (state.image.files.f === undefined ? null : new TextDecoder().decode(state.image.files.f))),
    );
  assert.deepEqual(contents(false), new Set([null, 'ab', '', 'a'].filter((value) => contents(false).has(value))));
  assert.ok(contents(false).has(null) && contents(false).has('ab') && contents(false).has(''));
  assert.ok(contents(true).has('ab') && contents(true).has('abcd'));
  assert.ok([...contents(true)].every((value) => value?.startsWith('ab')));
});

it('keeps files with their directory, not with a later directory of the same name', async () => {
  const disk = new SimulatedDisk();
  const calls = new DiskCalls(disk);
  const all = { survives: () => true };
  await calls.makeDirectory('a');
  await calls.write(disk.file('a/old'), 0, text('x'));
  await calls.rename('a', 'gone');
  await calls.makeDirectory('a');
  assert.deepEqual(shown(disk.crash(all)), { 'gone/old': 'x' });
  await calls.removeDirectory('gone');
  await calls.syncDirectory('');
  await calls.makeDirectory('gone');
  assert.deepEqual(shown(disk.crash(all)), {});
});

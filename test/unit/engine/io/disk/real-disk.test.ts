import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs, { closeSync, constants, openSync, readdirSync, readFileSync, symlinkSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { DiskFile } from '#engine/base/disk.ts';
import { diskLimits } from '#engine/base/io-limits.ts';
import { repeat } from '#engine/base/repeat.ts';
import { systemClock } from '#engine/io/clock.ts';
import { DescriptorCache } from '#engine/io/disk/descriptor-cache.ts';
import { DirectoryState } from '#engine/io/disk/directory-state.ts';
import { durableOperations } from '#engine/io/disk/durable-operations.ts';
import { statFiles } from '#engine/io/disk/name-operations.ts';
import type { RealFile } from '#engine/io/disk/real-file.ts';
import { SpeedPolicy } from '#engine/io/disk/speed-policy.ts';
import { isCached } from '#native/descriptors.ts';
import { isPortable } from '#native/portable.ts';
import { sleepCount } from '#native/writes.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { until } from '../../../../support/nodes/until.ts';
import { DiskCalls } from '../../../../support/worlds/disk-calls.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { quickDirectory } from '../../../../support/worlds/quick-directory.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';

const code = (expected: string) => (error: unknown) => (error as { code?: string }).code === expected;
const isLinux = process.platform === 'linux';

/** Whether a write completes synchronously. */
function writesAtOnce(calls: DiskCalls, file: DiskFile): Promise<boolean> {
  return new Promise((resolve, reject) => {
    let returned = false;
    calls.disk.write(file, 0, [new Uint8Array(10)], (error) => {
      if (error !== null) reject(error);
      else resolve(!returned);
    });
    returned = true;
  });
}

function readsAtOnce(calls: DiskCalls, file: DiskFile): Promise<boolean> {
  return new Promise((resolve, reject) => {
    let returned = false;
    calls.disk.read(file, 0, new Uint8Array(100_000), false, (error) => {
      if (error !== null) reject(error);
      else resolve(!returned);
    });
    returned = true;
  });
}

it('closes files before they or their directories are renamed, on systems that require it', async (t) => {
  const calls = new DiskCalls(realDisk(tempDirFor(t)));
  await calls.makeDirectory('a-0');
  const file = calls.disk.file('a-0/1.log') as RealFile;
  const bytes = new Uint8Array(10);
  await calls.write(file, 0, bytes);
  await calls.rename('a-0', 'b-0');
  assert.equal(file.fd < 0, isPortable);
  assert.equal(await calls.write(file, 10, bytes), 10);
  assert.equal(await calls.size('b-0/1.log'), 20);
});

it('fails a sync that has overlapped with a failed one of the same file', async (t) => {
  const calls = new DiskCalls(realDisk(tempDirFor(t)));
  const file = calls.disk.file('1.log');
  await calls.write(file, 0, new Uint8Array(10));
  const running: fs.NoParamCallback[] = [];
  t.mock.method(fs, 'fdatasync', (_fd: number, ended: fs.NoParamCallback) => running.push(ended));
  const codes: unknown[] = [];
  for (const inBackground of [false, true]) calls.disk.sync(file, (error) => codes.push(error?.code), inBackground);
  await until(() => running.length === 2, 'both syncs run');
  running[0](null);
  running[1](Object.assign(new Error('input/output error'), { code: 'EIO' }));
  assert.deepEqual(codes, ['EIO', 'EIO']);
});

it('opens files while a rename is being synced, and completes the rename only after the sync', async (t) => {
  const root = tempDirFor(t);
  const calls = new DiskCalls(realDisk(root));
  await calls.makeDirectory('a-0');
  await calls.write(calls.disk.file('a-0/1.log'), 0, new Uint8Array(10));
  const [began, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const sync = t.mock.method(durableOperations, 'syncDirectory', (_path: string) => {
    began.resolve();
    return ended.promise;
  });
  let isRenamed = false;
  const renamed = calls.rename('a-0/1.log', '1.log').then(() => {
    isRenamed = true;
  });
  await began.promise;
  assert.equal(await calls.write(calls.disk.file('a-0/2.log'), 0, new Uint8Array(10)), 10);
  assert.ok(!isRenamed);
  ended.resolve();
  await renamed;
  const synced = sync.mock.calls.map((call) => call.arguments[0]);
  assert.deepEqual(synced, [root, `${root}/a-0`]);
});

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('a directory that responds at memory speed', () => {
  it('is written synchronously, until it stalls', async (t) => {
    let readings = 0;
    let stallMs = 0;
    // Every operation reads the clock when it starts and when it ends: the stall shows at the second reading.
    const monotonicMs = (): number => {
      if (readings++ % 2 === 0) return 1000;
      // Only a sleep in the kernel is a stall.
      if (stallMs > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
      return 1000 + stallMs;
    };
    const clock = { ...systemClock, monotonicMs };
    const policy = new SpeedPolicy();
    const logger = new MemoryLogger();
    const calls = new DiskCalls(realDisk(tempDirFor(t), { clock, policy, logger }));
    const quick = { ...systemClock, monotonicMs: () => 1000 };
    const ready = new SpeedPolicy();
    const healthy = new DiskCalls(realDisk(tempDirFor(t), { clock: quick, policy: ready }));
    const file = calls.disk.file('f');
    const other = healthy.disk.file('f');
    assert.ok(!(await writesAtOnce(calls, file)), 'the file is opened in the pool');
    await writesAtOnce(healthy, other);
    assert.ok(await writesAtOnce(calls, file));
    readings = 0;
    stallMs = 500;
    assert.ok(await writesAtOnce(calls, file), 'the one that stalls is still synchronous');
    stallMs = 0;
    assert.ok(!(await writesAtOnce(calls, file)));
    assert.equal(logger.lines.length, 1);
    assert.ok(await writesAtOnce(healthy, other), 'another directory is not concerned');
  });

  it('is still written synchronously after a write that only waited for a CPU', {
    skip: sleepCount() === 0,
  }, async (t) => {
    const root = tempDirFor(t);
    // The thread may happen to sleep, for example in a page fault, but not in every attempt.
    await until(async () => {
      let [nowMs, stepMs] = [0, 0];
      const clock = { ...systemClock, monotonicMs: () => (nowMs += stepMs) };
      const calls = new DiskCalls(realDisk(root, { clock, policy: new SpeedPolicy(), logger: new MemoryLogger() }));
      const file = calls.disk.file('f');
      await writesAtOnce(calls, file);
      stepMs = 500;
      return (await writesAtOnce(calls, file)) && (await writesAtOnce(calls, file));
    });
  });

  it('is not written synchronously while another write is in flight', async (t) => {
    const policy = quickDirectory();
    const calls = new DiskCalls(realDisk(tempDirFor(t), { policy }));
    const file = calls.disk.file('f');
    const encode = (value: string) => new TextEncoder().encode(value);
    const first = calls.write(file, 0, encode('aaaa'));
    await calls.write(calls.disk.file('g'), 0, encode('x'));
    await Promise.all([first, calls.truncate(file, 2), calls.write(file, 2, encode('bb')), calls.truncate(file, 3)]);
    assert.equal(Buffer.from(await calls.read(file, 0, 10)).toString(), 'aab');
  });

  it('is read synchronously if and only if the bytes are cached, regardless of their age', async (t) => {
    const root = tempDirFor(t);
    const policy = quickDirectory();
    const calls = new DiskCalls(realDisk(root, { policy }));
    const file = calls.disk.file('f');
    await calls.write(file, 0, new Uint8Array(100_000));
    const fd = openSync(join(root, 'f'), 'r');
    t.after(() => closeSync(fd));
    // Without native code, old data is never read synchronously.
    const isTold = isCached(fd, 0, 100_000);
    assert.ok(!isCached(fd, 0, 200_000), 'what lies beyond the end is not there');
    assert.equal(await readsAtOnce(calls, file), isTold);
    await calls.sync(file);
    execFileSync('dd', [`if=${join(root, 'f')}`, 'iflag=nocache', 'count=0', 'status=none']);
    // An in-memory file system never evicts the pages.
    const isKept = isCached(fd, 0, 100_000);
    assert.equal(await readsAtOnce(calls, file), isKept);
  });

  it('checks the page cache for recent bytes too, and leaves read-ahead to the pool', {
    skip: isPortable,
  }, async (t) => {
    const root = tempDirFor(t);
    let nowMs = 0;
    const disk = realDisk(root, { policy: quickDirectory(), clock: { ...systemClock, monotonicMs: () => nowMs } });
    const calls = new DiskCalls(disk);
    const file = disk.file('f');
    const isPinned = (positionBytes: number): boolean => {
      const region = disk.pin(file, positionBytes, 100_000, true);
      region?.release();
      return region !== null;
    };
    // A hole is not cached on any file system.
    await calls.write(file, 0, new Uint8Array(100_000));
    await calls.write(file, 16 << 20, new Uint8Array(100_000));
    nowMs += 10_000;
    assert.deepEqual([isPinned(0), isPinned(8 << 20), isPinned(0), isPinned(16 << 20)], [true, false, false, true]);
    nowMs += diskLimits.cache.coldMs + 1;
    assert.ok(isPinned(0));
  });

  it('yields to other work during a long scan of cached data', async (t) => {
    const policy = quickDirectory();
    const calls = new DiskCalls(realDisk(tempDirFor(t), { policy }));
    const file = calls.disk.file('f');
    const piece = new Uint8Array(1 << 20);
    await calls.write(file, 0, piece);
    const pieces = (4 * diskLimits.readInOneGoBytes) / piece.length;
    let read = 0;
    let readBeforeOthers = pieces;
    setImmediate(() => {
      readBeforeOthers = read;
    });
    await new Promise<void>((resolve, reject) =>
      repeat((again) => {
        if (read === pieces) return resolve();
        return calls.disk.read(file, 0, piece, false, (error) => {
          if (error !== null) return reject(error);
          read++;
          return again();
        });
      }),
    );
    assert.ok(readBeforeOthers < pieces, `${readBeforeOthers} of ${pieces} MB were read before anything else`);
  });
});

describe('a directory that stalls', { skip: !isLinux }, () => {
  it('blocks only its own share of the thread pool, and does not delay other directories', async (t) => {
    const stalledRoot = tempDirFor(t);
    const fifo = join(stalledRoot, 'fifo');
    execFileSync('mkfifo', [fifo]);
    // This process has Node's default pool of four threads.
    const stalled = new DiskCalls(realDisk(stalledRoot, { operationsInFlight: 3 }));
    const healthy = new DiskCalls(realDisk(tempDirFor(t)));
    let stalledDone = 0;
    // Opening a pipe blocks in the kernel until it has a writer, so the stall lasts as long as the test wants.
    const reads = Array.from({ length: 12 }, () => stalled.readFile('fifo').then(() => stalledDone++));
    const file = healthy.disk.file('f');
    for (let index = 0; index < 50; index++) {
      await healthy.write(file, index, new Uint8Array(1));
      await healthy.sync(file);
      await healthy.read(file, 0, 10);
      await healthy.replaceFile('checkpoint', new Uint8Array(10));
    }
    assert.equal(stalledDone, 0, 'the other one stalled all the time');
    const ending = setInterval(() => {
      try {
        closeSync(openSync(fifo, constants.O_WRONLY | constants.O_NONBLOCK));
      } catch (error) {
        assert.ok(code('ENXIO')(error), 'no open is in flight at this moment');
      }
    }, 1);
    await Promise.all(reads);
    clearInterval(ending);
    assert.equal(stalledDone, 12);
  });
});

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('failures', { skip: !isLinux }, () => {
  it('a failed fsync takes that directory offline on all threads, and no other', async (t) => {
    const root = tempDirFor(t);
    execFileSync('mkfifo', [join(root, 'fifo')]);
    const word = new Int32Array(new SharedArrayBuffer(8));
    const logger = new MemoryLogger();
    const first = new DiskCalls(realDisk(root, { state: new DirectoryState(word), logger }));
    const onOtherThread = new DiskCalls(realDisk(root, { state: new DirectoryState(word), logger }));
    const other = new DiskCalls(realDisk(tempDirFor(t), { state: new DirectoryState(word.subarray(1)) }));
    const file = first.disk.file('f');
    await first.write(file, 0, new Uint8Array(10));
    // A pipe cannot be synced: it returns EINVAL.
    await assert.rejects(first.sync(first.disk.file('fifo')), code('EOTHER'));
    assert.ok(!first.disk.isOnline() && !onOtherThread.disk.isOnline() && other.disk.isOnline());
    await assert.rejects(first.sync(file), code('EOFFLINE'));
    await assert.rejects(onOtherThread.write(onOtherThread.disk.file('g'), 0, new Uint8Array(1)), code('EOFFLINE'));
    assert.deepEqual(readdirSync(root).sort(), ['f', 'fifo'], 'nothing was tried');
    const healthy = other.disk.file('f');
    await other.write(healthy, 0, new Uint8Array(10));
    await other.sync(healthy);
    onOtherThread.disk.fail('again');
    assert.equal(logger.lines.filter((line) => line.level === 'error').length, 1, 'told once');
  });

  it('a full disk is reported and does not take the directory offline', async (t) => {
    const root = tempDirFor(t);
    symlinkSync('/dev/full', join(root, 'full'));
    const policy = quickDirectory();
    const calls = new DiskCalls(realDisk(root, { policy }));
    const file = calls.disk.file('full');
    await assert.rejects(calls.write(file, 0, new Uint8Array(10)), code('ENOSPC'));
    assert.ok(policy.isDirect(performance.now()));
    await assert.rejects(calls.write(file, 0, new Uint8Array(10)), /ENOSPC.*no space left on device/);
    assert.ok(calls.disk.isOnline());
  });

  it("reports a file's modification time", async (t) => {
    const root = tempDirFor(t);
    const calls = new DiskCalls(realDisk(root));
    await calls.write(calls.disk.file('f'), 0, new Uint8Array(1));
    utimesSync(join(root, 'f'), new Date(1_500_000_000_000), new Date(1_400_000_000_250));
    assert.equal(await calls.modifiedMs('f'), 1_400_000_000_250);
    assert.equal(await calls.modifiedMs('absent'), -1);
  });

  it('data larger than one system call is written contiguously, both directly and through the pool', async (t) => {
    for (const options of [{ policy: quickDirectory() }, {}]) {
      const root = tempDirFor(t);
      const calls = new DiskCalls(realDisk(root, options));
      const file = calls.disk.file('large');
      // The first write opens the file.
      await calls.write(file, 0, Uint8Array.of(1));
      let isWritten = false;
      const written = Promise.withResolvers();
      calls.disk.write(file, 0, [Uint8Array.of(1, 2, 3)], (error) => {
        isWritten = true;
        written.resolve(error);
      });
      assert.equal(isWritten, 'policy' in options, 'only a direct write completes at once');
      assert.equal(await written.promise, null);
      const sizes = [diskLimits.writeBytes + 5, 7, diskLimits.writeBytes - 7, 1, 300_000, 900_000, 0, 2];
      const pieces = sizes.map((size, index) => new Uint8Array(size).fill(index + 10));
      await calls.write(file, 3, ...pieces);
      assert.ok(readFileSync(join(root, 'large')).equals(Buffer.concat([Uint8Array.of(1, 2, 3), ...pieces])));
    }
  });

  it('a short write is a failure', (t) => {
    const script = join(import.meta.dirname, './size-limited-writer.ts');
    // Writing the compile cache at exit would exceed the limit too.
    const command = 'ulimit -f 8 && NODE_DISABLE_COMPILE_CACHE=1 exec "$0" "$1" "$2"';
    const output = execFileSync('bash', ['-c', command, process.execPath, script, tempDirFor(t)], { encoding: 'utf8' });
    assert.equal(output, 'pooled ESHORT true\ndirect ESHORT true\n');
  });

  it('operations beyond the queue limit are rejected, and none is lost', async (t) => {
    const calls = new DiskCalls(realDisk(tempDirFor(t), { operationsInFlight: 3, operationsQueued: 3 }));
    // Three lookups start at once, and those that wait share their operations.
    const acceptedCount = 3 + 3 * (statFiles === null ? 1 : diskLimits.statsPerTask);
    const outcomes = await Promise.allSettled(Array.from({ length: acceptedCount + 4 }, () => calls.size('absent')));
    const refused = outcomes.filter((outcome) => outcome.status === 'rejected');
    assert.equal(refused.length, 4);
    assert.ok(refused.every((outcome) => code('EOTHER')(outcome.reason)));
    assert.equal(await calls.size('absent'), -1);
  });
});

describe('descriptors', () => {
  it('are closed down to the budget once the operations that use them have completed', async (t) => {
    const descriptors = new DescriptorCache(2);
    const calls = new DiskCalls(realDisk(tempDirFor(t), { descriptors }));
    const files = [calls.disk.file('a'), calls.disk.file('b')];
    const writeAll = () => Promise.all(files.map((file) => calls.write(file, 0, Uint8Array.of(1))));
    await writeAll();
    const written = writeAll();
    descriptors.shrinkTo(1);
    assert.equal(descriptors.openCount, 2);
    await written;
    assert.equal(descriptors.openCount, 1);
  });

  it('stay within the budget of the thread, over all its disks', { skip: !isLinux }, async (t) => {
    const root = tempDirFor(t);
    const descriptors = new DescriptorCache(8);
    const disks = [new DiskCalls(realDisk(root, { descriptors })), new DiskCalls(realDisk(root, { descriptors }))];
    const files = Array.from({ length: 60 }, (_, index) => {
      const calls = disks[index % 2]!;
      return { calls, file: calls.disk.file(`f${index}`) };
    });
    const isOurs = (fd: string) => fd.startsWith(root);
    for (let round = 0; round < 3; round++) {
      await Promise.all(files.map(({ calls, file }) => calls.write(file, round, new Uint8Array([round]))));
      assert.ok(descriptors.openCount <= 8);
    }
    for (const { calls, file } of files) assert.deepEqual([...(await calls.read(file, 0, 9))], [0, 1, 2]);
    await Promise.all(files.map(({ calls, file }) => calls.close(file)));
    assert.equal(descriptors.openCount, 0);
    // Nothing waits for the close of an evicted descriptor.
    await until(() => !openPaths().some(isOurs));
  });
});

it('keeps large and small writes of a file in order under bulk load', async (t) => {
  const root = tempDirFor(t);
  const policy = new SpeedPolicy({ ...diskLimits.speed, bulkBytes: 1 });
  const calls = new DiskCalls(realDisk(root, { policy }));
  const overwrite = async (name: string): Promise<void> => {
    const file = calls.disk.file(name);
    for (let round = 1; round <= 20; round++) {
      const large = Buffer.alloc(4 * diskLimits.bulkWriteBytes, round);
      await Promise.all([calls.write(file, 0, large), calls.write(file, 0, Buffer.from(name))]);
      assert.ok(readFileSync(join(root, name)).equals(large.fill(name, 0, 1)));
    }
    await calls.close(file);
  };
  await Promise.all(['a', 'b', 'c', 'd'].map(overwrite));
});

function openPaths(): string[] {
  return execFileSync('bash', ['-c', `readlink /proc/${process.pid}/fd/* || true`], { encoding: 'utf8' }).split('\n');
}

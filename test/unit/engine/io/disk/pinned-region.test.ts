import assert from 'node:assert/strict';
import { fstatSync, readSync } from 'node:fs';
import { it } from 'node:test';
import type { DiskFile, FileRegion } from '#engine/base/disk.ts';
import { diskLimits } from '#engine/base/io-limits.ts';
import { allowsReadsDuringWrites } from '#engine/io/disk/reads-during-writes.ts';
import { SpeedPolicy } from '#engine/io/disk/speed-policy.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { DiskCalls } from '../../../../support/worlds/disk-calls.ts';
import { quickDirectory } from '../../../../support/worlds/quick-directory.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';

const text = 'records that are sent from where they lie';

function isOpen(fd: number): boolean {
  try {
    fstatSync(fd);
    return true;
  } catch {
    return false;
  }
}

function sent({ fd, positionBytes, lengthBytes }: FileRegion): string {
  const bytes = Buffer.alloc(lengthBytes);
  return bytes.toString('latin1', 0, readSync(fd, bytes, 0, lengthBytes, positionBytes));
}

/** A disk that responds at memory speed. */
async function quickDisk(root: string, maxOpen = 64): Promise<DiskCalls> {
  const calls = new DiskCalls(realDisk(root, { policy: quickDirectory(), maxOpen }));
  await calls.write(calls.disk.file('first'), 0, new Uint8Array(1));
  return calls;
}

async function written(calls: DiskCalls, path: string): Promise<DiskFile> {
  const file = calls.disk.file(path);
  await calls.write(file, 0, Buffer.from(text));
  return file;
}

const pin = ({ disk }: DiskCalls, file: DiskFile, positionBytes = 0, lengthBytes = text.length): FileRegion | null =>
  disk.pin!(file, positionBytes, lengthBytes, true);

it('pins cached bytes of open files in an online directory, even while writes use the pool', async (t) => {
  const slow = new DiskCalls(realDisk(tempDirFor(t)));
  assert.equal(sent(pin(slow, await written(slow, 'f'))!), text);
  const calls = await quickDisk(tempDirFor(t));
  const file = await written(calls, 'f');
  assert.equal(pin(calls, calls.disk.file('f')), null, 'not open');
  pin(calls, file)!.release();
  calls.disk.fail('a test');
  assert.equal(pin(calls, file), null, 'offline');
});

it('pins the bytes before a write that is under way, unless the file system would make their reader wait', async (t) => {
  const pinsDuringWrite = async (readsDuringWrites: () => Promise<boolean>) => {
    const policy = new SpeedPolicy({ ...diskLimits.speed, bulkBytes: 1 });
    const calls = new DiskCalls(realDisk(tempDirFor(t), { policy, readsDuringWrites }));
    const file = await written(calls, 'f');
    const large = Buffer.alloc(diskLimits.bulkWriteBytes);
    const isPinned = (lengthBytes: number): boolean => {
      const region = pin(calls, file, 0, lengthBytes);
      region?.release();
      return region !== null;
    };
    const first = calls.write(file, text.length, large);
    const atFirstWrite = isPinned(text.length);
    await first;
    const second = calls.write(file, text.length, large);
    const duringWrite = [isPinned(text.length), isPinned(text.length + 1)];
    await second;
    const truncation = calls.truncate(file, text.length);
    const duringTruncation = isPinned(text.length);
    await truncation;
    return [atFirstWrite, ...duringWrite, duringTruncation];
  };
  assert.deepEqual(await pinsDuringWrite(async () => true), [false, true, false, false]);
  assert.deepEqual(await pinsDuringWrite(async () => false), [false, false, false, false]);
  const failure = Object.assign(new Error('EIO: i/o error, statfs'), { code: 'EIO' });
  assert.deepEqual(await pinsDuringWrite(() => Promise.reject(failure)), [false, false, false, false]);
});

it('knows which file systems serve reads during a write', { skip: process.platform !== 'linux' }, async () => {
  assert.deepEqual(await Promise.all(['/dev/shm', '/proc'].map(allowsReadsDuringWrites)), [true, false]);
});

it('keeps the descriptor open until all regions are released, without delaying a close or removal', async (t) => {
  const calls = await quickDisk(tempDirFor(t));
  const file = await written(calls, 'f');
  const ranges = [pin(calls, file)!, pin(calls, file, 8, 4)!];
  await calls.close(file);
  await calls.remove('f');
  assert.deepEqual(ranges.map(sent), [text, 'that']);
  ranges[0]!.release();
  assert.equal(sent(ranges[1]!), 'that');
  ranges[1]!.release();
  const { fd } = ranges[1]!;
  // Descriptors are closed in the thread pool, so a later operation gives the close time to finish.
  for (let tries = 0; isOpen(fd) && tries < 1000; tries++) await calls.size('first');
  assert.ok(!isOpen(fd));
});

it('does not evict a pinned descriptor for another file', async (t) => {
  const calls = await quickDisk(tempDirFor(t), 4);
  const file = await written(calls, 'f');
  const range = pin(calls, file)!;
  for (let index = 0; index < 8; index++) await written(calls, `other${index}`);
  assert.equal(sent(range), text);
  range.release();
});

it('limits pinned files to a fraction of the descriptor budget', async (t) => {
  const calls = await quickDisk(tempDirFor(t), 8);
  const files: DiskFile[] = [];
  for (let index = 0; index < 4; index++) files.push(await written(calls, `f${index}`));
  const max = 8 * diskLimits.pinnedDescriptors;
  const pinned = files.map((file) => pin(calls, file));
  assert.equal(pinned.filter((range) => range !== null).length, max);
  const second = pin(calls, files[0]!);
  assert.ok(second !== null, 'a file that is already pinned has no limit');
  pinned[0]!.release();
  assert.equal(pin(calls, files[max]!), null);
  second.release();
  assert.ok(pin(calls, files[max]!) !== null);
});

it('notifies only the affected regions before a truncation', async (t) => {
  const calls = await quickDisk(tempDirFor(t));
  const file = await written(calls, 'f');
  const seen: string[] = [];
  const reached = pin(calls, file, 8, 20)!;
  const spared = pin(calls, file, 0, 12)!;
  const shortened = pin(calls, file)!;
  const returned = pin(calls, file)!;
  shortened.lengthBytes = 12;
  reached.whenTruncated(() => seen.push(`reached ${sent(reached).length}`));
  for (const range of [spared, shortened, returned]) range.whenTruncated(() => seen.push('not concerned'));
  returned.release();
  await calls.truncate(file, 12);
  assert.deepEqual(seen, ['reached 20']);
  reached.whenTruncated(() => seen.push('at once'));
  assert.deepEqual(seen, ['reached 20', 'at once']);
});

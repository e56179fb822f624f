import assert from 'node:assert/strict';
import { existsSync, readFileSync, statfsSync, statSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext, test } from 'node:test';
import type { DiskFile } from '../../../../../engine/base/disk.ts';
import { diskLimits } from '../../../../../engine/base/io-limits.ts';
import type { RealFile } from '../../../../../engine/io/disk/real-file.ts';
import { preallocate } from '../../../../../native-bindings/preallocate.ts';
import { makeTempDir, removeTempDir } from '../../../../support/nodes/temp-dir.ts';
import { until } from '../../../../support/nodes/until.ts';
import { DiskCalls } from '../../../../support/worlds/disk-calls.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { quickDirectory } from '../../../../support/worlds/quick-directory.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';

const { files, fastBytes, aheadBytes } = diskLimits.preallocation;
const memoryMagic = 0x01021994;
const neededBytes = 1 << 30;

function isRoomyMemory(path: string): boolean {
  if (!existsSync(path)) return false;
  const { type, bavail, bsize } = statfsSync(path);
  return type === memoryMagic && bavail * bsize > neededBytes;
}

const parent = ['/dev/shm', tmpdir()].find(isRoomyMemory);
const skip =
  (preallocate === null && 'not built here') || (parent === undefined && 'no roomy directory in memory here');
const piece = new Uint8Array(256 << 10).fill(7);

class GrowingFiles {
  readonly #root: string;
  readonly logger = new MemoryLogger();
  readonly calls: DiskCalls;

  constructor(t: TestContext, where = parent) {
    this.#root = makeTempDir('millrace-', where);
    t.after(() => removeTempDir(this.#root));
    this.calls = new DiskCalls(realDisk(this.#root, { policy: quickDirectory(), logger: this.logger, maxOpen: 8 }));
  }

  async grow(file: DiskFile, fromBytes: number, bytes: number): Promise<void> {
    for (let at = fromBytes; at < fromBytes + bytes; at += piece.length) await this.calls.write(file, at, piece);
  }

  /** As if it had been written long ago. */
  age(name: string): void {
    utimesSync(join(this.#root, name), 1000, 1000);
  }

  modifiedSeconds(name: string): number {
    return statSync(join(this.#root, name)).mtimeMs / 1000;
  }

  /** Bytes that the file occupies beyond its end. */
  spareBytes(name: string): number {
    const found = statSync(join(this.#root, name));
    return found.blocks * 512 - found.size;
  }

  read(name: string): Buffer {
    return readFileSync(join(this.#root, name));
  }
}

describe('pages taken ahead', { skip }, () => {
  it('lie beyond the end of a fast-growing file, without changing its size, until it is closed', async (t) => {
    const growing = new GrowingFiles(t);
    const file = growing.calls.disk.file('log');
    await growing.grow(file, 0, fastBytes / 2);
    assert.equal(growing.spareBytes('log'), 0);
    await growing.grow(file, fastBytes / 2, fastBytes);
    // Each page that is taken sets the file's time, so all must be there before the file is aged.
    await until(() => (file as RealFile).growth?.isUnderWay === false);
    assert.ok(growing.spareBytes('log') > aheadBytes / 2);
    assert.ok(growing.spareBytes('log') <= aheadBytes);
    assert.ok(growing.read('log').equals(Buffer.alloc(1.5 * fastBytes, 7)));
    growing.age('log');
    await growing.calls.close(file);
    assert.equal(growing.spareBytes('log'), 0);
    assert.equal(growing.modifiedSeconds('log'), 1000);
    assert.ok(growing.read('log').equals(Buffer.alloc(1.5 * fastBytes, 7)));
  });

  it('are given back by whoever has had them longest when many files want some', async (t) => {
    const growing = new GrowingFiles(t);
    const names = Array.from({ length: files + 8 }, (_, index) => `log-${index}`);
    for (const name of names) await growing.grow(growing.calls.disk.file(name), 0, 2 * fastBytes);
    const holding = () => names.filter((name) => growing.spareBytes(name) > 0);
    await until(() => holding().join() === names.slice(8).join());
    assert.deepEqual(growing.logger.lines, []);
  });

  it('are not taken for files that share what is written with many', async (t) => {
    const growing = new GrowingFiles(t);
    const names = Array.from({ length: 2 * files }, (_, index) => `log-${index}`);
    const opened = names.map((name) => growing.calls.disk.file(name));
    for (let at = 0; at < 2 * fastBytes; at += piece.length)
      for (const file of opened) await growing.calls.write(file, at, piece);
    assert.deepEqual(
      names.filter((name) => growing.spareBytes(name) > 0),
      [],
    );
  });

  it('do not affect concurrent writes, truncations and closes', async (t) => {
    const growing = new GrowingFiles(t);
    for (let round = 0; round < 30; round++) {
      const name = `log-${round}`;
      const file = growing.calls.disk.file(name);
      const keptBytes = (round % 5) * piece.length + round;
      await growing.grow(file, 0, 2 * fastBytes);
      const truncated = growing.calls.truncate(file, keptBytes);
      const written = growing.calls.write(file, keptBytes, piece);
      const closed = growing.calls.close(file);
      await Promise.all([truncated, written, closed]);
      assert.ok(growing.read(name).equals(Buffer.alloc(keptBytes + piece.length, 7)), name);
      assert.ok(growing.spareBytes(name) < 4096, name);
    }
  });
});

const isOnDisk = process.platform === 'linux' && statfsSync(tmpdir()).type !== memoryMagic;

test('files on a disk are left alone when they are closed', {
  skip: !isOnDisk && 'no directory on a disk here',
}, async (t) => {
  const growing = new GrowingFiles(t, tmpdir());
  const file = growing.calls.disk.file('log');
  await growing.grow(file, 0, 2 * fastBytes);
  growing.age('log');
  await growing.calls.close(file);
  assert.equal(growing.modifiedSeconds('log'), 1000);
});

import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { writeByNode } from '#engine/io/disk/transfer.ts';
import { nativeWriteNow, openWriterThread, writeColumn } from '#native/writes.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

const forEver = 600_000;
const writer = openWriterThread(1 << 20);
const skip = writer === null && 'not built here';

test('each write in a batch returns its own byte count or errno', { skip }, (t) => {
  const path = join(tempDirFor(t), 'file');
  const fd = openSync(path, 'w+');
  const table = Float64Array.of(fd, 0, 2, 0, -1, 0, 3, 0, fd, 4, 4, 0);
  const buffers = ['ab', 'cd', 'lost', 'ef'].map((text) => new TextEncoder().encode(text));
  assert.ok(writer!.write(table, 3, buffers, forEver));
  const results = [0, 4, 8].map((row) => table[row + writeColumn.result]);
  assert.deepEqual(results, [4, -9, 2]);
  assert.equal(readFileSync(path, 'utf8'), 'abcdef');
  closeSync(fd);
});

test('the caller stops waiting for a slow write, and is notified when it completes', { skip }, async (t) => {
  const path = join(tempDirFor(t), 'file');
  const fd = openSync(path, 'w+');
  const bytes = new Uint8Array(16 << 20).fill(7);
  const table = Float64Array.of(fd, 0, 1, 0);
  // A caller that was preempted at the wrong moment finds everything done, and may write again.
  const writeOnAndOn = (): void => {
    for (;;) writer!.write(table, 1, [bytes], 0);
  };
  assert.throws(writeOnAndOn, TypeError);
  await new Promise<void>((resolve) => writer!.finish(resolve));
  assert.equal(table[writeColumn.result], bytes.length);
  assert.equal(Buffer.compare(bytes, readFileSync(path)), 0);
  assert.ok(writer!.write(table, 1, [bytes], forEver), 'and it writes again');
  closeSync(fd);
});

for (const [how, write] of [
  ['native', nativeWriteNow],
  ['by Node', writeByNode],
] as const) {
  test(`synchronous writes, ${how}, put every byte at the right position`, { skip: write === null }, (t) => {
    const directory = tempDirFor(t);
    for (const [name, sizes] of Object.entries({
      one: [100],
      // More buffers and more bytes than one system call accepts.
      many: Array.from({ length: 5000 }, (_, index) => index % 97),
      large: [3_000_000, 1, 0, 2_000_000],
      none: [],
    })) {
      const buffers = sizes.map((bytes, index) => new Uint8Array(bytes).fill(index + 1));
      const path = join(directory, name);
      const fd = openSync(path, 'w+');
      const bytes = sizes.reduce((sum, size) => sum + size, 0);
      assert.equal(write!(fd, 7, buffers, 1 << 20), bytes);
      closeSync(fd);
      const expected = Buffer.concat(bytes === 0 ? [] : [new Uint8Array(7), ...buffers]);
      assert.ok(readFileSync(path).equals(expected), name);
    }
  });
}

test('a failed synchronous write returns its errno', { skip: nativeWriteNow === null }, () => {
  const fd = openSync('/dev/null', 'r');
  assert.equal(nativeWriteNow!(fd, 0, [new Uint8Array(1)], 1 << 20), -constants.errno.EBADF);
  closeSync(fd);
  assert.throws(() => nativeWriteNow!(1, 0, [1 as unknown as Uint8Array], 1), TypeError);
});

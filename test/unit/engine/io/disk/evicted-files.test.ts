/** A thread has more logs than file descriptors, so a write has to reopen its file and close another. */

import assert from 'node:assert/strict';
import fs, { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { RealDiskOptions } from '#engine/io/disk/real-disk.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { DiskCalls } from '../../../../support/worlds/disk-calls.ts';
import { quickDirectory } from '../../../../support/worlds/quick-directory.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';

/** Two files that each hold the byte 1, and share one descriptor. The first file has been evicted. */
async function twoFiles(t: TestContext, options: Partial<RealDiskOptions> = {}) {
  const root = tempDirFor(t);
  const calls = new DiskCalls(realDisk(root, { policy: quickDirectory(), maxOpen: 1, ...options }));
  const files = [calls.disk.file('a'), calls.disk.file('b')] as const;
  for (const file of files) await calls.write(file, 0, Uint8Array.of(1));
  return { calls, files, bytesOf: (name: string) => [...readFileSync(join(root, name))] };
}

for (const [subject, isOneOfMany, pooledCalls] of [
  ['a fast directory reopens and closes files without the pool', false, 0],
  ['one of several directories reopens and closes files in the pool', true, 4],
] as const) {
  test(subject, async (t) => {
    const { calls, files, bytesOf } = await twoFiles(t, { isOneOfMany });
    const [open, close] = [t.mock.method(fs, 'open'), t.mock.method(fs, 'close')];
    for (const position of [1, 2]) {
      for (const file of files) await calls.write(file, position, Uint8Array.of(position + 1));
    }
    assert.deepEqual([open.mock.callCount(), close.mock.callCount()], [pooledCalls, pooledCalls]);
    for (const name of ['a', 'b']) assert.deepEqual(bytesOf(name), [1, 2, 3]);
  });
}

test('a write to an evicted file follows a concurrent rename', async (t) => {
  const { calls, files, bytesOf } = await twoFiles(t);
  const openSync = t.mock.method(fs, 'openSync');
  await Promise.all([calls.rename('a', 'c'), calls.write(files[0], 1, Uint8Array.of(2))]);
  assert.equal(openSync.mock.callCount(), 0);
  assert.deepEqual(bytesOf('c'), [1, 2]);
});

test('a write to an evicted file shares the open of a concurrent read', async (t) => {
  const { calls, files, bytesOf } = await twoFiles(t);
  const openSync = t.mock.method(fs, 'openSync');
  await Promise.all([calls.read(files[0], 0, 1), calls.write(files[0], 1, Uint8Array.of(2))]);
  assert.equal(openSync.mock.callCount(), 0);
  assert.deepEqual(bytesOf('a'), [1, 2]);
});

test('a file that cannot be reopened fails the write with the cause', async (t) => {
  const { calls, files } = await twoFiles(t);
  await calls.remove('a');
  await calls.makeDirectory('a');
  await assert.rejects(calls.write(files[0], 1, Uint8Array.of(2)), { code: 'EISDIR' });
});

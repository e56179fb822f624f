import assert from 'node:assert/strict';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock } from '#engine/io/clock.ts';
import { xfsMagic } from '#engine/io/disk/preallocated-bytes.ts';
import { spaceIn, volumeSpace } from '#engine/io/disk/volume-space.ts';

type Space = Parameters<Parameters<typeof volumeSpace>[1]>[0];

function spaceOf(path: string): Promise<Space> {
  return new Promise((resolve) => volumeSpace(path, resolve));
}

function usableFor(path: string, wantedBytes: number, isAllOrNothing: boolean): Promise<number | undefined> {
  return new Promise((resolve) =>
    volumeSpace(path, (space) => resolve(space?.usableBytes), wantedBytes, isAllOrNothing),
  );
}

test("a volume's usable space does not exceed its size", async () => {
  const space = await spaceOf(tmpdir());
  assert.ok(space !== undefined);
  assert.ok(space.totalBytes > 0 && space.usableBytes >= 0 && space.usableBytes <= space.totalBytes);
});

test('blocks are counted in the fragment size, and inodes only if the file system limits them', () => {
  const found = { type: 0, bsize: 1 << 20, frsize: 4096, blocks: 10, bfree: 3, bavail: 2, files: 9, ffree: 0 };
  assert.deepEqual(spaceIn(found), { totalBytes: 40_960, usableBytes: 8192, inodes: { total: 9, free: 0 } });
  for (const counts of [{ files: 0 }, { ffree: 2 ** 64 }])
    assert.equal(spaceIn({ ...found, ...counts }).inodes, undefined);
});

test('a missing path has no volume size', async () => {
  assert.equal(await spaceOf(join(tmpdir(), 'millrace-no-such-directory')), undefined);
});

/** An XFS volume with 100 free bytes and one segment, for which 512 more are preallocated. */
function xfsVolume(t: TestContext) {
  const volume = { path: `/${t.name}`, freeBytes: 100, blocks: 1, searchCount: 0, onSearch() {} };
  t.mock.method(fs, 'statfs', async () => ({ type: xfsMagic, bsize: 1, blocks: 9999, bavail: volume.freeBytes }));
  t.mock.method(fs, 'stat', async () => ({ blocks: volume.blocks, size: 0, blksize: 0 }));
  t.mock.method(fs, 'readdir', async (path: string) => {
    if (path !== volume.path) return ['0.log'];
    volume.searchCount++;
    volume.onSearch();
    return [{ name: 't-0', isDirectory: () => true }];
  });
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  return volume;
}

test('a failed search for preallocated blocks leaves the reported free space, and its error', async (t) => {
  const volume = xfsVolume(t);
  const error = Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  volume.onSearch = () => {
    throw error;
  };
  const space = await new Promise((resolve) => volumeSpace(volume.path, resolve, 1000));
  assert.deepEqual(space, { totalBytes: 9999, usableBytes: 100, searchError: error });
});

test('copies that do not fit share one search, and the next waits in proportion to its duration', async (t) => {
  const volume = xfsVolume(t);
  let nowMs = 0;
  t.mock.method(systemClock, 'monotonicMs', () => nowMs);
  volume.onSearch = () => void (nowMs += 15_000);
  const usable = () => usableFor(volume.path, 1000, true);
  assert.deepEqual([await Promise.all([usable(), usable()]), volume.searchCount], [[612, 612], 1]);
  nowMs += 299_000;
  assert.deepEqual([await usable(), volume.searchCount], [100, 1]);
  nowMs += 1000;
  assert.deepEqual([await usable(), volume.searchCount], [612, 2]);
  assert.equal(await usableFor(volume.path, 1000, false), 612, 'the monitor needs the amount, however small');
});

test('blocks that an earlier search has found are never counted as free', async (t) => {
  const volume = xfsVolume(t);
  let nowMs = 0;
  t.mock.method(systemClock, 'monotonicMs', () => nowMs++);
  assert.equal(await usableFor(volume.path, 1000, true), 612);
  // XFS takes the blocks back.
  Object.assign(volume, { freeBytes: 612, blocks: 0 });
  assert.deepEqual([await usableFor(volume.path, 1000, true), volume.searchCount], [612, 2]);
});

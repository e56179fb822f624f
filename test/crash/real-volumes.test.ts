/** What only a real file system does: it remembers failed writes, and preallocates space. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, readFileSync, statfsSync, truncateSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { DirectoryHealth } from '#engine/base/directory-health.ts';
import { DirectoryMonitor } from '#engine/coordinator/directory-monitor.ts';
import { systemClock } from '#engine/io/clock.ts';
import { spaceIn, volumeSpace } from '#engine/io/disk/volume-space.ts';
import { durableNames } from '#native/durable-names.ts';
import { findProgram } from '../support/nodes/find-program.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { skipForDevice, skipForWant } from '../support/nodes/skip.ts';
import { mountSmall, resize, unmount } from '../support/nodes/small-file-system.ts';
import { makeTempDir } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';
import { DiskCalls } from '../support/worlds/disk-calls.ts';
import { MemoryLogger } from '../support/worlds/memory-logger.ts';
import { realDisk } from '../support/worlds/real-disk.ts';

const mib = 1 << 20;
const imageBytes = 400 * mib;

async function run(program: string, ...args: string[]): Promise<void> {
  const { code, stderr } = await runCommand(program, args);
  assert.equal(code, 0, stderr);
}

/** Mounts a thinly provisioned volume, whose blocks are in `store`. Returns null if it has skipped the test. */
async function mountVolume(t: TestContext, mkfs: string, ...options: string[]) {
  if (process.platform !== 'linux' || findProgram(mkfs) === null) return skipForWant(t, `${mkfs} on Linux`) || null;
  const [store, root] = [makeTempDir('millrace-store-'), makeTempDir('millrace-volume-')];
  if (!(await mountSmall(store, 2 * imageBytes))) return skipForDevice(t, 'a mount of tmpfs') || null;
  t.after(() => unmount(root).then(() => unmount(store)));
  const image = join(store, 'image');
  writeFileSync(image, '');
  truncateSync(image, imageBytes);
  await run(mkfs, '-q', ...options, image);
  await run('fallocate', '-l', String(imageBytes), image);
  const { code, stderr } = await runCommand('mount', ['-o', 'loop', image, root]);
  return code === 0 ? { store, root } : skipForDevice(t, `a loop device (${stderr.trim()})`) || null;
}

test('an old failure of another file does not fail the operations that share a flush', async (t) => {
  const volume = await mountVolume(t, 'mkfs.ext4', '-b', '4096', '-E', 'lazy_itable_init=0');
  if (volume === null) return;
  const { store, root } = volume;
  await using other = await open(join(root, 'other'), 'w');
  await other.sync();
  // The free blocks lose their store, while the journal and the tables of the file system keep theirs.
  await run('fstrim', root);
  const { totalBytes, usableBytes } = spaceIn(statfsSync(store));
  await resize(store, totalBytes - usableBytes);
  await other.write(Buffer.alloc(mib, 1));
  await assert.rejects(other.datasync());
  await resize(store, 2 * imageBytes);

  const calls = new DiskCalls(realDisk(root, { dirtyBytes: () => 0 }));
  const batches = t.mock.method(durableNames!, 'runBatch').mock;
  const names = Array.from({ length: 100 }, (_, index) => `file-${index}`);
  await Promise.all(names.map((name) => calls.replaceFile(name, Buffer.from(name))));
  assert.notEqual(await batches.calls[0].result, 0, 'syncfs has reported the old failure');
  assert.ok(calls.disk.isOnline());
  for (const name of names) assert.equal(readFileSync(join(root, name), 'utf8'), name);
});

test('the space that XFS preallocates for growing segments does not make a directory full', async (t) => {
  const volume = await mountVolume(t, 'mkfs.xfs');
  if (volume === null) return;
  const { root } = volume;
  const freeBytes = () => spaceIn(statfsSync(root)).usableBytes;
  const recordBytes = 8 * 9 * mib;
  const leftBytes = freeBytes() - recordBytes;
  for (let partition = 0; partition < 8; partition++) {
    mkdirSync(join(root, `t-${partition}`));
    const segment = await open(join(root, `t-${partition}/00000000000000000000.log`), 'a');
    t.after(() => segment.close());
    for (let count = 0; count < 9; count++) appendFileSync(segment.fd, Buffer.alloc(mib));
  }
  const reserveBytes = leftBytes - 16 * mib;
  assert.ok(freeBytes() < reserveBytes, 'XFS has preallocated more than is left above the reserve');

  const health = new DirectoryHealth(new Int32Array(DirectoryHealth.wordsFor(1)));
  const services = { clock: systemClock, logger: new MemoryLogger(), measure: volumeSpace.bind(null, root) };
  const monitor = new DirectoryMonitor({ ...services, path: root, health, reserveBytes, timeoutMs: 0, changed() {} });
  t.after(() => monitor.close());
  monitor.start();
  await until(() => health.reserveBytes > 0, 'the space is measured');
  assert.deepEqual([health.isFull, health.fits(8 * mib, 0), health.fits(17 * mib, 0)], [false, true, false]);
});

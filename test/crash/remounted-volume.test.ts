/** The running marker vouches for the page cache, which a file system loses when it is unmounted. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Disk } from '#engine/base/disk.ts';
import type { NodeDirectory } from '#engine/coordinator/log-directories.ts';
import { epochOfKilledProcess, markRunning } from '#engine/coordinator/running-marker.ts';
import { mountIdentityOf } from '#engine/io/disk/mount-identity.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { skipForDevice } from '../support/nodes/skip.ts';
import { mountSmall, unmount } from '../support/nodes/small-file-system.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { realDisk } from '../support/worlds/real-disk.ts';
import { Ext4Image } from './journal/ext4-image.ts';

const directoryAt = (path: string) => ({ path, disk: realDisk(path) as Disk }) as NodeDirectory;

test("a killed process's epoch is valid in a restarted container, but not after its volume was mounted again", async (t) => {
  const image = await Ext4Image.mount(t);
  if (image === null) return;
  const path = join(image.mountPoint, 'data');
  mkdirSync(path);
  writeFileSync(join(path, 'meta.properties'), 'version=1\n');
  await markRunning(directoryAt(path), 41);
  assert.equal(await epochOfKilledProcess(directoryAt(path)), 41);

  const inContainer = tempDirFor(t);
  assert.equal((await runCommand('mount', ['--bind', path, inContainer])).code, 0);
  const epoch = await epochOfKilledProcess(directoryAt(inContainer)).finally(() => unmount(inContainer));
  assert.equal(epoch, 41);

  await image.mountAgain();
  assert.equal(await epochOfKilledProcess(directoryAt(path)), -1);
});

test('a file system that sysfs does not list never has the same identity after it was mounted again', async (t) => {
  const path = tempDirFor(t);
  const identities: (string | undefined)[] = [];
  while (identities.length < 2) {
    if (!(await mountSmall(path, 1 << 20))) return void skipForDevice(t, 'a mount of tmpfs');
    const [identity, again] = [mountIdentityOf(path), mountIdentityOf(path)];
    await unmount(path);
    assert.equal(identity, again);
    identities.push(identity);
  }
  if (identities[0] === undefined) skipForDevice(t, 'the unique mount IDs of Linux 6.8');
  else assert.notEqual(identities[0], identities[1]);
});

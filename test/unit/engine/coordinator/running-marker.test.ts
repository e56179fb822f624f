import assert from 'node:assert/strict';
import fs, { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openDirectories, readCleanShutdown } from '#engine/coordinator/log-directories.ts';
import { markRunning, removeRunningMarker, runningMarkerName } from '#engine/coordinator/running-marker.ts';
import { systemClock } from '#engine/io/clock.ts';
import { mountIdentityOf } from '#engine/io/disk/mount-identity.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { directoryReader } from '#native/read-directory.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

async function epochIn(path: string, changed?: () => void): Promise<number> {
  const config = parseBrokerConfig(new Map([...builtInProperties(), ['log.dirs', path]]));
  const { directories, locks } = await openDirectories(config, systemClock, new MemoryLogger());
  const [directory] = directories;
  if (changed !== undefined) {
    await markRunning(directory!, 41);
    changed();
  }
  await readCleanShutdown(directory!);
  await Promise.all(locks.map((lock) => lock.release()));
  assert.equal(directory!.isClean, false);
  return directory!.previousBrokerEpoch;
}

test('the epoch left by a killed process is valid, except after a reboot or in a copied directory', {
  skip: !existsSync('/proc/sys/kernel/random/boot_id') || mountIdentityOf(tmpdir()) === undefined,
}, async (t) => {
  const path = tempDirFor(t);
  const marker = join(path, runningMarkerName);
  writeFileSync(join(path, 'meta.properties'), 'version=1\n');
  assert.equal(await epochIn(path), -1);
  assert.equal(await epochIn(path, () => {}), 41);
  assert.equal(await epochIn(path), 41);

  const copy = join(tempDirFor(t), 'copy');
  cpSync(path, copy, { recursive: true });
  assert.equal(await epochIn(copy), -1);

  const text = readFileSync(marker, 'utf8');
  writeFileSync(marker, text.replace(/"place":"[^/]+/, '"place":"another-boot'));
  assert.equal(await epochIn(path), -1);
  for (const damaged of ['', '{', 'null', '[]', '{"version":1}', text.replace('41', '"41"')]) {
    writeFileSync(marker, damaged);
    assert.equal(await epochIn(path), -1, damaged);
  }
});

test('the epoch left by a killed process is not valid if the system cannot identify the mount', async (t) => {
  const path = tempDirFor(t);
  writeFileSync(join(path, 'meta.properties'), 'version=1\n');
  const { realpathSync } = fs;
  t.mock.method(fs, 'realpathSync', (link: string) => (link.startsWith('/sys/') ? 'unlisted' : realpathSync(link)));
  if (directoryReader !== null) t.mock.method(directoryReader, 'uniqueMountId', () => -1);
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  assert.equal(await epochIn(path, () => {}), -1);
});

test('the running marker of a failed directory is removed without errors', async (t) => {
  const path = tempDirFor(t);
  const marker = join(path, runningMarkerName);
  writeFileSync(marker, 'x');
  const logger = new MemoryLogger();
  const directory = { path } as Parameters<typeof removeRunningMarker>[0];
  removeRunningMarker(directory, logger);
  assert.equal(existsSync(marker), false);
  removeRunningMarker(directory, logger);
  renameSync(path, `${path}-gone`);
  removeRunningMarker(directory, logger);
  rmSync(`${path}-gone`, { recursive: true });
  assert.deepEqual(logger.lines, []);
});

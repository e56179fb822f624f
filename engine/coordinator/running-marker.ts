/**
 * Killing a process loses no completed writes, because the kernel still flushes them. A system crash can, and so can a
 * volume that fails and is mounted again. Each log directory therefore has a marker with the running broker's epoch, the
 * boot ID and the identity of the mount. A broker that finds a marker from the current boot and mount registers as after
 * a clean shutdown (KIP-966): it may lead immediately, and none of its partitions changes. Its logs are still recovered.
 */

import { readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from '../base/logger.ts';
import { promised } from '../base/promised.ts';
import { mountIdentityOf } from '../io/disk/mount-identity.ts';
import { readIfUsable } from '../log/files/disk-promises.ts';
import { metaPropertiesFileName } from '../quorum/meta-properties.ts';
import { failDirectory, type NodeDirectory } from './log-directories.ts';

export const runningMarkerName = '.millrace_running';
const markerMaxBytes = 1024;
/** Linux generates a new ID at each boot. Other systems have none, so a kill counts as an unclean shutdown there. */
const bootIdPath = '/proc/sys/kernel/random/boot_id';

function markerText(brokerEpoch: number, place: string): string {
  return `${JSON.stringify({ version: 0, brokerEpoch, place })}\n`;
}

/** To be called before anything is acknowledged under the epoch. */
export async function markRunning({ disk, path }: NodeDirectory, brokerEpoch: number): Promise<void> {
  const place = fingerprintOf(path);
  if (place === undefined || !disk.isOnline()) return;
  const bytes = new TextEncoder().encode(markerText(brokerEpoch, place));
  await promised<void>((done) => disk.replaceFile(runningMarkerName, bytes, done)).catch((error: unknown) =>
    failDirectory(disk, error),
  );
}

/** The previous process's broker epoch if it was killed and its writes are intact, otherwise -1. Throws DiskError. */
export async function epochOfKilledProcess({ disk, path }: NodeDirectory): Promise<number> {
  const place = fingerprintOf(path);
  if (place === undefined) return -1;
  const bytes = await readIfUsable(disk, runningMarkerName, markerMaxBytes);
  const text = bytes === null ? '' : new TextDecoder().decode(bytes);
  const brokerEpoch = Number(/"brokerEpoch":(\d+)/.exec(text)?.[1] ?? -1);
  return text === markerText(brokerEpoch, place) ? brokerEpoch : -1;
}

/**
 * Removes the marker at shutdown, or after a failed write, when other writes may be lost too. It bypasses the Disk,
 * which then rejects all operations.
 */
export function removeRunningMarker({ path }: NodeDirectory, logger: Logger): void {
  try {
    rmSync(join(path, runningMarkerName), { force: true });
  } catch (error) {
    // The path is not a directory.
    if ((error as NodeJS.ErrnoException).code === 'ENOTDIR') return;
    logger.warn({ err: error, directory: path }, `${runningMarkerName} could not be removed; remove it by hand`);
  }
}

/**
 * Combines the boot ID and the mount with the file identity of meta.properties, which differs in a copied or restored
 * directory. Undefined if the system does not provide them.
 */
function fingerprintOf(path: string): string | undefined {
  try {
    const { dev, ino, birthtimeMs } = statSync(join(path, metaPropertiesFileName));
    const mount = mountIdentityOf(path);
    if (mount === undefined) return undefined;
    return [readFileSync(bootIdPath, 'latin1').trim(), mount, dev, ino, Math.trunc(birthtimeMs)].join('/');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== undefined) return undefined;
    throw error;
  }
}

/**
 * A process that is killed loses nothing that it wrote: the system has it, and still writes it to the disk. Only a crash
 * of the system itself does harm. So each log directory has a marker with the running process's broker epoch and the
 * system's boot. A broker that finds its last process's marker of the same boot registers as after a clean stop (KIP-966):
 * it may lead at once, and none of its partitions changes. Its logs are recovered all the same.
 */
import { readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DiskError } from '../base/disk.ts';
import type { Logger } from '../base/logger.ts';
import { promised } from '../base/promised.ts';
import { metaPropertiesFileName } from '../quorum/meta-properties.ts';
import { failDirectory, type NodeDirectory } from './log-directories.ts';

export const runningMarkerName = '.millrace_running';
const markerMaxBytes = 1024;
/** Linux makes a new one at each boot. Other systems have none, and there a killed process counts as unclean. */
const bootIdPath = '/proc/sys/kernel/random/boot_id';

interface Marker {
  readonly version: 0;
  readonly brokerEpoch: number;
  readonly place: string;
}

/** To be called before anything is acknowledged under the epoch. */
export async function markRunning({ disk, path }: NodeDirectory, brokerEpoch: number): Promise<void> {
  const place = placeOf(path);
  if (place === undefined || !disk.isOnline()) return;
  const marker: Marker = { version: 0, brokerEpoch, place };
  const bytes = new TextEncoder().encode(`${JSON.stringify(marker)}\n`);
  await promised<void>((done) => disk.replaceFile(runningMarkerName, bytes, done)).catch((error: unknown) =>
    failDirectory(disk, error),
  );
}

/** The epoch of the directory's last process if it was killed on a system that still runs, else -1. Throws DiskError. */
export async function epochOfKilledProcess({ disk, path }: NodeDirectory): Promise<number> {
  const place = placeOf(path);
  if (place === undefined) return -1;
  try {
    const bytes = await promised<Uint8Array>((done) => disk.readFile(runningMarkerName, markerMaxBytes, done));
    const marker = markerOf(new TextDecoder().decode(bytes));
    return marker?.place === place ? marker.brokerEpoch : -1;
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return -1;
    throw error;
  }
}

/** The process stops, or a write failed: the system may have lost others as well, and the Disk takes no more orders. */
export function forgetRunning({ path }: NodeDirectory, logger: Logger): void {
  try {
    rmSync(join(path, runningMarkerName), { force: true });
  } catch (error) {
    // Something else is in the directory's place.
    if ((error as NodeJS.ErrnoException).code === 'ENOTDIR') return;
    logger.warn({ err: error, directory: path }, `${runningMarkerName} could not be removed; remove it by hand`);
  }
}

function markerOf(text: string): Marker | undefined {
  try {
    const { version, brokerEpoch, place } = (JSON.parse(text) ?? {}) as Partial<Marker>;
    const isMarker = version === 0 && Number.isSafeInteger(brokerEpoch) && typeof place === 'string';
    return isMarker ? { version, brokerEpoch: brokerEpoch!, place } : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/**
 * The system's boot, and which file meta.properties is: in a copy of the directory, or one restored from a backup, it is
 * another. Undefined: this system does not tell.
 */
function placeOf(path: string): string | undefined {
  try {
    const { dev, ino, birthtimeMs } = statSync(join(path, metaPropertiesFileName));
    return [readFileSync(bootIdPath, 'latin1').trim(), dev, ino, Math.trunc(birthtimeMs)].join('/');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== undefined) return undefined;
    throw error;
  }
}

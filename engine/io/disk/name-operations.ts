import type { Stats } from 'node:fs';
import fs from 'node:fs/promises';
import { constants } from 'node:os';
import { getSystemErrorMessage, getSystemErrorName } from 'node:util';
import { directoryReader, readEntries } from '#native/read-directory.ts';
import { assert } from '../../base/assert.ts';
import { type DirectoryEntry, DiskError, type ReadEntry } from '../../base/disk.ts';
import { diskLimits } from '../../base/io-limits.ts';
import { errnoOf } from './errors.ts';

// Namespace operations that need not be durable. Each throws Node's errors.

/** Asserts that a path is relative and stays inside the log directory. */
export function checked(path: string): string {
  assert(!path.startsWith('/') && !path.includes('\0') && !path.split('/').includes('..'), `path ${path} is relative`);
  return path.endsWith('/') ? path.slice(0, -1) : path;
}

export async function size(path: string): Promise<number> {
  return (await statOf(path))?.size ?? -1;
}

export async function modifiedMs(path: string): Promise<number> {
  return Math.floor((await statOf(path))?.mtimeMs ?? -1);
}

async function statOf(path: string): Promise<Stats | null> {
  try {
    return await fs.stat(path);
  } catch (error) {
    if (isAbsent(error)) return null;
    throw error;
  }
}

export async function list(path: string): Promise<readonly DirectoryEntry[]> {
  const entries: DirectoryEntry[] = [];
  for (const entry of await fs.readdir(path, { withFileTypes: true })) {
    const isDirectory = entry.isSymbolicLink()
      ? await resolvesToDirectory(`${path}/${entry.name}`)
      : entry.isDirectory();
    entries.push({ name: entry.name, isDirectory });
  }
  return entries.sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
}

const { ENOENT } = constants.errno;

/** Null if this system has no such operation. */
export const readDirectory =
  directoryReader === null
    ? null
    : async (path: string): Promise<readonly ReadEntry[]> => {
        const response = await directoryReader!.readDirectory(
          path,
          diskLimits.preloadedFileBytes,
          diskLimits.preloadedBytes,
        );
        if (typeof response !== 'number') return readEntries(response);
        // This case is common, since new partitions have no directory, and building an error costs more than the
        // operation.
        if (response === ENOENT) throw new DiskError('ENOENT', 'readDirectory', path);
        const code = getSystemErrorName(-response);
        throw Object.assign(new Error(`${code}: ${getSystemErrorMessage(-response)}, readdir '${path}'`), { code });
      };

/** See `statFiles` in read-directory.ts. The result is empty after an error. Null if this system has no such operation. */
export const statFiles =
  directoryReader &&
  (async (paths: readonly string[]): Promise<Float64Array> => {
    const response = await directoryReader!.statFiles(Buffer.from(`${paths.join('\0')}\0`));
    return typeof response === 'number' ? new Float64Array(0) : new Float64Array(response);
  });

export async function readFile(path: string, maxBytes: number): Promise<Uint8Array> {
  const handle = await fs.open(path, 'r');
  try {
    const { size: sizeBytes } = await handle.stat();
    if (sizeBytes > maxBytes) throw new DiskError('EFBIG', 'readFile', path, `${sizeBytes} bytes, at most ${maxBytes}`);
    const bytes = Buffer.allocUnsafeSlow(sizeBytes);
    let length = 0;
    while (length < sizeBytes) {
      const { bytesRead } = await handle.read(bytes, length, sizeBytes - length, length);
      if (bytesRead === 0) break;
      length += bytesRead;
    }
    return bytes.subarray(0, length);
  } finally {
    await handle.close();
  }
}

export async function remove(path: string): Promise<void> {
  await fs.unlink(path).catch(unlessAbsent);
}

async function resolvesToDirectory(path: string): Promise<boolean> {
  try {
    return (await fs.stat(path)).isDirectory();
  } catch (error) {
    if (isAbsent(error)) return false;
    throw error;
  }
}

function isAbsent(error: unknown): boolean {
  return errnoOf(error) === 'ENOENT';
}

export function unlessAbsent(error: unknown): void {
  if (!isAbsent(error)) throw error;
}

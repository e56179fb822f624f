import fs from 'node:fs/promises';
import { dirname } from 'node:path';
import { getSystemErrorMessage, getSystemErrorName } from 'node:util';
import { type BatchStep, type DurableNames, durableNames, packFiles } from '#native/durable-names.ts';
import type { SmallWrite } from '../../base/disk.ts';
import { dataDirectoryMode, dataFileMode } from '../../base/file-modes.ts';
import { remove, unlessAbsent } from './name-operations.ts';

/** Namespace operations that are durable on completion. They throw Node's errors, or SyncFailure if an fsync fails. */
export interface DurableOperations {
  /** Creates missing parents too. */
  makeDirectory(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
  syncFile(path: string): Promise<void>;
  removeDirectory(path: string): Promise<void>;
  /** With `syncsDirectory` false the new name is durable after the next sync of its directory. */
  replaceFile(path: string, bytes: Uint8Array, syncsDirectory: boolean): Promise<void>;
}

export class SyncFailure extends Error {
  override readonly name = 'SyncFailure';

  constructor(path: string, cause: unknown) {
    super(`fsync of ${path} failed: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
  }
}

/** Windows cannot fsync a directory, so durability relies on the NTFS metadata journal. */
const canSyncDirectories = process.platform !== 'win32';

/** Makes one system call at a time, each as a task of libuv's pool. */
export const callByCall: DurableOperations = {
  async makeDirectory(path) {
    // An existing directory may have been created by a process that was killed before it made the name durable.
    const first = (await fs.mkdir(path, { recursive: true, mode: dataDirectoryMode })) ?? path;
    // Every new name is in the parent of `first` or below it, on the way to `path`.
    for (let parent = dirname(path); parent.length >= dirname(first).length; parent = dirname(parent)) {
      await this.syncDirectory(parent);
      if (parent === dirname(parent)) return;
    }
  },

  async syncDirectory(path) {
    if (canSyncDirectories) await openAndSync(path, 'r');
  },

  /** Windows can only sync a file that is open for writing. */
  syncFile: (path) => openAndSync(path, 'r+'),

  /** Removes one file at a time, because fs.rm would flood the pool with a task per file. */
  async removeDirectory(path) {
    let entries: Awaited<ReturnType<typeof readEntries>>;
    try {
      entries = await readEntries(path);
    } catch (error) {
      unlessAbsent(error);
      return;
    }
    for (const entry of entries) {
      if (entry.isDirectory()) await this.removeDirectory(`${path}/${entry.name}`);
      else await remove(`${path}/${entry.name}`);
    }
    await fs.rmdir(path).catch(unlessAbsent);
  },

  async replaceFile(path, bytes, syncsDirectory) {
    const temporary = `${path}.tmp`;
    const handle = await fs.open(temporary, 'w', dataFileMode);
    try {
      await handle.writeFile(bytes);
      await handle.sync().catch((error: unknown) => {
        throw new SyncFailure(temporary, error);
      });
    } finally {
      await handle.close();
    }
    await fs.rename(temporary, path);
    if (syncsDirectory) await this.syncDirectory(dirname(path));
  },
};

async function openAndSync(path: string, flags: 'r' | 'r+'): Promise<void> {
  const handle = await fs.open(path, flags);
  try {
    await handle.sync();
  } catch (error) {
    throw new SyncFailure(path, error);
  } finally {
    await handle.close();
  }
}

/** Runs each operation as a single pool task. */
function nativeOperations(native: DurableNames): DurableOperations {
  return {
    makeDirectory: async (path) => check(await native.makeDirectory(path), 'mkdir', path),
    syncDirectory: async (path) => check(await native.syncDirectory(path), 'open', path),
    syncFile: async (path) => check(await native.syncFile(path), 'open', path),
    removeDirectory: async (path) => check(await native.removeDirectory(path), 'rmdir', path),
    replaceFile: async (path, bytes, syncsDirectory) =>
      check(await native.replaceFile(path, bytes, syncsDirectory), 'open', path),
  };
}

/** Removes files of a directory as one task of libuv's pool; null if this system has no such operation. */
export const removeFiles =
  durableNames &&
  (async (directory: string, names: readonly string[]): Promise<void> =>
    check(await durableNames!.removeFiles(directory, Buffer.from(`${names.join('\0')}\0`)), 'unlink', directory));

/** Writes small files of a directory as one task of libuv's pool; null if this system has no such operation. */
export const writeFiles =
  durableNames === null
    ? null
    : async (path: string, writes: readonly SmallWrite[], syncsDirectory = true): Promise<void> =>
        check(await durableNames!.writeFiles(path, packFiles(writes), syncsDirectory), 'open', path);

/**
 * Runs steps that share their flushes; null if this system has no such operation. Resolves with false if a step or
 * `syncfs` has failed, and throws SyncFailure if one of the steps' own files was not written.
 */
export const runBatch =
  durableNames &&
  (async (root: string, steps: readonly BatchStep[], flushes = true): Promise<boolean> => {
    const outcome = await durableNames!.runBatch(root, packFiles(steps), flushes);
    if (outcome < 0) check(outcome, 'fsync', root);
    return outcome === 0;
  });

/** Throws the error for an outcome other than 0. */
function check(outcome: number, operation: string, path: string): void {
  if (outcome === 0) return;
  const errno = -Math.abs(outcome);
  const code = getSystemErrorName(errno);
  const error = Object.assign(new Error(`${code}: ${getSystemErrorMessage(errno)}, ${operation} '${path}'`), { code });
  throw outcome < 0 ? new SyncFailure(path, error) : error;
}

export const durableOperations = durableNames === null ? callByCall : nativeOperations(durableNames);

/** Makes a rename durable. */
export async function syncRename(from: string, to: string): Promise<void> {
  await durableOperations.syncDirectory(dirname(to));
  if (dirname(from) !== dirname(to)) await durableOperations.syncDirectory(dirname(from));
}

function readEntries(path: string) {
  return fs.readdir(path, { withFileTypes: true });
}

/** Resolves with 0 or an errno. Null without the addon, because Node has no posix_fadvise. */
export const evictFiles = durableNames?.evictFiles ?? null;

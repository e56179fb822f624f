import { accessSync, constants, rmSync, statfsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const sharedMemory = '/dev/shm';
/** Containers often have only 64 MB of shared memory, which a test could fill. */
const minFreeBytes = 512 * 1024 * 1024;
const removal = { recursive: true, force: true, maxRetries: 20, retryDelay: 5 } as const;

/** Data directories that have no running node to remove them when this process exits. */
const unguarded = new Set<string>();
let isWatching = false;

/** A new path for a test's data, in shared memory if there is room. */
export function newHome(): string {
  return join(hasRoomInMemory() ? sharedMemory : tmpdir(), `millrace-${process.pid}-${crypto.randomUUID()}`);
}

function hasRoomInMemory(): boolean {
  try {
    accessSync(sharedMemory, constants.W_OK);
    const { bavail, bsize } = statfsSync(sharedMemory);
    return bavail * bsize >= minFreeBytes;
  } catch {
    // The shared memory directory exists only on Linux.
    return false;
  }
}

export function removeHome(home: string): Promise<void> {
  unguarded.delete(home);
  return rm(home, removal);
}

/** @param isGuarded whether a running node will remove the directory when this process exits. */
export function guardHome(home: string, isGuarded: boolean): void {
  if (isGuarded) unguarded.delete(home);
  else unguarded.add(home);
  if (isWatching) return;
  isWatching = true;
  process.on('exit', () => {
    for (const each of unguarded) rmSync(each, removal);
  });
}

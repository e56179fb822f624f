import { accessSync, constants, rmSync, statfsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const sharedMemory = '/dev/shm';
/** Containers often have 64 MB there, which a test may fill. */
const minFreeBytes = 512 * 1024 * 1024;
const removal = { recursive: true, force: true, maxRetries: 20, retryDelay: 5 } as const;

/** Homes without a running node, which would remove its home when this process ends. */
const unguarded = new Set<string>();
let isWatching = false;

/** A path for the data of a test, which does not exist yet: in memory if there is room. */
export function newHome(): string {
  return join(hasRoomInMemory() ? sharedMemory : tmpdir(), `millrace-${process.pid}-${crypto.randomUUID()}`);
}

function hasRoomInMemory(): boolean {
  try {
    accessSync(sharedMemory, constants.W_OK);
    const { bavail, bsize } = statfsSync(sharedMemory);
    return bavail * bsize >= minFreeBytes;
  } catch {
    // Only Linux has it.
    return false;
  }
}

export function removeHome(home: string): Promise<void> {
  unguarded.delete(home);
  return rm(home, removal);
}

/** @param isGuarded whether a node runs that removes the home when this process is gone. */
export function guardHome(home: string, isGuarded: boolean): void {
  if (isGuarded) unguarded.delete(home);
  else unguarded.add(home);
  if (isWatching) return;
  isWatching = true;
  process.on('exit', () => {
    for (const each of unguarded) rmSync(each, removal);
  });
}

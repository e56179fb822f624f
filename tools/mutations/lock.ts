import { mkdirSync } from 'node:fs';
import { DirectoryLockError, lockDirectory } from '#engine/io/directory-lock.ts';
import { UsageError } from '../test/usage-error.ts';

/**
 * Keeps other commands out of the directory. Two of them would load each other's mutations, and store the wrong outcomes
 * for all later ones. The lock ends with its process, so an interrupted command leaves none behind.
 */
export async function lockCache(directory: string): Promise<AsyncDisposable> {
  mkdirSync(directory, { recursive: true });
  const lock = await lockDirectory(directory).catch((error: unknown) => {
    if (!(error instanceof DirectoryLockError && error.reason === 'held')) throw error;
    throw new UsageError(`Another command is using ${directory}. Wait for it, or use another checkout.`);
  });
  return { [Symbol.asyncDispose]: () => lock.release() };
}

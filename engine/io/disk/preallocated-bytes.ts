/**
 * XFS allocates blocks beyond the end of a growing file, up to the file's size again. It counts them as used for five
 * minutes after the last write, but takes them back before any write fails for lack of space.
 */
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { errnoOf } from './errors.ts';

export const xfsMagic = 0x58465342;

/** The unit of `Stats.blocks`. */
const sectorBytes = 512;

/** The bytes beyond the ends of the segments in a log directory. It uses one thread of the pool at a time. */
export async function preallocatedBytes(root: string): Promise<number> {
  let bytes = 0;
  for (const log of await readdir(root, { withFileTypes: true })) {
    // A symbolic link may lead to another volume.
    if (!log.isDirectory()) continue;
    for (const name of (await readdir(join(root, log.name)).catch(unlessInaccessible)) ?? []) {
      const found = name.endsWith('.log') ? await stat(join(root, log.name, name)).catch(unlessInaccessible) : null;
      if (found !== null) bytes += Math.max(0, found.blocks * sectorBytes - found.size - found.blksize);
    }
  }
  return bytes;
}

/** Files are deleted and renamed meanwhile, and `lost+found` belongs to root. Their blocks then count as used. */
function unlessInaccessible(error: unknown): null {
  if (['ENOENT', 'EACCES'].includes(errnoOf(error))) return null;
  throw error;
}

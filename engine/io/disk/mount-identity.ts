import { realpathSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { directoryReader } from '#native/read-directory.ts';

/** These create `/sys/fs/TYPE/DEVICE` when they mount a device, and sysfs gives each new directory a new inode number. */
const typesInSysfs = ['ext4', 'xfs'];

/**
 * A text that differs once the file system of `path` has been unmounted, and so has lost its page cache. It is unique
 * only until the next boot. Undefined if the system cannot tell, because device numbers and the mount IDs in `/proc` are
 * used again. Throws the errors of node:fs.
 */
export function mountIdentityOf(path: string): string | undefined {
  // A restarted container gets a new mount of a volume that has stayed mounted, so the mount's ID is the second choice.
  const superblock = superblockOf(statSync(path, { bigint: true }).dev);
  if (superblock !== undefined) return superblock;
  const mountId = directoryReader?.uniqueMountId(path) ?? -1;
  return mountId < 0 ? undefined : `mount-${mountId}`;
}

function superblockOf(device: bigint): string | undefined {
  // Linux stores the 12 bits of the major number between the low 8 and the high 12 bits of the minor number.
  const link = `/sys/dev/block/${(device >> 8n) & 0xfffn}:${(device & 0xffn) | ((device >> 12n) & 0xfff00n)}`;
  if (inodeOf(link) === undefined) return undefined;
  const name = basename(realpathSync(link));
  for (const type of typesInSysfs) {
    const inode = inodeOf(`/sys/fs/${type}/${name}`);
    if (inode !== undefined) return `${type}-${inode}`;
  }
  return undefined;
}

function inodeOf(path: string): bigint | undefined {
  return statSync(path, { bigint: true, throwIfNoEntry: false })?.ino;
}

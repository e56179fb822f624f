/** When `syncfs` may replace the fsyncs of single files. */
import { existsSync, readFileSync, realpathSync, statfsSync, statSync } from 'node:fs';
import { release } from 'node:os';
import { basename } from 'node:path';
import { errnoOf } from './errors.ts';
import { xfsMagic } from './preallocated-bytes.ts';

/** The magic numbers of ext4, XFS and Btrfs. On others, such as FUSE, `syncfs` may not reach the storage. */
const fileSystems = [0xef53, xfsMagic, 0x9123683e];

/** Before Linux 5.17, `syncfs` could report success after a failure. */
export function isFlushReliable(kernelRelease: string, fileSystem: number): boolean {
  const [major, minor] = kernelRelease.split('.').map((part) => Number.parseInt(part, 10));
  return (major > 5 || (major === 5 && minor >= 17)) && fileSystems.includes(fileSystem);
}

/** The bytes that wait for any disk, in the text of /proc/meminfo. Infinite if it does not say. */
export function parseDirtyBytes(meminfo: string): number {
  const bytesOf = (name: string) =>
    1024 * Number(new RegExp(`^${name}: +(\\d+) kB`, 'm').exec(meminfo)?.[1] ?? Number.POSITIVE_INFINITY);
  return bytesOf('Dirty') + bytesOf('Writeback');
}

/**
 * Only ext4 says how much one file system has to write: the blocks that appends have not allocated yet. Returns the file
 * with that number, or null if there is none.
 */
export function delayedBlocksFileOf(device: bigint, sys = '/sys'): string | null {
  const major = ((device >> 8n) & 0xfffn) | ((device >> 32n) & 0xfffff000n);
  const minor = (device & 0xffn) | ((device >> 12n) & 0xffffff00n);
  const link = `${sys}/dev/block/${major}:${minor}`;
  const file = existsSync(link) ? `${sys}/fs/ext4/${basename(realpathSync(link))}/delayed_allocation_blocks` : null;
  return file !== null && existsSync(file) ? file : null;
}

function measureOf(root: string): () => number {
  const { type, bsize } = statfsSync(root);
  if (process.platform !== 'linux' || !isFlushReliable(release(), type)) return () => Number.POSITIVE_INFINITY;
  const file = delayedBlocksFileOf(statSync(root, { bigint: true }).dev);
  if (file === null) return () => parseDirtyBytes(readFileSync('/proc/meminfo', 'latin1'));
  return () => bsize * Number.parseInt(readFileSync(file, 'latin1'), 10);
}

/** Returns an estimate of what a flush of the directory's file system would write. It is infinite if none may be used. */
export function dirtyBytesOf(root: string): () => number {
  let measure: (() => number) | undefined;
  return () => {
    try {
      measure ??= measureOf(root);
      return measure();
    } catch (error) {
      // The operations then run alone, and report any failure of their own.
      if (errnoOf(error) === '') throw error;
      return Number.POSITIVE_INFINITY;
    }
  };
}

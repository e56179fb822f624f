/** When `syncfs` may replace the fsyncs of single files. */
import { readFileSync, statfsSync } from 'node:fs';
import { release } from 'node:os';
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

/** Returns a measure of what a flush of the directory's file system would write. It is infinite if none may be used. */
export function dirtyBytesOf(root: string): () => number {
  let isReliable: boolean | undefined;
  return () => {
    try {
      isReliable ??= process.platform === 'linux' && isFlushReliable(release(), statfsSync(root).type);
      return isReliable ? parseDirtyBytes(readFileSync('/proc/meminfo', 'latin1')) : Number.POSITIVE_INFINITY;
    } catch (error) {
      // The operations then run alone, and report any failure of their own.
      if (errnoOf(error) === '') throw error;
      return Number.POSITIVE_INFINITY;
    }
  };
}

import type { StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { release } from 'node:os';
import type { VolumeSpace } from '../../base/disk.ts';
import { systemClock } from '../clock.ts';
import { preallocatedBytes, xfsMagic } from './preallocated-bytes.ts';

/** Empty on other systems. */
export const linuxRelease = process.platform === 'linux' ? release() : '';
/** The result of a search for preallocated blocks is remembered for this many times its duration. */
const reuseFactor = 20;
/** This thread's searches, by log directory. */
const runningSearches = new Map<string, Promise<VolumeSpace>>();
const lastSearches = new Map<string, { readonly bytes: number; readonly expiresAtMs: number }>();

/**
 * Blocks are counted in `frsize`, which older versions of Node do not report. File systems without a fixed number of
 * inodes report none, or more free ones than they have.
 */
export function spaceIn(found: Omit<StatsFs, 'frsize'> & { readonly frsize?: number }): VolumeSpace {
  const { blocks, bavail, bsize, frsize, files, ffree } = found;
  const blockBytes = frsize || bsize;
  return {
    totalBytes: blocks * blockBytes,
    usableBytes: bavail * blockBytes,
    ...(files > 0 && ffree >= 0 && ffree <= files && { inodes: { total: files, free: ffree } }),
  };
}

/**
 * The size of the volume that holds a path, and how much unprivileged processes may still write; undefined on failure.
 * If less than `wantedBytes` is free, the space that XFS has only preallocated for the logs in `path` is counted too,
 * which takes a `stat` of each segment. With `isAllOrNothing`, that is skipped if it is not expected to be enough.
 */
export function volumeSpace(
  path: string,
  onResponse: (space: VolumeSpace | undefined) => void,
  wantedBytes = 0,
  isAllOrNothing = false,
): void {
  measure(path, wantedBytes, isAllOrNothing).then(onResponse, () => onResponse(undefined));
}

async function measure(path: string, wantedBytes: number, isAllOrNothing: boolean): Promise<VolumeSpace> {
  const found = await statfs(path);
  const before = { ...spaceIn(found), system: { fileSystem: found.type, kernel: linuxRelease } };
  if (found.type !== xfsMagic || before.usableBytes >= wantedBytes) return before;
  // The blocks of an earlier search may have been written or freed since, so they never count as usable.
  const last = lastSearches.get(path);
  const isRecent = last !== undefined && systemClock.monotonicMs() < last.expiresAtMs;
  if (isAllOrNothing && isRecent && before.usableBytes + last.bytes < wantedBytes) return before;
  const running = runningSearches.get(path) ?? search(path, before).finally(() => runningSearches.delete(path));
  runningSearches.set(path, running);
  return running;
}

async function search(path: string, before: VolumeSpace): Promise<VolumeSpace> {
  const beganMs = systemClock.monotonicMs();
  // Without any measurement, the directory would lose its reserve just when it is nearly full.
  const { bytes, ...failure } = await preallocatedBytes(path).then(
    (bytes) => ({ bytes }),
    (searchError: unknown) => ({ bytes: 0, searchError }),
  );
  const nowMs = systemClock.monotonicMs();
  lastSearches.set(path, { bytes, expiresAtMs: nowMs + reuseFactor * (nowMs - beganMs) });
  // Blocks that are preallocated or freed during the search would otherwise count twice.
  const after = spaceIn(await statfs(path));
  return { ...after, ...failure, usableBytes: Math.min(before.usableBytes, after.usableBytes) + bytes };
}

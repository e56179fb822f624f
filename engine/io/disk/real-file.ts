import fs, { statfsSync } from 'node:fs';
import { canQueryPageCache, isCached } from '#native/descriptors.ts';
import { DiskError, type DiskFile } from '../../base/disk.ts';
import { diskLimits } from '../../base/io-limits.ts';
import { Roster } from '../../base/roster.ts';
import type { PinnedRegion } from './pinned-region.ts';
import { spaceIn } from './volume-space.ts';

const { freshMs, coldMs, readAheadBytes } = diskLimits.cache;

/** The state of one named file of a RealDisk. Only the classes in this folder use its fields. */
export class RealFile implements DiskFile {
  path: string;
  /** -1 while no descriptor is open. */
  fd = -1;
  /** Operations that use the descriptor now; it is not closed while there are any. */
  inFlight = 0;
  /** Submitted operations that have not completed, whether queued or running. */
  pending = 0;
  /** A write or truncation is under way. The next one waits in `waiting`, so that appends keep their order. */
  changing = false;
  readonly waiting: (() => void)[] = [];
  /** While `changing`, the bytes before this position can still be read without waiting. */
  readableBytes = 0;
  /** Written to since the last sync. */
  dirty = false;
  /** Counts writes, so that a sync knows whether it covered the last one. */
  writes = 0;
  /** The fsyncs that overlap with a running one; null if none runs. */
  private syncs: { runningCount: number; error: Error | null; readonly ended: fs.NoParamCallback[] } | null = null;
  /** Pinned regions. They count as in flight but not as pending, because nothing waits for slow readers. */
  readonly pinnedRegions = new Roster<PinnedRegion>();
  /** A second descriptor while regions are pinned for other threads. Node closes the first when this thread ends. */
  sharedFd: number | null = null;
  /** The bytes from this position on were written at `freshSinceMs` or later. */
  private freshFromBytes = 0;
  private freshSinceMs = Number.NEGATIVE_INFINITY;
  /** When a read last had to use the pool. */
  private lastCacheMissMs = Number.NEGATIVE_INFINITY;
  /** Where the last check of the bytes ahead began, if it found them cached. */
  private aheadCheckedAtBytes = Number.NEGATIVE_INFINITY;
  closed = false;
  /** The file was closed while regions were pinned: the descriptor is closed when the last of them is released. */
  isCloseDeferred = false;
  whenIdle: (() => void) | null = null;
  /** Callbacks waiting for the pending open; null if no open is pending. */
  openWaiters: (() => void)[] | null = null;
  readonly owner: DescriptorOwner;

  /** Links in DescriptorCache's lists. */
  listed: 'clean' | 'dirty' | null = null;
  older: RealFile | null = null;
  newer: RealFile | null = null;

  constructor(owner: DescriptorOwner, path: string) {
    this.owner = owner;
    this.path = path;
  }

  /** Linux reports a failed write-back to only one fsync of a descriptor, so those that overlap share their outcome. */
  syncDescriptor(done: (error: Error | null) => void): void {
    this.syncs ??= { runningCount: 0, error: null, ended: [] };
    const { syncs } = this;
    syncs.runningCount++;
    fs.fdatasync(this.fd, (error) => {
      syncs.error ??= error;
      syncs.ended.push(done);
      if (--syncs.runningCount > 0) return;
      this.syncs = null;
      for (const ended of syncs.ended) ended(syncs.error);
    });
  }

  recordWrite(positionBytes: number, nowMs: number): void {
    if (nowMs - this.freshSinceMs <= freshMs) return;
    this.freshFromBytes = positionBytes;
    this.freshSinceMs = nowMs;
  }

  /**
   * Whether a read would be served from the page cache. This queries the kernel, unless the bytes were just written.
   * After a miss, the following bytes must be cached too; otherwise the read would trigger more read-ahead on this
   * thread.
   */
  isReady(positionBytes: number, lengthBytes: number, recent: boolean, nowMs: number): boolean {
    if (this.changing && positionBytes + lengthBytes > this.readableBytes) return false;
    if (!canQueryPageCache) return recent && this.fd >= 0;
    const isFresh = recent && positionBytes >= this.freshFromBytes && nowMs - this.freshSinceMs <= 2 * freshMs;
    if (this.fd >= 0 && (isFresh || this.isInPageCache(positionBytes, lengthBytes, nowMs))) return true;
    this.lastCacheMissMs = nowMs;
    return false;
  }

  private isInPageCache(positionBytes: number, lengthBytes: number, nowMs: number): boolean {
    if (nowMs - this.lastCacheMissMs > coldMs) return isCached(this.fd, positionBytes, lengthBytes, 0);
    // Checking the bytes ahead costs more than the read, so a sequential reader repeats it only now and then.
    const sinceBytes = positionBytes - this.aheadCheckedAtBytes;
    const isChecked = sinceBytes > 0 && sinceBytes < readAheadBytes / 4;
    const isFound = isCached(this.fd, positionBytes, lengthBytes, isChecked ? 1 : readAheadBytes);
    if (!isFound) this.aheadCheckedAtBytes = Number.NEGATIVE_INFINITY;
    else if (!isChecked) this.aheadCheckedAtBytes = positionBytes;
    return isFound;
  }

  /** A long scan of a cached file must yield now and then, which it does by sending a read through the pool. */
  mayReadNow(positionBytes: number, lengthBytes: number, recent: boolean, nowMs: number): boolean {
    return this.isReady(positionBytes, lengthBytes, recent, nowMs) && (recent || chargeReadBudget(lengthBytes));
  }
}

/** Closes a descriptor when the cache needs it back. */
export interface DescriptorOwner {
  releaseDescriptor(file: RealFile): void;
  /** The last pinned region of a file was released. */
  unpinned(file: RealFile): void;
}

/** The bytes of non-recent data that this thread has read without yielding. */
let readInOneGo = 0;

function chargeReadBudget(lengthBytes: number): boolean {
  if (readInOneGo === 0) queueMicrotask(() => (readInOneGo = 0));
  readInOneGo += lengthBytes;
  return readInOneGo <= diskLimits.readInOneGoBytes;
}

export function markWritten(file: RealFile): void {
  file.dirty = true;
  file.writes++;
}

/** The error for a short write, which usually means that the device is full. */
export function shortWriteError(root: string, file: RealFile, written: number, bytes: number): DiskError {
  const code = spaceIn(statfsSync(root)).usableBytes < bytes - written ? 'ENOSPC' : 'ESHORT';
  return new DiskError(code, 'write', file.path, `${written} of ${bytes} bytes`);
}

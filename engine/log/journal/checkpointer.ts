import type { Disk, DiskError } from '../../base/disk.ts';
import { journalLimits } from '../../base/io-limits.ts';
import { canSyncTogether, syncSegment } from './segment-syncs.ts';

/** A segment with journal entries that no fsync of its own covers. */
interface DirtySegment {
  /** The journal is needed from this position on. */
  readonly position: number;
  /** An entry created the file, so its name must be synced too. */
  isNew: boolean;
}

/** Called when a sync has ended, or a shared flush was refused. */
type Checkpointed = (error: DiskError | null, flushCount: number) => void;

interface JournalSpace {
  readonly sizeBytes: number;
  /** Its writes take so long that the disk's operations are probably the limit. */
  readonly isSlow: boolean;
  /** How much of the journal is in use if it is needed from this position on. */
  bytesFrom(position: number): number;
}

/** The shares of the journal in use at which checkpoints begin, and at which they are no longer spread over time. */
const dueShare = 1 / 2;
const urgentShare = 3 / 4;

/**
 * Syncs the segments of a journal's oldest entries, so that their space can be used again. One by one, the syncs disturb
 * appends least. But if each has little to write, or the disk is the limit, one flush of the file system covers all segments.
 */
export class Checkpointer {
  readonly #disk: Disk;
  readonly #space: JournalSpace;
  readonly #synced: Checkpointed;
  /** By path, oldest first. */
  #dirty = new Map<string, DirtySegment>();
  readonly #syncing = new Set<DirtySegment>();
  /** The oldest position that the shared flush in flight covers; infinite without one. */
  #sharedPosition = Number.POSITIVE_INFINITY;
  /** How far the journal has grown since a shared flush was refused; null if the last one was not. */
  #bytesSinceDenial: number | null = null;
  /** How many syncs the journal's growth has called for. */
  #credit = 0;

  constructor(disk: Disk, space: JournalSpace, synced: Checkpointed) {
    this.#disk = disk;
    this.#space = space;
    this.#synced = synced;
  }

  get isIdle(): boolean {
    return this.#syncing.size === 0 && !Number.isFinite(this.#sharedPosition);
  }

  get segmentCount(): number {
    return this.#dirty.size;
  }

  /** The position of the oldest entry that is still needed; infinite if there is none. */
  get oldestPosition(): number {
    let oldest = Math.min(this.#oldestDirtyPosition, this.#sharedPosition);
    for (const { position } of this.#syncing) oldest = Math.min(oldest, position);
    return oldest;
  }

  get #oldestDirtyPosition(): number {
    return this.#dirty.values().next().value?.position ?? Number.POSITIVE_INFINITY;
  }

  /** An entry for a write that has completed follows `position`. */
  add(path: string, position: number, isNew: boolean): void {
    const known = this.#dirty.get(path);
    if (known === undefined) this.#dirty.set(path, { position, isNew });
    else known.isNew ||= isNew;
  }

  /** Starts the syncs that are due, now that the journal has grown by `grownBytes`. */
  run(grownBytes: number, isFull: boolean): void {
    const { sizeBytes } = this.#space;
    const { size: count } = this.#dirty;
    if (count === 0 || Number.isFinite(this.#sharedPosition)) return;
    const usedBytes = this.#space.bytesFrom(this.#oldestDirtyPosition);
    if (this.#bytesSinceDenial !== null) this.#bytesSinceDenial += grownBytes;
    const mayShare =
      canSyncTogether(this.#disk, count) && (this.#bytesSinceDenial ?? sizeBytes) >= dueShare * sizeBytes;
    const areSmall = dueShare * sizeBytes < count * journalLimits.bytesPerSegment;
    // After a refusal, the attempt comes early enough for the segments to be synced one by one if it is refused again.
    const mayWait = areSmall && !isFull && this.#bytesSinceDenial === null;
    const isShared = mayShare && (areSmall || isFull || this.#space.isSlow);
    if (isShared && usedBytes >= (mayWait ? urgentShare : dueShare) * sizeBytes) this.#syncAll(usedBytes);
    else if (!isShared) this.#syncOldest(grownBytes, isFull);
  }

  /** The pace is such that all segments could be synced between the two thresholds. */
  #syncOldest(grownBytes: number, isFull: boolean): void {
    const { sizeBytes } = this.#space;
    this.#credit += (this.#dirty.size * grownBytes) / ((urgentShare - dueShare) * sizeBytes);
    for (const [path, segment] of this.#dirty) {
      const share = this.#space.bytesFrom(segment.position) / sizeBytes;
      if (share < dueShare) break;
      if (this.#syncing.size >= journalLimits.syncsAtOnce) return;
      if (this.#credit < 1 && share < urgentShare && !isFull) return;
      this.#credit = Math.max(0, this.#credit - 1);
      this.#dirty.delete(path);
      this.#syncing.add(segment);
      syncSegment(this.#disk, path, segment.isNew, (error) => {
        if (error === null) this.#syncing.delete(segment);
        this.#synced(error, Number(error === null));
      });
    }
    this.#credit = 0;
  }

  #syncAll(usedBytes: number): void {
    const segments = this.#dirty;
    this.#sharedPosition = this.#oldestDirtyPosition;
    this.#dirty = new Map();
    this.#disk.syncFiles!([...segments.keys()], usedBytes, (error, isDone) => {
      if (error !== null) return this.#synced(error, 0);
      this.#sharedPosition = Number.POSITIVE_INFINITY;
      this.#bytesSinceDenial = isDone ? null : 0;
      if (isDone) return this.#synced(null, 1);
      const later = this.#dirty;
      this.#dirty = segments;
      for (const [path, { position, isNew }] of later) this.add(path, position, isNew);
      return this.#synced(null, 0);
    });
  }
}

import type { Disk, DiskError } from '../../base/disk.ts';
import { journalLimits } from '../../base/io-limits.ts';

type Synced = (error: DiskError | null) => void;

/** A segment with journal entries that no fsync of its own covers. */
interface DirtySegment {
  /** The journal is needed from this position on. */
  readonly position: number;
  /** An entry created the file, so its name must be synced too. */
  isNew: boolean;
}

/** The shares of the journal in use at which checkpoints begin, and at which they are no longer spread over time. */
const dueShare = 1 / 2;
const urgentShare = 3 / 4;

/** Syncs the segments of a journal's oldest entries, so that their space can be used again. */
export class Checkpointer {
  readonly #disk: Disk;
  readonly #journalBytes: number;
  readonly #synced: Synced;
  /** By path, oldest first. */
  readonly #dirty = new Map<string, DirtySegment>();
  readonly #syncing = new Set<DirtySegment>();
  /** How many syncs the journal's growth has called for. */
  #credit = 0;

  constructor(disk: Disk, journalBytes: number, synced: Synced) {
    this.#disk = disk;
    this.#journalBytes = journalBytes;
    this.#synced = synced;
  }

  get isIdle(): boolean {
    return this.#syncing.size === 0;
  }

  /** The position of the oldest entry that is still needed; infinite if there is none. */
  get oldestPosition(): number {
    let oldest = this.#dirty.values().next().value?.position ?? Number.POSITIVE_INFINITY;
    for (const { position } of this.#syncing) oldest = Math.min(oldest, position);
    return oldest;
  }

  /** An entry for a write that has completed follows `position`. */
  add(path: string, position: number, isNew: boolean): void {
    const known = this.#dirty.get(path);
    if (known === undefined) this.#dirty.set(path, { position, isNew });
    else known.isNew ||= isNew;
  }

  /**
   * Starts the syncs that are due, now that the journal has grown by `grownBytes` to `end`. Their pace is such that all
   * segments could be synced between the two thresholds.
   */
  run(end: number, grownBytes: number, isFull: boolean): void {
    const journalBytes = this.#journalBytes;
    this.#credit += (this.#dirty.size * grownBytes) / ((urgentShare - dueShare) * journalBytes);
    for (const [path, segment] of this.#dirty) {
      const share = (end - segment.position) / journalBytes;
      if (share < dueShare) break;
      if (this.#syncing.size >= journalLimits.syncsAtOnce) return;
      if (this.#credit < 1 && share < urgentShare && !isFull) return;
      this.#credit = Math.max(0, this.#credit - 1);
      this.#dirty.delete(path);
      this.#syncing.add(segment);
      syncSegment(this.#disk, path, segment.isNew, (error) => {
        if (error === null) this.#syncing.delete(segment);
        this.#synced(error);
      });
    }
    this.#credit = 0;
  }
}

/**
 * Syncs a segment by its name, whichever thread has its log open. If it is gone, its deletion is synced instead, because
 * a crash could otherwise bring it back without its last records.
 */
export function syncSegment(disk: Disk, path: string, isNew: boolean, done: Synced): void {
  const syncNames = (directory: string): void =>
    disk.syncDirectory(
      directory,
      (error) => (error?.code === 'ENOENT' && directory !== '.' ? syncNames('.') : done(error)),
      true,
    );
  // On a busy shard each operation takes a turn, so a separate open and close would not keep up with the journal.
  disk.syncFile(path, (error) => {
    if (error === null ? isNew : error.code === 'ENOENT') syncNames(path.slice(0, path.indexOf('/')));
    else done(error);
  });
}

import { assert } from '../../base/assert.ts';
import { diskLimits } from '../../base/io-limits.ts';
import type { RealFile } from './real-file.ts';

/**
 * The open descriptors of one thread's disks, least recently used first. Beyond the budget, the oldest one without an
 * operation in flight is closed. Dirty files come last, because a failed write-back is most reliably reported on the
 * descriptor that wrote. If all have operations in flight, the budget is exceeded until one of them ends.
 */
export class DescriptorCache {
  #maxOpen: number;
  readonly #clean = new RecencyList();
  readonly #dirty = new RecencyList();
  /** The number of files with pinned regions. Slow readers can keep a region pinned for a long time. */
  #pinnedCount = 0;

  constructor(maxOpen: number) {
    assert(maxOpen >= 1, 'a descriptor budget of at least one');
    this.#maxOpen = maxOpen;
  }

  /** Lowers the budget, and closes the excess descriptors. */
  shrinkTo(maxOpen: number): void {
    this.#maxOpen = Math.min(this.#maxOpen, Math.max(1, maxOpen));
    this.#evictExcess(null);
  }

  /** Closes the descriptors that were kept beyond the budget because they were in use. */
  trim(): void {
    this.#evictExcess(null);
  }

  get openCount(): number {
    return this.#clean.length + this.#dirty.length;
  }

  /**
   * Notes that a region of the file will be pinned. Returns false if pinned files already hold too many descriptors.
   */
  pin(file: RealFile): boolean {
    if (file.pinnedRegions.size > 0) return true;
    if (this.#pinnedCount >= this.#maxOpen * diskLimits.pinnedDescriptors) return false;
    this.#pinnedCount++;
    return true;
  }

  /** All pinned regions of the file were released. */
  unpinned(): void {
    this.#pinnedCount--;
  }

  /** Adds a newly opened file, and closes others until the budget holds. */
  add(file: RealFile): void {
    assert(file.listed === null && file.fd >= 0, 'an open file that is not yet in the cache');
    this.#listOf(file).push(file);
    this.#evictExcess(file);
  }

  #evictExcess(except: RealFile | null): void {
    while (this.openCount > this.#maxOpen && this.evictOne(except)) {
      // Each round closes one descriptor.
    }
  }

  /** Marks the file as used just now, and as dirty or clean. */
  touch(file: RealFile): void {
    if (file.listed === null) return;
    const list = this.#listOf(file);
    if (list.newest === file) return;
    this.#current(file).remove(file);
    list.push(file);
  }

  remove(file: RealFile): void {
    if (file.listed !== null) this.#current(file).remove(file);
  }

  /** Closes one descriptor, if there is one with nothing in flight. */
  evictOne(except: RealFile | null = null): boolean {
    const victim = this.#clean.oldestIdle(except) ?? this.#dirty.oldestIdle(except);
    if (victim === null) return false;
    this.remove(victim);
    victim.owner.releaseDescriptor(victim);
    return true;
  }

  #listOf(file: RealFile): RecencyList {
    return file.dirty ? this.#dirty : this.#clean;
  }

  #current(file: RealFile): RecencyList {
    return file.listed === 'dirty' ? this.#dirty : this.#clean;
  }
}

/** A linked list of files, oldest first, which uses fields of the files themselves. */
class RecencyList {
  length = 0;
  newest: RealFile | null = null;
  #oldest: RealFile | null = null;

  push(file: RealFile): void {
    file.listed = file.dirty ? 'dirty' : 'clean';
    file.older = this.newest;
    file.newer = null;
    if (this.newest === null) this.#oldest = file;
    else this.newest.newer = file;
    this.newest = file;
    this.length++;
  }

  remove(file: RealFile): void {
    if (file.older === null) this.#oldest = file.newer;
    else file.older.newer = file.newer;
    if (file.newer === null) this.newest = file.older;
    else file.newer.older = file.older;
    file.older = null;
    file.newer = null;
    file.listed = null;
    this.length--;
  }

  oldestIdle(except: RealFile | null): RealFile | null {
    for (let file = this.#oldest; file !== null; file = file.newer) {
      if (file.inFlight === 0 && file !== except) return file;
    }
    return null;
  }
}

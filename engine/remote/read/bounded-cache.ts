import type { Clock, Timer } from '../../base/clock.ts';

export interface Cached {
  readonly sizeBytes: number;
  /** Called when the entry is evicted. */
  dropped(): void;
}

export interface CacheBounds {
  maxBytes(): number;
  /** An unused entry is not evicted for another one during this time. */
  readonly promisedMs: number;
  /** How long an entry stays after its last use. */
  keptMs(): number;
}

/**
 * Accounts for the memory of a cache. An entry is unused, then used, then dropped, and can be dropped in either state.
 * Unused entries are protected from eviction for a while; otherwise many readers would evict each other's bytes, and
 * none would make progress.
 */
export class BoundedCache {
  private readonly clock: Clock;
  private readonly bounds: CacheBounds;
  /** Each map has the time at which an entry was put into it, oldest first. */
  private readonly unused = new Map<Cached, number>();
  private readonly used = new Map<Cached, number>();
  private heldBytes = 0;
  private sweeper: Timer | undefined;

  constructor(clock: Clock, bounds: CacheBounds) {
    this.clock = clock;
    this.bounds = bounds;
  }

  /** Includes what is reserved. */
  get sizeBytes(): number {
    return this.heldBytes;
  }

  /** Reserves memory for a read until `release`. Returns false if none is available. */
  reserve(bytes: number): boolean {
    if (!this.evictToFit(bytes) && this.heldBytes > 0) return false;
    this.heldBytes += bytes;
    return true;
  }

  release(bytes: number): void {
    this.heldBytes -= bytes;
  }

  add(entry: Cached): void {
    this.evictToFit(entry.sizeBytes);
    this.heldBytes += entry.sizeBytes;
    this.unused.set(entry, this.clock.monotonicMs());
    this.scheduleSweep();
  }

  /** Marks an entry as used, which makes it evictable. */
  use(entry: Cached): void {
    if (this.unused.delete(entry) || this.used.delete(entry)) this.used.set(entry, this.clock.monotonicMs());
  }

  drop(entry: Cached): void {
    if (!this.unused.delete(entry) && !this.used.delete(entry)) return;
    this.heldBytes -= entry.sizeBytes;
    entry.dropped();
  }

  private evictToFit(bytes: number): boolean {
    const maxBytes = this.bounds.maxBytes();
    const lacks = (): boolean => this.heldBytes + bytes > maxBytes;
    this.dropOlder(this.used, 0, lacks);
    this.dropOlder(this.unused, this.bounds.promisedMs, lacks);
    return !lacks();
  }

  private dropOlder(entries: Map<Cached, number>, ageMs: number, isNeeded: () => boolean): void {
    const nowMs = this.clock.monotonicMs();
    for (const [entry, atMs] of entries) {
      if (nowMs - atMs < ageMs || !isNeeded()) return;
      this.drop(entry);
    }
  }

  private scheduleSweep(): void {
    if (this.unused.size + this.used.size === 0) return;
    this.sweeper ??= this.clock.schedule(sweepMs, () => {
      this.sweeper = undefined;
      for (const entries of [this.used, this.unused]) this.dropOlder(entries, this.bounds.keptMs(), () => true);
      this.scheduleSweep();
    });
  }
}

const sweepMs = 10_000;

import type { ThreadIndex } from '../../base/brands.ts';
import { cleanerLimits } from '../../base/partition-limits.ts';

/** Limits concurrent cleanings across all shards. Each cleaning claims a shared word by storing its shard in it. */
export class CleanerSlots {
  private readonly words: Int32Array;
  private readonly holder: number;

  constructor(buffer: SharedArrayBuffer, shard: ThreadIndex) {
    this.words = new Int32Array(buffer);
    this.holder = shard + 1;
  }

  static allocate(): SharedArrayBuffer {
    return new SharedArrayBuffer(cleanerLimits.maxThreads * 4);
  }

  /** Frees the slots of a dead shard. */
  static forget(buffer: SharedArrayBuffer, shard: ThreadIndex): void {
    const words = new Int32Array(buffer);
    for (let slot = 0; slot < words.length; slot++) Atomics.compareExchange(words, slot, shard + 1, 0);
  }

  /** Takes one of the first `threads` slots; -1 if none is free. */
  take(threads: number): number {
    const max = Math.min(threads, this.words.length);
    for (let slot = 0; slot < max; slot++) {
      if (Atomics.compareExchange(this.words, slot, 0, this.holder) === 0) return slot;
    }
    return -1;
  }

  release(slot: number): void {
    Atomics.compareExchange(this.words, slot, this.holder, 0);
  }
}

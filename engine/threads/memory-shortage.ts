import { limits } from '../base/limits.ts';

/**
 * Tracks whether allocations for requests or responses are failing, in an arena or the heap budget. All shards share
 * one word with the time of the last failure, because any shard's connections may hold the memory that another needs. A
 * request that waits for memory retries at least once a second.
 */
export class MemoryShortage {
  /** The result of the last `look`. */
  isActive = false;
  private readonly word: Int32Array;
  private readonly nowMs: () => number;

  /** @param nowMs reads a clock that all shards share. */
  constructor(word: SharedArrayBuffer, nowMs: () => number) {
    this.word = new Int32Array(word);
    this.nowMs = nowMs;
  }

  static allocate(): SharedArrayBuffer {
    return new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT);
  }

  /** Records a failed allocation. */
  note(): void {
    Atomics.store(this.word, 0, this.nowSecond);
  }

  /** To be called about once a second. */
  look(): void {
    const last = Atomics.load(this.word, 0);
    this.isActive = last !== 0 && this.nowSecond - last <= limits.shortageSeconds;
  }

  /** Starts at 1, because 0 means that no allocation has failed. */
  private get nowSecond(): number {
    return 1 + Math.floor(this.nowMs() / 1000);
  }
}

import { limits } from '../base/limits.ts';

/**
 * Whether a request or a response on this node finds no memory, in an arena or in the budget outside the arenas. All
 * shards share one word that says when that last happened, because connections of any shard may hold the memory that
 * one shard lacks. A request that waits for memory tries again at least once a second.
 */
export class MemoryShortage {
  /** The result of the last `look`. */
  isNow = false;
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

  /** Notes that there was no memory for something. */
  note(): void {
    Atomics.store(this.word, 0, this.nowSecond);
  }

  /** To be called about once a second. */
  look(): void {
    const last = Atomics.load(this.word, 0);
    this.isNow = last !== 0 && this.nowSecond - last <= limits.shortageSeconds;
  }

  /** Never 0, which means never. */
  private get nowSecond(): number {
    return 1 + Math.floor(this.nowMs() / 1000);
  }
}

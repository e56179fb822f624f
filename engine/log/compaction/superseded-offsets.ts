import { cleanerLimits } from '../../base/partition-limits.ts';

/**
 * One bit for each offset at the start of the dirty section, which is set if a later record has the same key. The
 * cleaner's second pass then hashes none of these keys, and does not decompress a batch that it drops.
 */
export class SupersededOffsets {
  readonly #firstOffset: number;
  readonly #count: number;
  readonly #bits: Uint8Array;

  constructor(firstOffset: number, offsetCount: number) {
    this.#firstOffset = firstOffset;
    this.#count = Math.max(0, Math.min(offsetCount, cleanerLimits.supersededOffsets));
    this.#bits = new Uint8Array(Math.ceil(this.#count / 8));
  }

  covers(offset: number): boolean {
    return offset >= this.#firstOffset && offset - this.#firstOffset < this.#count;
  }

  add(offset: number): void {
    const index = offset - this.#firstOffset;
    if (this.covers(offset)) this.#bits[index >>> 3] |= 1 << (index & 7);
  }

  has(offset: number): boolean {
    const index = offset - this.#firstOffset;
    return this.covers(offset) && (this.#bits[index >>> 3] & (1 << (index & 7))) !== 0;
  }

  hasAll(firstOffset: number, lastOffset: number): boolean {
    for (let offset = firstOffset; offset <= lastOffset; offset++) if (!this.has(offset)) return false;
    return true;
  }
}

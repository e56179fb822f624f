import { assert } from '../../base/assert.ts';
import { cleanerLimits } from '../../base/partition-limits.ts';
import { KeyHash } from './key-hash.ts';
import { SupersededOffsets } from './superseded-offsets.ts';

/** Four words of hash and the offset, as a float64. */
const slotBytes = 24;
const slotWords = 6;
const slotDoubles = 3;

/**
 * The newest offset of each key in the dirty section of a log, in a table of fixed size. Keys are stored as hashes; on
 * a collision the next slot is used.
 */
export class OffsetMap {
  readonly slots: number;
  readonly superseded: SupersededOffsets;
  readonly #max: number;
  readonly #words: Uint32Array;
  readonly #offsets: Float64Array;
  readonly #hash: KeyHash;
  #size = 0;
  /** All records up to this offset are in the map; -1 if there are none. */
  latestOffset = -1;

  /**
   * @param keys the number of dirty offsets, which caps the table's size.
   * @param maxBytes the maximum size of the table.
   * @param loadFactor how full the table may be.
   * @param hashKey 4 random words.
   * @param firstOffset the first dirty offset.
   */
  constructor(keys: number, maxBytes: number, loadFactor: number, hashKey: Uint32Array, firstOffset = 0) {
    this.superseded = new SupersededOffsets(firstOffset, keys);
    const limit = Math.floor(Math.min(maxBytes, cleanerLimits.mapBytes) / slotBytes);
    const factor = Math.min(Math.max(loadFactor, 0.01), 0.99);
    this.slots = Math.max(2, Math.min(limit, Math.ceil(keys / factor) + 1));
    this.#max = Math.max(1, Math.min(this.slots - 1, Math.floor(this.slots * factor)));
    const buffer = new ArrayBuffer(this.slots * slotBytes);
    this.#words = new Uint32Array(buffer);
    this.#offsets = new Float64Array(buffer);
    this.#hash = new KeyHash(hashKey);
  }

  get size(): number {
    return this.#size;
  }

  /** Stores a key's latest offset; offsets must increase. Returns false, storing nothing, if the map is full. */
  put(bytes: Uint8Array, at: number, length: number, offset: number): boolean {
    assert(offset > this.latestOffset, 'offsets of an offset map go up');
    if (this.#size >= this.#max) return false;
    const slot = this.#find(bytes, at, length);
    const previous = this.#offsets[slot * slotDoubles + 2] - 1;
    if (previous >= 0) this.superseded.add(previous);
    else {
      for (let word = 0; word < 4; word++) this.#words[slot * slotWords + word] = this.#hash.words[word];
      this.#size++;
    }
    // Zero marks a free slot.
    this.#offsets[slot * slotDoubles + 2] = offset + 1;
    return true;
  }

  /** The key's newest offset, or -1. */
  get(bytes: Uint8Array, at: number, length: number): number {
    return this.#offsets[this.#find(bytes, at, length) * slotDoubles + 2] - 1;
  }

  /** Whether the map has a later record with the key of the record at `offset`. */
  isSuperseded(bytes: Uint8Array, at: number, length: number, offset: number): boolean {
    return this.superseded.covers(offset) ? this.superseded.has(offset) : offset < this.get(bytes, at, length);
  }

  /** The key's slot, or the free slot where it belongs. There is always a free one. */
  #find(bytes: Uint8Array, at: number, length: number): number {
    this.#hash.hash(bytes, at, length);
    const { 0: w0, 1: w1, 2: w2, 3: w3 } = this.#hash.words;
    const words = this.#words;
    let slot = w0 % this.slots;
    while (this.#offsets[slot * slotDoubles + 2] !== 0) {
      const from = slot * slotWords;
      if (words[from] === w0 && words[from + 1] === w1 && words[from + 2] === w2 && words[from + 3] === w3) return slot;
      slot = slot + 1 === this.slots ? 0 : slot + 1;
    }
    return slot;
  }
}

import { EntryTable } from './entry-table.ts';

const entryBytes = 12;

/**
 * A segment's `.timeindex`: timestamp int64, offset relative to the base offset int32. An entry says that no batch up
 * to its offset has a greater timestamp; the offset is the last one of the batch that has it.
 */
export class TimeIndex {
  readonly table = new EntryTable(entryBytes);
  readonly #baseOffset: number;

  constructor(baseOffset: number) {
    this.#baseOffset = baseOffset;
  }

  /** Appends an entry, unless the last one has the same or a greater timestamp. */
  maybeAppend(timestampMs: number, offset: number): void {
    const count = this.table.count;
    if (timestampMs < 0 || (count > 0 && timestampMs <= this.timestampAt(count - 1))) return;
    const at = this.table.push();
    const view = this.table.view;
    view.setInt32(at, Math.floor(timestampMs / 4294967296));
    view.setInt32(at + 4, timestampMs | 0);
    view.setInt32(at + 8, offset - this.#baseOffset);
  }

  /** One slot is reserved for the entry written when the segment is sealed. */
  isFull(maxBytes: number): boolean {
    return this.table.count >= Math.floor(maxBytes / entryBytes) - 1;
  }

  timestampAt(index: number): number {
    return this.table.int32(index, 0) * 4294967296 + (this.table.int32(index, 4) >>> 0);
  }

  offsetAt(index: number): number {
    return this.#baseOffset + this.table.int32(index, 8);
  }

  /** Index of the last entry with a timestamp at or below `timestampMs`, or -1. */
  indexFor(timestampMs: number): number {
    return this.table.lastAtMost(timestampMs, (index) => this.timestampAt(index));
  }

  /** Index of the last entry whose offset is below `offset`, or -1. */
  indexBefore(offset: number): number {
    return this.table.lastAtMost(offset - 1, (index) => this.offsetAt(index));
  }

  /** Removes the entries whose offset is at or after `offset`. */
  truncateTo(offset: number): void {
    this.table.truncateTo(this.indexBefore(offset) + 1);
  }

  /**
   * A single all-zero entry may be the result of a crash that lost the file's contents. It is valid only if the
   * segment's largest timestamp is 0 and belongs to its first batch.
   */
  get isZeroed(): boolean {
    return this.table.count === 1 && this.timestampAt(0) === 0 && this.offsetAt(0) === this.#baseOffset;
  }

  /** Whether entries are in order. */
  isSane(): boolean {
    let lastTimestamp = -1;
    let lastOffset = this.#baseOffset - 1;
    for (let i = 0; i < this.table.count; i++) {
      if (this.timestampAt(i) <= lastTimestamp || this.offsetAt(i) < lastOffset) return false;
      lastTimestamp = this.timestampAt(i);
      lastOffset = this.offsetAt(i);
    }
    return true;
  }
}

export const timeIndexEntryBytes = entryBytes;

import { EntryTable } from './entry-table.ts';
import { pageEntries } from './index-pages.ts';

export const offsetIndexEntryBytes = 8;

/**
 * A segment's `.index`. Each entry has the offset relative to the base offset (int32) and the position of a batch
 * (int32). An entry's offset is the last one of the batch at its position; entries are sorted by both.
 */
export class OffsetIndex {
  readonly table = new EntryTable(offsetIndexEntryBytes);
  readonly #baseOffset: number;

  constructor(baseOffset: number) {
    this.#baseOffset = baseOffset;
  }

  append(offset: number, positionBytes: number): void {
    const at = this.table.push();
    this.table.view.setInt32(at, offset - this.#baseOffset);
    this.table.view.setInt32(at + 4, positionBytes);
  }

  isFull(maxBytes: number): boolean {
    return this.table.count >= Math.floor(maxBytes / offsetIndexEntryBytes);
  }

  offsetAt(index: number): number {
    return this.#baseOffset + this.table.int32(index, 0);
  }

  positionAt(index: number): number {
    return this.table.int32(index, 4);
  }

  /** The position from which a scan finds `offset`: that of the last entry in memory at or before it, or 0. */
  positionFor(offset: number): number {
    const index = this.indexFor(offset);
    return index < 0 ? 0 : this.positionAt(index);
  }

  /**
   * A position at or after the batch that begins at `offset`: that of the first entry in memory for that batch or a
   * later one. Undefined if there is no such entry.
   */
  endPositionFor(offset: number): number | undefined {
    const before = this.indexFor(offset - 1);
    const index = before >= 0 && this.table.isEvicted(before) ? before + pageEntries : before + 1;
    return index < this.table.count ? this.positionAt(index) : undefined;
  }

  /** Index of the last entry whose offset is at or before `offset`, or -1. */
  indexFor(offset: number): number {
    return this.table.lastAtMost(offset, (index) => this.offsetAt(index));
  }

  /** Index of the last entry whose batch begins at or before `positionBytes`, or -1. */
  indexAt(positionBytes: number): number {
    return this.table.lastAtMost(positionBytes, (index) => this.positionAt(index));
  }

  /** Removes the entries at and after `offset`. */
  truncateTo(offset: number): void {
    this.table.truncateTo(this.indexFor(offset - 1) + 1);
  }

  /** Whether entries read from a file are in order and inside a segment of `sizeBytes`. */
  isSane(sizeBytes: number): boolean {
    let lastOffset = this.#baseOffset - 1;
    let lastPosition = -1;
    for (let i = 0; i < this.table.count; i++) {
      const offset = this.offsetAt(i);
      const position = this.positionAt(i);
      if (offset <= lastOffset || position <= lastPosition || position >= sizeBytes) return false;
      lastOffset = offset;
      lastPosition = position;
    }
    return true;
  }
}

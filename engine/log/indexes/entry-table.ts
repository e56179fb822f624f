import type { Checksum } from '../../base/codec.ts';
import { type CachedPage, IndexPages, pageEntries, pageOf } from './index-pages.ts';

/** A table serialized for transfer between threads. */
export interface TableData {
  readonly bytes: Uint8Array;
  readonly summary: number[] | null;
  readonly persistedCount: number;
  readonly hasFile: boolean;
}

/**
 * Entries of fixed size in the format of the file. They are only added at the end, or truncated there. The table
 * remembers what the file already has, so a flush writes only the rest.
 *
 * The tail, which includes the last entry, is always in memory. Earlier entries may be in `pages`. Searches consider
 * only the entries that are in memory. That is correct because any subset of a sparse index is a sparse index too.
 */
export class EntryTable {
  readonly entryBytes: number;
  pages: IndexPages | null = null;
  /** How many entries the file already has. */
  persistedCount = 0;
  /** Whether the file exists, even if empty. */
  hasFile = false;
  private tail: DataView = emptyView;
  private tailStart = 0;
  private entryCount = 0;

  constructor(entryBytes: number) {
    this.entryBytes = entryBytes;
  }

  get count(): number {
    return this.entryCount;
  }

  get tailCount(): number {
    return this.entryCount - this.tailStart;
  }

  /** The memory that the table uses, without its cached pages. */
  get heldBytes(): number {
    return this.tail.byteLength + 8 * (this.pages?.summary.length ?? 0);
  }

  /** The tail, which is the whole table unless it has pages. */
  get view(): DataView {
    return this.tail;
  }

  int32(index: number, fieldAt: number): number {
    if (index < this.tailStart) return this.pages!.int32(index, fieldAt);
    return this.tail.getInt32((index - this.tailStart) * this.entryBytes + fieldAt);
  }

  /** Makes room for one more entry and returns its position in `view`. */
  push(): number {
    const at = this.tailCount * this.entryBytes;
    if (at + this.entryBytes > this.tail.byteLength) {
      this.resizeTail(this.tailStart, Math.max(8, 2 ** (32 - Math.clz32(this.tailCount))));
    }
    this.entryCount++;
    return at;
  }

  /** Fills an empty table with the bytes of a file, without a copy. An incomplete entry at the end is left out. */
  adopt(bytes: Uint8Array): void {
    this.tail = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.entryCount = Math.floor(bytes.length / this.entryBytes);
    this.persistedCount = this.entryCount;
  }

  export(): TableData {
    const { persistedCount, hasFile } = this;
    return { bytes: this.tailBytes().slice(), summary: this.pages?.summary ?? null, persistedCount, hasFile };
  }

  import({ bytes, summary, persistedCount, hasFile }: TableData): void {
    this.adopt(bytes);
    this.pages = summary && new IndexPages(this.entryBytes, summary);
    this.tailStart = (this.pages?.count ?? 0) * pageEntries;
    this.entryCount += this.tailStart;
    this.persistedCount = persistedCount;
    this.hasFile = hasFile;
  }

  /** The entry that becomes the last must be in memory. */
  truncateTo(count: number): void {
    if (count >= this.entryCount) return;
    if (this.pages !== null && count <= this.tailStart) {
      const start = Math.max(0, pageOf(count - 1)) * pageEntries;
      this.tail = new DataView(new ArrayBuffer((count - start) * this.entryBytes));
      for (let at = 0; at < this.tail.byteLength; at += 4) {
        this.tail.setInt32(at, this.pages.int32(start + Math.floor(at / this.entryBytes), at % this.entryBytes));
      }
      this.tailStart = start;
      this.pages.truncateTo(pageOf(start));
    }
    this.entryCount = count;
    if (this.persistedCount > count) this.persistedCount = count;
  }

  /** The entries that the file does not have yet; valid until the next push. */
  unpersisted(): Uint8Array {
    return this.tailBytes(this.persistedCount);
  }

  tailBytes(from = this.tailStart, to = this.entryCount): Uint8Array {
    const { tail, entryBytes } = this;
    return new Uint8Array(
      tail.buffer,
      tail.byteOffset + (from - this.tailStart) * entryBytes,
      (to - from) * entryBytes,
    );
  }

  /** Moves fully persisted pages out of the tail, and returns them. */
  splitOffPages(checksum: Checksum): CachedPage[] {
    const end = pageOf(Math.min(this.persistedCount, this.entryCount - 1)) * pageEntries;
    const added: CachedPage[] = [];
    if (end <= this.tailStart) return added;
    this.pages ??= new IndexPages(this.entryBytes);
    for (let from = this.tailStart; from < end; from += pageEntries) {
      added.push(this.pages.push(this.tailBytes(from, from + pageEntries).slice(), checksum));
    }
    this.resizeTail(end, this.entryCount - end);
    return added;
  }

  /** Whether the entry's page is only in the file. A search that returned this entry may then have a better result. */
  isEvicted(index: number): boolean {
    return index >= 0 && index < this.tailStart && !this.pages!.cached.has(pageOf(index));
  }

  /** The index of the last in-memory entry whose value is at most `limit`, or -1. Values must be non-decreasing. */
  lastAtMost(limit: number, valueAt: (index: number) => number): number {
    const { tailStart } = this;
    if (tailStart === 0 || valueAt(tailStart) <= limit) return search(tailStart, this.entryCount, 1, limit, valueAt);
    const first = search(0, pageOf(tailStart), pageEntries, limit, valueAt) * pageEntries;
    if (first < 0) return -1;
    return this.isEvicted(first) ? first : search(first, first + pageEntries, 1, limit, valueAt);
  }

  private resizeTail(start: number, capacity: number): void {
    const bytes = new Uint8Array(capacity * this.entryBytes);
    bytes.set(this.tailBytes(start));
    this.tail = new DataView(bytes.buffer);
    this.tailStart = start;
  }
}

/** The last n in [from, to) for which entry n × `stride` is at most `limit`; `from` - 1 if there is none. */
function search(from: number, to: number, stride: number, limit: number, valueAt: (index: number) => number): number {
  let low = from;
  let high = to - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    if (valueAt(middle * stride) <= limit) low = middle + 1;
    else high = middle - 1;
  }
  return high;
}

const emptyView = new DataView(new ArrayBuffer(0));

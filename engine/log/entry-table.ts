/** A table in the form in which it is transferred between threads. */
export interface TableData {
  readonly bytes: Uint8Array;
  readonly persistedCount: number;
  readonly hasFile: boolean;
}

/**
 * Entries of fixed size in the format of the file. They are only added at the end, or truncated there. The table
 * remembers what the file already has, so a flush writes only the rest.
 */
export class EntryTable {
  readonly entryBytes: number;
  #bytes: Uint8Array;
  #view: DataView;
  #count = 0;
  /** How many entries the file already has. */
  persistedCount = 0;
  /** The file is there, if only empty. */
  hasFile = false;

  constructor(entryBytes: number) {
    this.entryBytes = entryBytes;
    this.#bytes = emptyBytes;
    this.#view = emptyView;
  }

  get count(): number {
    return this.#count;
  }

  /** The memory that the table uses. */
  get heldBytes(): number {
    return this.#bytes.length;
  }

  get view(): DataView {
    return this.#view;
  }

  /** Makes room for one more entry and returns its position. */
  push(): number {
    const at = this.#count * this.entryBytes;
    if (at + this.entryBytes > this.#bytes.length) this.#grow(at);
    this.#count++;
    return at;
  }

  /** Uses the bytes of a file without copying them; an incomplete entry at the end is left out. */
  adopt(bytes: Uint8Array): void {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#count = Math.floor(bytes.length / this.entryBytes);
    this.persistedCount = this.#count;
  }

  export(): TableData {
    const bytes = Uint8Array.prototype.slice.call(this.#bytes, 0, this.#count * this.entryBytes);
    return { bytes, persistedCount: this.persistedCount, hasFile: this.hasFile };
  }

  import({ bytes, persistedCount, hasFile }: TableData): void {
    this.adopt(bytes);
    this.persistedCount = persistedCount;
    this.hasFile = hasFile;
  }

  truncateTo(count: number): void {
    if (count >= this.#count) return;
    this.#count = count;
    if (this.persistedCount > count) this.persistedCount = count;
  }

  /** The entries that the file does not have yet; valid until the next push. */
  unpersisted(): Uint8Array {
    return this.#bytes.subarray(this.persistedCount * this.entryBytes, this.#count * this.entryBytes);
  }

  /**
   * Index of the last entry whose value is at most `limit`; -1 if there is none. Values never fall as the index rises.
   */
  lastAtMost(limit: number, valueAt: (index: number) => number): number {
    let low = 0;
    let high = this.#count - 1;
    while (low <= high) {
      const middle = (low + high) >>> 1;
      if (valueAt(middle) <= limit) low = middle + 1;
      else high = middle - 1;
    }
    return high;
  }

  #grow(used: number): void {
    const bytes = new Uint8Array(Math.max(8 * this.entryBytes, used * 2));
    bytes.set(this.#bytes.subarray(0, used));
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer);
  }
}

const emptyBytes = new Uint8Array(0);
const emptyView = new DataView(emptyBytes.buffer);

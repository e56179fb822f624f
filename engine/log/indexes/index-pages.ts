import { assert } from '../../base/assert.ts';
import type { Checksum } from '../../base/codec.ts';

/** A page takes 8 KB in an offset index, and 12 KB in a time index. */
export const pageEntries = 1024;

/** The summary has four numbers for each page: up to three int32 of its first entry, and its checksum. */
const summaryWords = 4;
const checksumWord = 3;

export interface CachedPage {
  readonly owner: IndexPages;
  readonly number: number;
  readonly view: DataView;
}

/** The leading pages of an index, which are in its file. Only their summary must stay in memory. */
export class IndexPages {
  readonly cached = new Map<number, CachedPage>();
  readonly summary: number[];
  hasWarned = false;
  private readonly entryBytes: number;

  constructor(entryBytes: number, summary: number[] = []) {
    assert(entryBytes <= 4 * checksumWord, 'an entry is too large for the summary of a page');
    this.entryBytes = entryBytes;
    this.summary = summary;
  }

  get count(): number {
    return this.summary.length / summaryWords;
  }

  get pageBytes(): number {
    return pageEntries * this.entryBytes;
  }

  /** Appends a page, which is initially cached. */
  push(bytes: Uint8Array, checksum: Checksum): CachedPage {
    const page = this.cache(this.count, bytes);
    for (let at = 0; at < 4 * checksumWord; at += 4) this.summary.push(page.view.getInt32(at));
    this.summary.push(checksum.crc32c(bytes));
    return page;
  }

  /** Verifies bytes read from the file against the page's checksum. */
  matches(number: number, bytes: Uint8Array, checksum: Checksum): boolean {
    return checksum.crc32c(bytes) === this.summary[number * summaryWords + checksumWord];
  }

  cache(number: number, bytes: Uint8Array): CachedPage {
    const page = { owner: this, number, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length) };
    this.cached.set(number, page);
    return page;
  }

  /** The entry must be the first of its page, or in a cached one. */
  int32(index: number, fieldAt: number): number {
    const inPage = index % pageEntries;
    if (inPage === 0) return this.summary[pageOf(index) * summaryWords + (fieldAt >> 2)];
    const page = this.cached.get(pageOf(index));
    assert(page !== undefined, 'an index entry is read while its page is not in memory');
    return page.view.getInt32(inPage * this.entryBytes + fieldAt);
  }

  truncateTo(count: number): void {
    for (let number = count; number < this.count; number++) this.cached.delete(number);
    this.summary.length = count * summaryWords;
  }
}

export function pageOf(index: number): number {
  return Math.floor(index / pageEntries);
}

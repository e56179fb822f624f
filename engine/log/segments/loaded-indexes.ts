import type { Checksum } from '../../base/codec.ts';
import { logLimits } from '../../base/limits.ts';
import type { EntryTable } from '../indexes/entry-table.ts';
import type { CachedPage } from '../indexes/index-pages.ts';
import type { Segment } from './segment.ts';

/** The fractions of the budget that index tails and summaries may use. Cached pages get the remainder. */
const share = { sealed: 0.6, active: 0.25 } as const;

/** Sizes of items in LRU order: the most recently used one is last. */
class SizeTracker<Item> {
  readonly items = new Map<Item, number>();
  bytes = 0;

  set(item: Item, bytes: number): void {
    this.delete(item);
    this.items.set(item, bytes);
    this.bytes += bytes;
  }

  touch(item: Item): void {
    const bytes = this.items.get(item);
    if (bytes !== undefined) this.set(item, bytes);
  }

  delete(item: Item): void {
    this.bytes -= this.items.get(item) ?? 0;
    this.items.delete(item);
  }
}

/** The memory budget for the indexes of all logs of a thread (docs/decisions/0059). */
export class LoadedIndexes {
  private maxBytes: number;
  private readonly sealed = new SizeTracker<Segment>();
  /** An active segment is counted once its indexes have more than a page. */
  private readonly active = new SizeTracker<Segment>();
  private readonly pages = new SizeTracker<CachedPage>();

  constructor(maxBytes: number = logLimits.loadedIndexBytes) {
    this.maxBytes = maxBytes;
  }

  get bytes(): number {
    return this.sealed.bytes + this.active.bytes + this.pages.bytes;
  }

  /** Whether active segments should write each page as soon as it is full. */
  get areTailsOverBudget(): boolean {
    return this.active.bytes > share.active * this.maxBytes;
  }

  resize(maxBytes: number): void {
    this.maxBytes = maxBytes;
    this.evictPages();
  }

  /** Starts tracking a sealed segment's indexes, which are both in memory and on disk. */
  note(segment: Segment, checksum: Checksum): void {
    this.splitOffPages(segment, checksum);
    this.active.delete(segment);
    this.sealed.set(segment, indexBytes(segment));
    for (const oldest of this.sealed.items.keys()) {
      if (this.sealed.bytes <= share.sealed * this.maxBytes || oldest === segment) break;
      if (!arePersisted(oldest)) continue;
      this.forget(oldest);
      oldest.indexState.unload();
    }
    this.evictPages();
  }

  /** The indexes of an active segment have grown, or were written. */
  trackActive(segment: Segment, checksum: Checksum): void {
    this.splitOffPages(segment, checksum);
    this.active.set(segment, indexBytes(segment));
    this.evictPages();
  }

  used(segment: Segment): void {
    this.sealed.touch(segment);
  }

  /** Marks a page as used. It stays in memory at least until the next call to this object. */
  touchPage(page: CachedPage): void {
    this.pages.set(page, page.view.byteLength);
    this.evictPages(page);
  }

  /** The segment was removed, or is being truncated: its indexes are no longer counted here. */
  forget(segment: Segment): void {
    this.sealed.delete(segment);
    this.active.delete(segment);
    for (const { pages } of tablesOf(segment)) pages?.cached.forEach((page) => void this.evict(page));
  }

  private splitOffPages({ indexes }: Segment, checksum: Checksum): void {
    if (indexes === null) return;
    // Fetches need the offset index, so its pages are evicted last.
    for (const { table } of [indexes.times, indexes.offsets]) {
      for (const page of table.splitOffPages(checksum)) this.pages.set(page, page.view.byteLength);
    }
  }

  private evictPages(kept?: CachedPage): void {
    if (this.bytes <= this.maxBytes) return;
    for (const page of this.pages.items.keys()) {
      if (this.bytes <= this.maxBytes || page === kept) return;
      this.evict(page);
    }
  }

  private evict(page: CachedPage): void {
    this.pages.delete(page);
    // After a truncation, the number may belong to a newer page.
    if (page.owner.cached.get(page.number) === page) page.owner.cached.delete(page.number);
  }
}

function tablesOf({ indexes }: Segment): readonly EntryTable[] {
  return indexes === null ? [] : [indexes.offsets.table, indexes.times.table, indexes.transactions.table];
}

function indexBytes(segment: Segment): number {
  return tablesOf(segment).reduce((bytes, table) => bytes + table.heldBytes, 0);
}

function arePersisted(segment: Segment): boolean {
  return tablesOf(segment).every((table) => table.persistedCount === table.count);
}

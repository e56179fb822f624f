import type { Clock } from '../../base/clock.ts';
import type { IndexKind, SegmentStore } from '../../base/segment-store.ts';
import type { EntryTable } from '../../log/indexes/entry-table.ts';
import { OffsetIndex } from '../../log/indexes/offset-index.ts';
import { TimeIndex } from '../../log/indexes/time-index.ts';
import { TransactionIndex } from '../../log/indexes/transaction-index.ts';
import type { RemoteSegment } from '../segment-metadata.ts';
import { BoundedCache, type CacheBounds, type Cached } from './bounded-cache.ts';
import { damaged } from './segment-bytes.ts';

/** The memory overhead of a cache entry. */
const overheadBytes = 1024;

interface Index {
  readonly table: EntryTable;
}

interface CacheEntry {
  readonly index: Promise<Index>;
  cached?: Cached;
}

/** The indexes of tiered segments, in memory. Each is fetched when it is first needed. */
export class TieredIndexes {
  private readonly store: SegmentStore;
  private readonly cache: BoundedCache;
  private readonly entries = new Map<string, CacheEntry>();

  constructor(store: SegmentStore, clock: Clock, bounds: Omit<CacheBounds, 'promisedMs'>) {
    this.store = store;
    this.cache = new BoundedCache(clock, { ...bounds, promisedMs: 0 });
  }

  offsets(segment: RemoteSegment): Promise<OffsetIndex> {
    return this.get(segment, 'offset', new OffsetIndex(segment.startOffset), (index) =>
      index.isSane(segment.sizeBytes),
    );
  }

  times(segment: RemoteSegment): Promise<TimeIndex> {
    return this.get(segment, 'time', new TimeIndex(segment.startOffset), (index) => index.isSane());
  }

  transactions(segment: RemoteSegment): Promise<TransactionIndex> {
    return this.get(segment, 'transaction', new TransactionIndex(), (index) => index.isSane(segment.startOffset));
  }

  /** Evicts the segment's offset index, which may have pointed to the wrong position. */
  forget({ segmentId }: RemoteSegment): void {
    const cached = this.entries.get(`${segmentId}/offset`)?.cached;
    if (cached !== undefined) this.cache.drop(cached);
  }

  private get<T extends Index>(segment: RemoteSegment, kind: IndexKind, index: T, isSane: (index: T) => boolean) {
    const key = `${segment.segmentId}/${kind}`;
    const found = this.entries.get(key);
    if (found?.cached !== undefined) this.cache.use(found.cached);
    if (found !== undefined) return found.index as Promise<T>;
    const load = async (): Promise<T> => {
      const bytes = (await this.store.fetchIndex(segment, kind)) ?? new Uint8Array(0);
      const { entryBytes } = index.table;
      if (bytes.length % entryBytes !== 0) throw damaged(segment, `its ${kind} index ends within an entry`);
      // Copy the bytes, so that the store's larger response can be collected.
      index.table.adopt(new Uint8Array(bytes));
      // Apache Kafka may upload an index before it has trimmed the zeros that it had reserved.
      const isBlank = (at: number) =>
        bytes.subarray(at * entryBytes, (at + 1) * entryBytes).every((byte) => byte === 0);
      while (kind !== 'transaction' && index.table.count > 0 && isBlank(index.table.count - 1)) {
        index.table.truncateTo(index.table.count - 1);
      }
      if (!isSane(index)) throw damaged(segment, `its ${kind} index is not in order`);
      known.cached = { sizeBytes: bytes.length + overheadBytes, dropped: () => this.entries.delete(key) };
      this.cache.add(known.cached);
      this.cache.use(known.cached);
      return index;
    };
    const loading = load().catch((error: unknown) => {
      this.entries.delete(key);
      throw error;
    });
    const known: CacheEntry = { index: loading };
    this.entries.set(key, known);
    return loading;
  }
}

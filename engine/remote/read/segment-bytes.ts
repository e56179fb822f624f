import { StoreError } from '../../base/object-store.ts';
import type { RemoteSegment } from '../segment-metadata.ts';
import type { TierParts } from '../tier-parts.ts';
import { BoundedCache, type Cached } from './bounded-cache.ts';
import type { ReadLimiter } from './read-limiter.ts';
import { Slab } from './slab.ts';

const mib = 1024 * 1024;
/** Read-ahead uses one request for each range of this size, aligned as the chunks of Aiven's layout usually are. */
const spanBytes = 4 * mib;
const maxKeptBytes = 64 * mib;
/** The cache may exceed its size by this much for reads that a consumer is waiting for. */
const spareBytes = 16 * mib;

/** A byte range of a segment that is cached or being fetched. */
interface Span extends Cached {
  readonly startBytes: number;
  readonly endBytes: number;
  readonly bytes: Promise<Uint8Array>;
  /** The span's memory is freed when the cache and all readers have released it. */
  holderCount: number;
  unpin(): void;
}

/** The logs of tiered segments, through a cache. Readers of the same bytes share one request. */
export class SegmentBytes {
  private readonly host: Pick<TierParts, 'store' | 'clock' | 'spent'>;
  private readonly limiter: ReadLimiter;
  private readonly cache: BoundedCache;
  private readonly slab = new Slab(maxKeptBytes + spareBytes, ArrayBuffer);
  /** A copy to shared memory is ten times slower unless both ends are aligned, so the parts are joined here first. */
  private joined = new Uint8Array(0);
  /** By segment id. The spans of a segment do not overlap. */
  private readonly spans = new Map<string, Set<Span>>();

  constructor(host: SegmentBytes['host'], limiter: ReadLimiter) {
    const { clock } = host;
    this.host = host;
    this.limiter = limiter;
    this.cache = new BoundedCache(clock, { maxBytes: () => maxKeptBytes, promisedMs: 5000, keptMs: () => 30_000 });
  }

  /** Copies a byte range, clamped to the segment's end, using `into` if it is large enough. */
  async read(segment: RemoteSegment, startBytes: number, lengthBytes: number, into: Uint8Array | null = null) {
    const endBytes = Math.min(startBytes + lengthBytes, segment.sizeBytes);
    const spans: Span[] = [];
    for (let at = startBytes; at < endBytes; at = spans[spans.length - 1].endBytes) {
      const span = this.spanAt(segment, at) ?? this.load(segment, at, this.gapEnd(segment, at, endBytes), 0);
      span.holderCount += 1;
      spans.push(span);
    }
    try {
      const parts = await Promise.all(spans.map(({ bytes }) => bytes));
      const length = Math.max(0, endBytes - startBytes);
      const fits = into !== null && length <= into.length;
      if (fits && this.joined.length < length) this.joined = new Uint8Array(into.length);
      const copy = fits ? this.joined.subarray(0, length) : new Uint8Array(length);
      for (const [index, span] of spans.entries()) {
        const from = Math.max(startBytes, span.startBytes);
        copy.set(parts[index].subarray(from - span.startBytes, endBytes - span.startBytes), from - startBytes);
        if (span.endBytes <= endBytes) this.cache.use(span);
      }
      if (!fits) return copy;
      into.set(copy);
      return into.subarray(0, length);
    } finally {
      for (const span of spans) span.unpin();
    }
  }

  /** Prefetches a range with parallel requests. Returns false if memory or the quota runs out. */
  readAhead(segment: RemoteSegment, startBytes: number, lengthBytes: number): boolean {
    const endBytes = Math.min(startBytes + lengthBytes, segment.sizeBytes);
    for (let at = startBytes; at < endBytes; ) {
      let span = this.spanAt(segment, at);
      if (span === undefined) {
        const to = this.gapEnd(segment, at, Math.min(at - (at % spanBytes) + spanBytes, segment.sizeBytes));
        const reservedBytes = Slab.sizeFor(to - at);
        if (this.limiter.isThrottled || !this.cache.reserve(reservedBytes)) return false;
        span = this.load(segment, at, to, reservedBytes);
      }
      at = span.endBytes;
    }
    return true;
  }

  /** Evicts a corrupt segment's bytes, so that the next read fetches them again. */
  forget(segment: RemoteSegment): void {
    for (const span of this.spans.get(segment.segmentId) ?? []) this.cache.drop(span);
  }

  private spanAt({ segmentId }: RemoteSegment, at: number): Span | undefined {
    for (const span of this.spans.get(segmentId) ?? []) if (span.startBytes <= at && at < span.endBytes) return span;
    return undefined;
  }

  private gapEnd({ segmentId }: RemoteSegment, at: number, endBytes: number): number {
    let end = endBytes;
    for (const { startBytes } of this.spans.get(segmentId) ?? []) if (startBytes > at) end = Math.min(end, startBytes);
    return end;
  }

  private load(segment: RemoteSegment, startBytes: number, endBytes: number, reservedBytes: number): Span {
    const { segmentId } = segment;
    const spans = this.spans.get(segmentId) ?? new Set();
    const memory = this.slab.take(endBytes - startBytes);
    const span: Span = {
      startBytes,
      endBytes,
      sizeBytes: Slab.sizeFor(endBytes - startBytes),
      bytes: this.fetch(segment, startBytes, memory ?? new Uint8Array(endBytes - startBytes)),
      holderCount: 1,
      unpin: () => {
        if (--span.holderCount === 0) this.slab.free(memory);
      },
      dropped: () => {
        span.unpin();
        spans.delete(span);
        if (spans.size === 0) this.spans.delete(segmentId);
      },
    };
    this.spans.set(segmentId, spans.add(span));
    const ended = (isRead: boolean): void => {
      this.cache.release(reservedBytes);
      if (!isRead) span.dropped();
      else this.cache.add(span);
      if (reservedBytes === 0) this.cache.use(span);
    };
    // Failures are reported by the reader that needs these bytes, either now or when it requests them again.
    span.bytes.then(
      () => ended(true),
      () => ended(false),
    );
    return span;
  }

  private async fetch(segment: RemoteSegment, startBytes: number, bytes: Uint8Array): Promise<Uint8Array> {
    const endBytes = startBytes + bytes.length;
    this.limiter.charge(bytes.length);
    let filled = 0;
    for await (const piece of this.host.store.fetch(segment, { startBytes, endBytes })) {
      filled += piece.length;
      if (filled > bytes.length) break;
      bytes.set(piece, filled - piece.length);
      this.host.spent?.(piece.length);
    }
    if (filled === bytes.length) return bytes;
    throw damaged(segment, `the store returned ${filled} bytes instead of ${bytes.length} at position ${startBytes}`);
  }
}

export function damaged({ topic, partition, startOffset, segmentId }: RemoteSegment, what: string): StoreError {
  return new StoreError('damaged', `segment ${segmentId} of ${topic}-${partition} at offset ${startOffset}: ${what}`);
}

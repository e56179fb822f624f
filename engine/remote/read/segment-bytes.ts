import type { Clock } from '../../base/clock.ts';
import { StoreError } from '../../base/object-store.ts';
import type { SegmentStore } from '../../base/segment-store.ts';
import type { RemoteSegment } from '../segment-metadata.ts';
import { BoundedCache, type Cached } from './bounded-cache.ts';
import type { ReadLimiter } from './read-limiter.ts';

const mib = 1024 * 1024;
/** A read ahead ends at multiples of this, as the chunks of Aiven's layout usually do, and is one request for each. */
const spanBytes = 4 * mib;
const mostKeptBytes = 64 * mib;
/** A small span costs a request and an object all the same. */
const leastChargedBytes = 64 * 1024;

/** Bytes of a segment that are here, or on their way. */
interface Span extends Cached {
  readonly startBytes: number;
  readonly endBytes: number;
  readonly bytes: Promise<Uint8Array>;
}

/** The logs of tiered segments, through a cache. Readers of the same bytes share one request. */
export class SegmentBytes {
  private readonly store: SegmentStore;
  private readonly limiter: ReadLimiter;
  private readonly cache: BoundedCache;
  /** By segment id. The spans of a segment do not overlap. */
  private readonly spans = new Map<string, Set<Span>>();

  constructor(store: SegmentStore, limiter: ReadLimiter, clock: Clock) {
    this.store = store;
    this.limiter = limiter;
    this.cache = new BoundedCache(clock, { mostBytes: () => mostKeptBytes, promisedMs: 5000, keptMs: () => 30_000 });
  }

  /** A copy of the bytes in this range, which ends with the segment at the latest. */
  async read(segment: RemoteSegment, startBytes: number, lengthBytes: number): Promise<Uint8Array> {
    const endBytes = Math.min(startBytes + lengthBytes, segment.sizeBytes);
    const spans: Span[] = [];
    for (let at = startBytes; at < endBytes; at = spans[spans.length - 1].endBytes) {
      spans.push(this.spanAt(segment, at) ?? this.load(segment, at, this.gapEnd(segment, at, endBytes), 0));
    }
    const parts = await Promise.all(spans.map(({ bytes }) => bytes));
    const copy = new Uint8Array(Math.max(0, endBytes - startBytes));
    for (const [index, span] of spans.entries()) {
      const from = Math.max(startBytes, span.startBytes);
      copy.set(parts[index].subarray(from - span.startBytes, endBytes - span.startBytes), from - startBytes);
      if (span.endBytes <= endBytes) this.cache.use(span);
    }
    return copy;
  }

  /** Begins to read this range, in several requests at once, as far as memory and quota allow. False: they do not. */
  readAhead(segment: RemoteSegment, startBytes: number, lengthBytes: number): boolean {
    const endBytes = Math.min(startBytes + lengthBytes, segment.sizeBytes);
    for (let at = startBytes; at < endBytes; ) {
      let span = this.spanAt(segment, at);
      if (span === undefined) {
        const to = this.gapEnd(segment, at, Math.min(at - (at % spanBytes) + spanBytes, segment.sizeBytes));
        const reservedBytes = Math.max(to - at, leastChargedBytes);
        if (this.limiter.isThrottled || !this.cache.reserve(reservedBytes)) return false;
        span = this.load(segment, at, to, reservedBytes);
      }
      at = span.endBytes;
    }
    return true;
  }

  /** Its bytes are damaged. The next read asks the store again. */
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
    const span: Span = {
      startBytes,
      endBytes,
      sizeBytes: Math.max(endBytes - startBytes, leastChargedBytes),
      bytes: this.fetch(segment, startBytes, endBytes),
      dropped: () => {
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
    // A failure is reported by the reader that needs these bytes: it waits for them now, or asks again later.
    span.bytes.then(
      () => ended(true),
      () => ended(false),
    );
    return span;
  }

  private async fetch(segment: RemoteSegment, startBytes: number, endBytes: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(endBytes - startBytes);
    this.limiter.charge(bytes.length);
    let filled = 0;
    for await (const piece of this.store.fetch(segment, { startBytes, endBytes })) {
      filled += piece.length;
      if (filled > bytes.length) break;
      bytes.set(piece, filled - piece.length);
    }
    if (filled === bytes.length) return bytes;
    throw damaged(segment, `the store gave ${filled} bytes for the ${bytes.length} at position ${startBytes}`);
  }
}

export function damaged({ topic, partition, startOffset, segmentId }: RemoteSegment, what: string): StoreError {
  return new StoreError('damaged', `segment ${segmentId} of ${topic}-${partition} at offset ${startOffset}: ${what}`);
}

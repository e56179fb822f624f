import { readInt32, readInt64 } from '../../protocol/records/big-endian.ts';
import { timeIndexEntryBytes } from '../indexes/time-index.ts';
import type { ScrubbedSegment, SegmentFindings } from './verification.ts';

const offsetEntryBytes = 8;

/**
 * Compares the offset and time index files with a segment's batches. It accepts whatever lookups can rely on: Apache
 * Kafka has written entries with the first offset of a batch, and with the last offset of several.
 */
export class IndexCheck {
  private readonly segment: ScrubbedSegment;
  private readonly offsets: Uint8Array;
  private readonly times: Uint8Array;
  private offsetsAt = 0;
  private timesAt = 0;
  private indexedOffset = -1;
  private maxTimestampMs = -1;
  private hasMismatch = false;
  private positions: Set<number> | undefined;

  constructor(segment: ScrubbedSegment, offsets: Uint8Array, times: Uint8Array) {
    this.segment = segment;
    this.offsets = usedEntries(offsets, offsetEntryBytes);
    this.times = usedEntries(times, timeIndexEntryBytes);
  }

  /** Returns the offset of the index entry that points at the batch, or -1. */
  add(positionBytes: number, baseOffset: number, lastOffset: number, timestampMs: number): number {
    const { offsets, times, segment } = this;
    this.maxTimestampMs = Math.max(this.maxTimestampMs, timestampMs);
    while (this.timesAt < times.length && segment.baseOffset + readInt32(times, this.timesAt + 8) <= lastOffset) {
      const indexedMs = readInt64(times, this.timesAt);
      if (indexedMs !== this.maxTimestampMs || timestampMs < this.maxTimestampMs) this.hasMismatch = true;
      this.timesAt += timeIndexEntryBytes;
    }
    if (this.offsetsAt === offsets.length || readInt32(offsets, this.offsetsAt + 4) > positionBytes) return -1;
    const isAtBatch = readInt32(offsets, this.offsetsAt + 4) === positionBytes;
    const offset = segment.baseOffset + readInt32(offsets, this.offsetsAt);
    const isInOrder = this.indexedOffset < baseOffset && baseOffset <= offset && offset < segment.nextOffset;
    if (!isAtBatch || !isInOrder) this.hasMismatch = true;
    this.indexedOffset = offset;
    this.offsetsAt += offsetEntryBytes;
    return isAtBatch ? offset : -1;
  }

  pointsAt(positionBytes: number): boolean {
    const { offsets } = this;
    const length = offsets.length / offsetEntryBytes;
    this.positions ??= new Set(Array.from({ length }, (_, entry) => readInt32(offsets, entry * offsetEntryBytes + 4)));
    return this.positions.has(positionBytes);
  }

  /** Where a read of `offset` begins to pass over headers. */
  searchStart(offset: number): number {
    const { offsets, segment } = this;
    let at = 0;
    while (at < offsets.length && segment.baseOffset + readInt32(offsets, at) <= offset) at += offsetEntryBytes;
    return at === 0 ? 0 : readInt32(offsets, at - 4);
  }

  get lastEntry(): SegmentFindings['lastIndexed'] {
    const at = this.offsets.length - offsetEntryBytes;
    if (at < 0) return null;
    return {
      offset: this.segment.baseOffset + readInt32(this.offsets, at),
      positionBytes: readInt32(this.offsets, at + 4),
    };
  }

  /** Valid after the last batch. The files of a segment that is not flushed may have grown since it was described. */
  get isCorrupt(): boolean {
    const hasMore = this.offsetsAt < this.offsets.length || this.timesAt < this.times.length;
    const { times } = this;
    // Sealing adds the greatest timestamp. An empty index is rebuilt when it is loaded.
    const endsEarly = times.length > 0 && readInt64(times, times.length - timeIndexEntryBytes) < this.maxTimestampMs;
    return this.hasMismatch || (this.segment.isFlushed && (hasMore || endsEarly));
  }
}

/** Apache Kafka preallocates index files with zeros. */
function usedEntries(file: Uint8Array, entryBytes: number): Uint8Array {
  const usedCount = Math.ceil((file.findLastIndex((byte) => byte !== 0) + 1) / entryBytes);
  return file.subarray(0, Math.min(usedCount, Math.floor(file.length / entryBytes)) * entryBytes);
}

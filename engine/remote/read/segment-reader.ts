import type { Checksum } from '../../base/codec.ts';
import { limits } from '../../base/limits.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { batchBaseOffset, batchIsTransactional, batchSizeBytes } from '../../protocol/records/batch-view.ts';
import { hasDelayMark } from '../../protocol/records/delay-marks.ts';
import {
  hasBatchHeader,
  isIntactStoredBatch,
  isLegacyBatch,
  minBatchBytes,
  storedLastOffset,
} from '../../protocol/records/old-batches.ts';
import type { RemoteSegment } from '../segment-metadata.ts';
import { searchBytes } from './requests.ts';
import { damaged, type SegmentBytes } from './segment-bytes.ts';
import type { TieredIndexes } from './tiered-indexes.ts';

const maxRememberedEnds = 4096;

/** Whole batches of one segment, whose checksums and offsets were checked. */
export interface CheckedBatches {
  readonly bytes: Uint8Array;
  /** The next offset to read. */
  readonly upTo: number;
  readonly hasDelayMarks: boolean;
  readonly hasTransactions: boolean;
}

/** A segment's offsets from `offset` (inclusive) to `bound` (exclusive). */
export interface SegmentRange {
  readonly segment: RemoteSegment;
  readonly offset: number;
  readonly bound: number;
}

/** Reads batches of tiered segments. No byte of a store is passed on unchecked. */
export class SegmentReader {
  readonly bytes: SegmentBytes;
  readonly indexes: TieredIndexes;
  private readonly checksum: Checksum;
  /**
   * The end positions of recent reads, by segment and offset, which let sequential readers skip the index and the
   * search.
   */
  private readonly ends = new Map<string, number>();

  constructor(bytes: SegmentBytes, indexes: TieredIndexes, checksum: Checksum) {
    this.bytes = bytes;
    this.indexes = indexes;
    this.checksum = checksum;
  }

  /** Where the search for an offset begins. */
  async positionFor(segment: RemoteSegment, offset: number): Promise<number> {
    if (offset <= segment.startOffset) return 0;
    return this.ends.get(`${segment.segmentId}/${offset}`) ?? (await this.indexes.offsets(segment)).positionFor(offset);
  }

  /** At most `maxBytes`, but at least one batch if the range has any. The search begins at `fromBytes`. */
  async read(
    range: SegmentRange,
    fromBytes: number,
    maxBytes: number,
    into: Uint8Array | null = null,
  ): Promise<CheckedBatches> {
    const { segment, offset } = range;
    const isIndexed = fromBytes > 0 && this.ends.get(`${segment.segmentId}/${offset}`) !== fromBytes;
    // One request fetches the batches to skip and most of those to return.
    let window = await this.bytes.read(segment, fromBytes, maxBytes + searchBytes, into);
    let windowAt = fromBytes;
    let position = fromBytes;
    while (position < segment.sizeBytes) {
      if (position + batchHeaderBytes > windowAt + window.length) {
        window = await this.bytes.read(segment, position, maxBytes + searchBytes, into);
        windowAt = position;
      }
      const at = position - windowAt;
      const sizeBytes = this.sizeOf(segment, window, at, position);
      const lastOffset = storedLastOffset(window, at);
      // A wrong index must not make the reader miss records.
      if (isIndexed && position === fromBytes && !isLegacyBatch(window, at) && batchBaseOffset(window, at) > offset) {
        throw this.damagedAt(segment, position, 'the offset index does not match the batch');
      }
      if (lastOffset >= offset) {
        const length = Math.min(Math.max(maxBytes, sizeBytes), segment.sizeBytes - position);
        const isHere = at + length <= window.length;
        const bytes = isHere
          ? window.subarray(at, at + length)
          : await this.bytes.read(segment, position, length, into);
        return this.check(range, bytes, position);
      }
      // Verify skipped batches too, so that a corrupt header cannot hide a requested batch.
      const whole = at + sizeBytes <= window.length ? window.subarray(at) : null;
      if (!isIntactStoredBatch(whole ?? (await this.bytes.read(segment, position, sizeBytes)), 0, this.checksum)) {
        throw this.damagedAt(segment, position, 'a batch has a wrong checksum');
      }
      position += sizeBytes;
    }
    return this.check(range, new Uint8Array(0), position);
  }

  private sizeOf(segment: RemoteSegment, bytes: Uint8Array, at: number, position: number): number {
    const sizeBytes = hasBatchHeader(bytes, at, bytes.length) ? batchSizeBytes(bytes, at) : 0;
    const maxBytes = Math.min(segment.sizeBytes - position, limits.oversizeBytes);
    if (sizeBytes > 0 && sizeBytes >= minBatchBytes(bytes, at) && sizeBytes <= maxBytes) return sizeBytes;
    throw this.damagedAt(segment, position, 'no batch was found');
  }

  /** Returns the valid batches before any corrupt one. The next read starts at the corrupt batch and fails. */
  private check({ segment, offset, bound }: SegmentRange, bytes: Uint8Array, startBytes: number): CheckedBatches {
    let [at, upTo] = [0, offset];
    let [hasDelayMarks, hasTransactions] = [false, false];
    while (hasBatchHeader(bytes, at, bytes.length) && upTo < bound) {
      const sizeBytes = batchSizeBytes(bytes, at);
      if (at + sizeBytes > bytes.length) break;
      const lastOffset = storedLastOffset(bytes, at);
      // The checksum does not cover the base offset.
      const minOffset = at === 0 ? segment.startOffset : upTo;
      const isInPlace =
        batchBaseOffset(bytes, at) >= minOffset && lastOffset >= upTo && lastOffset <= segment.endOffset;
      if (!isInPlace || !isIntactStoredBatch(bytes, at, this.checksum)) {
        if (at > 0) break;
        throw this.damagedAt(segment, startBytes, `a batch has ${isInPlace ? 'a wrong checksum' : 'wrong offsets'}`);
      }
      if (lastOffset >= bound) {
        upTo = Math.max(upTo, Math.min(bound, batchBaseOffset(bytes, at)));
        break;
      }
      hasDelayMarks ||= hasDelayMark(bytes, at);
      hasTransactions ||= !isLegacyBatch(bytes, at) && batchIsTransactional(bytes, at);
      upTo = lastOffset + 1;
      at += sizeBytes;
    }
    const endBytes = startBytes + at;
    if (endBytes >= segment.sizeBytes) upTo = bound;
    else if (at > 0) this.ends.set(`${segment.segmentId}/${upTo}`, endBytes);
    if (this.ends.size > maxRememberedEnds) this.ends.delete(this.ends.keys().next().value!);
    return { bytes: bytes.subarray(0, at), upTo, hasDelayMarks, hasTransactions };
  }

  private damagedAt(segment: RemoteSegment, position: number, what: string): Error {
    this.bytes.forget(segment);
    this.indexes.forget(segment);
    for (const key of this.ends.keys()) if (key.startsWith(segment.segmentId)) this.ends.delete(key);
    return damaged(segment, `${what} at position ${position}`);
  }
}

import { Fifo } from '../../base/fifo.ts';
import { joinedBytes } from '../../base/joined-bytes.ts';
import { readProducerKey } from '../../log/producers/producer-key.ts';
import { batchLayout } from '../../protocol/batch-layout.ts';
import {
  batchBaseOffset,
  batchCodec,
  batchIsControl,
  batchIsTransactional,
  batchLastOffsetDelta,
  batchRecordCount,
  batchSizeBytes,
} from '../../protocol/records/batch-view.ts';
import { isLegacyBatch, storedLastOffset } from '../../protocol/records/old-batches.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import type { AcquiredRange } from '../../protocol/share-calls.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { BatchOffsets } from '../../share/partition/batches.ts';
import { type BatchCodecs, IndexedBatch } from './indexed-batch.ts';
import type { Page } from './read-page.ts';

/** The limit for the read-ahead of all share partitions of a shard together. */
const maxKeptBytes = 64 * 1024 * 1024;
/** Further reads wait while this many bytes are in flight. One fetch may cover thousands of partitions. */
const maxReadingBytes = 32 * 1024 * 1024;
/** Trimming a smaller batch saves less than it costs. */
const minTrimmedBytes = 1024;

const cursor = new RecordCursor();

/** A shard's read-ahead buffers. When they exceed their memory limit, the least recently filled ones are emptied. */
export class ReadAheadPool {
  private readonly filled = new Map<ReadAhead, number>();
  private keptBytes = 0;
  private readingBytes = 0;
  private isResuming = false;
  private readonly waiting = new Fifo<() => void>();

  /** False: the read must not begin now, and `resume` is called when it may. */
  beginRead(bytes: number, resume: () => void): boolean {
    if (this.readingBytes >= maxReadingBytes) {
      this.waiting.push(resume);
      return false;
    }
    this.readingBytes += bytes;
    return true;
  }

  endRead(bytes: number): void {
    this.readingBytes -= bytes;
    if (this.isResuming) return;
    this.isResuming = true;
    while (this.readingBytes < maxReadingBytes && this.waiting.length > 0) this.waiting.shift()!();
    this.isResuming = false;
  }

  /** The read-ahead now holds this many bytes. */
  note(ahead: ReadAhead, bytes: number): void {
    this.keptBytes += bytes - (this.filled.get(ahead) ?? 0);
    this.filled.delete(ahead);
    if (bytes === 0) return;
    for (const oldest of this.filled.keys()) {
      if (this.keptBytes <= maxKeptBytes) break;
      oldest.clear();
    }
    this.filled.set(ahead, bytes);
  }
}

/**
 * The buffered part of a log from which a share partition delivers records. Members often acquire less than a batch at
 * a time, so one read serves many fetches. The bytes are immutable, because responses refer to them.
 */
export class ReadAhead {
  batches = new BatchOffsets();
  /** The offset range whose batches are all buffered. */
  from = 0;
  upTo = 0;
  private bytes: Uint8Array = emptyBytes;
  /** Where each batch begins, and where the last one ends. */
  private positions = [0];
  /** The batch that was trimmed last, from which the next fetch probably takes records too. */
  private indexed: { readonly index: number; readonly batch: IndexedBatch } | undefined;
  private readonly pool: ReadAheadPool;

  constructor(all: ReadAheadPool) {
    this.pool = all;
  }

  has(offset: number): boolean {
    return offset >= this.from && offset < this.upTo;
  }

  /** The size of the batches from the one with `offset` on. */
  bytesFrom(offset: number): number {
    return this.bytes.length - this.positions[this.batches.indexOf(offset)]!;
  }

  /** The average size of a record, as far as it is known. */
  get recordBytes(): number {
    return this.bytes.length === 0 ? 0 : this.bytes.length / (this.upTo - this.batches.firsts[0]!);
  }

  clear(): void {
    this.keepFrom(this.upTo, this.upTo);
    this.pool.note(this, 0);
  }

  /** Adds a page. If it continues the current range, the batch with `neededFrom` and all later ones are kept. */
  add(page: Page, neededFrom: number): void {
    this.keepFrom(page.from === this.upTo && this.has(neededFrom) ? neededFrom : this.upTo, page.from);
    const { bytes } = page;
    const base = this.bytes.length;
    let next = page.from;
    for (let at = 0; at < bytes.length; ) {
      const isOld = isLegacyBatch(bytes, at);
      const last = storedLastOffset(bytes, at);
      // Legacy batches (before magic 2) store only their last offset.
      this.batches.add(isOld ? next : batchBaseOffset(bytes, at), last, !isOld && isHidden(bytes, at, page));
      if (page.hidesControl && !isOld) this.addGaps(bytes, at, next);
      next = last + 1;
      at += batchSizeBytes(bytes, at);
      this.positions.push(base + at);
    }
    this.bytes = base === 0 ? bytes : joinedBytes([this.bytes, bytes]);
    if (page.hidesControl && next < page.upTo) this.batches.addGap(next, page.upTo - 1);
    this.upTo = page.upTo;
    this.pool.note(this, this.bytes.buffer.byteLength);
  }

  /**
   * Starting at the batch with `offset`: the offset after the last batch that fits into `maxBytes`, or `offset` if none
   * does.
   */
  endWithin(offset: number, maxBytes: number, takesOneBatch: boolean): number {
    const { batches, positions } = this;
    const first = batches.indexOf(offset);
    const limit = positions[first]! + maxBytes;
    let end = limit >= this.bytes.length ? batches.length : first + (takesOneBatch ? 1 : 0);
    while (end < batches.length && positions[end + 1]! <= limit) end += 1;
    return end === first ? offset : batches.lasts[end - 1]! + 1;
  }

  /** The batches that contain these records. */
  bytesOf(acquired: readonly AcquiredRange[]): Uint8Array {
    const { batches, positions, bytes } = this;
    const parts: Uint8Array[] = [];
    let from = 0;
    let end = 0;
    for (const { firstOffset, lastOffset } of acquired) {
      const first = batches.indexOf(firstOffset);
      if (first > end) {
        if (end > from) parts.push(bytes.subarray(positions[from], positions[end]));
        from = first;
      }
      const last = batches.indexOf(lastOffset);
      end = last < batches.length && batches.firsts[last]! <= lastOffset ? last + 1 : last;
    }
    const tail = bytes.subarray(positions[from], positions[end]);
    // A small response that its client does not read must not keep a large page alive.
    return parts.length === 0 && tail.length * 8 >= bytes.buffer.byteLength ? tail : joinedBytes([...parts, tail]);
  }

  /** As `bytesOf`, but large batches are trimmed to the acquired records. */
  trimmedBytesOf(acquired: readonly AcquiredRange[], codecs: BatchCodecs): Uint8Array {
    const { batches, positions, bytes } = this;
    const rangesByBatch = new Map<number, AcquiredRange[]>();
    for (const range of acquired) {
      for (let index = batches.indexOf(range.firstOffset); batches.firsts[index]! <= range.lastOffset; index++) {
        if (!rangesByBatch.has(index)) rangesByBatch.set(index, []);
        rangesByBatch.get(index)!.push(range);
      }
    }
    const parts: Uint8Array[] = [];
    for (const [index, ranges] of rangesByBatch) {
      const batch = bytes.subarray(positions[index], positions[index + 1]);
      const isWhole =
        ranges[0]!.firstOffset <= batches.firsts[index]! && ranges[0]!.lastOffset >= batches.lasts[index]!;
      if (isWhole || batch.length < minTrimmedBytes) {
        parts.push(batch);
        continue;
      }
      if (this.indexed?.index !== index) {
        this.indexed = { index, batch: new IndexedBatch(batch, codecs) };
        this.pool.note(this, bytes.buffer.byteLength + this.indexed.batch.extraBytes);
      }
      parts.push(this.indexed.batch.trimmedTo(ranges));
    }
    return parts.length === 1 && parts[0]!.buffer !== bytes.buffer ? parts[0]! : joinedBytes(parts);
  }

  /** Notes the offsets from `from` to the end of the batch at `at` that have no record. */
  private addGaps(bytes: Uint8Array, at: number, from: number): void {
    let next = from;
    const reach = (offset: number): void => {
      if (offset > next) this.batches.addGap(next, offset - 1);
      next = Math.max(next, offset + 1);
    };
    // The broker stores batches with delayed records uncompressed.
    const hasGaps = batchCodec(bytes, at) === 0 && batchRecordCount(bytes, at) <= batchLastOffsetDelta(bytes, at);
    if (!hasGaps) reach(batchBaseOffset(bytes, at));
    else for (cursor.openBatch(bytes, at); cursor.next(); ) reach(cursor.offset);
  }

  /** Drops the batches before the one with `offset`. If none remains, the read-ahead begins at `orFrom`. */
  private keepFrom(offset: number, orFrom: number): void {
    const { batches, positions } = this;
    const first = batches.indexOf(offset);
    this.from = offset < this.upTo ? offset : orFrom;
    this.upTo = offset < this.upTo ? this.upTo : orFrom;
    this.bytes = first === batches.length ? emptyBytes : this.bytes.subarray(positions[first]);
    this.positions = positions.slice(first).map((position) => position - positions[first]!);
    this.batches = batches.from(offset);
    this.indexed = undefined;
  }
}

function isHidden(bytes: Uint8Array, at: number, { aborted, hidesControl }: Page): boolean {
  if (batchIsControl(bytes, at)) return hidesControl;
  if (aborted.length === 0 || !batchIsTransactional(bytes, at)) return false;
  const producer = readProducerKey(bytes, at + batchLayout.producerId);
  const offset = batchBaseOffset(bytes, at);
  return aborted.some((one) => one.producerId === producer && one.firstOffset <= offset && offset <= one.lastOffset);
}

/**
 * Batches of magic 0 and 1, which Kafka wrote before 0.11 and old logs still hold. Each is one record, or a compressed
 * one that wraps others: its offset is then that of the last record inside, and only inflating tells the first one.
 */
import type { Checksum } from '../../base/codec.ts';
import { batchAttributes, batchHeaderBytes, batchLayout } from '../batch-layout.ts';
import { batchBaseOffset, batchCrc, batchLastOffset, batchSizeBytes, magicV2 } from './batch-view.ts';
import { isSafeInt64, readInt64, readUint32, writeInt32, writeInt64 } from './big-endian.ts';

/** Byte positions; offset, size and magic lie where magic 2 has them. The checksum covers all from `magic` on. */
export const oldBatchLayout = { crc: 12, magic: 16, attributes: 17, timestamp: 18 } as const;

/** Without key and value: magic 0 has no timestamp. */
const oldBatchBytes = [26, 34] as const;

/** Whether the batch at `at`, of which at least 17 bytes are there, has magic 0 or 1. */
export function isOldBatch(bytes: Uint8Array, at: number): boolean {
  return bytes[at + batchLayout.magic] < magicV2;
}

/** Where an old batch's key begins, which is its attributes' and timestamp's end. */
export function oldKeyAt(bytes: Uint8Array, at: number): number {
  return at + oldBatchBytes[bytes[at + batchLayout.magic]] - 8;
}

/** The fewest bytes that a batch of its format has. */
export function minBatchBytes(bytes: Uint8Array, at: number): number {
  return isOldBatch(bytes, at) ? oldBatchBytes[bytes[at + batchLayout.magic]] : batchHeaderBytes;
}

/** Whether the header of the batch at `at` lies before `end`. */
export function hasBatchHeader(bytes: Uint8Array, at: number, end: number): boolean {
  const left = end - at;
  return left >= batchHeaderBytes || (left >= oldBatchBytes[0] && left >= minBatchBytes(bytes, at));
}

/** The last offset of a batch of any format. */
export function storedLastOffset(bytes: Uint8Array, at: number): number {
  return isOldBatch(bytes, at) ? batchBaseOffset(bytes, at) : batchLastOffset(bytes, at);
}

/** The checksum that a batch of any format claims. */
export function storedCrc(bytes: Uint8Array, at: number): number {
  return isOldBatch(bytes, at) ? readUint32(bytes, at + oldBatchLayout.crc) : batchCrc(bytes, at);
}

/** How many bytes of a batch its checksum leaves out. */
export function uncheckedBytes(isOld: boolean): number {
  return isOld ? oldBatchLayout.magic : batchLayout.attributes;
}

/** The sum of bytes in the way of old batches or of new ones; `initial` continues an earlier sum. */
export function storedSum(
  checksum: Checksum,
  isOld: boolean,
  bytes: Uint8Array,
  initial: number,
  start: number,
  end: number,
): number {
  return isOld ? checksum.crc32(bytes, initial, start, end) : checksum.crc32c(bytes, initial, start, end);
}

/** Whether a batch of any format, of which all claimed bytes are there, is what its checksum says. */
export function isIntactStoredBatch(bytes: Uint8Array, at: number, checksum: Checksum): boolean {
  const size = batchSizeBytes(bytes, at);
  if (size < minBatchBytes(bytes, at)) return false;
  const isOld = isOldBatch(bytes, at);
  return storedSum(checksum, isOld, bytes, 0, at + uncheckedBytes(isOld), at + size) === storedCrc(bytes, at);
}

/**
 * The header of a stored batch as one of magic 2, whatever its format is: where it lies or, for an old batch, made here.
 * Only `bytes` and `at` are to be read, with the functions of batch-view.ts, and not after the next `open`.
 */
export class StoredHeader {
  bytes: Uint8Array = new Uint8Array(0);
  at = 0;
  isOld = false;
  #made: Uint8Array | null = null;

  /** `fromOffset`: the batch's records do not begin before. It stands in for the first offset of a compressed old batch. */
  open(bytes: Uint8Array, at: number, fromOffset: number): this {
    this.isOld = isOldBatch(bytes, at);
    if (this.isOld) this.#make(bytes, at, fromOffset);
    else {
      this.bytes = bytes;
      this.at = at;
    }
    return this;
  }

  #make(bytes: Uint8Array, at: number, fromOffset: number): void {
    this.#made ??= emptyHeader();
    const made = this.#made;
    const attributes = bytes[at + oldBatchLayout.attributes];
    const hasTimestamp = bytes[at + batchLayout.magic] > 0;
    const isCompressed = (attributes & batchAttributes.codecMask) !== 0;
    const lastOffset = readInt64(bytes, at);
    const isWrapper = isCompressed && isSafeInt64(bytes, at) && lastOffset > fromOffset;
    const baseOffset = isWrapper ? Math.max(fromOffset, lastOffset - 0x7fff_ffff) : lastOffset;
    made.set(bytes.subarray(at, at + batchLayout.partitionLeaderEpoch));
    if (isWrapper) writeInt64(made, batchLayout.baseOffset, baseOffset);
    writeInt32(made, batchLayout.lastOffsetDelta, lastOffset - baseOffset);
    const kept = batchAttributes.codecMask | (hasTimestamp ? batchAttributes.logAppendTime : 0);
    made[batchLayout.attributes + 1] = attributes & kept;
    const timestamp = at + oldBatchLayout.timestamp;
    for (const field of [batchLayout.baseTimestamp, batchLayout.maxTimestamp]) {
      if (hasTimestamp) made.set(bytes.subarray(timestamp, timestamp + 8), field);
      else made.fill(0xff, field, field + 8);
    }
    this.bytes = made;
    this.at = 0;
  }
}

/** No leader epoch, no producer, one record. */
function emptyHeader(): Uint8Array {
  const header = new Uint8Array(batchHeaderBytes);
  header.fill(0xff, batchLayout.partitionLeaderEpoch, batchLayout.magic);
  header[batchLayout.magic] = magicV2;
  header.fill(0xff, batchLayout.producerId, batchLayout.recordCount);
  writeInt32(header, batchLayout.recordCount, 1);
  return header;
}

/**
 * Legacy batches with magic 0 and 1, which Kafka wrote before 0.11. Each is a single record or a compressed wrapper. A
 * wrapper has the offset of its last inner record, and must be decompressed to find the first.
 */
import type { Checksum } from '../../base/codec.ts';
import { batchAttributes, batchHeaderBytes, batchLayout } from '../batch-layout.ts';
import { batchBaseOffset, batchCrc, batchLastOffset, batchSizeBytes, magicV2 } from './batch-view.ts';
import { isSafeInt64, readInt64, readUint32, writeInt32, writeInt64 } from './big-endian.ts';

/**
 * Byte positions. Offset, size and magic are in the same place as in magic 2. The checksum covers everything from
 * `magic` on.
 */
export const oldBatchLayout = { crc: 12, magic: 16, attributes: 17, timestamp: 18 } as const;

/** The size without key and value, by magic. Magic 0 has no timestamp. */
const oldBatchBytes = [26, 34] as const;

/** Whether the batch has magic 0 or 1. At least 17 bytes must be present. */
export function isLegacyBatch(bytes: Uint8Array, at: number): boolean {
  return bytes[at + batchLayout.magic] < magicV2;
}

/** The position of a legacy batch's key, after its attributes and timestamp. */
export function legacyKeyAt(bytes: Uint8Array, at: number): number {
  return at + oldBatchBytes[bytes[at + batchLayout.magic]] - 8;
}

/** The minimum size of a batch in this format. */
export function minBatchBytes(bytes: Uint8Array, at: number): number {
  return isLegacyBatch(bytes, at) ? oldBatchBytes[bytes[at + batchLayout.magic]] : batchHeaderBytes;
}

/** Whether the header of the batch at `at` lies before `end`. */
export function hasBatchHeader(bytes: Uint8Array, at: number, end: number): boolean {
  const left = end - at;
  return left >= batchHeaderBytes || (left >= oldBatchBytes[0] && left >= minBatchBytes(bytes, at));
}

/** The last offset of a batch of any format. */
export function storedLastOffset(bytes: Uint8Array, at: number): number {
  return isLegacyBatch(bytes, at) ? batchBaseOffset(bytes, at) : batchLastOffset(bytes, at);
}

/** The stored checksum of a batch in any format. */
export function storedCrc(bytes: Uint8Array, at: number): number {
  return isLegacyBatch(bytes, at) ? readUint32(bytes, at + oldBatchLayout.crc) : batchCrc(bytes, at);
}

/** How many bytes of a batch its checksum leaves out. */
export function uncheckedBytes(isOld: boolean): number {
  return isOld ? oldBatchLayout.magic : batchLayout.attributes;
}

/** Computes the checksum of the legacy or the current format, continuing from `initial`. */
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

/** Whether a complete batch in any format matches its checksum. */
export function isIntactStoredBatch(bytes: Uint8Array, at: number, checksum: Checksum): boolean {
  const size = batchSizeBytes(bytes, at);
  if (size < minBatchBytes(bytes, at)) return false;
  const isOld = isLegacyBatch(bytes, at);
  return storedSum(checksum, isOld, bytes, 0, at + uncheckedBytes(isOld), at + size) === storedCrc(bytes, at);
}

/**
 * Presents any stored batch's header in the magic 2 format: in place, or synthesized for a legacy batch. Read only
 * `bytes` and `at`, with the functions of batch-view.ts, and only until the next `open`.
 */
export class StoredHeader {
  bytes: Uint8Array = new Uint8Array(0);
  at = 0;
  isOld = false;
  #synthesized: Uint8Array | null = null;

  /**
   * `fromOffset` is a lower bound on the batch's offsets, which serves as the base offset of a compressed legacy batch.
   */
  open(bytes: Uint8Array, at: number, fromOffset: number): this {
    this.isOld = isLegacyBatch(bytes, at);
    if (this.isOld) this.#synthesize(bytes, at, fromOffset);
    else {
      this.bytes = bytes;
      this.at = at;
    }
    return this;
  }

  #synthesize(bytes: Uint8Array, at: number, fromOffset: number): void {
    this.#synthesized ??= emptyHeader();
    const made = this.#synthesized;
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

/**
 * In-place accessors for the header of a record batch with magic 2. Each takes the buffer and the batch's position.
 * Nothing is validated, so the caller must ensure that the header's 61 bytes are present.
 */

import type { Checksum } from '../../base/codec.ts';
import type { BatchIdentity } from '../../forks/fork-search.ts';
import { batchAttributes, batchHeaderBytes, batchLayout, logOverheadBytes } from '../batch-layout.ts';
import {
  isSafeInt64,
  readBigInt64,
  readInt16,
  readInt32,
  readInt64,
  readUint32,
  writeInt16,
  writeInt32,
  writeInt64,
} from './big-endian.ts';

export const magicV2 = 2;
export const noProducerId = -1n;
export const noProducerEpoch = -1;
export const noSequence = -1;
export const noPartitionLeaderEpoch = -1;

/** Exact for every offset that this broker assigns. Check other batches with `batchOffsetsAreSafe`. */
export function batchBaseOffset(bytes: Uint8Array, at: number): number {
  return readInt64(bytes, at + batchLayout.baseOffset);
}

/** Whether base and last offset are exact as numbers. */
export function batchOffsetsAreSafe(bytes: Uint8Array, at: number): boolean {
  return isSafeInt64(bytes, at + batchLayout.baseOffset) && Number.isSafeInteger(batchLastOffset(bytes, at) + 1);
}

/** The declared length, excluding the 12 bytes of log overhead. */
export function batchLength(bytes: Uint8Array, at: number): number {
  return readInt32(bytes, at + batchLayout.batchLength);
}

/** The declared size of the whole batch. */
export function batchSizeBytes(bytes: Uint8Array, at: number): number {
  return batchLength(bytes, at) + logOverheadBytes;
}

export function batchPartitionLeaderEpoch(bytes: Uint8Array, at: number): number {
  return readInt32(bytes, at + batchLayout.partitionLeaderEpoch);
}

export function batchMagic(bytes: Uint8Array, at: number): number {
  return (bytes[at + batchLayout.magic] << 24) >> 24;
}

/** The stored checksum, unsigned. */
export function batchCrc(bytes: Uint8Array, at: number): number {
  return readUint32(bytes, at + batchLayout.crc);
}

export function batchIdentity(bytes: Uint8Array, at: number): BatchIdentity {
  return { epoch: batchPartitionLeaderEpoch(bytes, at), crc: batchCrc(bytes, at) };
}

export function batchAttributesOf(bytes: Uint8Array, at: number): number {
  return readInt16(bytes, at + batchLayout.attributes);
}

/** The codec ID, 0 to 7. IDs 5 to 7 are invalid. */
export function batchCodec(bytes: Uint8Array, at: number): number {
  return bytes[at + batchLayout.attributes + 1] & batchAttributes.codecMask;
}

export function batchIsLogAppendTime(bytes: Uint8Array, at: number): boolean {
  return (bytes[at + batchLayout.attributes + 1] & batchAttributes.logAppendTime) !== 0;
}

export function batchIsTransactional(bytes: Uint8Array, at: number): boolean {
  return (bytes[at + batchLayout.attributes + 1] & batchAttributes.transactional) !== 0;
}

export function batchIsControl(bytes: Uint8Array, at: number): boolean {
  return (bytes[at + batchLayout.attributes + 1] & batchAttributes.control) !== 0;
}

/** Whether the base timestamp is the delete horizon, after which tombstones may be removed (KIP-534). */
export function batchHasDeleteHorizon(bytes: Uint8Array, at: number): boolean {
  return (bytes[at + batchLayout.attributes + 1] & batchAttributes.deleteHorizon) !== 0;
}

export function batchLastOffsetDelta(bytes: Uint8Array, at: number): number {
  return readInt32(bytes, at + batchLayout.lastOffsetDelta);
}

export function batchLastOffset(bytes: Uint8Array, at: number): number {
  return batchBaseOffset(bytes, at) + batchLastOffsetDelta(bytes, at);
}

export function batchNextOffset(bytes: Uint8Array, at: number): number {
  return batchLastOffset(bytes, at) + 1;
}

/** Milliseconds; exact within ±2^53. */
export function batchBaseTimestamp(bytes: Uint8Array, at: number): number {
  return readInt64(bytes, at + batchLayout.baseTimestamp);
}

/** Milliseconds; exact within ±2^53. -1 without records. */
export function batchMaxTimestamp(bytes: Uint8Array, at: number): number {
  return readInt64(bytes, at + batchLayout.maxTimestamp);
}

export function batchHasProducerId(bytes: Uint8Array, at: number): boolean {
  return bytes[at + batchLayout.producerId] < 0x80;
}

export function batchProducerId(bytes: Uint8Array, at: number): bigint {
  return readBigInt64(bytes, at + batchLayout.producerId);
}

/** The signed upper half of the producer ID. With `batchProducerIdLow`, it forms a key without a bigint. */
export function batchProducerIdHigh(bytes: Uint8Array, at: number): number {
  return readInt32(bytes, at + batchLayout.producerId);
}

export function batchProducerIdLow(bytes: Uint8Array, at: number): number {
  return readInt32(bytes, at + batchLayout.producerId + 4);
}

export function batchProducerEpoch(bytes: Uint8Array, at: number): number {
  return readInt16(bytes, at + batchLayout.producerEpoch);
}

export function batchBaseSequence(bytes: Uint8Array, at: number): number {
  return readInt32(bytes, at + batchLayout.baseSequence);
}

/** The last record's sequence number, which wraps to 0 after 2^31 - 1. Returns -1 if the batch has no sequences. */
export function batchLastSequence(bytes: Uint8Array, at: number): number {
  const base = batchBaseSequence(bytes, at);
  return base < 0 ? base : addSequence(base, batchLastOffsetDelta(bytes, at));
}

export function batchRecordCount(bytes: Uint8Array, at: number): number {
  return readInt32(bytes, at + batchLayout.recordCount);
}

/** `sequence` + `increment`, both ≥ 0, where 2^31 - 1 is followed by 0. */
function addSequence(sequence: number, increment: number): number {
  const sum = sequence + increment;
  return sum > 0x7fff_ffff ? sum - 0x8000_0000 : sum;
}

export function setBatchBaseOffset(bytes: Uint8Array, at: number, offset: number): void {
  writeInt64(bytes, at + batchLayout.baseOffset, offset);
}

export function setBatchPartitionLeaderEpoch(bytes: Uint8Array, at: number, epoch: number): void {
  writeInt32(bytes, at + batchLayout.partitionLeaderEpoch, epoch);
}

/** The checksum covers this field, so call `sealBatch` afterwards. */
export function setBatchAttributes(bytes: Uint8Array, at: number, attributes: number): void {
  writeInt16(bytes, at + batchLayout.attributes, attributes);
}

/** The checksum covers this field, so call `sealBatch` afterwards. */
export function setBatchMaxTimestamp(bytes: Uint8Array, at: number, timestampMs: number): void {
  writeInt64(bytes, at + batchLayout.maxTimestamp, timestampMs);
}

function setBatchCrc(bytes: Uint8Array, at: number, crc: number): void {
  writeInt32(bytes, at + batchLayout.crc, crc);
}

/** Computes the batch's checksum. Its declared size must be at least 61 and within the buffer. */
export function computeBatchCrc(bytes: Uint8Array, at: number, checksum: Checksum): number {
  return checksum.crc32c(bytes, 0, at + batchLayout.attributes, at + batchSizeBytes(bytes, at));
}

/** Computes and stores the batch's checksum. */
export function sealBatch(bytes: Uint8Array, at: number, checksum: Checksum): void {
  setBatchCrc(bytes, at, computeBatchCrc(bytes, at, checksum));
}

/** Whether the batch has a complete header, ends within `end`, has magic 2 and matches its checksum. */
export function isIntactBatch(bytes: Uint8Array, at: number, end: number, checksum: Checksum): boolean {
  if (end - at < batchHeaderBytes) return false;
  const size = batchSizeBytes(bytes, at);
  if (size < batchHeaderBytes || size > end - at || batchMagic(bytes, at) !== magicV2) return false;
  return computeBatchCrc(bytes, at, checksum) === batchCrc(bytes, at);
}

import {
  type Checksum,
  type Compression,
  type CompressionCodec,
  CompressionError,
  compressionCodec,
} from '../../base/codec.ts';
import { batchAttributes, batchLayout, logOverheadBytes } from '../batch-layout.ts';
import { BatchBuilder } from './batch-builder.ts';
import { batchBaseOffset, batchSizeBytes } from './batch-view.ts';
import { readInt32, readInt64 } from './big-endian.ts';
import { isLegacyBatch, legacyKeyAt, minBatchBytes, oldBatchLayout } from './old-batches.ts';

export interface LegacyRecord {
  /** The record as it is stored, from its offset on. */
  readonly bytes: Uint8Array;
  /** In a magic 1 wrapper, this is relative to the first inner record. */
  readonly offset: number;
  readonly attributes: number;
  /** -1 where the format has none. */
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
}

/**
 * Converts a legacy batch's records from `fromOffset` on into an uncompressed magic 2 batch. Throws CompressionError if
 * they are corrupt or decompress to more than `maxBytes`.
 */
export function upgradeLegacyBatch(
  bytes: Uint8Array,
  at: number,
  fromOffset: number,
  checksum: Checksum,
  compression: Compression,
  maxBytes: number,
): Uint8Array {
  const outer = readLegacyRecord(bytes, at, at + batchSizeBytes(bytes, at));
  const isAppendTime = (outer.attributes & batchAttributes.logAppendTime) !== 0;
  const records = recordsOf(outer, compression, maxBytes).filter(({ offset }) => offset >= fromOffset);
  if (records.length === 0) throw corrupt(batchBaseOffset(bytes, at), 'no record');
  const baseOffset = records[0].offset;
  const builder = new BatchBuilder({ baseOffset, ...(isAppendTime ? { logAppendTimeMs: outer.timestampMs } : {}) });
  let nextOffset = baseOffset;
  for (const { offset, timestampMs, key, value } of records) {
    const delta = offset - baseOffset;
    if (offset < nextOffset || delta > 0x7fff_ffff) throw corrupt(baseOffset, `offset ${offset} inside`);
    builder.append(isAppendTime ? outer.timestampMs : timestampMs, key, value, [], delta);
    nextOffset = offset + 1;
  }
  return builder.build(checksum);
}

/** The records of the old batch at `at`, with their offsets in the log. Throws CompressionError, as `upgradeLegacyBatch`. */
export function readLegacyRecords(
  bytes: Uint8Array,
  at: number,
  compression: Compression,
  maxBytes: number,
): LegacyRecord[] {
  return recordsOf(readLegacyRecord(bytes, at, at + batchSizeBytes(bytes, at)), compression, maxBytes);
}

function recordsOf(outer: LegacyRecord, compression: Compression, maxBytes: number): LegacyRecord[] {
  const magic = outer.bytes[batchLayout.magic];
  const codec = outer.attributes & batchAttributes.codecMask;
  if (codec === compressionCodec.none) return [outer];
  if (codec > compressionCodec.lz4 || outer.value === null) throw corrupt(outer.offset, 'its codec');
  const hasOldLz4 = magic === 0 && codec === compressionCodec.lz4;
  const inflated = hasOldLz4
    ? compression.decompressOldLz4(outer.value, maxBytes)
    : compression.decompress(codec as CompressionCodec, outer.value, maxBytes);
  const inner = readInner(inflated, outer.offset);
  // Inner offsets are absolute in magic 0. Some clients wrote 0 as the wrapper's offset instead of the last inner
  // offset.
  const last = inner.at(-1)?.offset ?? 0;
  const firstOffset = magic === 0 || outer.offset === 0 ? 0 : outer.offset - last;
  if (firstOffset < 0) throw corrupt(outer.offset, `offset ${last} inside`);
  return firstOffset === 0 ? inner : inner.map((record) => ({ ...record, offset: firstOffset + record.offset }));
}

/** A truncated record at the end is skipped, as in Apache Kafka. */
function readInner(inflated: Uint8Array, outerOffset: number): LegacyRecord[] {
  const records: LegacyRecord[] = [];
  for (let at = 0; at + logOverheadBytes <= inflated.length; ) {
    const end = at + batchSizeBytes(inflated, at);
    if (end > inflated.length) break;
    const isRecord = end > at + oldBatchLayout.magic && isLegacyBatch(inflated, at);
    if (!isRecord) throw corrupt(outerOffset, 'a record inside');
    records.push(readLegacyRecord(inflated, at, end));
    at = end;
  }
  return records;
}

function readLegacyRecord(bytes: Uint8Array, at: number, end: number): LegacyRecord {
  const offset = readInt64(bytes, at);
  if (end - at < minBatchBytes(bytes, at)) throw corrupt(offset, 'its size');
  const keyAt = legacyKeyAt(bytes, at);
  const keyLength = readInt32(bytes, keyAt);
  const valueAt = keyAt + 4 + Math.max(0, keyLength);
  const valueLength = valueAt + 4 > end ? Number.NaN : readInt32(bytes, valueAt);
  if (!(valueAt + 4 + Math.max(0, valueLength) <= end)) throw corrupt(offset, 'the length of its key or value');
  const field = (start: number, length: number) => (length < 0 ? null : bytes.subarray(start, start + length));
  return {
    bytes: bytes.subarray(at, end),
    offset,
    attributes: bytes[at + oldBatchLayout.attributes],
    timestampMs: bytes[at + batchLayout.magic] === 0 ? -1 : readInt64(bytes, at + oldBatchLayout.timestamp),
    key: field(keyAt + 4, keyLength),
    value: field(valueAt + 4, valueLength),
  };
}

function corrupt(offset: number, what: string): CompressionError {
  return new CompressionError('corrupt', `the old batch at offset ${offset}: ${what}`);
}

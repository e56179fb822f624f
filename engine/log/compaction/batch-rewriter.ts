import {
  type Checksum,
  CodecBuffer,
  type Compression,
  type CompressionCodec,
  compressionCodec,
} from '../../base/codec.ts';
import { batchAttributes, batchHeaderBytes, batchLayout, logOverheadBytes } from '../../protocol/batch-layout.ts';
import {
  batchAttributesOf,
  batchBaseTimestamp,
  batchCodec,
  batchHasDeleteHorizon,
  sealBatch,
  setBatchAttributes,
  setBatchMaxTimestamp,
} from '../../protocol/records/batch-view.ts';
import { writeInt32, writeInt64 } from '../../protocol/records/big-endian.ts';
import type { RecordCursor } from '../../protocol/records/record-cursor.ts';
import { varintSize, varlongSize, writeVarint, writeVarlong } from '../../protocol/records/varints.ts';
import { compressBatch } from '../validation/compress-batch.ts';
import type { BatchRecords } from './batch-records.ts';

/** Up to this limit, timestamps and their deltas are exact as JavaScript numbers. */
const maxTimestampMs = 2 ** 51;
/**
 * How much a record can grow when its timestamp delta is re-encoded: both that varlong and the length field may grow.
 */
const growthBytes = 16;

/** The records of a batch that are retained. */
class KeptRecords {
  #flags = new Uint8Array(64);
  count = 0;
  firstTimestampMs = -1;
  minTimestampMs = 0;
  maxTimestampMs = 0;
  hasTombstone = false;

  begin(records: number): void {
    if (records > this.#flags.length) this.#flags = new Uint8Array(records * 2);
    else this.#flags.fill(0, 0, records);
    this.count = 0;
    this.hasTombstone = false;
  }

  add(index: number, timestampMs: number, isTombstone: boolean): void {
    this.#flags[index] = 1;
    if (this.count++ === 0) {
      this.firstTimestampMs = timestampMs;
      this.minTimestampMs = timestampMs;
      this.maxTimestampMs = timestampMs;
    } else if (timestampMs < this.minTimestampMs) this.minTimestampMs = timestampMs;
    else if (timestampMs > this.maxTimestampMs) this.maxTimestampMs = timestampMs;
    if (isTombstone) this.hasTombstone = true;
  }

  has(index: number): boolean {
    return this.#flags[index] === 1;
  }

  /** Whether the timestamps can be re-encoded without losing precision. */
  get isExact(): boolean {
    return this.minTimestampMs >= -maxTimestampMs && this.maxTimestampMs <= maxTimestampMs;
  }
}

/** Builds a new batch from the retained records. */
export class BatchRewriter {
  readonly #checksum: Checksum;
  readonly #compression: Compression;
  readonly kept = new KeptRecords();
  readonly #compressed = new CodecBuffer();
  #scratch = new Uint8Array(0);

  constructor(checksum: Checksum, compression: Compression) {
    this.#checksum = checksum;
    this.#compression = compression;
  }

  /**
   * Rewrites the batch at `at` with the records in `kept`, which must not be empty. A delete horizon becomes the base
   * timestamp; an existing one is preserved. The result is valid until the next call.
   */
  rewrite(bytes: Uint8Array, at: number, records: BatchRecords, horizonMs: number | null): Uint8Array {
    const { kept } = this;
    const header = bytes.subarray(at, at + batchHeaderBytes);
    const codec = batchCodec(bytes, at) as CompressionCodec;
    const hasHorizon = batchHasDeleteHorizon(bytes, at);
    let baseTimestampMs = hasHorizon ? batchBaseTimestamp(bytes, at) : kept.firstTimestampMs;
    if (horizonMs !== null) baseTimestampMs = Math.min(horizonMs, maxTimestampMs);
    const isExact = kept.isExact && Math.abs(baseTimestampMs) <= maxTimestampMs;
    const end = this.#writeRecords(records, isExact ? baseTimestampMs : null);
    const made = this.#scratch.subarray(0, end);
    made.set(header);
    writeInt32(made, batchLayout.recordCount, kept.count);
    if (isExact) {
      const horizonBit = horizonMs === null ? 0 : batchAttributes.deleteHorizon;
      setBatchAttributes(made, 0, batchAttributesOf(made, 0) | horizonBit);
      writeInt64(made, batchLayout.baseTimestamp, baseTimestampMs);
      setBatchMaxTimestamp(made, 0, kept.maxTimestampMs);
    }
    if (codec === compressionCodec.none) return this.#seal(made);
    const plain = made.subarray(batchHeaderBytes);
    return compressBatch(made, plain, codec, undefined, this.#checksum, this.#compression, this.#compressed);
  }

  #seal(made: Uint8Array): Uint8Array {
    writeInt32(made, batchLayout.batchLength, made.length - logOverheadBytes);
    sealBatch(made, 0, this.#checksum);
    return made;
  }

  /**
   * Writes the records into the scratch memory after the header, and returns their end. Without a base timestamp
   * records are copied unchanged.
   */
  #writeRecords(records: BatchRecords, baseTimestampMs: number | null): number {
    const needed = batchHeaderBytes + records.sizeBytes + growthBytes * this.kept.count;
    if (this.#scratch.length < needed) this.#scratch = new Uint8Array(needed);
    const cursor = records.rewind();
    let to = batchHeaderBytes;
    while (cursor.next()) {
      if (!this.kept.has(cursor.index)) continue;
      if (baseTimestampMs === null) {
        this.#scratch.set(cursor.bytes.subarray(cursor.recordAt, cursor.recordEnd), to);
        to += cursor.recordEnd - cursor.recordAt;
      } else to = writeRecord(this.#scratch, to, cursor, cursor.timestampMs - baseTimestampMs);
    }
    return to;
  }
}

function writeRecord(target: Uint8Array, at: number, cursor: RecordCursor, timestampDelta: number): number {
  const { offsetDelta, keyLength } = cursor;
  const restBytes = cursor.recordEnd - cursor.keyAt;
  const bodyBytes = 1 + varlongSize(timestampDelta) + varintSize(offsetDelta) + varintSize(keyLength) + restBytes;
  let to = writeVarint(target, at, bodyBytes);
  target[to++] = cursor.attributes;
  to = writeVarlong(target, to, timestampDelta);
  to = writeVarint(target, to, offsetDelta);
  to = writeVarint(target, to, keyLength);
  target.set(cursor.bytes.subarray(cursor.keyAt, cursor.recordEnd), to);
  return to + restBytes;
}

/** An empty batch that preserves the offsets, producer sequence and epoch of a batch whose records were all removed. */
export function emptyBatch(bytes: Uint8Array, at: number, checksum: Checksum): Uint8Array {
  const made = bytes.slice(at, at + batchHeaderBytes);
  const gone = batchAttributes.codecMask | batchAttributes.deleteHorizon;
  setBatchAttributes(made, 0, batchAttributesOf(made, 0) & ~gone);
  writeInt32(made, batchLayout.batchLength, batchHeaderBytes - logOverheadBytes);
  writeInt64(made, batchLayout.baseTimestamp, -1);
  writeInt32(made, batchLayout.recordCount, 0);
  sealBatch(made, 0, checksum);
  return made;
}

import { assert } from '../../base/assert.ts';
import { type Checksum, type Compression, type CompressionCodec, compressionCodec } from '../../base/codec.ts';
import { batchAttributes, batchHeaderBytes, batchLayout, logOverheadBytes } from '../batch-layout.ts';
import { magicV2, noPartitionLeaderEpoch, noProducerEpoch, noProducerId, noSequence, sealBatch } from './batch-view.ts';
import { writeBigInt64, writeInt16, writeInt32, writeInt64 } from './big-endian.ts';
import { type ControlRecordType, controlRecordKey } from './control-records.ts';
import { varintSize, varlongSize, writeVarint, writeVarlong } from './varints.ts';

export interface RecordHeader {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

export interface BatchOptions {
  readonly baseOffset?: number;
  readonly partitionLeaderEpoch?: number;
  readonly producerId?: bigint;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly isTransactional?: boolean;
  readonly isControl?: boolean;
  /** If set, the batch uses LogAppendTime with this timestamp. */
  readonly logAppendTimeMs?: number;
  /** Bits of `delayMarks`. */
  readonly marks?: number;
}

const firstCapacityBytes = 512;

/** Builds a record batch that is byte-for-byte identical to that of Apache Kafka's clients and brokers. */
export class BatchBuilder {
  readonly #options: BatchOptions;
  #bytes: Uint8Array;
  #end = batchHeaderBytes;
  #count = 0;
  #lastOffsetDelta = -1;
  #baseTimestamp = 0;
  #maxTimestamp = 0;
  /** Positions of the last record, of its offset delta, and of its value. */
  #recordAt = 0;
  #offsetDeltaAt = 0;
  #valueAt = 0;

  /** `memory` is the initial buffer, whose contents are overwritten. */
  constructor(options: BatchOptions = {}, memory: Uint8Array = new Uint8Array(firstCapacityBytes)) {
    this.#options = options;
    this.#bytes = memory;
  }

  get recordCount(): number {
    return this.#count;
  }

  /** Size of the batch so far, uncompressed. */
  get sizeBytes(): number {
    return this.#end;
  }

  /** `offsetDelta` is relative to the base offset, and defaults to the next offset. */
  append(
    timestampMs: number,
    key: Uint8Array | null,
    value: Uint8Array | null,
    headers: readonly RecordHeader[] = [],
    offsetDelta: number = this.#lastOffsetDelta + 1,
  ): this {
    if (this.#count === 0) this.#baseTimestamp = timestampMs;
    if (this.#count === 0 || timestampMs > this.#maxTimestamp) this.#maxTimestamp = timestampMs;
    const timestampDelta = timestampMs - this.#baseTimestamp;
    const bodyBytes =
      1 +
      varlongSize(timestampDelta) +
      varintSize(offsetDelta) +
      fieldSize(key) +
      fieldSize(value) +
      headersSize(headers);
    this.#reserve(varintSize(bodyBytes) + bodyBytes);
    const bytes = this.#bytes;
    this.#recordAt = this.#end;
    let to = writeVarint(bytes, this.#end, bodyBytes);
    bytes[to++] = 0;
    to = writeVarlong(bytes, to, timestampDelta);
    this.#offsetDeltaAt = to;
    to = writeVarint(bytes, to, offsetDelta);
    to = writeField(bytes, to, key);
    to = writeField(bytes, to, value);
    this.#valueAt = to - (value?.length ?? 0);
    to = writeVarint(bytes, to, headers.length);
    for (const header of headers) {
      to = writeField(bytes, to, header.key);
      to = writeField(bytes, to, header.value);
    }
    this.#end = to;
    this.#count++;
    this.#lastOffsetDelta = offsetDelta;
    return this;
  }

  /**
   * Appends a copy of the last record, with `value` as the int32 at `position` of the record's value. False: its offset
   * needs more bytes than that of the last record, so it must be appended normally.
   */
  appendCopyOfLast(position: number, value: number): boolean {
    const offsetDelta = this.#lastOffsetDelta + 1;
    if (this.#count === 0 || varintSize(offsetDelta) !== varintSize(this.#lastOffsetDelta)) return false;
    const length = this.#end - this.#recordAt;
    this.#reserve(length);
    this.#bytes.copyWithin(this.#end, this.#recordAt, this.#end);
    this.#recordAt += length;
    this.#offsetDeltaAt += length;
    this.#valueAt += length;
    writeVarint(this.#bytes, this.#offsetDeltaAt, offsetDelta);
    writeInt32(this.#bytes, this.#valueAt + position, value);
    this.#end += length;
    this.#count++;
    this.#lastOffsetDelta = offsetDelta;
    return true;
  }

  /** Sets the attributes of the last record: see delay-marks.ts. */
  markLast(attributes: number): this {
    let at = this.#recordAt;
    while (this.#bytes[at] >= 0x80) at++;
    this.#bytes[at + 1] = attributes;
    return this;
  }

  /** Appends a control record. The builder must have the `isControl` option. */
  appendControl(timestampMs: number, type: ControlRecordType, value: Uint8Array): this {
    assert(this.#options.isControl === true, 'a control record in a batch of data');
    return this.append(timestampMs, controlRecordKey(type), value);
  }

  /** The uncompressed batch. The builder must not be used again. */
  build(checksum: Checksum): Uint8Array {
    const bytes = this.#bytes.subarray(0, this.#end);
    this.#writeHeader(bytes, compressionCodec.none);
    sealBatch(bytes, 0, checksum);
    return bytes;
  }

  /** The batch with its records compressed. The builder must not be used again. */
  async buildCompressed(
    checksum: Checksum,
    compression: Compression,
    codec: CompressionCodec,
    level?: number,
  ): Promise<Uint8Array> {
    if (codec === compressionCodec.none) return this.build(checksum);
    const deflated = await compression.compress(codec, this.#bytes.subarray(batchHeaderBytes, this.#end), level);
    const bytes = new Uint8Array(batchHeaderBytes + deflated.length);
    bytes.set(deflated, batchHeaderBytes);
    this.#writeHeader(bytes, codec);
    sealBatch(bytes, 0, checksum);
    return bytes;
  }

  #writeHeader(bytes: Uint8Array, codec: CompressionCodec): void {
    assert(this.#count > 0, 'a batch without records');
    const options = this.#options;
    const { logAppendTimeMs } = options;
    let attributes: number = codec | (options.marks ?? 0);
    if (logAppendTimeMs !== undefined) attributes |= batchAttributes.logAppendTime;
    if (options.isTransactional === true) attributes |= batchAttributes.transactional;
    if (options.isControl === true) attributes |= batchAttributes.control;
    writeInt64(bytes, batchLayout.baseOffset, options.baseOffset ?? 0);
    writeInt32(bytes, batchLayout.batchLength, bytes.length - logOverheadBytes);
    writeInt32(bytes, batchLayout.partitionLeaderEpoch, options.partitionLeaderEpoch ?? noPartitionLeaderEpoch);
    bytes[batchLayout.magic] = magicV2;
    writeInt16(bytes, batchLayout.attributes, attributes);
    writeInt32(bytes, batchLayout.lastOffsetDelta, this.#lastOffsetDelta);
    writeInt64(bytes, batchLayout.baseTimestamp, this.#baseTimestamp);
    writeInt64(bytes, batchLayout.maxTimestamp, logAppendTimeMs ?? this.#maxTimestamp);
    writeBigInt64(bytes, batchLayout.producerId, options.producerId ?? noProducerId);
    writeInt16(bytes, batchLayout.producerEpoch, options.producerEpoch ?? noProducerEpoch);
    writeInt32(bytes, batchLayout.baseSequence, options.baseSequence ?? noSequence);
    writeInt32(bytes, batchLayout.recordCount, this.#count);
  }

  #reserve(moreBytes: number): void {
    const needed = this.#end + moreBytes;
    if (needed <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    larger.set(this.#bytes.subarray(0, this.#end));
    this.#bytes = larger;
  }
}

function fieldSize(field: Uint8Array | null): number {
  return field === null ? 1 : varintSize(field.length) + field.length;
}

function headersSize(headers: readonly RecordHeader[]): number {
  let size = varintSize(headers.length);
  for (const header of headers) size += fieldSize(header.key) + fieldSize(header.value);
  return size;
}

function writeField(bytes: Uint8Array, at: number, field: Uint8Array | null): number {
  if (field === null) return writeVarint(bytes, at, -1);
  const start = writeVarint(bytes, at, field.length);
  bytes.set(field, start);
  return start + field.length;
}

/** Record batches that are built and compressed before a round. Each send only needs a new header. */
import { compressionCodec } from '#engine/base/codec.ts';
import { batchHeaderBytes, batchLayout } from '#engine/protocol/batch-layout.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { writeInt16, writeInt32, writeInt64 } from '#engine/protocol/records/big-endian.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { keyBytes, keyOf, valueFor } from './payloads.ts';
import type { Workload } from './workload.ts';

/** The number of distinct batches per size. */
const variants = 4;
/** The maximum size of a record in a batch, excluding its key and value. */
const recordOverheadBytes = 12;

export interface PrebuiltBatch {
  readonly bytes: Uint8Array;
  readonly records: number;
  /** Before compression. */
  readonly valueBytes: number;
}

export interface BatchHeader {
  readonly timestampMs: number;
  /** All three are -1 without idempotence. */
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly sequence: number;
}

/** The size of a record in a batch, before compression. */
export function storedRecordBytes({ recordBytes, isKeyed }: Workload): number {
  return recordBytes + (isKeyed ? keyBytes : 0) + recordOverheadBytes;
}

export class PrebuiltBatches {
  readonly maxRecords: number;
  private readonly byCount: ReadonlyMap<number, readonly PrebuiltBatch[]>;
  private taken = 0;

  private constructor(maxRecords: number, byCount: ReadonlyMap<number, readonly PrebuiltBatch[]>) {
    this.maxRecords = maxRecords;
    this.byCount = byCount;
  }

  static async build(workload: Workload): Promise<PrebuiltBatches> {
    const { batchBytes, recordBytes, payload, isKeyed } = workload;
    const maxRecords = Math.max(1, Math.floor((batchBytes - batchHeaderBytes) / storedRecordBytes(workload)));
    const values = Array.from({ length: maxRecords + variants }, (_, seed) => valueFor(payload, recordBytes, seed));
    const build = async (records: number, variant: number): Promise<PrebuiltBatch> => {
      const builder = new BatchBuilder();
      let valueBytes = 0;
      for (let index = 0; index < records; index++) {
        builder.append(0, isKeyed ? keyOf(variant, index) : null, values[variant + index]);
        valueBytes += values[variant + index].length;
      }
      const bytes = await builder.buildCompressed(checksum, compression, compressionCodec[workload.compression]);
      return { bytes, records, valueBytes };
    };
    const byCount = new Map<number, PrebuiltBatch[]>();
    // At an unlimited rate, every batch is full.
    const minRecords = workload.rate === null ? maxRecords : 1;
    for (let count = maxRecords; count >= minRecords; count = roundedDown(count - 1)) {
      byCount.set(count, await Promise.all(Array.from({ length: variants }, (_, variant) => build(count, variant))));
    }
    return new PrebuiltBatches(maxRecords, byCount);
  }

  /** The largest batch with at most this many records. It holds at least 94% of that number, or is full. */
  take(records: number): PrebuiltBatch {
    const count = records >= this.maxRecords ? this.maxRecords : roundedDown(records);
    this.taken = (this.taken + 1) % variants;
    return this.byCount.get(count)![this.taken];
  }
}

/** Keeps the five highest bits. */
function roundedDown(count: number): number {
  const shift = Math.max(0, 27 - Math.clz32(count));
  return (count >>> shift) << shift;
}

/** A copy of the batch's header with these fields, and with the checksum of the whole batch. */
export function headerFor({ bytes }: PrebuiltBatch, fields: BatchHeader): Uint8Array {
  const header = Buffer.allocUnsafe(batchHeaderBytes);
  header.set(bytes.subarray(0, batchHeaderBytes));
  writeInt64(header, batchLayout.baseTimestamp, fields.timestampMs);
  writeInt64(header, batchLayout.maxTimestamp, fields.timestampMs);
  writeInt64(header, batchLayout.producerId, fields.producerId);
  writeInt16(header, batchLayout.producerEpoch, fields.producerEpoch);
  writeInt32(header, batchLayout.baseSequence, fields.sequence);
  const crc = checksum.crc32c(bytes, checksum.crc32c(header, 0, batchLayout.attributes), batchHeaderBytes);
  writeInt32(header, batchLayout.crc, crc);
  return header;
}

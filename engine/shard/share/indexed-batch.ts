import {
  type Checksum,
  type Compression,
  type CompressionCodec,
  CompressionError,
  compressionCodec,
} from '../../base/codec.ts';
import { joinedBytes } from '../../base/joined-bytes.ts';
import { batchLimits } from '../../base/limits.ts';
import { batchAttributes, batchHeaderBytes, batchLayout, logOverheadBytes } from '../../protocol/batch-layout.ts';
import { batchCodec } from '../../protocol/records/batch-view.ts';
import { writeInt32 } from '../../protocol/records/big-endian.ts';
import { isIntactStoredBatch, isLegacyBatch } from '../../protocol/records/old-batches.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import type { AcquiredRange } from '../../protocol/share-calls.ts';
import { firstReaching } from '../../share/partition/batches.ts';

export interface BatchCodecs {
  readonly checksum: Checksum;
  readonly compression: Compression;
}

/** A batch with the position of each record, so that extracting some records costs only as much as their size. */
export class IndexedBatch {
  private readonly batch: Uint8Array;
  private readonly checksum: Checksum;
  /** Uncompressed. Null if the batch can only be sent whole. */
  private readonly records: Uint8Array | null;
  private readonly offsets: number[] = [];
  /** Where each record begins, and where the last one ends. */
  private readonly positions = [0];

  constructor(batch: Uint8Array, codecs: BatchCodecs) {
    this.batch = batch;
    this.checksum = codecs.checksum;
    this.records = recordsOf(batch, codecs);
    if (this.records === null) return;
    const cursor = new RecordCursor();
    for (cursor.openInflated(batch, 0, this.records); cursor.next(); ) {
      this.offsets.push(cursor.offset);
      this.positions.push(cursor.recordEnd);
    }
    if (cursor.fault !== null) this.records = null;
  }

  /** The memory that it needs in addition to the batch. */
  get extraBytes(): number {
    const inflatedBytes = batchCodec(this.batch, 0) === compressionCodec.none ? 0 : (this.records?.length ?? 0);
    return inflatedBytes + 16 * this.offsets.length;
  }

  /** The batch with only these records, as compaction would leave it; or the whole batch, if that is no larger. */
  trimmedTo(acquired: readonly AcquiredRange[]): Uint8Array {
    const { batch, records, offsets, positions } = this;
    if (records === null) return batch;
    const parts = [batch.subarray(0, batchHeaderBytes)];
    let count = 0;
    let sizeBytes = batchHeaderBytes;
    for (const { firstOffset, lastOffset } of acquired) {
      const first = firstReaching(offsets, firstOffset);
      const end = firstReaching(offsets, lastOffset + 1);
      parts.push(records.subarray(positions[first], positions[end]));
      count += end - first;
      sizeBytes += positions[end]! - positions[first]!;
    }
    if (sizeBytes >= batch.length) return batch;
    const trimmed = joinedBytes(parts);
    trimmed[batchLayout.attributes + 1]! &= ~batchAttributes.codecMask;
    writeInt32(trimmed, batchLayout.batchLength, sizeBytes - logOverheadBytes);
    writeInt32(trimmed, batchLayout.recordCount, count);
    writeInt32(trimmed, batchLayout.crc, this.checksum.crc32c(trimmed, 0, batchLayout.attributes, sizeBytes));
    return trimmed;
  }
}

/** A corrupt batch must reach the client as it is, because a new checksum would hide the corruption. */
function recordsOf(batch: Uint8Array, { checksum, compression }: BatchCodecs): Uint8Array | null {
  if (isLegacyBatch(batch, 0) || !isIntactStoredBatch(batch, 0, checksum)) return null;
  const codec = batchCodec(batch, 0) as CompressionCodec;
  const stored = batch.subarray(batchHeaderBytes);
  if (codec === compressionCodec.none) return stored;
  try {
    return compression.decompress(codec, stored, batchLimits.shareInflatedBytes);
  } catch (error) {
    if (error instanceof CompressionError) return null;
    throw error;
  }
}

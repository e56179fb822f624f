import { type CompressionCodec, compressionCodec } from '#engine/base/codec.ts';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { batchCodec, magicV2 } from '#engine/protocol/records/batch-view.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { type LegacyRecord, readLegacyRecords } from '#engine/protocol/records/upgrade-legacy-batch.ts';
import { compression } from '#native/compression.ts';
import type { StoredBatch } from './stored-batches.ts';

/** The decompressed size limit of a batch, higher than any broker's. */
const inflatedBytes = 268_435_456;

/** The records of a batch of magic 2. Throws CompressionError. */
export function openRecords(bytes: Uint8Array): RecordCursor {
  const cursor = new RecordCursor();
  const codec = batchCodec(bytes, 0);
  if (codec === compressionCodec.none) cursor.openBatch(bytes, 0);
  else {
    const deflated = bytes.subarray(batchHeaderBytes);
    cursor.openInflated(bytes, 0, compression.decompress(codec as CompressionCodec, deflated, inflatedBytes));
  }
  return cursor;
}

/** The records of a batch of magic 0 or 1. Throws CompressionError. */
export function openLegacyRecords(bytes: Uint8Array): LegacyRecord[] {
  return readLegacyRecords(bytes, 0, compression, inflatedBytes);
}

/** Returns -1 for an empty batch. Throws CompressionError. */
export function maxRecordTimestamp({ magic }: StoredBatch, bytes: Uint8Array): number {
  let greatest = -1;
  if (magic < magicV2) {
    for (const { timestampMs } of openLegacyRecords(bytes)) greatest = Math.max(greatest, timestampMs);
    return greatest;
  }
  const cursor = openRecords(bytes);
  while (cursor.next()) greatest = Math.max(greatest, cursor.timestampMs);
  return greatest;
}

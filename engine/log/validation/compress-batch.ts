import { type Checksum, CodecBuffer, type Compression, type CompressionCodec } from '../../base/codec.ts';
import { batchAttributes, batchHeaderBytes, batchLayout, logOverheadBytes } from '../../protocol/batch-layout.ts';
import { batchAttributesOf, sealBatch, setBatchAttributes } from '../../protocol/records/batch-view.ts';
import { writeInt32 } from '../../protocol/records/big-endian.ts';

const scratch = new CodecBuffer();

/**
 * Compresses a batch: `header` is its header, and the records are uncompressed. The records' bytes stay the same.
 * The result is in `buffer` if one is given.
 */
export function compressBatch(
  header: Uint8Array,
  records: Uint8Array,
  codec: CompressionCodec,
  level: number | undefined,
  checksum: Checksum,
  compression: Compression,
  buffer?: CodecBuffer,
): Uint8Array {
  const deflated = compression.compressSync(codec, records, level, scratch);
  const sizeBytes = batchHeaderBytes + deflated.length;
  const made = buffer?.atLeast(sizeBytes).subarray(0, sizeBytes) ?? new Uint8Array(sizeBytes);
  made.set(header.subarray(0, batchHeaderBytes));
  made.set(deflated, batchHeaderBytes);
  writeInt32(made, batchLayout.batchLength, made.length - logOverheadBytes);
  setBatchAttributes(made, 0, (batchAttributesOf(made, 0) & ~batchAttributes.codecMask) | codec);
  sealBatch(made, 0, checksum);
  return made;
}

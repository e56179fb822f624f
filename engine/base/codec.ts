import { ReasonedError } from './reasoned-error.ts';

/** Checksums and compression, passed as arguments: native on Node, otherwise in TypeScript (native-bindings/). */
export interface Checksum {
  /**
   * CRC-32C (Castagnoli) as an unsigned 32-bit number, of all bytes or those from `start` to `end`; `initial` continues an
   * earlier sum.
   */
  crc32c(bytes: Uint8Array, initial?: number, start?: number, end?: number): number;
  /** Like `crc32c`, but with gzip's CRC-32 (ISO-HDLC), which the legacy record formats use. */
  crc32(bytes: Uint8Array, initial?: number, start?: number, end?: number): number;
}

/** Compression codecs by their number in the attributes of a record batch. */
export const compressionCodec = { none: 0, gzip: 1, snappy: 2, lz4: 3, zstd: 4 } as const;
export type CompressionCodec = (typeof compressionCodec)[keyof typeof compressionCodec];

/** `corrupt`: the codec cannot read the bytes. `too-large`: they would inflate to more than the limit. */
export class CompressionError extends ReasonedError<'corrupt' | 'too-large'> {
  override readonly name = 'CompressionError';
}

export interface Compression {
  /** Inflates to at most `maxBytes`, checked before and while inflating. Throws CompressionError. */
  decompress(codec: CompressionCodec, bytes: Uint8Array, maxBytes: number): Uint8Array;
  /**
   * Like `decompress`, for LZ4 batches with magic 0, for which Kafka's clients computed a wrong frame header checksum.
   */
  decompressOldLz4(bytes: Uint8Array, maxBytes: number): Uint8Array;
  /**
   * Like `decompress`, for a thread that must not block: a batch that exceeds `batchLimits` is `too-large`. The result
   * is valid until the next call.
   */
  decompressBounded(codec: CompressionCodec, bytes: Uint8Array): Uint8Array;
  /** Compresses in the framing of Kafka's own clients (xerial blocks for snappy, LZ4 frames, gzip, zstd frames). */
  compress(codec: CompressionCodec, bytes: Uint8Array, level: number | undefined): Promise<Uint8Array>;
}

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

/** Memory that its owner passes to a codec again and again. Each call overwrites the result of the previous one. */
export class CodecBuffer {
  /** Larger memory serves only one call. */
  static readonly maxKeptBytes = 16 * 1024 * 1024;
  #bytes = new Uint8Array(0);

  /** The contents are not preserved. The OS commits only the pages that are written. */
  atLeast(sizeBytes: number): Uint8Array {
    if (sizeBytes > CodecBuffer.maxKeptBytes) return new Uint8Array(sizeBytes);
    if (sizeBytes > this.#bytes.length) this.#bytes = new Uint8Array(2 ** Math.ceil(Math.log2(sizeBytes)));
    return this.#bytes;
  }

  /** Returns bytes that no later call overwrites, and that retain little other memory. */
  copyOut(result: Uint8Array): Uint8Array {
    const isOversized = result.buffer.byteLength > Math.max(2 * result.length, CodecBuffer.maxKeptBytes);
    return isOversized || result.buffer === this.#bytes.buffer ? new Uint8Array(result) : result;
  }
}

/** A result belongs to the caller. Only a caller that passes its own `buffer` gets memory that is used again. */
export interface Compression {
  /** Inflates to at most `maxBytes`, checked before and while inflating. Throws CompressionError. */
  decompress(codec: CompressionCodec, bytes: Uint8Array, maxBytes: number, buffer?: CodecBuffer): Uint8Array;
  /**
   * Like `decompress`, for LZ4 batches with magic 0, for which Kafka's clients computed a wrong frame header checksum.
   */
  decompressOldLz4(bytes: Uint8Array, maxBytes: number): Uint8Array;
  /** Like `decompress`, for a thread that must not block: a batch that exceeds `batchLimits` is `too-large`. */
  decompressBounded(codec: CompressionCodec, bytes: Uint8Array, buffer?: CodecBuffer): Uint8Array;
  /** Compresses in the framing of Kafka's own clients (xerial blocks for snappy, LZ4 frames, gzip, zstd frames). */
  compressSync(codec: CompressionCodec, bytes: Uint8Array, level: number | undefined, buffer?: CodecBuffer): Uint8Array;
  /** Like `compressSync`, but expensive zstd and LZ4 batches are compressed in libuv's pool. */
  compress(codec: CompressionCodec, bytes: Uint8Array, level: number | undefined): Promise<Uint8Array>;
  /**
   * Estimates the time that `compressSync` takes, as the number of bytes that could be decompressed meanwhile: about one
   * in each nanosecond. It is infinite without a native encoder.
   */
  costOf(codec: CompressionCodec, sizeBytes: number, level: number | undefined): number;
}

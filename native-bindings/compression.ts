/**
 * Kafka's codecs. Each has a native decoder and encoder, and a fallback for both in TypeScript or node:zlib
 * (docs/internals/compression.md).
 */
import {
  CodecBuffer,
  type Compression,
  type CompressionCodec,
  CompressionError,
  compressionCodec,
} from '#engine/base/codec.ts';
import { batchLimits } from '#engine/base/limits.ts';
import { lz4CompressFrame, lz4DecompressFrame, walkLz4Frame, withLz4HeaderSum } from './lz4-frame.ts';
import {
  addonEncoder,
  compressInPool,
  type Decoder,
  type Encoder,
  lz4FastLevel,
  nativeDecoder,
  packageEncoder,
} from './native-codecs.ts';
import { snappyCompressBlock } from './snappy-plain.ts';
import { xerialCompress, xerialDecompress } from './xerial.ts';
import { gzipCompress, gzipDecompress, zstdCompress, zstdDecompress } from './zlib-codecs.ts';

interface CodecDefinition {
  readonly decode: Decoder;
  readonly encode: Encoder;
  /** Apache Kafka's default. */
  readonly defaultLevel: number;
  /** The native encoder's cost for each byte, in the unit of `Compression.costOf`. */
  costPerByte(level: number): number;
}

const { none, gzip, snappy, lz4, zstd } = compressionCodec;
/** Starting an encoder costs about as much as compressing this many bytes. */
const setupBytes = 2048;

const definitions: Readonly<Record<CompressionCodec, CodecDefinition>> = {
  [none]: { decode: withinLimit, encode: (bytes) => bytes, defaultLevel: 0, costPerByte: () => 1 },
  [gzip]: {
    decode: gzipDecompress,
    encode: gzipCompress,
    defaultLevel: -1,
    costPerByte: (level) => (level <= 6 ? 20 : 60),
  },
  [snappy]: {
    decode: xerialDecompress,
    encode: (bytes, _, buffer) => xerialCompress(bytes, snappyCompressBlock, buffer),
    defaultLevel: 0,
    costPerByte: () => 2,
  },
  [lz4]: {
    decode: (bytes, maxBytes) => lz4DecompressFrame(bytes, walkLz4Frame(bytes), maxBytes),
    encode: (bytes, level) => lz4CompressFrame(bytes, level === lz4FastLevel ? undefined : level),
    defaultLevel: lz4FastLevel,
    costPerByte: (level) => (level === lz4FastLevel ? 2 : level < lz4FastLevel ? 30 : 1000),
  },
  [zstd]: {
    decode: zstdDecompress,
    encode: zstdCompress,
    defaultLevel: 3,
    costPerByte: (level) => (level <= 3 ? 4 : level <= 9 ? 30 : 1000),
  },
};

function withinLimit(bytes: Uint8Array, maxBytes: number): Uint8Array {
  if (bytes.length > maxBytes) throw new CompressionError('too-large', `${bytes.length} bytes, not compressed`);
  return bytes;
}

/** For callers without a buffer of their own. No view of it leaves this file. */
const scratch = new CodecBuffer();

function makeCompression(usesNative: boolean): Compression {
  const decoders = Object.values(compressionCodec).map((codec) => (usesNative ? nativeDecoder(codec) : null));
  const encoders = Object.values(compressionCodec).map((codec) => (usesNative ? addonEncoder(codec) : null));
  const packageEncoders: (Encoder | null | undefined)[] = [definitions[none].encode];
  const encoderOf = (codec: CompressionCodec, level: number): Encoder | null => {
    if (!usesNative || encoders[codec] !== null) return encoders[codec];
    if (codec === lz4 && level !== lz4FastLevel) return null;
    if (packageEncoders[codec] === undefined) packageEncoders[codec] = packageEncoder(codec);
    return packageEncoders[codec];
  };
  const made: Compression = {
    decompress(codec, bytes, maxBytes, buffer) {
      const decode = decoders[codec] ?? definitions[codec]?.decode;
      if (decode === undefined) throw new CompressionError('corrupt', `unknown codec ${codec}`);
      return buffer === undefined ? scratch.copyOut(decode(bytes, maxBytes, scratch)) : decode(bytes, maxBytes, buffer);
    },

    decompressOldLz4: (bytes, maxBytes) => made.decompress(lz4, withLz4HeaderSum(bytes), maxBytes),

    decompressBounded(codec, bytes, buffer) {
      if (decoders[codec] !== null) return made.decompress(codec, bytes, batchLimits.nativeInlineInflateBytes, buffer);
      if (bytes.length > batchLimits.inlineInflateBytes)
        throw new CompressionError('too-large', `${bytes.length} bytes, compressed`);
      return made.decompress(codec, bytes, batchLimits.inlineInflateBytes, buffer);
    },

    costOf(codec, sizeBytes, level = definitions[codec].defaultLevel) {
      return encoderOf(codec, level) === null
        ? Number.POSITIVE_INFINITY
        : (sizeBytes + setupBytes) * definitions[codec].costPerByte(level);
    },

    compressSync(codec, bytes, level = definitions[codec].defaultLevel, buffer = undefined) {
      const encode = encoderOf(codec, level) ?? definitions[codec].encode;
      return buffer === undefined ? scratch.copyOut(encode(bytes, level, scratch)) : encode(bytes, level, buffer);
    },

    async compress(codec, bytes, level = definitions[codec].defaultLevel) {
      const isExpensive = usesNative && made.costOf(codec, bytes.length, level) > batchLimits.inlineCompressionCost;
      return await ((isExpensive ? compressInPool(codec, bytes, level) : null) ??
        made.compressSync(codec, bytes, level));
    },
  };
  return made;
}

/** Only the fallbacks, which tests and benchmarks compare with the native codecs. */
export const plainCompression: Compression = makeCompression(false);

export const compression: Compression = makeCompression(true);

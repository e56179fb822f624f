/**
 * Kafka's codecs: native if the packages are installed, otherwise in TypeScript. The decompressed size is limited, both
 * up front (if the data declares it) and during decompression. Everything except native zstd runs on the calling
 * thread.
 */
import { type Compression, type CompressionCodec, CompressionError, compressionCodec } from '#engine/base/codec.ts';
import { batchLimits } from '#engine/base/limits.ts';
import { canInflateInline, inflateInline } from './brief-inflate.ts';
import { lazyNative } from './load-native.ts';
import { lz4CompressFrame, lz4DecompressFrame, walkLz4Frame, withLz4HeaderSum } from './lz4-frame.ts';
import { snappyCompressBlock, snappyDecompressBlock } from './snappy-plain.ts';
import { type SnappyBlocks, xerialCompress, xerialDecompress } from './xerial.ts';
import { gzipCompress, gzipDecompress, zstdCompress, zstdDecompress } from './zlib-codecs.ts';

/** The functions that differ between the native and the TypeScript version. */
interface Bindings {
  readonly snappy: SnappyBlocks;
  /**
   * Called only for validated frames that cannot exceed the limit. If null, the TypeScript decoder handles all frames.
   */
  readonly lz4Decompress: ((frame: Uint8Array) => Uint8Array) | null;
  readonly lz4Compress: (bytes: Uint8Array) => Uint8Array;
  readonly zstdCompress: (bytes: Uint8Array, level: number | undefined) => Uint8Array | Promise<Uint8Array>;
  readonly inflatesBriefly: (codec: CompressionCodec) => boolean;
}

interface SnappyPackage {
  compressSync(bytes: Uint8Array, options: SnappyOptions): Uint8Array;
  uncompressSync(block: Uint8Array, options: SnappyOptions): Uint8Array;
}

interface SnappyOptions {
  readonly copyOutputData: boolean;
}

/**
 * Copying into V8's own memory is several times faster than external memory, which the garbage collector must track.
 */
const copied: SnappyOptions = { copyOutputData: true };

interface Lz4Package {
  compressFrameSync(bytes: Uint8Array): Uint8Array;
  decompressFrameSync(frame: Uint8Array): Uint8Array;
}

interface ZstdPackage {
  compress(bytes: Uint8Array, level: number): Promise<Uint8Array>;
}

const snappyPackage = lazyNative<SnappyPackage>('snappy');
const lz4Package = lazyNative<Lz4Package>('lz4-napi');
/** The package's main entry ignores the level; its bindings do not. */
const zstdPackage = lazyNative<ZstdPackage>('@mongodb-js/zstd/bindings.js');

const zstdDefaultLevel = 3;
/**
 * Apache Kafka's default level, which selects the fast compressor there too. Other levels are slower but compress
 * better.
 */
const lz4FastLevel = 9;

/**
 * Below this decompressed size, the TypeScript LZ4 decoder is faster, because lz4-napi returns external memory
 * (measured on Node 26).
 */
const nativeLz4FromBytes = 262_144;

const plainBindings: Bindings = {
  snappy: { compress: snappyCompressBlock, decompress: snappyDecompressBlock },
  lz4Decompress: null,
  lz4Compress: (bytes) => lz4CompressFrame(bytes),
  zstdCompress,
  inflatesBriefly: () => false,
};

/** Calls `make` at the first use, and keeps the result. */
function once<T>(make: () => T): () => T {
  let made: { readonly value: T } | undefined;
  return () => (made ??= { value: make() }).value;
}

const bestSnappy = once((): SnappyBlocks => {
  const bound = snappyPackage?.load() ?? null;
  return bound === null ? plainBindings.snappy : nativeSnappy(bound);
});

const bestLz4Decompress = once((): Bindings['lz4Decompress'] => {
  const bound = lz4Package?.load() ?? null;
  return bound === null ? null : (frame) => callNative('lz4', () => bound.decompressFrameSync(frame));
});

const bestBindings: Bindings = {
  get snappy() {
    return bestSnappy();
  },
  get lz4Decompress() {
    return bestLz4Decompress();
  },
  lz4Compress: (bytes) => lz4Package?.load()?.compressFrameSync(bytes) ?? lz4CompressFrame(bytes),
  zstdCompress: (bytes, level) =>
    zstdPackage?.load()?.compress(bytes, level ?? zstdDefaultLevel) ?? zstdCompress(bytes, level),
  inflatesBriefly: canInflateInline,
};

function nativeSnappy(bound: SnappyPackage): SnappyBlocks {
  return {
    compress: (bytes) => bound.compressSync(bytes, copied),
    decompress: (block) => callNative('snappy', () => bound.uncompressSync(block, copied)),
  };
}

/** Any error of a native decoder means that the bytes are corrupt. */
function callNative(name: string, inflate: () => Uint8Array): Uint8Array {
  try {
    return inflate();
  } catch (error) {
    throw new CompressionError('corrupt', `${name}: ${(error as Error).message}`);
  }
}

function makeCompression(bindings: Bindings): Compression {
  return {
    decompress: (codec, bytes, maxBytes) => decompress(codec, bytes, maxBytes, bindings),

    decompressOldLz4: (bytes, maxBytes) => lz4Decompress(withLz4HeaderSum(bytes), maxBytes, bindings),

    decompressBounded(codec: CompressionCodec, bytes: Uint8Array): Uint8Array {
      if (bindings.inflatesBriefly(codec)) return inflateInline(codec, bytes);
      if (bytes.length > batchLimits.inlineInflateBytes) {
        throw new CompressionError('too-large', `${bytes.length} bytes, compressed`);
      }
      return decompress(codec, bytes, batchLimits.inlineInflateBytes, bindings);
    },

    async compress(codec: CompressionCodec, bytes: Uint8Array, level: number | undefined): Promise<Uint8Array> {
      switch (codec) {
        case compressionCodec.gzip:
          return gzipCompress(bytes, level);
        case compressionCodec.snappy:
          return xerialCompress(bytes, bindings.snappy);
        case compressionCodec.lz4:
          // The native function has no levels: it uses the fast method of LZ4.
          return level === undefined || level === lz4FastLevel
            ? bindings.lz4Compress(bytes)
            : lz4CompressFrame(bytes, level);
        case compressionCodec.zstd:
          return await bindings.zstdCompress(bytes, level);
        default:
          return bytes;
      }
    },
  };
}

function decompress(codec: CompressionCodec, bytes: Uint8Array, maxBytes: number, bindings: Bindings): Uint8Array {
  switch (codec) {
    case compressionCodec.gzip:
      return gzipDecompress(bytes, maxBytes);
    case compressionCodec.snappy:
      return xerialDecompress(bytes, maxBytes, bindings.snappy);
    case compressionCodec.lz4:
      return lz4Decompress(bytes, maxBytes, bindings);
    case compressionCodec.zstd:
      return zstdDecompress(bytes, maxBytes);
    default:
      if (bytes.length > maxBytes) throw new CompressionError('too-large', `${bytes.length} bytes, not compressed`);
      return bytes;
  }
}

function lz4Decompress(bytes: Uint8Array, maxBytes: number, bindings: Bindings): Uint8Array {
  const frame = walkLz4Frame(bytes);
  const isForNative = frame.maxBytes >= nativeLz4FromBytes && frame.maxBytes <= maxBytes;
  const inflate = isForNative ? bindings.lz4Decompress : null;
  return inflate?.(bytes) ?? lz4DecompressFrame(bytes, frame, maxBytes);
}

export const plainCompression: Compression = makeCompression(plainBindings);

/** Native codecs, each replaced by TypeScript if it is missing. */
export const compression: Compression = makeCompression(bestBindings);

/** For a thread that handles one batch at a time: the result of `decompress` is valid only until the next call. */
export const reusingCompression: Compression = {
  ...compression,
  decompress: (codec, bytes, maxBytes) =>
    canInflateInline(codec) ? inflateInline(codec, bytes, maxBytes) : compression.decompress(codec, bytes, maxBytes),
};

/** The selected implementations, which are logged at startup. */
export const chosenCompression = {
  gzip: 'node:zlib',
  snappy: snappyPackage === null ? 'plain' : 'snappy',
  lz4: lz4Package === null ? 'plain' : 'lz4-napi',
  zstd: zstdPackage === null ? 'node:zlib' : '@mongodb-js/zstd',
} as const;

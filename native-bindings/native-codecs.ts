/** The native decoders and encoders. Each is missing if its addon or package is. */
import { CodecBuffer, type CompressionCodec, CompressionError, compressionCodec } from '#engine/base/codec.ts';
import { batchLimits } from '#engine/base/limits.ts';
import { lazyNative, loadPrebuilt } from './load-native.ts';
import { xerialCompress } from './xerial.ts';
import { zstdCompressInPool } from './zlib-codecs.ts';

/** The result may be a view of `buffer`. */
export type Decoder = (bytes: Uint8Array, maxBytes: number, buffer: CodecBuffer) => Uint8Array;
/** The result may be a view of `buffer`. */
export type Encoder = (bytes: Uint8Array, level: number, buffer: CodecBuffer) => Uint8Array;

interface CodecAddon {
  /**
   * One bit for each codec. gzip and zstd use the libraries that Node is linked with, if their symbols are visible. The
   * encoder of LZ4 uses the system's liblz4, if that is installed.
   */
  readonly codecs: number;
}

/** Each function returns the number of bytes written to `into`, or a negative number. */
const inflater = loadPrebuilt<CodecAddon & { inflate(codec: number, bytes: Uint8Array, into: Uint8Array): number }>(
  'inflate',
);
const deflater = loadPrebuilt<
  CodecAddon & { deflate(codec: number, level: number, bytes: Uint8Array, into: Uint8Array): number }
>('deflate');
const snappyPackage = lazyNative<{ compressSync(bytes: Uint8Array, options: object): Uint8Array }>('snappy');
const lz4Package = lazyNative<{
  compressFrame(bytes: Uint8Array): Promise<Uint8Array>;
  compressFrameSync(bytes: Uint8Array): Uint8Array;
}>('lz4-napi');
/** The package's main entry ignores the level; its bindings do not. */
const zstdPackage = lazyNative<{ compress(bytes: Uint8Array, level: number): Promise<Uint8Array> }>(
  '@mongodb-js/zstd/bindings.js',
);
/**
 * The package has zstd 1.5.2, whose block splitter can corrupt data. Only the optimal parsers use the splitter, and they
 * begin above this level. Node has a later zstd.
 */
const maxZstdPackageLevel = 10;

/** This level selects the fast compressor, as in Apache Kafka. The others are slower, but compress better. */
export const lz4FastLevel = 9;
const tooLarge = -2;
const maxAddonBytes = 2 ** 31 - 1;
/** Declared sizes are not trusted, so the output gets this many times more room after each attempt that overflows. */
const growthFactor = 16;
/** Copying into V8's own memory is several times faster than external memory, which the garbage collector must track. */
const snappyOptions = { copyOutputData: true };

const has = ({ codecs }: CodecAddon, codec: CompressionCodec): boolean => ((codecs >>> codec) & 1) === 1;
const nameOf = (codec: CompressionCodec): string => Object.keys(compressionCodec)[codec];

export function nativeDecoder(codec: CompressionCodec): Decoder | null {
  if (inflater === null || !has(inflater, codec)) return null;
  return (bytes, maxBytes, buffer) => {
    const limit = Math.min(maxBytes, maxAddonBytes);
    for (let wanted = batchLimits.nativeInlineInflateBytes; ; ) {
      const room = buffer.atLeast(Math.min(wanted, limit));
      const length = inflater.inflate(codec, bytes, room.length > limit ? room.subarray(0, limit) : room);
      if (length >= 0) return room.subarray(0, length);
      if (length !== tooLarge)
        throw new CompressionError('corrupt', `${nameOf(codec)}: the bytes are not what the codec says`);
      if (room.length >= limit)
        throw new CompressionError('too-large', `${nameOf(codec)}: inflates to more than ${limit} bytes`);
      wanted = room.length < CodecBuffer.maxKeptBytes ? CodecBuffer.maxKeptBytes : room.length * growthFactor;
    }
  };
}

/** Loads the codec's package, if it has one. Packages compress at the default level only. */
export function packageEncoder(codec: CompressionCodec): Encoder | null {
  if (codec === compressionCodec.snappy) {
    const snappy = snappyPackage?.load() ?? null;
    return (
      snappy &&
      ((bytes, _, buffer) => xerialCompress(bytes, (block) => snappy.compressSync(block, snappyOptions), buffer))
    );
  }
  const lz4 = codec === compressionCodec.lz4 ? (lz4Package?.load() ?? null) : null;
  return lz4 && ((bytes) => lz4.compressFrameSync(bytes));
}

/** Compresses in libuv's pool. Returns null if nothing can do that for this codec and level. */
export function compressInPool(codec: CompressionCodec, bytes: Uint8Array, level: number): Promise<Uint8Array> | null {
  if (codec === compressionCodec.zstd && level > maxZstdPackageLevel) return zstdCompressInPool(bytes, level);
  if (codec === compressionCodec.zstd) return zstdPackage?.load()?.compress(bytes, level) ?? null;
  if (codec === compressionCodec.lz4 && level === lz4FastLevel) return lz4Package?.load()?.compressFrame(bytes) ?? null;
  return null;
}

export function addonEncoder(codec: CompressionCodec): Encoder | null {
  if (deflater === null || !has(deflater, codec)) return null;
  return (bytes, level, buffer) => {
    // This exceeds the bounds of all three libraries for input that cannot be compressed.
    const room = buffer.atLeast(bytes.length + (bytes.length >>> 3) + 128);
    const length = deflater.deflate(codec, level, bytes, room);
    if (length < 0) throw new RangeError(`${nameOf(codec)} cannot compress ${bytes.length} bytes at level ${level}`);
    return room.subarray(0, length);
  };
}

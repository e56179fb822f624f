/** Decompresses into a reusable per-thread buffer, which avoids allocation and garbage collection for each batch. */
import { type CompressionCodec, CompressionError, compressionCodec } from '#engine/base/codec.ts';
import { batchLimits } from '#engine/base/limits.ts';
import { loadPrebuilt } from './load-native.ts';

/** What inflate.c exports. */
interface NativeInflate {
  /** Returns the number of bytes written to `into`, or one of the results below. */
  inflate(codec: CompressionCodec, bytes: Uint8Array, into: Uint8Array): number;
  /** One bit for each codec. gzip and zstd use the libraries that Node is linked with, if their symbols are visible. */
  readonly codecs: number;
}

const tooLarge = -2;
/** The buffer is released if more than this much of it may have been touched. */
const maxKeptBytes = 16 * 1024 * 1024;

const native = loadPrebuilt<NativeInflate>('inflate');

/** This thread's buffer. The OS commits only the pages that are written. */
let memory: Uint8Array | null = null;

export function canInflateInline(codec: CompressionCodec): boolean {
  return native !== null && ((native.codecs >>> codec) & 1) === 1;
}

/** Only for codecs that `canInflateInline` accepts. The result is valid until the next call. */
export function inflateInline(
  codec: CompressionCodec,
  bytes: Uint8Array,
  maxBytes: number = batchLimits.nativeInlineInflateBytes,
): Uint8Array {
  const into = memory?.length === maxBytes ? memory : new Uint8Array(maxBytes);
  const length = native!.inflate(codec, bytes, into);
  memory = (length < 0 ? maxBytes : length) <= maxKeptBytes ? into : null;
  if (length >= 0) return into.subarray(0, length);
  const [name] = Object.entries(compressionCodec)[codec]!;
  if (length === tooLarge)
    throw new CompressionError('too-large', `${name}: inflates to more than ${into.length} bytes`);
  throw new CompressionError('corrupt', `${name}: the bytes are not what the codec says`);
}

/** gzip and zstd with node:zlib, which can stop inflating at a limit. */
import { promisify } from 'node:util';
import {
  constants,
  gunzipSync,
  gzipSync,
  zstdCompress as zstdCompressLater,
  zstdCompressSync,
  zstdDecompressSync,
} from 'node:zlib';
import { CompressionError } from '#engine/base/codec.ts';
import { zstdContentSize, zstdFrames } from './zstd-frames.ts';

/** Output is collected in chunks of at most this size, regardless of the declared size. */
const maxChunkBytes = 1_048_576;
const minChunkBytes = 4096;
/** Typical text inflates to some four times its size; a wrong guess only costs another piece. */
const guessedRatio = 4;

export function gzipDecompress(bytes: Uint8Array, maxBytes: number): Uint8Array {
  return bounded('gzip', bytes, maxBytes, gunzipSync);
}

export function gzipCompress(bytes: Uint8Array, level: number): Uint8Array {
  return gzipSync(bytes, { level });
}

export function zstdDecompress(bytes: Uint8Array, maxBytes: number): Uint8Array {
  // Node 24 would return no bytes.
  if (bytes.length === 0) throw new CompressionError('corrupt', 'zstd: no frame');
  const claimed = zstdContentSize(bytes);
  if (claimed !== null && claimed > maxBytes) throw tooLarge('zstd', maxBytes);
  const frames = zstdFrames(bytes);
  if (frames.length <= 1) return bounded('zstd', frames[0] ?? bytes, maxBytes, zstdDecompressSync);
  // Node 24 would stop after the first frame.
  const parts: Uint8Array[] = [];
  let leftBytes = maxBytes;
  for (const frame of frames) {
    const part = bounded('zstd', frame, leftBytes, zstdDecompressSync);
    leftBytes -= part.length;
    parts.push(part);
  }
  return Buffer.concat(parts);
}

export function zstdCompress(bytes: Uint8Array, level: number): Uint8Array {
  return zstdCompressSync(bytes, { params: { [constants.ZSTD_c_compressionLevel]: level } });
}

export function zstdCompressInPool(bytes: Uint8Array, level: number): Promise<Uint8Array> {
  // Without the size, a high level would allocate its whole window, and demand as much from every reader.
  const options = { pledgedSrcSize: bytes.length, params: { [constants.ZSTD_c_compressionLevel]: level } };
  return promisify(zstdCompressLater)(bytes, options);
}

interface InflateOptions {
  readonly maxOutputLength: number;
  readonly chunkSize: number;
}
type Inflate = (bytes: Uint8Array, options: InflateOptions) => Uint8Array;

function bounded(name: string, bytes: Uint8Array, maxBytes: number, inflate: Inflate): Uint8Array {
  const guess = Math.min(bytes.length * guessedRatio, maxBytes + 1, maxChunkBytes);
  try {
    // For node:zlib a limit of 0 means none.
    const inflated = inflate(bytes, {
      maxOutputLength: Math.max(1, maxBytes),
      chunkSize: Math.max(minChunkBytes, guess),
    });
    if (inflated.length > maxBytes) throw tooLarge(name, maxBytes);
    return inflated;
  } catch (error) {
    if (error instanceof CompressionError) throw error;
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(name, maxBytes);
    throw new CompressionError('corrupt', `${name}: ${(error as Error).message}`);
  }
}

function tooLarge(name: string, maxBytes: number): CompressionError {
  return new CompressionError('too-large', `${name}: inflates to more than ${maxBytes} bytes`);
}

import { crc32 as zlibCrc32 } from 'node:zlib';
import type { Checksum } from '#engine/base/codec.ts';
import { crc32cPlain } from './crc32c-plain.ts';
import { type NativeRecords, nativeRecords } from './native-records.ts';

function crc32(bytes: Uint8Array, initial = 0, start = 0, end = bytes.length): number {
  return zlibCrc32(start === 0 && end === bytes.length ? bytes : bytes.subarray(start, end), initial);
}

/** Below this size, the TypeScript loop is faster than a native call (measured on Node 26). */
const nativeFromBytes = 96;

function wrapNative(native: NativeRecords['crc32c']): Checksum {
  return {
    crc32,
    crc32c(bytes: Uint8Array, initial = 0, start = 0, end = bytes.length): number {
      const isShort = end - start < nativeFromBytes;
      return isShort ? crc32cPlain(bytes, initial, start, end) : native(bytes, initial, start, end);
    },
  };
}

export const plainChecksum: Checksum = { crc32, crc32c: crc32cPlain };

/** records.c: 68 GB/s, or 33 on CPUs without AVX-512; a call takes 0.05 us. */
export const builtChecksum = nativeRecords === null ? null : wrapNative(nativeRecords.crc32c);

/** The fastest available implementation. */
export const checksum: Checksum = builtChecksum ?? plainChecksum;

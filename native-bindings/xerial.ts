/**
 * The framing of snappy-java's streams, which Kafka's clients write: a header of 16 bytes, then blocks of raw snappy,
 * each after its length. Several streams may follow each other. Without the header the bytes are one raw block.
 */

import { type CodecBuffer, CompressionError } from '#engine/base/codec.ts';
import { joinedBytes } from '#engine/base/joined-bytes.ts';
import { snappyBlockSize, snappyDecompressBlock } from './snappy-plain.ts';

const magic = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00] as const;
/** After the magic come the version that is written, and the lowest one that is understood. */
const header = Uint8Array.of(...magic, 0, 0, 0, 1, 0, 0, 0, 1);
const headerBytes = header.length;
/** Uncompressed bytes in a block; the default of snappy-java. */
const blockBytes = 32_768;

export function xerialCompress(
  bytes: Uint8Array,
  compressBlock: (block: Uint8Array) => Uint8Array,
  buffer: CodecBuffer,
): Uint8Array {
  const parts: Uint8Array[] = [];
  let length = headerBytes;
  for (let at = 0; at < bytes.length; at += blockBytes) {
    const part = compressBlock(bytes.length > blockBytes ? bytes.subarray(at, at + blockBytes) : bytes);
    parts.push(part);
    length += 4 + part.length;
  }
  const into = buffer.atLeast(length);
  into.set(header);
  let to = headerBytes;
  for (const part of parts) {
    for (let shift = 24; shift >= 0; shift -= 8) into[to++] = part.length >>> shift;
    into.set(part, to);
    to += part.length;
  }
  return into.subarray(0, length);
}

export function xerialDecompress(bytes: Uint8Array, maxBytes: number): Uint8Array {
  if (!hasHeader(bytes, 0)) {
    checkSize(snappyBlockSize(bytes).size, maxBytes);
    return snappyDecompressBlock(bytes);
  }
  const found = findBlocks(bytes, maxBytes);
  if (found.length === 1) return snappyDecompressBlock(found[0]);
  return joinedBytes(found.map((block) => snappyDecompressBlock(block)));
}

/** The blocks of all streams. The sum of their claimed sizes is checked. */
function findBlocks(bytes: Uint8Array, maxBytes: number): Uint8Array[] {
  const found: Uint8Array[] = [];
  let total = 0;
  let at = 0;
  while (at < bytes.length) {
    if (hasHeader(bytes, at)) {
      at += headerBytes;
      continue;
    }
    if (at + 4 > bytes.length) throw new CompressionError('corrupt', 'snappy: half a block length');
    const length = ((bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3]) >>> 0;
    at += 4;
    if (length > bytes.length - at) throw new CompressionError('corrupt', 'snappy: a block beyond the end');
    const block = bytes.subarray(at, at + length);
    total += snappyBlockSize(block).size;
    checkSize(total, maxBytes);
    found.push(block);
    at += length;
  }
  return found;
}

function hasHeader(bytes: Uint8Array, at: number): boolean {
  return at + headerBytes <= bytes.length && magic.every((byte, index) => bytes[at + index] === byte);
}

function checkSize(size: number, maxBytes: number): void {
  if (size > maxBytes) throw new CompressionError('too-large', `snappy: ${size} bytes inflated, at most ${maxBytes}`);
}

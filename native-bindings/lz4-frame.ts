/**
 * LZ4 frames (lz4/lz4, lz4_Frame_format.md), as Kafka's clients write them: one frame of independent blocks. The frame
 * is checked, and the sizes of its blocks are added up, before anything is inflated. Frames that Apache Kafka's
 * consumers cannot read are refused: those with blocks that refer to earlier blocks, and those with empty blocks, which
 * consumers take for the end of the frame.
 */
import { CompressionError } from '#engine/base/codec.ts';
import { lz4BlockBound, lz4CompressBlock, lz4DecompressBlock } from './lz4-block.ts';
import { lz4AttemptsOf, lz4CompressBlockThoroughly } from './lz4-thorough.ts';
import { xxhash32 } from './xxhash32.ts';

const frameMagic = 0x184d_2204;
const uncompressedBit = 0x8000_0000;
/** The highest possible ratio in a block: 255 bytes for each byte of a long match's length. */
const maxBytesPerByte = 255;
/** FLG: version 1, independent blocks. BD: blocks of 64 KB. */
const writtenFlags = 0x60;
const writtenBlockDescriptor = 0x40;
const writtenBlockBytes = 65_536;

function corrupt(what: string): CompressionError {
  return new CompressionError('corrupt', `lz4: ${what}`);
}

export interface Lz4Block {
  readonly start: number;
  readonly end: number;
  readonly isCompressed: boolean;
  /** The maximum size that a block may inflate to. */
  readonly maxBytes: number;
}

export interface Lz4Frame {
  readonly blocks: readonly Lz4Block[];
  /** The maximum size that all blocks together may inflate to. */
  readonly maxBytes: number;
  /** xxHash32 of the inflated data; null if the frame has none. */
  readonly contentSum: number | null;
}

function uint32(bytes: Uint8Array, at: number): number {
  if (at + 4 > bytes.length) throw corrupt('a truncated frame');
  return (bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)) >>> 0;
}

/** Returns the frame with the correct checksum in its header. */
export function withLz4HeaderSum(bytes: Uint8Array): Uint8Array {
  const descriptorEnd = 6 + ((bytes[4] & 0x08) === 0 ? 0 : 8);
  if (descriptorEnd >= bytes.length) return bytes;
  const corrected = bytes.slice();
  corrected[descriptorEnd] = xxhash32(bytes, 4, descriptorEnd) >>> 8;
  return corrected;
}

/** Reads the frame's header and the lengths of its blocks, and verifies the checksums of compressed data. */
export function walkLz4Frame(bytes: Uint8Array): Lz4Frame {
  if (uint32(bytes, 0) !== frameMagic) throw corrupt('no frame');
  if (bytes.length < 7) throw corrupt('a truncated frame');
  const flags = bytes[4];
  const sizeCode = (bytes[5] >>> 4) & 7;
  if (flags >>> 6 !== 1 || (flags & 0x03) !== 0) throw corrupt('frame version or dictionary');
  if ((flags & 0x20) === 0) throw corrupt('blocks that depend on each other');
  if ((bytes[5] & 0x8f) !== 0 || sizeCode < 4) throw corrupt('block size');
  const descriptorEnd = 6 + ((flags & 0x08) === 0 ? 0 : 8);
  if (descriptorEnd >= bytes.length) throw corrupt('a truncated frame');
  if (((xxhash32(bytes, 4, descriptorEnd) >>> 8) & 0xff) !== bytes[descriptorEnd])
    throw corrupt('frame header checksum');
  const blockBytes = 1 << (8 + 2 * sizeCode);
  const hasBlockSums = (flags & 0x10) !== 0;
  const blocks: Lz4Block[] = [];
  let total = 0;
  let at = descriptorEnd + 1;
  for (let word = uint32(bytes, at); word !== 0; word = uint32(bytes, at)) {
    const length = word & 0x7fff_ffff;
    const start = at + 4;
    const end = start + length;
    if (length === 0) throw corrupt('a block of no bytes');
    if (length > blockBytes || end > bytes.length) throw corrupt('a block beyond the end');
    const isCompressed = word < uncompressedBit;
    const maxBytes = isCompressed ? Math.min(blockBytes, length * maxBytesPerByte) : length;
    blocks.push({ start, end, isCompressed, maxBytes });
    total += maxBytes;
    at = end;
    if (hasBlockSums) {
      if (uint32(bytes, at) !== xxhash32(bytes, start, end)) throw corrupt('block checksum');
      at += 4;
    }
  }
  const contentSum = (flags & 0x04) === 0 ? null : uint32(bytes, at + 4);
  return { blocks, maxBytes: total, contentSum };
}

/**
 * Inflates a frame that was checked. `into` grows with the actual data, and not with the size that the frame claims.
 */
export function lz4DecompressFrame(bytes: Uint8Array, frame: Lz4Frame, maxBytes: number): Uint8Array {
  let into = new Uint8Array(Math.min(frame.maxBytes, maxBytes, Math.max(1024, bytes.length * 4)));
  let to = 0;
  for (const { start, end, isCompressed, maxBytes: limitBytes } of frame.blocks) {
    const max = Math.min(to + limitBytes, maxBytes + 1);
    if (max > into.length) {
      const larger = new Uint8Array(Math.max(max, Math.min(into.length * 2, frame.maxBytes, maxBytes)));
      larger.set(into.subarray(0, to));
      into = larger;
    }
    if (isCompressed) {
      to = inflateBlock(bytes, start, end, into, to, limitBytes, maxBytes);
    } else {
      if (to + end - start > maxBytes) throw tooLarge(maxBytes);
      into.set(bytes.subarray(start, end), to);
      to += end - start;
    }
  }
  if (frame.contentSum !== null && xxhash32(into, 0, to) !== frame.contentSum) throw corrupt('content checksum');
  return into.subarray(0, to);
}

function inflateBlock(
  bytes: Uint8Array,
  start: number,
  end: number,
  into: Uint8Array,
  to: number,
  limitBytes: number,
  maxBytes: number,
): number {
  const isBound = to + limitBytes > maxBytes;
  try {
    return lz4DecompressBlock(bytes, start, end, into, to, Math.min(to + limitBytes, maxBytes));
  } catch (error) {
    // If the limit is lower than the block's own maximum, it is unknown whether the block is corrupt or just too large.
    // It is reported as too large.
    if (isBound && error instanceof CompressionError) throw tooLarge(maxBytes);
    throw error;
  }
}

function tooLarge(maxBytes: number): CompressionError {
  return new CompressionError('too-large', `lz4: inflates to more than ${maxBytes} bytes`);
}

/**
 * Writes one frame of independent 64 KB blocks without a content checksum, like Kafka's Java client. Without a level
 * the fast method is used.
 */
export function lz4CompressFrame(bytes: Uint8Array, level?: number): Uint8Array {
  const blockCount = Math.ceil(bytes.length / writtenBlockBytes);
  const into = new Uint8Array(7 + blockCount * 4 + lz4BlockBound(bytes.length) + blockCount * 16 + 4);
  const data = new DataView(into.buffer);
  data.setUint32(0, frameMagic, true);
  into[4] = writtenFlags;
  into[5] = writtenBlockDescriptor;
  into[6] = (xxhash32(into, 4, 6) >>> 8) & 0xff;
  let to = 7;
  for (let at = 0; at < bytes.length; at += writtenBlockBytes) {
    const blockEnd = Math.min(bytes.length, at + writtenBlockBytes);
    let end =
      level === undefined
        ? lz4CompressBlock(bytes, at, blockEnd, into, to + 4)
        : lz4CompressBlockThoroughly(bytes, at, blockEnd, into, to + 4, lz4AttemptsOf(level));
    if (end - to - 4 < blockEnd - at) {
      data.setUint32(to, end - to - 4, true);
    } else {
      data.setUint32(to, (blockEnd - at + uncompressedBit) >>> 0, true);
      into.set(bytes.subarray(at, blockEnd), to + 4);
      end = to + 4 + blockEnd - at;
    }
    to = end;
  }
  // Write the end mark explicitly, because an incompressible block may have left other bytes here.
  into.fill(0, to, to + 4);
  return into.subarray(0, to + 4);
}

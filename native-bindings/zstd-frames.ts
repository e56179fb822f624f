/**
 * Checks zstd frames (RFC 8878, section 3.1) without inflating them. node:zlib accepts more than the consumers that
 * later read a batch: data that ends with an incomplete frame, and a window of any size if there is room for the whole
 * result.
 */
import { CompressionError } from '#engine/base/codec.ts';

const frameMagic = 0xfd2f_b528;
/** The magic number of a skippable frame, without its last four bits. */
const skippedMagic = 0x184_d2a5;
/** The largest window that decoders accept by default. */
const maxWindowBytes = 2 ** 27;

const blockHeadBytes = 3;
/** A block that consists of one repeated byte. */
const repeated = 1;

interface FrameHeader {
  /** The inflated size that the frame claims; null if it has none. */
  readonly contentBytes: number | null;
  /** Null if the window is as large as the content. */
  readonly windowBytes: number | null;
  readonly hasSum: boolean;
  readonly blocksAt: number;
}

/** NaN if the input is truncated. */
function uint(bytes: Uint8Array, at: number, count: number): number {
  let value = 0;
  for (let index = count - 1; index >= 0; index--) value = value * 256 + (bytes[at + index] ?? Number.NaN);
  return value;
}

/** The header of the frame that begins at `at`; null if there is none, or it is not complete. */
function readFrameHeader(bytes: Uint8Array, at: number): FrameHeader | null {
  if (uint(bytes, at, 4) !== frameMagic) return null;
  const descriptor = uint(bytes, at + 4, 1);
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const sizeFlag = descriptor >>> 6;
  const sizeBytes = sizeFlag === 0 ? (isSingleSegment ? 1 : 0) : 1 << sizeFlag;
  const sizeAt = at + 5 + (isSingleSegment ? 0 : 1) + [0, 1, 2, 4][descriptor & 3]!;
  const blocksAt = sizeAt + sizeBytes;
  if (blocksAt > bytes.length) return null;
  const size = uint(bytes, sizeAt, sizeBytes) + (sizeBytes === 2 ? 256 : 0);
  const window = uint(bytes, at + 5, 1);
  return {
    contentBytes: sizeBytes === 0 ? null : size,
    windowBytes: isSingleSegment ? null : 2 ** (10 + (window >>> 3)) * (1 + (window & 7) / 8),
    hasSum: (descriptor & 0x04) !== 0,
    blocksAt,
  };
}

/** The inflated size that the first frame claims; null if it has none. */
export function zstdContentSize(bytes: Uint8Array): number | null {
  return readFrameHeader(bytes, 0)?.contentBytes ?? null;
}

/** The data frames, without skippable ones. Throws if a window is too large, or the last frame is incomplete. */
export function zstdFrames(bytes: Uint8Array): Uint8Array[] {
  const frames: Uint8Array[] = [];
  for (let at = 0; at !== bytes.length; ) {
    if (uint(bytes, at, 4) >>> 4 === skippedMagic) {
      at += 8 + uint(bytes, at + 4, 4);
      continue;
    }
    const head = readFrameHeader(bytes, at);
    if (head === null) throw new CompressionError('corrupt', 'zstd: no frame, or a truncated one');
    if (head.windowBytes !== null && head.windowBytes > maxWindowBytes)
      throw new CompressionError('corrupt', `zstd: a window of ${head.windowBytes} bytes`);
    const end = afterBlocks(bytes, head.blocksAt) + (head.hasSum ? 4 : 0);
    frames.push(bytes.subarray(at, end));
    at = end;
  }
  return frames;
}

/** NaN if the blocks are truncated. */
function afterBlocks(bytes: Uint8Array, start: number): number {
  let at = start;
  for (let isLast = false; !isLast; ) {
    const head = uint(bytes, at, blockHeadBytes);
    if (Number.isNaN(head)) return head;
    isLast = (head & 1) === 1;
    at += blockHeadBytes + (((head >>> 1) & 3) === repeated ? 1 : head >>> 3);
  }
  return at;
}

/**
 * The format of a journal: a ring of frames, each of which begins at a block (docs/decisions/0068). Positions only
 * rise, and each frame is stored at the remainder of its position by the journal's size. Numbers are big-endian.
 *
 *     frame: crc uint32, length uint32, journal size uint32, position, previous end, tail (float64 each), entries
 *     entry: journal ID float64, position in the segment uint32, length uint32, path length uint16, path, batches
 */
import type { ByteRanges } from '../../base/byte-ranges.ts';
import type { Checksum } from '../../base/codec.ts';
import { copyBytes } from '../../base/copy-bytes.ts';
import { journalLimits } from '../../base/io-limits.ts';
import { textHash } from '../../base/text-hash.ts';

const { blockBytes } = journalLimits;
const frameField = { crc: 0, length: 4, journalBytes: 8, position: 12, previousEnd: 20, tail: 28, entries: 36 };
const entryField = { id: 0, positionBytes: 8, length: 12, pathLength: 16, path: 18 };

export interface FramePlace {
  readonly journalBytes: number;
  readonly position: number;
  /** Where the frame before this one ends. A frame that does not fit before the end of the file leaves a gap. */
  readonly previousEnd: number;
  /** The frames that end at or before this position are no longer needed. */
  readonly tail: number;
}

export interface JournalFrame extends FramePlace {
  readonly end: number;
  /** The encoded entries. */
  readonly entries: Uint8Array;
}

/** One write to a segment. */
export interface JournalEntry {
  /** The content of the log's `journal.id` at the time. */
  readonly id: number;
  /** The segment's `.log` file, relative to the log directory. */
  readonly path: string;
  readonly positionBytes: number;
  readonly bytes: Uint8Array;
}

function padded(bytes: number): number {
  return Math.ceil(bytes / blockBytes) * blockBytes;
}

/** The checksums of one journal. Its random name is their salt, so that no record can pose as one of its frames. */
export class FrameChecksum {
  readonly #checksum: Checksum;
  readonly #salt: number;

  constructor(checksum: Checksum, journalName: string) {
    this.#checksum = checksum;
    this.#salt = textHash(journalName);
  }

  of(bytes: Uint8Array, at: number, length: number): number {
    return this.#checksum.crc32c(bytes, this.#salt, at + frameField.length, at + length);
  }
}

/** Encodes one frame after the other in the same memory. */
export class FrameBuilder {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #length = frameField.entries;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** The size of the frame on disk. */
  get sizeBytes(): number {
    return padded(this.#length);
  }

  /** The size of the frame on disk after one more entry, which is infinite if the memory has no room for it. */
  sizeWith(path: string, batchBytes: number): number {
    const sizeBytes = padded(this.#length + entryField.path + path.length + batchBytes);
    return sizeBytes <= this.#bytes.length ? sizeBytes : Number.POSITIVE_INFINITY;
  }

  /** `path` is ASCII, as topic names are. */
  add(id: number, path: string, positionBytes: number, batches: ByteRanges): void {
    const target = this.#bytes;
    let at = this.#length;
    this.#view.setFloat64(at + entryField.id, id);
    this.#view.setUint32(at + entryField.positionBytes, positionBytes);
    this.#view.setUint32(at + entryField.length, batches.totalBytes);
    this.#view.setUint16(at + entryField.pathLength, path.length);
    at += entryField.path;
    for (let index = 0; index < path.length; index++) target[at++] = path.charCodeAt(index);
    for (const range of batches.ranges) {
      copyBytes(range.bytes, range.at, target, at, range.length);
      at += range.length;
    }
    this.#length = at;
  }

  /** Returns the frame, which is valid until the next entry is added. */
  finish({ journalBytes, position, previousEnd, tail }: FramePlace, checksum: FrameChecksum): Uint8Array {
    const view = this.#view;
    const frame = this.#bytes.subarray(0, this.sizeBytes).fill(0, this.#length);
    view.setUint32(frameField.length, this.#length);
    view.setUint32(frameField.journalBytes, journalBytes);
    view.setFloat64(frameField.position, position);
    view.setFloat64(frameField.previousEnd, previousEnd);
    view.setFloat64(frameField.tail, tail);
    view.setUint32(frameField.crc, checksum.of(frame, 0, this.#length));
    this.#length = frameField.entries;
    return frame;
  }
}

/** The intact frames in the contents of a journal, in the order in which they were written. */
export function findFrames(bytes: Uint8Array, checksum: FrameChecksum): JournalFrame[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const frames: JournalFrame[] = [];
  // Records that imitate headers must not make the search quadratic.
  let budgetBytes = journalLimits.checksumPasses * bytes.length;
  for (let at = 0; at + frameField.entries <= bytes.length && budgetBytes > 0; at += blockBytes) {
    const length = view.getUint32(at + frameField.length);
    const journalBytes = view.getUint32(at + frameField.journalBytes);
    const position = view.getFloat64(at + frameField.position);
    const fits = length >= frameField.entries && length <= Math.min(bytes.length - at, journalLimits.frameBytes);
    if (!fits || !Number.isSafeInteger(position) || position % journalBytes !== at) continue;
    budgetBytes -= length;
    if (view.getUint32(at + frameField.crc) !== checksum.of(bytes, at, length)) continue;
    frames.push({
      journalBytes,
      position,
      previousEnd: view.getFloat64(at + frameField.previousEnd),
      tail: view.getFloat64(at + frameField.tail),
      end: position + padded(length),
      entries: bytes.subarray(at + frameField.entries, at + length),
    });
    at += padded(length) - blockBytes;
  }
  return frames.sort((a, b) => a.position - b.position);
}

/** Null if the entries do not fill the frame exactly. */
export function entriesOf({ entries: bytes }: JournalFrame): JournalEntry[] | null {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const entries: JournalEntry[] = [];
  for (let at = 0; at < bytes.length; ) {
    if (at + entryField.path > bytes.length) return null;
    const from = at + entryField.path + view.getUint16(at + entryField.pathLength);
    const end = from + view.getUint32(at + entryField.length);
    if (end > bytes.length) return null;
    entries.push({
      id: view.getFloat64(at + entryField.id),
      path: String.fromCharCode.apply(null, bytes.subarray(at + entryField.path, from) as unknown as number[]),
      positionBytes: view.getUint32(at + entryField.positionBytes),
      bytes: bytes.subarray(from, end),
    });
    at = end;
  }
  return entries;
}

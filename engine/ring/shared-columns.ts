import { assert } from '../base/assert.ts';
import { rowReadTries, tableLimits } from '../base/limits.ts';
import { rowWord } from './layout.ts';

/**
 * A table in shared memory, with fixed-width rows in segments of 65,536. Segments are allocated on demand and sent to
 * the other threads. A row's columns are contiguous, in one or two cache lines, because readers need several at once.
 * Each row has one writer, and all threads may read it.
 *
 * Each row is a seqlock, whose first word is odd during a write. Only whole-row reads need it, because each column is
 * written with one atomic store. An int64 occupies an even column and the next, and is exposed as a number within
 * ±2^53.
 */
export interface TableShape {
  /** Words in a row, its sequence included; rows of different writers should not share a cache line (16 words). */
  readonly rowWords: number;
  /** A power of two. Tests use small values. */
  readonly rowsPerSegment: number;
}

export interface TableDescription extends TableShape {
  readonly segments: readonly SharedArrayBuffer[];
}

const twoTo32 = 4294967296;

export class SharedTable {
  readonly rowWords: number;
  readonly rowsPerSegment: number;
  private readonly segmentShift: number;
  private readonly rowMask: number;
  private readonly buffers: SharedArrayBuffer[] = [];
  private readonly segments: Int32Array[] = [];
  private readonly wideSegments: BigInt64Array[] = [];

  constructor(description: TableDescription) {
    const { rowWords, rowsPerSegment } = description;
    assert((rowsPerSegment & (rowsPerSegment - 1)) === 0, 'table: rows a segment must be a power of two');
    this.rowWords = rowWords;
    this.rowsPerSegment = rowsPerSegment;
    this.segmentShift = 31 - Math.clz32(rowsPerSegment);
    this.rowMask = rowsPerSegment - 1;
    for (const buffer of description.segments) this.addSegment(this.buffers.length, buffer);
  }

  /** How many rows there is memory for, as far as this thread knows. */
  get capacity(): number {
    return this.segments.length * this.rowsPerSegment;
  }

  has(row: number): boolean {
    return row >= 0 && row >>> this.segmentShift < this.segments.length;
  }

  /** Adds a newly allocated or received segment, unless it is already known. */
  addSegment(index: number, buffer: SharedArrayBuffer): void {
    if (index < this.segments.length) return;
    assert(index === this.segments.length, 'table: segments must come in order');
    this.buffers.push(buffer);
    this.segments.push(new Int32Array(buffer));
    this.wideSegments.push(new BigInt64Array(buffer));
  }

  /** Allocates another zeroed segment. */
  grow(): { index: number; buffer: SharedArrayBuffer } {
    const index = this.segments.length;
    assert(index < tableLimits.maxSegments, 'table: too many segments');
    const buffer = new SharedArrayBuffer(this.rowsPerSegment * this.rowWords * 4);
    this.addSegment(index, buffer);
    return { index, buffer };
  }

  describe(): TableDescription {
    return { rowWords: this.rowWords, rowsPerSegment: this.rowsPerSegment, segments: [...this.buffers] };
  }

  wordsOf(row: number): Int32Array {
    assert(this.has(row), 'table: no such row');
    return this.segments[row >>> this.segmentShift];
  }

  /** Position of the row's first word in `wordsOf(row)`. */
  baseOf(row: number): number {
    return (row & this.rowMask) * this.rowWords;
  }

  // --- reading

  /**
   * Reads one int32 column. A single word cannot be torn. A caller that found the row with an atomic read sees a state
   * at least that recent, so a plain read is enough, at a tenth of the cost.
   */
  readInt32(row: number, column: number): number {
    return this.wordsOf(row)[this.baseOf(row) + column]!;
  }

  /** Reads an int64 column, even if the row's writer is in the middle of a write or died during one. */
  readInt64(row: number, column: number): number {
    const index = this.wideIndexOf(row, column);
    return Number(Atomics.load(this.wideSegments[row >>> this.segmentShift], index));
  }

  /**
   * Copies a consistent snapshot of the row, including its sequence. Returns false if every attempt raced with a write.
   */
  read(row: number, into: Int32Array): boolean {
    const words = this.wordsOf(row);
    const base = this.baseOf(row);
    for (let attempt = 0; attempt < rowReadTries; attempt++) {
      const before = Atomics.load(words, base + rowWord.sequence);
      if ((before & 1) !== 0) continue;
      into[rowWord.sequence] = before;
      for (let i = rowWord.first; i < this.rowWords; i++) into[i] = Atomics.load(words, base + i);
      if (Atomics.load(words, base + rowWord.sequence) === before) return true;
    }
    return false;
  }

  /**
   * Like `read`, but spins until it succeeds. Only the coordinator thread locks rows, and the process exits if that
   * thread dies.
   */
  readWhole(row: number, into: Int32Array): Int32Array {
    while (!this.read(row, into));
    return into;
  }

  /** Changes with every write of the row, and is odd during a write. */
  sequenceOf(row: number): number {
    return Atomics.load(this.wordsOf(row), this.baseOf(row) + rowWord.sequence);
  }

  // --- writing: the row's only writer calls begin, the setters and end, without yielding to the event loop

  /** A writer that died mid-write left the sequence odd, and its successor's `begin` continues from there. */
  begin(row: number): void {
    const words = this.wordsOf(row);
    const position = this.baseOf(row) + rowWord.sequence;
    const sequence = Atomics.load(words, position);
    Atomics.store(words, position, (sequence + 1) | 1);
  }

  end(row: number): void {
    const words = this.wordsOf(row);
    const position = this.baseOf(row) + rowWord.sequence;
    const sequence = Atomics.load(words, position);
    assert((sequence & 1) === 1, 'table: end without begin');
    Atomics.store(words, position, (sequence + 1) | 0);
  }

  /**
   * Writes all columns of a new row, which no reader uses yet. Code that visits all rows may read its first column, so
   * that one is written last.
   */
  writeNew(row: number, values: Int32Array): void {
    const words = this.wordsOf(row);
    const base = this.baseOf(row);
    // Advance to the next even sequence to mark the row as reused, even if the last writer died mid-write.
    words[base + rowWord.sequence] = ((words[base + rowWord.sequence]! | 1) + 1) | 0;
    for (let i = rowWord.first + 1; i < this.rowWords; i++) words[base + i] = values[i]!;
    Atomics.store(words, base + rowWord.first, values[rowWord.first]!);
  }

  setInt32(row: number, column: number, value: number): void {
    Atomics.store(this.wordsOf(row), this.baseOf(row) + column, value);
  }

  /** Unlike the other setters, this one may be called by several threads. */
  setBits(row: number, column: number, bits: number): void {
    Atomics.or(this.wordsOf(row), this.baseOf(row) + column, bits);
  }

  setInt64(row: number, column: number, value: number): void {
    assert(Number.isSafeInteger(value), 'table: int64 beyond 2^53');
    const index = this.wideIndexOf(row, column);
    const words = this.wordsOf(row);
    // The row's only writer may read it plainly, which is much cheaper than an atomic store. A BigInt is allocated only
    // when both halves must change together.
    if (words[2 * index + 1] !== Math.floor(value / twoTo32)) {
      Atomics.store(this.wideSegments[row >>> this.segmentShift], index, BigInt(value));
    } else if (words[2 * index] !== (value | 0)) Atomics.store(words, 2 * index, value | 0);
  }

  private wideIndexOf(row: number, column: number): number {
    const position = this.baseOf(row) + column;
    assert(this.has(row) && position % 2 === 0, 'table: no such row or int64 column');
    return position >> 1;
  }
}

/** The int64 at `column` of a row copied by `read`. */
export function int64In(words: Int32Array, column: number): number {
  return words[column + 1] * twoTo32 + (words[column] >>> 0);
}

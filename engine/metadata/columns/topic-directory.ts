import { assert } from '../../base/assert.ts';
import type { TopicId, TopicRow } from '../../base/brands.ts';
import { decodeInterned } from '../../protocol/utf8.ts';
import type { SharedBytes } from '../../ring/shared-bytes.ts';
import { SharedTable, type TableDescription } from '../../ring/shared-columns.ts';
import { headWord, topicColumn, topicFlag } from './layout.ts';
import { topicNameHash, topicNameHashOfString } from './placement.ts';
import { bytesOfUuid, idHash, uuidOfWords, wordOf } from './uuid-words.ts';

/**
 * The topics of the node, as every thread reads them. Rows are linked in two chains, by hash of the name and by hash of
 * the id. A row is written completely before it is linked, and keeps its links when it is unlinked, so that a reader in
 * the middle of a chain reaches its end. Rows are reused only when every reader has acknowledged the image that dropped
 * them. Results are valid for the turn; code that keeps a row longer also keeps its generation.
 */
export class TopicDirectory {
  protected readonly table: SharedTable;
  protected readonly heads: Int32Array;
  protected readonly bytes: SharedBytes;
  protected readonly bucketMask: number;
  private readonly idWords = new Int32Array(4);
  /** Caches `idWords` as text, because work on many partitions looks up the same topic repeatedly. */
  private lastId: TopicId | undefined;

  constructor(table: TableDescription, heads: SharedArrayBuffer, bytes: SharedBytes) {
    this.table = new SharedTable(table);
    this.heads = new Int32Array(heads);
    this.bytes = bytes;
    this.bucketMask = (this.heads.length - headWord.chains) / 2 - 1;
  }

  /** Adds a segment from the writer, before any of its rows is referenced. */
  addSegment(index: number, buffer: SharedArrayBuffer): void {
    this.table.addSegment(index, buffer);
  }

  /** The topic whose name is these bytes, or -1. */
  findByName(bytes: Uint8Array, at: number, length: number): TopicRow {
    const hash = topicNameHash(bytes, at, length);
    let row = Atomics.load(this.heads, this.nameBucket(hash)) - 1;
    while (row >= 0 && this.table.has(row)) {
      if (this.table.readInt32(row, topicColumn.nameHash) === hash) {
        if (this.bytes.equals(this.table.readInt32(row, topicColumn.name), bytes, at, length)) return row;
      }
      row = this.table.readInt32(row, topicColumn.nextByName) - 1;
    }
    return -1;
  }

  /** Like `findByName`, for a string. A non-ASCII name is never found. */
  findByNameString(name: string): TopicRow {
    const hash = topicNameHashOfString(name);
    let row = Atomics.load(this.heads, this.nameBucket(hash)) - 1;
    while (row >= 0 && this.table.has(row)) {
      if (this.table.readInt32(row, topicColumn.nameHash) === hash) {
        if (this.bytes.equalsAscii(this.table.readInt32(row, topicColumn.name), name)) return row;
      }
      row = this.table.readInt32(row, topicColumn.nextByName) - 1;
    }
    return -1;
  }

  /** The topic whose id is the 16 bytes at `at`, or -1. */
  findById(bytes: Uint8Array, at: number): TopicRow {
    const first = wordOf(bytes, at);
    const last = wordOf(bytes, at + 12);
    let row = Atomics.load(this.heads, this.idBucket(idHash(first, last))) - 1;
    while (row >= 0 && this.table.has(row)) {
      if (
        this.table.readInt32(row, topicColumn.id) === first &&
        this.table.readInt32(row, topicColumn.id + 3) === last &&
        this.table.readInt32(row, topicColumn.id + 1) === wordOf(bytes, at + 4) &&
        this.table.readInt32(row, topicColumn.id + 2) === wordOf(bytes, at + 8)
      ) {
        return row;
      }
      row = this.table.readInt32(row, topicColumn.nextById) - 1;
    }
    return -1;
  }

  /** Throws if `id` is not a valid UUID. */
  findByIdUuid(id: TopicId): TopicRow {
    return this.findById(bytesOfUuid(id), 0);
  }

  isLive(row: TopicRow): boolean {
    return this.table.has(row) && (this.table.readInt32(row, topicColumn.flags) & topicFlag.live) !== 0;
  }

  isInternal(row: TopicRow): boolean {
    return (this.table.readInt32(row, topicColumn.flags) & topicFlag.internal) !== 0;
  }

  nameOf(row: TopicRow): string {
    const name = this.bytes.view(this.table.readInt32(row, topicColumn.name));
    return decodeInterned(name, 0, name.length);
  }

  nameHashOf(row: TopicRow): number {
    return this.table.readInt32(row, topicColumn.nameHash);
  }

  idOf(row: TopicRow): TopicId {
    for (let i = 0; i < 4; i++) {
      const word = this.table.readInt32(row, topicColumn.id + i);
      if (word !== this.idWords[i]) this.lastId = undefined;
      this.idWords[i] = word;
    }
    this.lastId ??= uuidOfWords(this.idWords, 0);
    return this.lastId;
  }

  /** The topic's encoded config overrides, valid for this turn only. */
  configOf(row: TopicRow): Uint8Array {
    return this.bytes.view(this.table.readInt32(row, topicColumn.config));
  }

  partitionCountOf(row: TopicRow): number {
    return this.table.readInt32(row, topicColumn.partitionCount);
  }

  generationOf(row: TopicRow): number {
    return this.table.readInt32(row, topicColumn.generation);
  }

  /** Changes with every write of the row. */
  sequenceOf(row: TopicRow): number {
    return this.table.sequenceOf(row);
  }

  /** The partition's row, or -1. Counts only grow and rows are written before the count, so no lock is needed. */
  partitionRow(row: TopicRow, partition: number): number {
    if (partition < 0 || partition >= this.table.readInt32(row, topicColumn.partitionCount)) return -1;
    const first = this.table.readInt32(row, topicColumn.partitionRows);
    return first >= 0 ? first + partition : this.rowInRuns(~first, partition);
  }

  /** Copies a consistent snapshot of the row (see layout.ts). */
  read(row: TopicRow, into: Int32Array): Int32Array {
    return this.table.readWhole(row, into);
  }

  /** An exclusive upper bound on the rows in use. */
  get rowCount(): number {
    return Math.min(Atomics.load(this.heads, headWord.topicRows), this.table.capacity);
  }

  /** Visits the live topics, in no particular order. */
  forEachTopic(visit: (row: TopicRow) => void): void {
    const rows = this.rowCount;
    for (let row = 0; row < rows; row++) if (this.isLive(row)) visit(row);
  }

  describe(): TableDescription {
    return this.table.describe();
  }

  protected nameBucket(hash: number): number {
    return headWord.chains + (hash & this.bucketMask);
  }

  protected idBucket(hash: number): number {
    return headWord.chains + this.bucketMask + 1 + (hash & this.bucketMask);
  }

  /** Runs are ascending (first partition, first row) pairs. */
  private rowInRuns(ref: number, partition: number): number {
    let low = 0;
    let high = this.bytes.int32Count(ref) / 2 - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (this.bytes.int32At(ref, 2 * middle) <= partition) low = middle;
      else high = middle - 1;
    }
    return this.bytes.int32At(ref, 2 * low + 1) + partition - this.bytes.int32At(ref, 2 * low);
  }
}

/** Creates the buffer for the row counts and the hash chain heads. `buckets` must be a power of two. */
export function createHeads(buckets: number): SharedArrayBuffer {
  assert((buckets & (buckets - 1)) === 0, 'topic directory: buckets must be a power of two');
  return new SharedArrayBuffer((headWord.chains + 2 * buckets) * 4);
}

import { assert } from '../../base/assert.ts';

/** The location and due time of a delayed record. */
export interface WaitingRecord {
  readonly offset: number;
  readonly dueMs: number;
  /** The base offset of its batch, and its position and size in that batch. */
  readonly batchOffset: number;
  readonly positionBytes: number;
  readonly sizeBytes: number;
  /** CRC-32C of its bytes, which are read without their batch. */
  readonly crc: number;
}

export const rowBytes = 32;
/** A row has two doubles, then four words. */
const doubles = { perRow: 4, offset: 0, dueMs: 1 } as const;
const words = { perRow: 8, offsetDelta: 4, positionBytes: 5, sizeBytes: 6, crc: 7 } as const;

/**
 * The states of a delayed record.
 *
 *     undecided -> queued <-> taken
 *
 * It is `undecided` while its transaction is open, and `taken` from the start of its delivery until the log shows that.
 * It can become `settled` in any state, and that is final. The heap has every queued record exactly once.
 */
const status = { undecided: 0, queued: 1, taken: 2, settled: 3 } as const;

const minRows = 16;

/**
 * The delayed records of one log, in typed arrays: rows in offset order, and a heap of rows by due time. Settled rows
 * are dropped when the arrays are full, or three quarters unused.
 */
export class WaitingIndex {
  private doubles = new Float64Array(0);
  private words = new Uint32Array(0);
  private statuses = new Uint8Array(0);
  private heap = new Uint32Array(0);
  private heapSize = 0;
  private rowCount = 0;
  /** All rows before this index are settled. */
  private firstRow = 0;
  /** Records that are not settled. */
  count = 0;

  /** The offset of the first record that is not settled; Infinity if all are. */
  get firstOffset(): number {
    while (this.firstRow < this.rowCount && this.statuses[this.firstRow] === status.settled) this.firstRow++;
    return this.firstRow < this.rowCount ? this.offsetOf(this.firstRow) : Number.POSITIVE_INFINITY;
  }

  /** When the next record is due; Infinity if none is queued. */
  get nextDueMs(): number {
    while (this.heapSize > 0 && this.statuses[this.heap[0]] !== status.queued) this.pop();
    return this.heapSize > 0 ? this.dueOf(this.heap[0]) : Number.POSITIVE_INFINITY;
  }

  /** Whether a record is due, or is being delivered. This scans all rows. */
  hasDue(nowMs: number): boolean {
    return this.nextDueMs <= nowMs || this.statuses.subarray(0, this.rowCount).includes(status.taken);
  }

  /** Adds a record whose offset is above all others. It is not delivered before `release`. */
  add(record: WaitingRecord): void {
    assert(this.rowCount === 0 || record.offset > this.offsetOf(this.rowCount - 1), 'waiting records come in order');
    if (this.rowCount === this.statuses.length) this.repack();
    const row = this.rowCount++;
    this.doubles[row * doubles.perRow + doubles.offset] = record.offset;
    this.doubles[row * doubles.perRow + doubles.dueMs] = record.dueMs;
    const at = row * words.perRow;
    this.words[at + words.offsetDelta] = record.offset - record.batchOffset;
    this.words[at + words.positionBytes] = record.positionBytes;
    this.words[at + words.sizeBytes] = record.sizeBytes;
    this.words[at + words.crc] = record.crc;
    this.statuses[row] = status.undecided;
    this.count++;
  }

  /** Queues the undecided records in this inclusive range for delivery. */
  release(fromOffset: number, lastOffset: number): void {
    for (let row = this.rowAt(fromOffset); row < this.rowCount && this.offsetOf(row) <= lastOffset; row++) {
      if (this.statuses[row] === status.undecided) this.push(row);
    }
  }

  /** Settles the records in this inclusive range: they were delivered, aborted or deleted. */
  settle(fromOffset: number, lastOffset: number): void {
    if (lastOffset < this.firstOffset) return;
    for (let row = this.rowAt(fromOffset); row < this.rowCount && this.offsetOf(row) <= lastOffset; row++) {
      if (this.statuses[row] !== status.settled) this.count--;
      this.statuses[row] = status.settled;
    }
    if (this.statuses.length > minRows && this.count * 4 < this.statuses.length) this.repack();
  }

  /** Takes due records in order of due time, then offset, up to the limits. The first due record is always taken. */
  takeDue(nowMs: number, maxRecords: number, maxBytes: number, extraBytes: number): WaitingRecord[] {
    const taken: WaitingRecord[] = [];
    let bytes = 0;
    while (taken.length < maxRecords && this.nextDueMs <= nowMs) {
      const row = this.heap[0];
      const record = this.recordOf(row);
      bytes += record.sizeBytes + extraBytes;
      if (bytes > maxBytes && taken.length > 0) break;
      this.pop();
      this.statuses[row] = status.taken;
      taken.push(record);
    }
    return taken;
  }

  /** Requeues records whose delivery failed. */
  putBack(records: readonly WaitingRecord[]): void {
    for (const { offset } of records) {
      const row = this.rowOf(offset);
      if (row >= 0 && this.statuses[row] === status.taken) this.push(row);
    }
  }

  /** Requeues all records that are taken but not settled. */
  requeueAll(): void {
    for (let row = this.firstRow; row < this.rowCount; row++) if (this.statuses[row] === status.taken) this.push(row);
  }

  has(offset: number): boolean {
    const row = this.rowOf(offset);
    return row >= 0 && this.statuses[row] !== status.settled;
  }

  /** Writes the rows that are not settled: `count` times `rowBytes`. */
  writeRows(target: Uint8Array): void {
    const rows = new Uint8Array(this.words.buffer);
    let to = 0;
    for (let row = this.firstRow; row < this.rowCount; row++) {
      const from = row;
      while (row < this.rowCount && this.statuses[row] !== status.settled) row++;
      if (row > from) target.set(rows.subarray(from * rowBytes, row * rowBytes), to);
      to += (row - from) * rowBytes;
    }
  }

  /** Loads the output of `writeRows`. All records start as undecided. */
  readRows(rows: Uint8Array): void {
    assert(this.rowCount === 0, 'rows are read into an empty index');
    this.count = rows.length / rowBytes;
    this.allocate(this.count);
    new Uint8Array(this.words.buffer).set(rows);
    this.rowCount = this.count;
  }

  private recordOf(row: number): WaitingRecord {
    const at = row * words.perRow;
    const offset = this.offsetOf(row);
    return {
      offset,
      dueMs: this.dueOf(row),
      batchOffset: offset - this.words[at + words.offsetDelta],
      positionBytes: this.words[at + words.positionBytes],
      sizeBytes: this.words[at + words.sizeBytes],
      crc: this.words[at + words.crc],
    };
  }

  private offsetOf(row: number): number {
    return this.doubles[row * doubles.perRow + doubles.offset];
  }

  private dueOf(row: number): number {
    return this.doubles[row * doubles.perRow + doubles.dueMs];
  }

  /** The first row at or after the offset. */
  private rowAt(offset: number): number {
    let [low, high] = [this.firstRow, this.rowCount];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.offsetOf(middle) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  private rowOf(offset: number): number {
    const row = this.rowAt(offset);
    return row < this.rowCount && this.offsetOf(row) === offset ? row : -1;
  }

  private allocate(rows: number): void {
    this.doubles = new Float64Array(rows * doubles.perRow);
    this.words = new Uint32Array(this.doubles.buffer);
    this.statuses = new Uint8Array(rows);
    this.heap = new Uint32Array(rows);
  }

  /** Drops the settled rows, and resizes to twice the remaining count. */
  private repack(): void {
    const { words: oldWords, statuses, firstRow, rowCount } = this;
    this.allocate(Math.max(minRows, 2 * this.count));
    this.firstRow = this.rowCount = this.heapSize = 0;
    for (let from = firstRow; from < rowCount; from++) {
      if (statuses[from] === status.settled) continue;
      const row = this.rowCount++;
      for (let word = 0; word < words.perRow; word++) {
        this.words[row * words.perRow + word] = oldWords[from * words.perRow + word];
      }
      if (statuses[from] === status.queued) this.push(row);
      else this.statuses[row] = statuses[from];
    }
  }

  private isBefore(row: number, other: number): boolean {
    const difference = this.dueOf(row) - this.dueOf(other);
    return difference < 0 || (difference === 0 && row < other);
  }

  private push(row: number): void {
    const { heap } = this;
    const from = this.statuses[row];
    assert(from === status.undecided || from === status.taken, 'a queued or settled record must not be queued');
    this.statuses[row] = status.queued;
    let at = this.heapSize++;
    for (; at > 0 && this.isBefore(row, heap[(at - 1) >> 1]); at = (at - 1) >> 1) heap[at] = heap[(at - 1) >> 1];
    heap[at] = row;
  }

  private pop(): void {
    const { heap } = this;
    const size = --this.heapSize;
    const last = heap[size];
    let at = 0;
    for (let child = 1; child < size; child = 2 * at + 1) {
      if (child + 1 < size && this.isBefore(heap[child + 1], heap[child])) child++;
      if (!this.isBefore(heap[child], last)) break;
      heap[at] = heap[child];
      at = child;
    }
    heap[at] = last;
  }
}

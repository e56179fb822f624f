import { readInt32, writeInt32 } from '../../protocol/records/big-endian.ts';
import {
  type ChunkedBytes,
  copyBytes,
  floatAt,
  intAt,
  lengthOf,
  noBytes,
  resized,
  setFloatAt,
  setIntAt,
} from './chunked-bytes.ts';
import { type ProducerKey, readProducerKey, writeProducerKey } from './producer-key.ts';

/** A row begins with the two halves of its producer id. `ProducerTable` defines the rest. */
export const rowBytes = 72;
/** Two slots per row keep the hash table at most half full. */
const slotsPerRow = 2;
const bytesPerProducer = rowBytes + 4 * slotsPerRow;

const idBytes = new Uint8Array(8);

/**
 * Fixed-size rows in insertion order, followed by a hash table with linear probing. A row is identified by its byte
 * position, which is valid until rows are removed.
 */
export class ProducerRows {
  size = 0;
  protected rows = noBytes;
  private capacity = 0;
  /** The last id that was found, because each batch is looked up twice. */
  private foundHigh = 0;
  private foundLow = 0;
  private foundRow = -1;

  /** The row of the producer whose id is at `at`, or -1. */
  find(bytes: Uint8Array, at: number): number {
    if (this.size === 0) return -1;
    const high = readInt32(bytes, at);
    const low = readInt32(bytes, at + 4);
    if (this.foundRow < 0 || low !== this.foundLow || high !== this.foundHigh) {
      this.foundRow = intAt(this.rows, this.slotOf(high, low)) - 1;
      this.foundHigh = high;
      this.foundLow = low;
    }
    return this.foundRow;
  }

  findKey(producerId: ProducerKey): number {
    writeProducerKey(idBytes, 0, producerId);
    return this.find(idBytes, 0);
  }

  keyAt(row: number): ProducerKey {
    writeInt32(idBytes, 0, this.int(row, 0));
    writeInt32(idBytes, 4, this.int(row, 4));
    return readProducerKey(idBytes, 0);
  }

  int(row: number, field: number): number {
    return intAt(this.rows, row + field);
  }

  setInt(row: number, field: number, value: number): void {
    setIntAt(this.rows, row + field, value);
  }

  float(row: number, field: number): number {
    return floatAt(this.rows, row + field);
  }

  setFloat(row: number, field: number, value: number): void {
    setFloatAt(this.rows, row + field, value);
  }

  /** Makes room for exactly `capacity` rows. */
  resize(capacity: number): void {
    this.adopt(resized(this.rows, this.size * rowBytes, capacity * bytesPerProducer), this.size);
    for (let row = 0; row < this.size * rowBytes; row += rowBytes) this.link(row);
  }

  protected adopt(rows: ChunkedBytes, size: number): void {
    this.rows = rows;
    this.foundRow = -1;
    this.size = size;
    this.capacity = lengthOf(rows) / bytesPerProducer;
  }

  /** Adds a row of zeros for the id at `at`, which must not have one. */
  protected addRow(bytes: Uint8Array, at: number): number {
    if (this.size === this.capacity) this.resize(nextCapacity(this.size));
    const row = this.size++ * rowBytes;
    this.setInt(row, 0, readInt32(bytes, at));
    this.setInt(row, 4, readInt32(bytes, at + 4));
    this.link(row);
    return row;
  }

  /** Removes rows, frees their memory, and returns how many. */
  protected removeRows(isRemoved: (row: number) => boolean): number {
    let end = 0;
    for (let row = 0; row < this.size * rowBytes; row += rowBytes) {
      if (isRemoved(row)) continue;
      if (end < row) copyBytes(this.rows, row, this.rows, end, rowBytes);
      end += rowBytes;
    }
    const removed = this.size - end / rowBytes;
    this.size -= removed;
    if (removed > 0) this.resize(Math.min(this.capacity, this.size + (this.size >> 3)));
    return removed;
  }

  private link(row: number): void {
    setIntAt(this.rows, this.slotOf(this.int(row, 0), this.int(row, 4)), row + 1);
  }

  /** The position of the slot that holds the ID, or of the empty slot where it would be inserted. */
  private slotOf(high: number, low: number): number {
    const slots = this.capacity * slotsPerRow;
    const mixed = Math.imul(low ^ Math.imul(high, 0x85ebca6b), 0x9e3779b1);
    let slot = (Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35) >>> 2) % slots;
    for (; ; slot = slot + 1 === slots ? 0 : slot + 1) {
      const at = this.capacity * rowBytes + 4 * slot;
      const row = intAt(this.rows, at) - 1;
      if (row < 0 || (this.int(row, 4) === low && this.int(row, 0) === high)) return at;
    }
  }
}

/** The next capacity. Large tables grow by a quarter, which limits their unused memory. */
export function nextCapacity(count: number): number {
  return count < 256 ? Math.max(1, 2 * count) : count + (count >> 2);
}

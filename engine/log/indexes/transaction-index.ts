import { readInt16, readInt64, writeInt64 } from '../../protocol/records/big-endian.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import { readProducerKey, writeProducerKey } from '../producers/producer-key.ts';
import { EntryTable } from './entry-table.ts';

export const transactionIndexEntryBytes = 34;
const at = { version: 0, producerId: 2, firstOffset: 10, lastOffset: 18, lastStableOffset: 26 } as const;

/**
 * A segment's `.txnindex`, with one entry for each transaction whose abort marker lies in the segment, in the order of
 * the markers: version int16 = 0, producer id int64, first offset int64, last offset int64, last stable offset int64.
 */
export class TransactionIndex {
  readonly table = new EntryTable(transactionIndexEntryBytes);

  append(transaction: AbortedTransaction): void {
    const start = this.table.push();
    const bytes = entryBytesOf(this.table, start);
    bytes.fill(0, 0, at.producerId);
    writeProducerKey(bytes, at.producerId, transaction.producerId);
    writeInt64(bytes, at.firstOffset, transaction.firstOffset);
    writeInt64(bytes, at.lastOffset, transaction.lastOffset);
    writeInt64(bytes, at.lastStableOffset, transaction.lastStableOffset);
  }

  /**
   * Appends a transaction unless the index already has one that ended at or after its offset, as happens during replay.
   */
  appendNewer(transaction: AbortedTransaction): void {
    const count = this.table.count;
    if (count === 0 || this.at(count - 1).lastOffset < transaction.lastOffset) this.append(transaction);
  }

  at(index: number): AbortedTransaction {
    const bytes = entryBytesOf(this.table, index * transactionIndexEntryBytes);
    return {
      producerId: readProducerKey(bytes, at.producerId),
      firstOffset: readInt64(bytes, at.firstOffset),
      lastOffset: readInt64(bytes, at.lastOffset),
      lastStableOffset: readInt64(bytes, at.lastStableOffset),
    };
  }

  /** Removes the transactions that ended at or after `offset`. */
  truncateTo(offset: number): void {
    let count = this.table.count;
    while (count > 0 && this.at(count - 1).lastOffset >= offset) count--;
    this.table.truncateTo(count);
  }

  /**
   * Adds the transactions that overlap [fetchOffset, upperBound) to `into`. Returns true if later segments can have no
   * more, since everything below an entry's last stable offset is decided. A binary search skips earlier transactions,
   * of which a segment may have millions.
   */
  collect(fetchOffset: number, upperBound: number, into: AbortedTransaction[]): boolean {
    const ended = this.table.lastAtMost(fetchOffset - 1, (index) => this.#lastOffsetAt(index));
    for (let i = ended + 1; i < this.table.count; i++) {
      const transaction = this.at(i);
      if (transaction.firstOffset < upperBound) into.push(transaction);
      if (transaction.lastStableOffset >= upperBound) return true;
    }
    return false;
  }

  isSane(baseOffset: number): boolean {
    let lastOffset = -1;
    for (let i = 0; i < this.table.count; i++) {
      const bytes = entryBytesOf(this.table, i * transactionIndexEntryBytes);
      const transaction = this.at(i);
      if (readInt16(bytes, at.version) !== 0) return false;
      if (transaction.lastOffset < baseOffset || transaction.lastOffset < lastOffset) return false;
      if (transaction.firstOffset < 0 || transaction.firstOffset > transaction.lastOffset) return false;
      lastOffset = transaction.lastOffset;
    }
    return true;
  }

  #lastOffsetAt(index: number): number {
    return readInt64(entryBytesOf(this.table, index * transactionIndexEntryBytes), at.lastOffset);
  }
}

function entryBytesOf(table: EntryTable, start: number): Uint8Array {
  const view = table.view;
  return new Uint8Array(view.buffer, view.byteOffset + start, transactionIndexEntryBytes);
}

/**
 * The batches that were sent and have not been read yet. A batch is identified by its partition and its checksum, which
 * covers the producer's sequence, the timestamp and every record. Batches with equal contents are interchangeable.
 */
import { Fifo } from '#engine/base/fifo.ts';

/** Records that became due at regular intervals. */
export interface DueRecords {
  readonly records: number;
  /** When the first record was due, on the clock of `performance.now`. */
  readonly firstDueMs: number;
  /** 0 when the rate is unlimited. */
  readonly intervalMs: number;
}

export interface UnreadBatch extends DueRecords {
  readonly sizeBytes: number;
  /** The index of its producer. */
  readonly producer: number;
  /** Increases with each batch that the producer sends to the partition. */
  readonly number: number;
}

export class Ledger {
  unreadBatches = 0;
  unreadBytes = 0;
  /** Records that are still unread at the end of a round count as lost. */
  unreadRecords = 0;
  /** Records that were read more often than they were sent. */
  duplicates = 0;
  /** Records that were read after a later batch of the same producer and partition. */
  reordered = 0;
  readRecords = 0;
  /** The highest batch number that was read, for each pair of producer and partition. */
  private readonly lastRead = new Map<number, number>();
  private readonly byPartition: Map<number, UnreadBatch | Fifo<UnreadBatch>>[];

  constructor(partitions: number) {
    this.byPartition = Array.from({ length: partitions }, () => new Map());
  }

  sent(partition: number, crc: number, batch: UnreadBatch): void {
    const unread = this.byPartition[partition];
    const earlier = unread.get(crc | 0);
    if (earlier === undefined) unread.set(crc | 0, batch);
    else if (earlier instanceof Fifo) earlier.push(batch);
    else {
      const equal = new Fifo<UnreadBatch>();
      equal.push(earlier);
      equal.push(batch);
      unread.set(crc | 0, equal);
    }
    this.count(batch, 1);
  }

  /** Returns null for a duplicate. */
  read(partition: number, crc: number, records: number): UnreadBatch | null {
    const unread = this.byPartition[partition];
    const found = unread.get(crc | 0);
    if (found === undefined) {
      this.duplicates += records;
      return null;
    }
    const batch = found instanceof Fifo ? found.shift()! : found;
    if (!(found instanceof Fifo) || found.length === 0) unread.delete(crc | 0);
    // Equal batches cannot be told apart, so their order is unknown.
    if (!(found instanceof Fifo)) this.checkOrder(partition, batch);
    this.count(batch, -1);
    this.readRecords += batch.records;
    return batch;
  }

  private checkOrder(partition: number, { producer, number, records }: UnreadBatch): void {
    const key = producer * this.byPartition.length + partition;
    if (number < (this.lastRead.get(key) ?? 0)) this.reordered += records;
    else this.lastRead.set(key, number);
  }

  private count({ records, sizeBytes }: UnreadBatch, sign: number): void {
    this.unreadBatches += sign;
    this.unreadBytes += sign * sizeBytes;
    this.unreadRecords += sign * records;
  }
}

import { Fifo } from '#engine/base/fifo.ts';
import type { RecordHeader } from '#engine/protocol/records/batch-builder.ts';
import type { Attempts } from './attempts.ts';
import type { TopicPartition } from './cluster.ts';

export interface Delivery extends TopicPartition {
  /** -1 if unknown: with acks=0, or for a duplicate that the broker no longer remembers. */
  readonly offset: number;
}

/** A record that has been neither acknowledged nor failed. */
export interface PendingRecord {
  readonly partition: number | null;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
  readonly timestampMs: number;
  /** An upper bound for its size in a batch. */
  readonly sizeBytes: number;
  readonly sentAtMs: number;
  resolve(delivery: Delivery, entry: PendingRecord): void;
  reject(error: unknown): void;
}

/** Lets brokers detect duplicate batches (KIP-98). */
export interface ProducerIdentity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

export interface Batch {
  readonly entries: readonly PendingRecord[];
  readonly attempts: Attempts;
  /** The encoded batch, with its final producer ID and sequence. */
  bytes: Uint8Array | null;
  /** One attempt got no response, or an ambiguous one: the records may be in the log. */
  isUncertain: boolean;
}

/** Accumulates one partition's records. Only one batch is in flight at a time, which preserves their order. */
export class PartitionAccumulator implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  private readonly queue = new Fifo<PendingRecord>();
  private bytesInQueue = 0;
  /** Batches to send first: a retry, or the parts of a split batch. */
  private readonly retryBatches: Batch[] = [];
  isBusy = false;
  identity: ProducerIdentity | null = null;
  sequence = 0;

  constructor(topic: string, partition: number) {
    this.topic = topic;
    this.partition = partition;
  }

  get isEmpty(): boolean {
    return this.queue.length === 0 && this.retryBatches.length === 0;
  }

  get queuedBytes(): number {
    return this.bytesInQueue;
  }

  push(entry: PendingRecord): void {
    this.queue.push(entry);
    this.bytesInQueue += entry.sizeBytes;
  }

  /** Returns the next batch, with at least one record. The accumulator must not be empty. */
  next(maxBytes: number, attemptsFor: (first: PendingRecord) => Attempts): Batch {
    const again = this.retryBatches.shift();
    if (again !== undefined) return again;
    const entries: PendingRecord[] = [];
    let bytes = 0;
    for (let entry = this.queue.first; entry !== undefined; entry = this.queue.first) {
      if (entries.length > 0 && bytes + entry.sizeBytes > maxBytes) break;
      bytes += entry.sizeBytes;
      entries.push(entry);
      this.queue.shift();
    }
    this.bytesInQueue -= bytes;
    return { entries, attempts: attemptsFor(entries[0]!), bytes: null, isUncertain: false };
  }

  /** Requeues batches at the front, in order. */
  putBack(...batches: readonly Batch[]): void {
    this.retryBatches.unshift(...batches);
  }

  /** The next batch begins a new sequence. */
  forgetIdentity(): void {
    this.identity = null;
    this.sequence = 0;
  }
}

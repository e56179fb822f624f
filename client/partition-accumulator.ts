import { Fifo } from '../engine/base/fifo.ts';
import type { RecordHeader } from '../engine/protocol/records/batch-builder.ts';
import type { Attempts } from './attempts.ts';
import type { TopicPartition } from './cluster.ts';

export interface Delivery extends TopicPartition {
  /** -1 where the broker does not say: with acks=0, and for a repetition that it no longer remembers. */
  readonly offset: number;
}

/** A record that was handed to the producer and is not settled. */
export interface PendingRecord {
  readonly partition: number | null;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
  readonly timestampMs: number;
  /** At least what it takes in a batch. */
  readonly sizeBytes: number;
  readonly sentAtMs: number;
  resolve(delivery: Delivery, entry: PendingRecord): void;
  reject(error: unknown): void;
}

/** What brokers recognise repeated batches by (KIP-98). */
export interface ProducerIdentity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

export interface Batch {
  readonly entries: readonly PendingRecord[];
  readonly attempts: Attempts;
  /** Encoded, for the identity and sequence that it has for good. */
  bytes: Uint8Array | null;
  /** One attempt got no response, or an ambiguous one: the records may be in the log. */
  isUncertain: boolean;
}

/** Records on their way to one partition: one batch at a time, so that they arrive in order. */
export class PartitionAccumulator implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  private readonly queue = new Fifo<PendingRecord>();
  private bytesInQueue = 0;
  /** Batches that go first: one that is sent again, or the parts of one that was too large. */
  private readonly again: Batch[] = [];
  isBusy = false;
  identity: ProducerIdentity | null = null;
  sequence = 0;

  constructor(topic: string, partition: number) {
    this.topic = topic;
    this.partition = partition;
  }

  get isEmpty(): boolean {
    return this.queue.length === 0 && this.again.length === 0;
  }

  get queuedBytes(): number {
    return this.bytesInQueue;
  }

  push(entry: PendingRecord): void {
    this.queue.push(entry);
    this.bytesInQueue += entry.sizeBytes;
  }

  /** The next batch, of one record at least. The lane must not be empty. */
  next(maxBytes: number, attemptsFor: (first: PendingRecord) => Attempts): Batch {
    const again = this.again.shift();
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

  /** Puts batches in front of all others, in their order. */
  putBack(...batches: readonly Batch[]): void {
    this.again.unshift(...batches);
  }

  /** The next batch begins a new sequence. */
  forgetIdentity(): void {
    this.identity = null;
    this.sequence = 0;
  }
}

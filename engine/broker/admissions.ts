import type { PartitionRow } from '../base/brands.ts';
import { transactionLimits as limits } from '../base/coordinator-limits.ts';
import type { TransactionParticipant } from './verify-transaction.ts';

/** A partition to which a producer writes in a transaction. */
export interface AdmittedPartition {
  readonly row: PartitionRow;
  readonly topicGeneration: number;
}

/**
 * Partitions that were recently added to a transaction. Further batches for them need no verification by the
 * coordinator, which would cost a request to another broker.
 *
 * This is only for clients whose epoch is bumped with each transaction (KIP-890): an epoch then identifies one
 * transaction, and its marker fences the epoch in the partition, which rejects any later batch. The partition can do
 * that only while it remembers the producer, so admissions expire quickly.
 */
export class Admissions {
  /** `Append.verifiedAtMs` of the batches, by producer and partition; the oldest first. */
  private readonly verified = new Map<string, number>();
  /** The number of coordinator requests in flight for each producer. Later requests must not overtake them. */
  private readonly inFlight = new Map<string, number>();

  /** When the last of these partitions was admitted; undefined if the coordinator must be asked. */
  find(
    participant: TransactionParticipant,
    partitions: readonly AdmittedPartition[],
    nowMs: number,
  ): number | undefined {
    const producer = keyOf(participant);
    if (!participant.adds || this.inFlight.has(producer)) return undefined;
    let latestMs = 0;
    for (const partition of partitions) {
      const atMs = this.verified.get(entryKeyOf(partition, producer));
      if (atMs === undefined || atMs + limits.admittedMs < nowMs) return undefined;
      if (atMs > latestMs) latestMs = atMs;
    }
    return latestMs;
  }

  /** Records that a coordinator request for this producer is in flight. */
  asked(participant: TransactionParticipant): void {
    const producer = keyOf(participant);
    this.inFlight.set(producer, (this.inFlight.get(producer) ?? 0) + 1);
  }

  /** The coordinator has responded with an error code for each partition. */
  onResponse(
    participant: TransactionParticipant,
    partitions: readonly AdmittedPartition[],
    codes: readonly number[],
    atMs: number,
  ): void {
    const producer = keyOf(participant);
    const left = this.inFlight.get(producer)! - 1;
    if (left > 0) this.inFlight.set(producer, left);
    else this.inFlight.delete(producer);
    if (!participant.adds) return;
    for (const [index, partition] of partitions.entries()) {
      if (codes[index] === 0) this.add(entryKeyOf(partition, producer), atMs);
    }
  }

  private add(key: string, atMs: number): void {
    this.verified.delete(key);
    this.verified.set(key, atMs);
    for (const [oldest, admittedAtMs] of this.verified) {
      if (this.verified.size <= limits.admissions && admittedAtMs + limits.admittedMs >= atMs) return;
      this.verified.delete(oldest);
    }
  }
}

function keyOf({ producerId, epoch, transactionalId }: TransactionParticipant): string {
  return `${producerId} ${epoch} ${transactionalId}`;
}

function entryKeyOf({ row, topicGeneration }: AdmittedPartition, producer: string): string {
  return `${row} ${topicGeneration} ${producer}`;
}

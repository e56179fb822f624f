import { assert } from '../base/assert.ts';
import type { TransactionState } from '../protocol/transaction-calls.ts';

/** Partitions by topic. */
export type TransactionPartitions = ReadonlyMap<string, ReadonlySet<number>>;
export const noPartitions: TransactionPartitions = new Map();

export const noProducerId = -1n;
export const noEpoch = -1;
/** Clients never get this epoch, which is reserved for fencing the one before it. */
export const maxEpoch = 32_767;

/** The immutable state of a transactional ID, as stored in one record. */
export interface Transaction {
  readonly producerId: bigint;
  /** The previous producer ID, if its epochs were exhausted. */
  readonly previousProducerId: bigint;
  /** The producer ID that takes over when the current transaction completes. */
  readonly nextProducerId: bigint;
  /** -1 before the first InitProducerId is recorded. */
  readonly epoch: number;
  /** The epoch before the last bump, which identifies a retried request. It is not persisted. */
  readonly lastEpoch: number;
  readonly timeoutMs: number;
  readonly state: TransactionState;
  readonly partitions: TransactionPartitions;
  /** Wall clock; -1 before the first transaction. */
  readonly startMs: number;
  readonly updatedMs: number;
  /** With version 2, the epoch is bumped with each transaction (KIP-890). */
  readonly clientVersion: number;
}

/** The first transaction protocol version that bumps the epoch with each transaction. */
export const versionWithEpochs = 2;

export function isEpochExhausted(epoch: number): boolean {
  return epoch >= maxEpoch - 1;
}

export function isEnding({ state }: Transaction): boolean {
  return state === 'PrepareCommit' || state === 'PrepareAbort';
}

export function contains(partitions: TransactionPartitions, others: TransactionPartitions): boolean {
  for (const [topic, indexes] of others) {
    const own = partitions.get(topic);
    if (own === undefined || !indexes.isSubsetOf(own)) return false;
  }
  return true;
}

export function joined(partitions: TransactionPartitions, more: TransactionPartitions): TransactionPartitions {
  const all = new Map(partitions);
  for (const [topic, indexes] of more) all.set(topic, (all.get(topic) ?? new Set<number>()).union(indexes));
  return all;
}

/** Asserts the invariants of a transition. Violating them would lose a transaction's records or leave them hanging. */
export function assertValidTransition(before: Transaction, next: Transaction): void {
  const isAsPrepared =
    !isEnding(before) || next.state === (before.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort');
  assert(isAsPrepared, 'transactions: a transaction must end as it was prepared');
  const isNewId = next.producerId !== before.producerId;
  assert(isNewId || next.epoch >= before.epoch, 'transactions: the epoch of a producer id must not fall');
  assert(next.epoch <= maxEpoch, 'transactions: an epoch must fit 16 bits');
}

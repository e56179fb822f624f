import type { Waiter } from '../protocol/topic-machine.ts';
import type { TransactionCall } from '../protocol/transaction-calls.ts';
import type { Transaction } from './transaction.ts';

/** Configuration that a coordinator reads with every event that needs it: some keys change while the broker runs. */
export interface TransactionConfig {
  /** `transactional.id.expiration.ms` */
  readonly idExpirationMs: number;
  /** `transaction.remove.expired.transaction.cleanup.interval.ms` */
  readonly idExpirationIntervalMs: number;
  /** `transaction.abort.timed.out.transaction.cleanup.interval.ms` */
  readonly abortIntervalMs: number;
  /** The cluster's `transaction.version`: the version under which the coordinator ends a transaction by itself. */
  readonly clusterVersion: number;
}

/** A call that waits until the transaction before it has ended. */
export interface WaitingCall {
  readonly call: WaitableCall;
  readonly waiter: Waiter;
  /** Monotonic. */
  readonly untilMs: number;
}

export type WaitableCall = Extract<
  TransactionCall,
  { readonly api: 'initProducerId' | 'addPartitions' | 'endTransaction' }
>;

/** A transactional id. */
export interface TransactionEntry {
  readonly id: string;
  /** The last committed state, or the initial state of an ID that is not persisted yet. */
  transaction: Transaction;
  /**
   * Monotonic: when the open transaction is aborted. Changes of the wall clock do not affect it.
   */
  abortAtMs: number;
  /** The transition that is being written. No other decision is made meanwhile. */
  pending: Transaction | null;
  /** Calls waiting for the pending transition or the transaction's completion, oldest first. */
  readonly waiting: WaitingCall[];
}

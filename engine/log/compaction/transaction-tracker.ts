import { batchLayout } from '../../protocol/batch-layout.ts';
import {
  batchBaseOffset,
  batchIsTransactional,
  batchLastOffset,
  batchRecordCount,
} from '../../protocol/records/batch-view.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import { readEndTransactionMarker } from '../producers/control-record.ts';
import { type ProducerKey, readProducerKey } from '../producers/producer-key.ts';
import { CleaningError } from './cleaning-error.ts';

interface OngoingAbort {
  readonly transaction: AbortedTransaction;
  /** A batch of the transaction was seen, so its marker is still needed. */
  hasBatches: boolean;
}

/**
 * Tracks, during a scan from the log start, which batches belong to aborted transactions, and which markers end a
 * transaction with no remaining batches.
 */
export class TransactionTracker {
  /** Upcoming aborted transactions, by descending first offset. */
  readonly #upcoming: AbortedTransaction[];
  readonly #aborted = new Map<ProducerKey, OngoingAbort>();
  readonly #committed = new Set<ProducerKey>();
  /** The producers with records that were taken for committed, and whose marker has not been seen yet. */
  readonly #unconfirmed = new Set<ProducerKey>();
  readonly #onAbort: (transaction: AbortedTransaction) => void;

  /** `onAbort` is called at the marker of each aborted transaction of which a batch was seen. */
  constructor(aborted: readonly AbortedTransaction[], onAbort: (transaction: AbortedTransaction) => void = () => {}) {
    this.#upcoming = [...aborted].sort((a, b) => b.firstOffset - a.firstOffset);
    this.#onAbort = onAbort;
  }

  /** Whether a batch was seen whose marker was not. */
  get hasOpenTransaction(): boolean {
    return this.#committed.size + this.#aborted.size > 0;
  }

  /** Whether a batch of data belongs to an aborted transaction. */
  isAborted(bytes: Uint8Array, at: number): boolean {
    this.#advanceTo(bytes, at);
    if (!batchIsTransactional(bytes, at)) return false;
    const producerId = readProducerKey(bytes, at + batchLayout.producerId);
    const aborted = this.#aborted.get(producerId);
    if (aborted === undefined) {
      this.#committed.add(producerId);
      if (batchRecordCount(bytes, at) > 0) this.#unconfirmed.add(producerId);
      return false;
    }
    aborted.hasBatches = true;
    return true;
  }

  /** Whether a control batch ends a transaction with no remaining batches. */
  endsEmptyTransaction(bytes: Uint8Array, at: number): boolean {
    this.#advanceTo(bytes, at);
    // An empty control batch was cleaned before.
    if (batchRecordCount(bytes, at) === 0) return true;
    const marker = readEndTransactionMarker(bytes, at);
    if (marker === null) return false;
    const producerId = readProducerKey(bytes, at + batchLayout.producerId);
    const aborted = this.#aborted.get(producerId);
    const isKept = this.#unconfirmed.delete(producerId);
    // The transaction index has no checksum, so the marker must confirm how its batches were treated.
    if (marker.isAbort ? isKept : aborted?.hasBatches === true) {
      const offset = batchBaseOffset(bytes, at);
      throw new CleaningError('corrupt', `the transaction index contradicts the marker at offset ${offset}`);
    }
    if (!marker.isAbort) return !this.#committed.delete(producerId);
    this.#aborted.delete(producerId);
    if (aborted === undefined || !aborted.hasBatches) return true;
    this.#onAbort(aborted.transaction);
    return false;
  }

  /** Skips transactions that ended before the batch: retention may have deleted their markers meanwhile. */
  #advanceTo(bytes: Uint8Array, at: number): void {
    if (this.#upcoming.length === 0) return;
    const baseOffset = batchBaseOffset(bytes, at);
    const lastOffset = batchLastOffset(bytes, at);
    while ((this.#upcoming.at(-1)?.firstOffset ?? Number.POSITIVE_INFINITY) <= lastOffset) {
      const next = this.#upcoming.pop()!;
      if (next.lastOffset >= baseOffset) this.#aborted.set(next.producerId, { transaction: next, hasBatches: false });
    }
  }
}

import { batchLayout } from '../../protocol/batch-layout.ts';
import { batchBaseOffset, batchIsControl, batchRecordCount } from '../../protocol/records/batch-view.ts';
import { TransactionIndex } from '../indexes/transaction-index.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import { readEndTransactionMarker } from '../producers/control-record.ts';
import { type ProducerKey, readProducerKey } from '../producers/producer-key.ts';
import type { TransactionHistory } from './verification.ts';

/** Forgetting the last markers of producers only makes the check more lenient. */
const maxProducers = 100_000;

export function parseTransactionIndex(file: Uint8Array, baseOffset: number) {
  const index = new TransactionIndex();
  index.table.adopt(file);
  const entries = Array.from({ length: index.table.count }, (_, at) => index.at(at));
  return { entries, isSane: file.length % index.table.entryBytes === 0 && index.isSane(baseOffset) };
}

/**
 * Compares a transaction index with the abort markers of its segment. Retention and compaction remove the first batches
 * of transactions, so an entry is correct if it hides the aborted batches that are left, and no others.
 */
export class TransactionCheck {
  readonly history: TransactionHistory;
  private readonly stored: Map<number, AbortedTransaction>;
  private readonly correct: AbortedTransaction[] = [];
  private readonly isComplete: boolean;
  private hasMismatch: boolean;

  constructor(history: TransactionHistory, file: Uint8Array, baseOffset: number, isComplete: boolean) {
    const { entries, isSane } = parseTransactionIndex(file, baseOffset);
    this.history = { open: new Map(history.open), lastMarkers: new Map(history.lastMarkers) };
    this.stored = new Map(entries.map((entry) => [entry.lastOffset, entry]));
    this.isComplete = isComplete;
    this.hasMismatch = isComplete && !isSane;
  }

  /** Processes a transactional batch. */
  add(bytes: Uint8Array, at: number): void {
    const { open, lastMarkers } = this.history;
    const producerId = readProducerKey(bytes, at + batchLayout.producerId);
    const offset = batchBaseOffset(bytes, at);
    if (!batchIsControl(bytes, at)) {
      if (batchRecordCount(bytes, at) > 0 && !open.has(producerId)) open.set(producerId, offset);
      return;
    }
    const firstOffset = open.get(producerId) ?? offset;
    open.delete(producerId);
    if (readEndTransactionMarker(bytes, at)?.isAbort === true) this.aborted(producerId, firstOffset, offset);
    if (lastMarkers.size >= maxProducers) lastMarkers.clear();
    lastMarkers.set(producerId, offset);
  }

  /** Null if the file is correct. */
  get corrections(): readonly AbortedTransaction[] | null {
    return this.hasMismatch ? this.correct : null;
  }

  private aborted(producerId: ProducerKey, firstOffset: number, lastOffset: number): void {
    const entry = this.stored.get(lastOffset);
    if (entry === undefined && firstOffset === lastOffset) return;
    const lastStableOffset = this.history.open.values().next().value ?? lastOffset + 1;
    const isCorrect =
      entry?.producerId === producerId &&
      entry.firstOffset <= firstOffset &&
      entry.firstOffset > (this.history.lastMarkers.get(producerId) ?? -1) &&
      entry.lastStableOffset <= lastStableOffset;
    const isWritten = this.isComplete || entry !== undefined;
    if (!isCorrect && isWritten) this.hasMismatch = true;
    this.correct.push(isCorrect ? entry : { producerId, firstOffset, lastOffset, lastStableOffset });
  }
}

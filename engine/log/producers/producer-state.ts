import { producerLimits } from '../../base/partition-limits.ts';
import { batchLayout } from '../../protocol/batch-layout.ts';
import {
  batchBaseOffset,
  batchBaseSequence,
  batchHasProducerId,
  batchIsControl,
  batchIsTransactional,
  batchLastOffsetDelta,
  batchMaxTimestamp,
  batchProducerEpoch,
  noSequence,
} from '../../protocol/records/batch-view.ts';
import type { AbortedTransaction } from './aborted-transaction.ts';
import { readEndTransactionMarker } from './control-record.ts';
import { ProducerBudget } from './producer-budget.ts';
import { isSequenceAfter, noEpoch, noOffset, type ProducerEntry, sequenceAfter } from './producer-entry.ts';
import { type ProducerKey, readProducerKey } from './producer-key.ts';
import { rowBytes } from './producer-rows.ts';
import { ProducerSnapshotEncoder } from './producer-snapshot.ts';
import {
  firstSequenceOf,
  floatField,
  type HistoryGap,
  intField,
  ProducerTable,
  type ProducerTableData,
} from './producer-table.ts';

/** The source of an append: a client, this node's transaction or group coordinator, or replication from the leader. */
export type AppendOrigin = 'client' | 'coordinator' | 'replication';

/** The result of checking a batch's producer fields, with the protocol's names for the errors. */
export type ProducerVerdict =
  | 'ok'
  | 'duplicate'
  | 'out-of-order-sequence-number'
  | 'invalid-producer-epoch'
  | 'invalid-txn-state'
  | 'too-many-producers'
  | 'transaction-coordinator-fenced';

const maxProducerEpoch = 32767;

interface OpenTransaction {
  readonly producerId: ProducerKey;
  readonly firstOffset: number;
}

interface EndedTransaction extends OpenTransaction {
  readonly lastOffset: number;
}

/** Producer state serialized for transfer between threads. */
export interface ProducersData {
  readonly table: ProducerTableData;
  /** The exporting thread's clock, to which the table's times are relative. */
  readonly nowSeconds: number;
  readonly unreplicated: readonly EndedTransaction[];
  readonly mapEndOffset: number;
  readonly skippedEndOffset: number;
}

/** The producers of one partition: idempotence, and open transactions (Kafka's producer state, KIP-98). */
export class ProducerState {
  readonly #maxProducers: number;
  readonly #budget: ProducerBudget;
  #table = new ProducerTable();
  /** The size at which a new producer causes the next eviction. */
  #evictionSize: number;
  /** No producer without an open transaction was last seen before this time. */
  oldestSeconds = 0;
  /** Open transactions by ascending first offset; there are few. */
  readonly #open: OpenTransaction[] = [];
  /** Ended transactions whose marker is not below the high watermark yet. */
  readonly #unreplicated: EndedTransaction[] = [];
  /** The state covers everything below this offset. */
  mapEndOffset = 0;
  /** The offset after the last batch that the replay could not read; 0 if it has read every batch. */
  skippedEndOffset = 0;
  /** Set by `check` when it returns `duplicate`: the response that the original batch got. */
  duplicateBaseOffset = noOffset;
  duplicateLastOffset = noOffset;
  duplicateTimestampMs = -1;

  constructor(maxProducers: number, budget = new ProducerBudget()) {
    this.#budget = budget;
    this.#evictionSize = maxProducers;
    this.oldestSeconds = budget.nowSeconds;
    this.#maxProducers = maxProducers;
  }

  get size(): number {
    return this.#table.size;
  }

  /** Whether the replay has skipped corrupt or missing batches, so that producers and markers may be unknown. */
  get hasSkippedBatches(): boolean {
    return this.skippedEndOffset > 0;
  }

  get hasOpenTransaction(): boolean {
    return this.#open.length > 0;
  }

  /** By ascending first offset. */
  get openTransactions(): readonly OpenTransaction[] {
    return this.#open;
  }

  entries(): ProducerTable {
    return this.#table;
  }

  /** Begins a snapshot of the current producers. They may change before it is encoded. */
  beginSnapshot(): ProducerSnapshotEncoder {
    return new ProducerSnapshotEncoder(ProducerTable.import(this.#table.export()));
  }

  entryOf(producerId: ProducerKey): ProducerEntry | undefined {
    return this.#table.get(producerId);
  }

  /** Sets `endedAtMs` of the producer of the marker at `at`. */
  recordTransactionEnd(bytes: Uint8Array, at: number, endedAtMs: number): void {
    const row = this.#table.find(bytes, at + batchLayout.producerId);
    if (row >= 0) this.#table.setFloat(row, floatField.endedAtMs, endedAtMs);
  }

  /**
   * The first offset of the oldest transaction that is open, or that ended above the high watermark; -1 if there is
   * none.
   */
  get firstUnstableOffset(): number {
    const open = this.#open.length === 0 ? noOffset : this.#open[0].firstOffset;
    const ended = this.#unreplicated.length === 0 ? noOffset : this.#unreplicated[0].firstOffset;
    if (open < 0) return ended;
    return ended < 0 ? open : Math.min(open, ended);
  }

  /**
   * Validates a batch's producer id, epoch and sequence, and so fences producers with an old epoch.
   * From `transactionVersion` 2 on (KIP-890), a marker has the bumped epoch, and an unknown producer must begin with
   * sequence 0.
   */
  check(bytes: Uint8Array, at: number, origin: AppendOrigin, transactionVersion = 0): ProducerVerdict {
    if (!batchHasProducerId(bytes, at)) return 'ok';
    const table = this.#table;
    const row = table.find(bytes, at + batchLayout.producerId);
    const epoch = batchProducerEpoch(bytes, at);
    if (batchIsControl(bytes, at))
      return row < 0 ? 'ok' : checkMarker(table.entryAt(row), bytes, at, origin, transactionVersion);
    const firstSequence = batchBaseSequence(bytes, at);
    if (row < 0) {
      if (origin !== 'client') return 'ok';
      return transactionVersion >= 2 && firstSequence !== 0 ? 'out-of-order-sequence-number' : this.#admit();
    }
    const knownEpoch = table.int(row, intField.epoch);
    if (epoch < knownEpoch && origin !== 'replication') return 'invalid-producer-epoch';
    if (origin === 'client' && !isInSequence(knownEpoch, table.int(row, intField.lastSequence), epoch, firstSequence)) {
      return epoch === knownEpoch && this.#isDuplicate(row, bytes, at, firstSequence)
        ? 'duplicate'
        : 'out-of-order-sequence-number';
    }
    // Without an epoch every sequence is accepted, but duplicates are still detected.
    if (epoch === noEpoch && origin === 'client' && this.#isDuplicate(row, bytes, at, firstSequence))
      return 'duplicate';
    if (table.isInTransaction(row) && !batchIsTransactional(bytes, at)) return 'invalid-txn-state';
    return 'ok';
  }

  /**
   * For a batch that `check` finds out of order: the gap in its producer's history, if the batch may be a retry of one
   * that is missing there. See `recallBatches`.
   */
  gapFor(bytes: Uint8Array, at: number): HistoryGap | null {
    const table = this.#table;
    const row = table.find(bytes, at + batchLayout.producerId);
    const gap = row >= 0 && table.int(row, intField.epoch) === batchProducerEpoch(bytes, at) ? table.gapOf(row) : null;
    const lastSequence = sequenceAfter(batchBaseSequence(bytes, at), batchLastOffsetDelta(bytes, at));
    return gap !== null && isSequenceAfter(firstSequenceOf(gap.oldest), lastSequence) ? gap : null;
  }

  /** Applies a batch that is appended or replayed. Returns the transaction that its marker aborted. */
  apply(bytes: Uint8Array, at: number): AbortedTransaction | null {
    const baseOffset = batchBaseOffset(bytes, at);
    const lastOffset = baseOffset + batchLastOffsetDelta(bytes, at);
    this.mapEndOffset = lastOffset + 1;
    if (!batchHasProducerId(bytes, at)) return null;
    if (batchIsControl(bytes, at)) return this.#applyMarker(bytes, at);
    const table = this.#table;
    const row = this.#rowFor(bytes, at);
    table.applyBatch(row, bytes, at);
    if (batchIsTransactional(bytes, at) && !table.isInTransaction(row)) {
      table.setFloat(row, floatField.currentTxnFirstOffset, baseOffset);
      this.#open.push({ producerId: table.keyAt(row), firstOffset: baseOffset });
    }
    return null;
  }

  /** No batch lies between the end of the state and this offset. */
  advanceTo(offset: number): void {
    this.mapEndOffset = Math.max(this.mapEndOffset, offset);
  }

  /** The replay could not read all batches below this offset. */
  skipUntil(endOffset: number): void {
    this.skippedEndOffset = endOffset;
  }

  /** Ended transactions below the high watermark no longer hold back the last stable offset. */
  highWatermarkMoved(highWatermark: number): void {
    const ended = this.#unreplicated;
    if (ended.length === 0) return;
    let kept = 0;
    for (const transaction of ended) {
      if (transaction.lastOffset >= highWatermark) ended[kept++] = transaction;
    }
    ended.length = kept;
  }

  /** Forgets ended transactions that lie before the log's start. */
  logStartMoved(logStartOffset: number): void {
    this.highWatermarkMoved(logStartOffset);
    this.advanceTo(logStartOffset);
    // The skipped batches are deleted, so no repair can add to the state any more.
    if (this.skippedEndOffset <= logStartOffset) this.skippedEndOffset = 0;
  }

  /** Forgets producers without an open transaction whose last batch is `expirationMs` old. Returns how many. */
  removeExpired(nowMs: number, expirationMs: number): number {
    const table = this.#table;
    return table.remove((row) => nowMs - table.float(row, floatField.lastTimestampMs) >= expirationMs);
  }

  /** Evicts the producers that were last seen at or before `seconds`, unless they may still retry. */
  evictSeenUntil(seconds: number): void {
    const untilSeconds = Math.min(seconds, this.#budget.idleSeconds);
    if (this.oldestSeconds <= untilSeconds) this.#evict(untilSeconds, Number.POSITIVE_INFINITY);
  }

  /** Replaces the current producers with a snapshot's. Snapshots have no last-seen times, so all count as just seen. */
  load(table: ProducerTable, endOffset: number): void {
    table.markIncomplete();
    this.#install(table, endOffset, () => 0);
  }

  export(): ProducersData {
    const { nowSeconds } = this.#budget;
    return {
      table: this.#table.export(),
      nowSeconds,
      unreplicated: [...this.#unreplicated],
      mapEndOffset: this.mapEndOffset,
      skippedEndOffset: this.skippedEndOffset,
    };
  }

  import({ table, nowSeconds, unreplicated, mapEndOffset, skippedEndOffset }: ProducersData): void {
    this.#install(ProducerTable.import(table), mapEndOffset, (seenSeconds) => nowSeconds - seenSeconds);
    for (const transaction of unreplicated) this.#unreplicated.push(transaction);
    this.skippedEndOffset = skippedEndOffset;
  }

  clear(endOffset: number): void {
    if (this.size > 0) this.#table = new ProducerTable();
    this.#evictionSize = this.#maxProducers;
    this.#open.length = 0;
    this.#unreplicated.length = 0;
    this.mapEndOffset = endOffset;
    this.skippedEndOffset = 0;
  }

  #install(table: ProducerTable, endOffset: number, ageOf: (seenSeconds: number) => number): void {
    this.clear(endOffset);
    this.#table = table;
    this.#budget.addedCount += table.size;
    for (let row = 0; row < table.size * rowBytes; row += rowBytes) {
      const seenSeconds = this.#budget.nowSeconds - ageOf(table.int(row, intField.seenSeconds));
      table.setInt(row, intField.seenSeconds, seenSeconds);
      this.oldestSeconds = Math.min(this.oldestSeconds, seenSeconds);
      const firstOffset = table.float(row, floatField.currentTxnFirstOffset);
      if (firstOffset >= 0) this.#open.push({ producerId: table.keyAt(row), firstOffset });
    }
    this.#open.sort((a, b) => a.firstOffset - b.firstOffset);
  }

  #admit(): ProducerVerdict {
    if (!this.#budget.isExhausted || this.size < producerLimits.alwaysAdmitted) return 'ok';
    this.#budget.rejectedCount++;
    return 'too-many-producers';
  }

  #isDuplicate(row: number, bytes: Uint8Array, at: number, firstSequence: number): boolean {
    const offsetDelta = batchLastOffsetDelta(bytes, at);
    const original = this.#table.findBatch(row, sequenceAfter(firstSequence, offsetDelta), offsetDelta);
    if (original === null) return false;
    this.duplicateLastOffset = original.lastOffset;
    this.duplicateBaseOffset = original.lastOffset - offsetDelta;
    this.duplicateTimestampMs = original.timestampMs;
    this.#table.setInt(row, intField.seenSeconds, this.#budget.nowSeconds);
    return true;
  }

  #applyMarker(bytes: Uint8Array, at: number): AbortedTransaction | null {
    const marker = readEndTransactionMarker(bytes, at);
    if (marker === null) return null;
    const table = this.#table;
    const row = this.#rowFor(bytes, at);
    const producerId = readProducerKey(bytes, at + batchLayout.producerId);
    table.setEpoch(row, batchProducerEpoch(bytes, at));
    table.setInt(row, intField.coordinatorEpoch, marker.coordinatorEpoch);
    table.setFloat(row, floatField.lastTimestampMs, batchMaxTimestamp(bytes, at));
    const firstOffset = table.float(row, floatField.currentTxnFirstOffset);
    table.setFloat(row, floatField.currentTxnFirstOffset, noOffset);
    if (firstOffset < 0) return null;
    const lastOffset = batchBaseOffset(bytes, at);
    const index = this.#open.findIndex((transaction) => transaction.firstOffset === firstOffset);
    if (index >= 0) this.#open.splice(index, 1);
    const lastStableOffset = this.#open.length === 0 ? lastOffset + 1 : this.#open[0].firstOffset;
    this.#addUnreplicated({ producerId, firstOffset, lastOffset });
    return marker.isAbort ? { producerId, firstOffset, lastOffset, lastStableOffset } : null;
  }

  /** Keeps the list sorted by first offset; the new transaction nearly always belongs at the end. */
  #addUnreplicated(transaction: EndedTransaction): void {
    const ended = this.#unreplicated;
    let at = ended.length;
    while (at > 0 && ended[at - 1].firstOffset > transaction.firstOffset) at--;
    ended.splice(at, 0, transaction);
  }

  #rowFor(bytes: Uint8Array, at: number): number {
    const table = this.#table;
    let row = table.find(bytes, at + batchLayout.producerId);
    if (row < 0) {
      if (table.size >= this.#evictionSize) this.#evictSurplus();
      row = table.rowFor(bytes, at + batchLayout.producerId);
      this.#budget.addedCount += 1;
    }
    table.setInt(row, intField.seenSeconds, this.#budget.nowSeconds);
    return row;
  }

  /** At the partition's limit, evicts roughly the oldest sixteenth of the producers, as if they had expired. */
  #evictSurplus(): void {
    const { nowSeconds, idleSeconds } = this.#budget;
    const isOverCapacity = this.size >= producerLimits.max;
    this.#evict(isOverCapacity ? nowSeconds : idleSeconds, oldestSixteenthOf(this.#table));
  }

  #evict(untilSeconds: number, untilOffset: number): void {
    const table = this.#table;
    this.oldestSeconds = this.#budget.nowSeconds;
    this.#budget.evictedCount += table.remove((row) => {
      const seenSeconds = table.int(row, intField.seenSeconds);
      if (seenSeconds <= untilSeconds && table.float(row, floatField.lastOffset) <= untilOffset) return true;
      this.oldestSeconds = Math.min(this.oldestSeconds, seenSeconds);
      return false;
    });
    this.#evictionSize = Math.max(this.#maxProducers, table.size + (table.size >> 5));
  }
}

/** Estimates from a sample the offset up to which a sixteenth of the producers wrote their last batch. */
function oldestSixteenthOf(table: ProducerTable): number {
  const offsets: number[] = [];
  const stepBytes = Math.ceil(table.size / 512) * rowBytes;
  for (let row = 0; row < table.size * rowBytes; row += stepBytes) {
    if (!table.isInTransaction(row)) offsets.push(table.float(row, floatField.lastOffset));
  }
  return offsets.sort((a, b) => a - b)[(offsets.length - 1) >> 4] ?? noOffset;
}

function isInSequence(knownEpoch: number, last: number, epoch: number, firstSequence: number): boolean {
  if (knownEpoch === noEpoch) return true;
  if (epoch !== knownEpoch) return firstSequence === 0;
  return firstSequence === (last === noSequence ? 0 : sequenceAfter(last, 1));
}

function checkMarker(
  entry: ProducerEntry,
  bytes: Uint8Array,
  at: number,
  origin: AppendOrigin,
  transactionVersion: number,
): ProducerVerdict {
  const marker = readEndTransactionMarker(bytes, at);
  if (marker === null || origin === 'replication') return 'ok';
  const epoch = batchProducerEpoch(bytes, at);
  if (transactionVersion >= 2) {
    // A retried marker carries the current epoch. So does a marker at the maximum epoch, which cannot be bumped.
    const isRetry = epoch === entry.epoch && (entry.currentTxnFirstOffset < 0 || epoch === maxProducerEpoch);
    if (epoch <= entry.epoch && !isRetry) return 'invalid-producer-epoch';
  } else if (epoch < entry.epoch) return 'invalid-producer-epoch';
  return entry.coordinatorEpoch > marker.coordinatorEpoch ? 'transaction-coordinator-fenced' : 'ok';
}

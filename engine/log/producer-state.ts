import { batchLayout } from '../protocol/batch-layout.ts';
import {
  batchBaseOffset,
  batchBaseSequence,
  batchIsControl,
  batchIsTransactional,
  batchLastOffsetDelta,
  batchMaxTimestamp,
  batchProducerEpoch,
  noSequence,
} from '../protocol/records/batch-view.ts';
import { readEndTransactionMarker } from './control-record.ts';
import { noEpoch, noOffset, type ProducerData, ProducerEntry, sequenceAfter } from './producer-entry.ts';
import { type ProducerKey, readProducerKey } from './producer-key.ts';
import { ProducerSnapshotEncoder } from './producer-snapshot.ts';
import type { AbortedTransaction } from './transaction-index.ts';

/**
 * The source of an append: a client, this node's transaction or group machine, or a follower that replicates from its
 * leader.
 */
export type AppendOrigin = 'client' | 'coordinator' | 'replication';

/** The result of checking a batch's producer fields, with the protocol's names for the errors. */
export type ProducerVerdict =
  | 'ok'
  | 'duplicate'
  | 'out-of-order-sequence-number'
  | 'invalid-producer-epoch'
  | 'invalid-txn-state'
  | 'transaction-coordinator-fenced';

const maxProducerEpoch = 32767;

interface OpenTransaction {
  readonly producerId: ProducerKey;
  readonly firstOffset: number;
}

interface EndedTransaction extends OpenTransaction {
  readonly lastOffset: number;
}

/** The producer state in the form in which it is transferred between threads. */
export interface ProducersData {
  readonly entries: readonly (readonly [ProducerKey, ProducerData])[];
  readonly unreplicated: readonly EndedTransaction[];
  readonly mapEndOffset: number;
}

/** The producers of one partition: idempotence, and open transactions (Kafka's producer state, KIP-98). */
export class ProducerState {
  readonly #maxProducers: number;
  #entries = new Map<ProducerKey, ProducerEntry>();
  /** Open transactions by ascending first offset; there are few. */
  readonly #open: OpenTransaction[] = [];
  /** Ended transactions whose marker is not below the high watermark yet. */
  readonly #unreplicated: EndedTransaction[] = [];
  /** The snapshot that was begun last. */
  #snapshot: ProducerSnapshotEncoder | null = null;
  /** The state covers everything below this offset. */
  mapEndOffset = 0;
  /** Set by `check` when it returns `duplicate`: the response that the original batch got. */
  duplicateBaseOffset = noOffset;
  duplicateLastOffset = noOffset;
  duplicateTimestampMs = -1;

  constructor(maxProducers: number) {
    this.#maxProducers = maxProducers;
  }

  get size(): number {
    return this.#entries.size;
  }

  get hasOpenTransaction(): boolean {
    return this.#open.length > 0;
  }

  /** By ascending first offset. */
  get openTransactions(): readonly OpenTransaction[] {
    return this.#open;
  }

  entries(): ReadonlyMap<ProducerKey, ProducerEntry> {
    return this.#entries;
  }

  /** Begins a snapshot of the current producers. They may change before it is encoded. */
  beginSnapshot(): ProducerSnapshotEncoder {
    // Only one snapshot at a time can be isolated from later changes.
    this.#snapshot?.encode(Number.POSITIVE_INFINITY);
    this.#snapshot = new ProducerSnapshotEncoder(this.#entries);
    return this.#snapshot;
  }

  /** The snapshot is written, and its memory can be freed. */
  endSnapshot(snapshot: ProducerSnapshotEncoder): void {
    if (this.#snapshot === snapshot) this.#snapshot = null;
  }

  entryOf(producerId: ProducerKey): ProducerEntry | undefined {
    return this.#entries.get(producerId);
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
   * Validates a batch's producer id, epoch and sequence, and so fences producers with an old epoch. Changes nothing.
   * From `transactionVersion` 2 on (KIP-890), a marker has the bumped epoch, and an unknown producer must begin with
   * sequence 0.
   */
  check(bytes: Uint8Array, at: number, origin: AppendOrigin, transactionVersion = 0): ProducerVerdict {
    const producerId = readProducerKey(bytes, at + batchLayout.producerId);
    if (producerId < 0) return 'ok';
    const entry = this.#entries.get(producerId);
    const epoch = batchProducerEpoch(bytes, at);
    if (batchIsControl(bytes, at)) return checkMarker(entry, bytes, at, origin, transactionVersion);
    const firstSequence = batchBaseSequence(bytes, at);
    if (entry === undefined) {
      const isLate = origin === 'client' && transactionVersion >= 2 && firstSequence !== 0;
      return isLate ? 'out-of-order-sequence-number' : 'ok';
    }
    if (origin === 'client' && this.#isDuplicate(entry, bytes, at, epoch, firstSequence)) return 'duplicate';
    if (epoch < entry.epoch && origin !== 'replication') return 'invalid-producer-epoch';
    if (origin === 'client' && !isInSequence(entry, epoch, firstSequence)) return 'out-of-order-sequence-number';
    if (entry.currentTxnFirstOffset >= 0 && !batchIsTransactional(bytes, at)) return 'invalid-txn-state';
    return 'ok';
  }

  /** Applies a batch that is appended or replayed. Returns the transaction that its marker aborted. */
  apply(bytes: Uint8Array, at: number): AbortedTransaction | null {
    const baseOffset = batchBaseOffset(bytes, at);
    const lastOffset = baseOffset + batchLastOffsetDelta(bytes, at);
    this.mapEndOffset = lastOffset + 1;
    const producerId = readProducerKey(bytes, at + batchLayout.producerId);
    if (producerId < 0) return null;
    const epoch = batchProducerEpoch(bytes, at);
    if (batchIsControl(bytes, at)) return this.#applyMarker(bytes, at, producerId, epoch);
    const entry = this.#entryFor(producerId);
    const delta = lastOffset - baseOffset;
    entry.addBatchOf(epoch, batchBaseSequence(bytes, at), lastOffset, delta, batchMaxTimestamp(bytes, at));
    if (batchIsTransactional(bytes, at) && entry.currentTxnFirstOffset < 0) {
      entry.currentTxnFirstOffset = baseOffset;
      this.#open.push({ producerId, firstOffset: baseOffset });
    }
    return null;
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
    if (this.mapEndOffset < logStartOffset) this.mapEndOffset = logStartOffset;
  }

  /** Forgets producers without an open transaction whose last batch is `expirationMs` old. Returns how many. */
  removeExpired(nowMs: number, expirationMs: number): number {
    let removed = 0;
    for (const [producerId, entry] of this.#entries) {
      if (entry.currentTxnFirstOffset >= 0 || nowMs - entry.lastTimestampMs < expirationMs) continue;
      this.#snapshot?.keep(producerId, entry);
      this.#entries.delete(producerId);
      removed++;
    }
    return removed;
  }

  /** Replaces the present producers by those of a snapshot. */
  load(entries: Map<ProducerKey, ProducerEntry>, endOffset: number): void {
    this.clear(endOffset);
    this.#entries = entries;
    for (const [producerId, entry] of entries) {
      if (entry.currentTxnFirstOffset >= 0) this.#open.push({ producerId, firstOffset: entry.currentTxnFirstOffset });
    }
    this.#open.sort((a, b) => a.firstOffset - b.firstOffset);
  }

  export(): ProducersData {
    const entries = Array.from(this.#entries, ([producerId, entry]) => [producerId, entry.export()] as const);
    return { entries, unreplicated: [...this.#unreplicated], mapEndOffset: this.mapEndOffset };
  }

  import({ entries, unreplicated, mapEndOffset }: ProducersData): void {
    this.load(new Map(entries.map(([producerId, data]) => [producerId, ProducerEntry.import(data)])), mapEndOffset);
    for (const transaction of unreplicated) this.#unreplicated.push(transaction);
  }

  /** Adds earlier batches of a producer that were found after a snapshot was loaded. */
  recall(producerId: ProducerKey, batches: ProducerEntry): void {
    this.#entries.get(producerId)?.recall(batches);
  }

  clear(endOffset: number): void {
    // Entries that the snapshot still has to encode do not change any more: only the snapshot refers to them.
    this.#snapshot = null;
    this.#entries = new Map();
    this.#open.length = 0;
    this.#unreplicated.length = 0;
    this.mapEndOffset = endOffset;
  }

  #isDuplicate(entry: ProducerEntry, bytes: Uint8Array, at: number, epoch: number, firstSequence: number): boolean {
    const lastSequence = sequenceAfter(firstSequence, batchLastOffsetDelta(bytes, at));
    const index = entry.findDuplicate(epoch, firstSequence, lastSequence);
    if (index < 0) return false;
    this.duplicateLastOffset = entry.lastOffsetOf(index);
    this.duplicateBaseOffset = this.duplicateLastOffset - entry.offsetDeltaOf(index);
    this.duplicateTimestampMs = entry.timestampOf(index);
    return true;
  }

  #applyMarker(bytes: Uint8Array, at: number, producerId: ProducerKey, epoch: number): AbortedTransaction | null {
    const marker = readEndTransactionMarker(bytes, at);
    if (marker === null) return null;
    const entry = this.#entryFor(producerId);
    entry.setEpoch(epoch);
    entry.coordinatorEpoch = marker.coordinatorEpoch;
    entry.lastTimestampMs = batchMaxTimestamp(bytes, at);
    const firstOffset = entry.currentTxnFirstOffset;
    entry.currentTxnFirstOffset = noOffset;
    if (firstOffset < 0) return null;
    const lastOffset = batchBaseOffset(bytes, at);
    const index = this.#open.findIndex((transaction) => transaction.firstOffset === firstOffset);
    if (index >= 0) this.#open.splice(index, 1);
    const lastStableOffset = this.#open.length === 0 ? lastOffset + 1 : this.#open[0].firstOffset;
    this.#holdBack({ producerId, firstOffset, lastOffset });
    return marker.isAbort ? { producerId, firstOffset, lastOffset, lastStableOffset } : null;
  }

  /** Keeps the list sorted by first offset; the new transaction nearly always belongs at the end. */
  #holdBack(transaction: EndedTransaction): void {
    const ended = this.#unreplicated;
    let at = ended.length;
    while (at > 0 && ended[at - 1].firstOffset > transaction.firstOffset) at--;
    ended.splice(at, 0, transaction);
  }

  #entryFor(producerId: ProducerKey): ProducerEntry {
    let entry = this.#entries.get(producerId);
    if (entry === undefined) {
      if (this.#entries.size >= this.#maxProducers) this.#evict();
      entry = new ProducerEntry();
      entry.encodedBy = this.#snapshot;
      this.#entries.set(producerId, entry);
    } else this.#snapshot?.keep(producerId, entry);
    return entry;
  }

  /** At the limit, evicts the sixteenth of the producers that have been idle longest, as if they had expired. */
  #evict(): void {
    const idle: [ProducerKey, number][] = [];
    for (const [producerId, entry] of this.#entries) {
      if (entry.currentTxnFirstOffset < 0) idle.push([producerId, entry.lastOffset]);
    }
    idle.sort((a, b) => a[1] - b[1]);
    const count = Math.min(idle.length, Math.max(1, this.#maxProducers >> 4));
    for (let i = 0; i < count; i++) {
      const producerId = idle[i][0];
      this.#snapshot?.keep(producerId, this.#entries.get(producerId)!);
      this.#entries.delete(producerId);
    }
  }
}

function isInSequence(entry: ProducerEntry, epoch: number, firstSequence: number): boolean {
  if (epoch !== entry.epoch) return firstSequence === 0 || entry.epoch === noEpoch;
  const last = entry.lastSequence;
  if (entry.epoch === noEpoch) return true;
  return firstSequence === (last === noSequence ? 0 : sequenceAfter(last, 1));
}

function checkMarker(
  entry: ProducerEntry | undefined,
  bytes: Uint8Array,
  at: number,
  origin: AppendOrigin,
  transactionVersion: number,
): ProducerVerdict {
  const marker = readEndTransactionMarker(bytes, at);
  if (entry === undefined || marker === null || origin === 'replication') return 'ok';
  const epoch = batchProducerEpoch(bytes, at);
  if (transactionVersion >= 2) {
    // A repeated marker finds its epoch already set. At the last epoch there is no higher one.
    const isRetry = epoch === entry.epoch && (entry.currentTxnFirstOffset < 0 || epoch === maxProducerEpoch);
    if (epoch <= entry.epoch && !isRetry) return 'invalid-producer-epoch';
  } else if (epoch < entry.epoch) return 'invalid-producer-epoch';
  return entry.coordinatorEpoch > marker.coordinatorEpoch ? 'transaction-coordinator-fenced' : 'ok';
}

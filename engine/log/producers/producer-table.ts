import {
  batchBaseSequence,
  batchLastOffset,
  batchLastOffsetDelta,
  batchMaxTimestamp,
  batchProducerEpoch,
  noSequence,
} from '../../protocol/records/batch-view.ts';
import {
  type ChunkedBytes,
  cloned,
  copyBytes,
  floatAt,
  intAt,
  lengthOf,
  noBytes,
  resized,
  setFloatAt,
  setIntAt,
} from './chunked-bytes.ts';
import { noEpoch, noOffset, type ProducerEntry, sequenceAfter } from './producer-entry.ts';
import type { ProducerKey } from './producer-key.ts';
import { nextCapacity, ProducerRows, rowBytes } from './producer-rows.ts';

/** The layout of a batch in a row or a history: two int32 and two float64 fields. An unused entry has no offset. */
const batch = { lastSequence: 0, offsetDelta: 4, lastOffset: 8, timestampMs: 16, bytes: 24 } as const;
const newestBatch = 48;

/** The int32 fields of a row. `history` is a position in the histories, or a value of `noHistory`. */
export const intField = {
  epoch: 8,
  coordinatorEpoch: 12,
  seenSeconds: 16,
  history: 20,
  lastSequence: newestBatch + batch.lastSequence,
} as const;

export const floatField = {
  lastTimestampMs: 24,
  currentTxnFirstOffset: 32,
  endedAtMs: 40,
  lastOffset: newestBatch + batch.lastOffset,
} as const;

/** A history is a ring of the four batches before the newest, followed by two int32 fields. */
const ringLength = 4;
const ringBytes = ringLength * batch.bytes;
/** Whether a producer without a history may have earlier batches in the log. */
const noHistory = { complete: -1, incomplete: -2 } as const;
/** `oldest` is a position in the ring, whose unused entries come first. `isComplete` is 0 if the log may have more. */
const historyField = { oldest: ringBytes, isComplete: ringBytes + 4 } as const;
const historyBytes = ringBytes + 8;

export interface KnownBatch {
  readonly lastSequence: number;
  readonly offsetDelta: number;
  readonly lastOffset: number;
  readonly timestampMs: number;
}

/** The part of a producer's last five batches that is not remembered: `missingCount` batches before `oldest`. */
export interface HistoryGap {
  readonly oldest: KnownBatch;
  readonly missingCount: number;
}

/** A table serialized for transfer between threads. */
export interface ProducerTableData {
  readonly size: number;
  readonly rows: ChunkedBytes;
  readonly histories: ChunkedBytes;
}

/**
 * The producers of a partition, in two flat tables. Five batches of each are remembered to detect duplicates. A producer
 * gets a history only with its second batch, because short-lived ones often write only one.
 */
export class ProducerTable extends ProducerRows {
  private histories = noBytes;
  private historiesEnd = 0;

  static import({ size, rows, histories }: ProducerTableData): ProducerTable {
    const table = new ProducerTable();
    table.adopt(rows, size);
    table.histories = histories;
    table.historiesEnd = lengthOf(histories);
    return table;
  }

  /** Returns a copy. */
  export(): ProducerTableData {
    const { size, rows, histories, historiesEnd } = this;
    return {
      size,
      rows: cloned(rows),
      histories: resized(cloned(histories), historiesEnd, historiesEnd),
    };
  }

  get heldBytes(): number {
    return lengthOf(this.rows) + lengthOf(this.histories);
  }

  get(producerId: ProducerKey): ProducerEntry | undefined {
    const row = this.findKey(producerId);
    return row < 0 ? undefined : this.entryAt(row);
  }

  *entries(skip = 0): Generator<[ProducerKey, ProducerEntry]> {
    for (let at = skip; at < this.size; at++) yield [this.keyAt(at * rowBytes), this.entryAt(at * rowBytes)];
  }

  [Symbol.iterator](): Generator<[ProducerKey, ProducerEntry]> {
    return this.entries();
  }

  *keys(): Generator<ProducerKey> {
    for (let at = 0; at < this.size; at++) yield this.keyAt(at * rowBytes);
  }

  entryAt(row: number): ProducerEntry {
    return {
      epoch: this.int(row, intField.epoch),
      coordinatorEpoch: this.int(row, intField.coordinatorEpoch),
      lastTimestampMs: this.float(row, floatField.lastTimestampMs),
      currentTxnFirstOffset: this.float(row, floatField.currentTxnFirstOffset),
      endedAtMs: this.float(row, floatField.endedAtMs),
      lastSequence: this.int(row, intField.lastSequence),
      lastOffset: this.float(row, floatField.lastOffset),
      lastOffsetDelta: this.int(row, newestBatch + batch.offsetDelta),
    };
  }

  isInTransaction(row: number): boolean {
    return this.float(row, floatField.currentTxnFirstOffset) >= 0;
  }

  /** The row of the producer whose id is at `at`. It is added if there is none. */
  rowFor(bytes: Uint8Array, at: number): number {
    const known = this.find(bytes, at);
    if (known >= 0) return known;
    const row = this.addRow(bytes, at);
    this.setInt(row, intField.epoch, noEpoch);
    this.setInt(row, intField.coordinatorEpoch, -1);
    this.setInt(row, intField.history, noHistory.complete);
    this.setFloat(row, floatField.lastTimestampMs, -1);
    this.setFloat(row, floatField.currentTxnFirstOffset, noOffset);
    this.forgetBatches(row);
    return row;
  }

  /** Sets a new epoch, and forgets the batches of the old one. */
  setEpoch(row: number, epoch: number): void {
    if (this.int(row, intField.epoch) === epoch) return;
    this.setInt(row, intField.epoch, epoch);
    this.forgetBatches(row);
  }

  /** Adds the batch whose header is at `at`. */
  applyBatch(row: number, bytes: Uint8Array, at: number): void {
    const offsetDelta = batchLastOffsetDelta(bytes, at);
    const lastSequence = sequenceAfter(batchBaseSequence(bytes, at), offsetDelta);
    const timestampMs = batchMaxTimestamp(bytes, at);
    this.setEpoch(row, batchProducerEpoch(bytes, at));
    this.addBatch(row, lastSequence, offsetDelta, batchLastOffset(bytes, at), timestampMs);
    this.setFloat(row, floatField.lastTimestampMs, timestampMs);
  }

  addBatch(row: number, lastSequence: number, offsetDelta: number, lastOffset: number, timestampMs: number): void {
    const at = row + newestBatch;
    const previousOffset = this.float(at, batch.lastOffset);
    if (previousOffset >= 0) this.moveToHistory(row, previousOffset);
    this.setInt(at, batch.lastSequence, lastSequence);
    this.setInt(at, batch.offsetDelta, offsetDelta);
    this.setFloat(at, batch.lastOffset, lastOffset);
    this.setFloat(at, batch.timestampMs, timestampMs);
  }

  /** The remembered batch with these sequence numbers. */
  findBatch(row: number, lastSequence: number, offsetDelta: number): KnownBatch | null {
    const history = this.int(row, intField.history);
    for (let at = 0; history >= 0 && at < ringBytes; at += batch.bytes) {
      if (intAt(this.histories, history + at + batch.lastSequence) !== lastSequence) continue;
      const found = batchIfDeltaIs(this.histories, history + at, offsetDelta);
      if (found !== null) return found;
    }
    if (this.int(row, intField.lastSequence) !== lastSequence) return null;
    return batchIfDeltaIs(this.rows, row + newestBatch, offsetDelta);
  }

  /**
   * Notes that the log may have earlier batches of all current producers, in their current epochs. Other producers have
   * no gap, or a client could start a search with each new producer ID.
   */
  markIncomplete(): void {
    for (let row = 0; row < this.size * rowBytes; row += rowBytes) {
      if (this.float(row, floatField.lastOffset) < 0) continue;
      const history = this.int(row, intField.history);
      if (history < 0) this.setInt(row, intField.history, noHistory.incomplete);
      else setIntAt(this.histories, history + historyField.isComplete, 0);
    }
  }

  /** Null if five batches are remembered, or if a search of the log can find no earlier ones. */
  gapOf(row: number): HistoryGap | null {
    const history = this.int(row, intField.history);
    if (history === noHistory.complete) return null;
    if (history < 0) return { oldest: batchIn(this.rows, row + newestBatch), missingCount: ringLength };
    if (intAt(this.histories, history + historyField.isComplete) !== 0) return null;
    let missingCount = 0;
    while (missingCount < ringLength && this.isUnused(this.ringEntry(history, missingCount))) missingCount++;
    if (missingCount === 0) return null;
    if (missingCount === ringLength) return { oldest: batchIn(this.rows, row + newestBatch), missingCount };
    return { oldest: batchIn(this.histories, this.ringEntry(history, missingCount)), missingCount };
  }

  /**
   * Fills a gap with the batches that precede it, the newest first, unless the producer has changed since `gapOf`.
   * `isComplete` means that no further search can find more.
   */
  addEarlierBatches(id: ProducerKey, gap: HistoryGap, earlier: readonly KnownBatch[], isComplete: boolean): void {
    const row = this.findKey(id);
    const current = row < 0 ? null : this.gapOf(row);
    if (current?.oldest.lastOffset !== gap.oldest.lastOffset || current.missingCount !== gap.missingCount) return;
    const history = this.historyFor(row);
    const { histories } = this;
    for (const [index, { lastSequence, offsetDelta, lastOffset, timestampMs }] of earlier.entries()) {
      const to = this.ringEntry(history, gap.missingCount - 1 - index);
      setIntAt(histories, to + batch.lastSequence, lastSequence);
      setIntAt(histories, to + batch.offsetDelta, offsetDelta);
      setFloatAt(histories, to + batch.lastOffset, lastOffset);
      setFloatAt(histories, to + batch.timestampMs, timestampMs);
    }
    setIntAt(histories, history + historyField.isComplete, isComplete ? 1 : 0);
  }

  /** Removes the matching producers, except those with an open transaction. Returns how many. */
  remove(matches: (row: number) => boolean): number {
    if (this.size === 0) return 0;
    let freedBytes = 0;
    const removed = this.removeRows((row) => {
      if (this.isInTransaction(row) || !matches(row)) return false;
      if (this.int(row, intField.history) >= 0) freedBytes += historyBytes;
      return true;
    });
    if (freedBytes > 0) this.compactHistories(this.historiesEnd - freedBytes);
    return removed;
  }

  /** The position of an entry of a ring, where index 0 is the oldest. */
  private ringEntry(history: number, index: number): number {
    return history + ((intAt(this.histories, history + historyField.oldest) + index * batch.bytes) % ringBytes);
  }

  private isUnused(entry: number): boolean {
    return floatAt(this.histories, entry + batch.lastOffset) < 0;
  }

  private moveToHistory(row: number, lastOffset: number): void {
    const history = this.historyFor(row);
    const { rows, histories } = this;
    const from = row + newestBatch;
    const oldest = intAt(histories, history + historyField.oldest);
    const to = history + oldest;
    setIntAt(histories, to + batch.lastSequence, intAt(rows, from + batch.lastSequence));
    setIntAt(histories, to + batch.offsetDelta, intAt(rows, from + batch.offsetDelta));
    setFloatAt(histories, to + batch.lastOffset, lastOffset);
    setFloatAt(histories, to + batch.timestampMs, floatAt(rows, from + batch.timestampMs));
    setIntAt(histories, history + historyField.oldest, (oldest + batch.bytes) % ringBytes);
  }

  private compactHistories(sizeBytes: number): void {
    const old = this.histories;
    this.histories = resized(noBytes, 0, sizeBytes);
    this.historiesEnd = 0;
    for (let row = 0; row < this.size * rowBytes; row += rowBytes) {
      const history = this.int(row, intField.history);
      if (history < 0) continue;
      copyBytes(old, history, this.histories, this.historiesEnd, historyBytes);
      this.setInt(row, intField.history, this.historiesEnd);
      this.historiesEnd += historyBytes;
    }
  }

  private historyFor(row: number): number {
    const known = this.int(row, intField.history);
    if (known >= 0) return known;
    const history = this.historiesEnd;
    if (history === lengthOf(this.histories)) {
      this.histories = resized(this.histories, history, nextCapacity(history / historyBytes) * historyBytes);
    }
    this.historiesEnd += historyBytes;
    this.setInt(row, intField.history, history);
    this.clearHistory(history, known === noHistory.complete);
    return history;
  }

  private forgetBatches(row: number): void {
    this.setInt(row, intField.lastSequence, noSequence);
    this.setInt(row, newestBatch + batch.offsetDelta, 0);
    this.setFloat(row, floatField.lastOffset, noOffset);
    const history = this.int(row, intField.history);
    if (history >= 0) this.clearHistory(history, true);
    else this.setInt(row, intField.history, noHistory.complete);
  }

  private clearHistory(history: number, isComplete: boolean): void {
    setIntAt(this.histories, history + historyField.isComplete, isComplete ? 1 : 0);
    for (let at = 0; at < ringBytes; at += batch.bytes) {
      setFloatAt(this.histories, history + at + batch.lastOffset, noOffset);
    }
  }
}

function batchIfDeltaIs(view: ChunkedBytes, at: number, offsetDelta: number): KnownBatch | null {
  const known = batchIn(view, at);
  return known.lastOffset >= 0 && known.offsetDelta === offsetDelta ? known : null;
}

function batchIn(view: ChunkedBytes, at: number): KnownBatch {
  return {
    lastSequence: intAt(view, at + batch.lastSequence),
    offsetDelta: intAt(view, at + batch.offsetDelta),
    lastOffset: floatAt(view, at + batch.lastOffset),
    timestampMs: floatAt(view, at + batch.timestampMs),
  };
}

/** What is remembered of the batch whose header is at `at`. */
export function knownBatchAt(bytes: Uint8Array, at: number): KnownBatch {
  const offsetDelta = batchLastOffsetDelta(bytes, at);
  const lastSequence = sequenceAfter(batchBaseSequence(bytes, at), offsetDelta);
  return {
    lastSequence,
    offsetDelta,
    lastOffset: batchLastOffset(bytes, at),
    timestampMs: batchMaxTimestamp(bytes, at),
  };
}

export function firstSequenceOf({ lastSequence, offsetDelta }: KnownBatch): number {
  return (lastSequence - offsetDelta) & 0x7fffffff;
}

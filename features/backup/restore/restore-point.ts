/** Computes the partitions' end offsets at a point in time, and the outcomes of the transactions open there. Pure. */

import type { Evidence, PendingTransaction, Stamp, TransactionOutcomes } from './transactions.ts';

/** The batch fields needed to find the restore point. */
export interface BatchInfo {
  readonly nextOffset: number;
  /** The batch's max timestamp. A marker's comes from the broker's clock. */
  readonly timeMs: number;
  /** `plain`: not part of a transaction. */
  readonly kind: 'plain' | 'data' | 'commit' | 'abort';
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** A marker that the restore adds. */
export interface ClosingMarker {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly isCommit: boolean;
}

export interface RestorePoint {
  /** The exclusive end of the restored records. The added markers start at this offset. */
  readonly endOffset: number;
  readonly closings: readonly ClosingMarker[];
}

/** A transactional producer at some offset. */
export interface ProducerInfo {
  /** The producer's last batch, if it has an open transaction. */
  open: Stamp | null;
  /** The producer's last marker. `timeMs` is -1 if only the epoch is known. */
  ended: Stamp | null;
}

interface PendingInPartition extends PendingTransaction {
  readonly marker: BatchInfo;
  /** The restore point must advance to this offset to include all of the transaction's records. */
  readonly endOffset: number;
}

/** A hanging transaction has no marker, so the search must be bounded. */
const maxTailBatches = 100_000;

const isMarker = ({ kind }: BatchInfo): boolean => kind === 'commit' || kind === 'abort';

/** Consumes a partition's batches in order, starting at an offset known to precede the restore time. */
export class RestorePointFinder {
  /** A batch with a later timestamp has been seen. */
  isPastRestoreTime = false;
  /** As of `endOffset`. */
  private readonly producers: Map<bigint, ProducerInfo>;
  private endOffset: number;
  private readonly atMs: number;
  private readonly hasTransactions: boolean;
  /** The batches of transactions after `endOffset`. */
  private tail: BatchInfo[] = [];
  /** Producers with an open transaction at the last batch. */
  private readonly open = new Set<bigint>();
  /** The producers with an open transaction at the first marker after the restore time; null until that marker. */
  private awaited: Set<bigint> | null = null;

  /** `hasTransactions` is false if the rest of the partition has no known transactional producer. */
  constructor(atMs: number, fromOffset: number, producers: Map<bigint, ProducerInfo>, hasTransactions: boolean) {
    this.atMs = atMs;
    this.endOffset = fromOffset;
    this.producers = producers;
    this.hasTransactions = hasTransactions;
    for (const [id, { open }] of producers) if (open !== null) this.open.add(id);
  }

  /** Returns false once later batches can no longer change the restore point. */
  take(batch: BatchInfo): boolean {
    const { kind, producerId, timeMs } = batch;
    if (kind !== 'plain') this.tail.push(batch);
    if (kind === 'data') this.open.add(producerId);
    this.isPastRestoreTime ||= timeMs > this.atMs;
    if (isMarker(batch)) {
      this.open.delete(producerId);
      this.awaited?.delete(producerId);
      if (timeMs > this.atMs) this.awaited ??= new Set(this.open);
    }
    // A marker at or before the restore time proves that all earlier records were written by then, whatever their
    // timestamps.
    if (!this.isPastRestoreTime || (isMarker(batch) && timeMs <= this.atMs)) this.moveTo(batch.nextOffset);
    if (!this.isPastRestoreTime) return true;
    if (this.tail.length >= maxTailBatches) return false;
    return this.awaited === null ? this.hasTransactions || this.open.size > 0 : this.awaited.size > 0;
  }

  /** This partition's evidence about its transactional producers. */
  evidence(): Evidence[] {
    const pending = this.pending();
    return [...new Set([...this.producers.keys(), ...pending.keys()])].map((producerId) => ({
      producerId,
      ended: this.producers.get(producerId)?.ended ?? null,
      pending: pending.get(producerId) ?? null,
    }));
  }

  /** By producer. */
  private pending(): Map<bigint, PendingInPartition> {
    const found = new Map<bigint, PendingInPartition>();
    const lastBatches = new Map<bigint, BatchInfo>();
    for (const batch of this.tail) {
      const { producerId } = batch;
      if (!isMarker(batch)) lastBatches.set(producerId, batch);
      else if (!found.has(producerId)) {
        const late = lastBatches.get(producerId);
        const lastData = late ?? this.producers.get(producerId)?.open;
        const isCommit = batch.kind === 'commit';
        if (lastData) found.set(producerId, { marker: batch, isCommit, lastData, endOffset: late?.nextOffset ?? 0 });
      }
    }
    return found;
  }

  /** Adds the markers that the transactions of this partition lack. */
  finish(outcomes: TransactionOutcomes): RestorePoint {
    const committed = new Map([...this.pending()].filter(([id, each]) => outcomes.wasCommitted(id, each)));
    for (const { endOffset } of committed.values()) this.moveTo(endOffset);
    const closings: ClosingMarker[] = [];
    for (const [producerId, { open }] of this.producers) {
      if (open === null) continue;
      const marker = committed.get(producerId)?.marker;
      const isCommit = marker !== undefined && marker.nextOffset > this.endOffset;
      closings.push({ producerId, producerEpoch: (isCommit ? marker : open).producerEpoch, isCommit });
    }
    return { endOffset: this.endOffset, closings: closings.sort((a, b) => (a.producerId < b.producerId ? -1 : 1)) };
  }

  private moveTo(offset: number): void {
    if (offset <= this.endOffset) return;
    this.endOffset = offset;
    if (this.tail.length === 0) return;
    const passed = this.tail.filter(({ nextOffset }) => nextOffset <= offset);
    this.tail = this.tail.slice(passed.length);
    for (const batch of passed) {
      const ended = this.producers.get(batch.producerId)?.ended ?? null;
      this.producers.set(batch.producerId, isMarker(batch) ? { open: null, ended: batch } : { open: batch, ended });
    }
  }
}

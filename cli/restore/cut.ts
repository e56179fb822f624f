/** Where the partitions end at a point in time, and how the transactions end that are open there. Pure. */

/** What the cut needs to know of a batch. */
export interface BatchFacts {
  readonly nextOffset: number;
  /** Its greatest timestamp. That of a marker is from the broker's clock. */
  readonly timeMs: number;
  /** `plain`: not part of a transaction. */
  readonly kind: 'plain' | 'data' | 'commit' | 'abort';
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** A marker that the restore adds. */
export interface Closing {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly isCommit: boolean;
}

export interface PartitionCut {
  /** Exclusive. The markers follow from here on. */
  readonly endOffset: number;
  readonly closings: readonly Closing[];
}

/** A transactional producer at some offset. */
export interface ProducerFacts {
  /** Its last batch, while a transaction is open. */
  open: Pick<BatchFacts, 'producerEpoch' | 'timeMs'> | null;
  /** Its last marker. `timeMs` is -1 if only the epoch is known. */
  ended: Pick<BatchFacts, 'producerEpoch' | 'timeMs'> | null;
}

/** The first transaction of a producer whose marker lies after the cut. */
interface Pending {
  readonly marker: BatchFacts;
  readonly lastData: Pick<BatchFacts, 'producerEpoch' | 'timeMs'>;
  /** The cut must move here to have all its records. */
  readonly endOffset: number;
}

/** A transaction that hangs has no marker, so the search for one must end somewhere. */
const mostTailBatches = 100_000;

const isMarker = ({ kind }: BatchFacts): boolean => kind === 'commit' || kind === 'abort';

/** Takes the batches of a partition in order, from a place that is known to lie before the time. */
export class Cutter {
  /** As of `endOffset`. */
  readonly producers: Map<bigint, ProducerFacts>;
  private endOffset: number;
  private readonly atMs: number;
  private readonly hasTransactions: boolean;
  private isPast = false;
  /** The batches of transactions after `endOffset`. */
  private tail: BatchFacts[] = [];
  /** Producers with an open transaction at the last batch. */
  private readonly open = new Set<bigint>();
  /** Those of them that were open at the first marker after the time; null before that marker. */
  private awaited: Set<bigint> | null = null;

  /** `hasTransactions` false: no transactional producer is known in the rest of the partition. */
  constructor(atMs: number, fromOffset: number, producers: Map<bigint, ProducerFacts>, hasTransactions: boolean) {
    this.atMs = atMs;
    this.endOffset = fromOffset;
    this.producers = producers;
    this.hasTransactions = hasTransactions;
    for (const [id, { open }] of producers) if (open !== null) this.open.add(id);
  }

  /** False: later batches cannot change the cut. */
  take(batch: BatchFacts): boolean {
    const { kind, producerId, timeMs } = batch;
    if (kind !== 'plain') this.tail.push(batch);
    if (kind === 'data') this.open.add(producerId);
    this.isPast ||= timeMs > this.atMs;
    if (isMarker(batch)) {
      this.open.delete(producerId);
      this.awaited?.delete(producerId);
      if (timeMs > this.atMs) this.awaited ??= new Set(this.open);
    }
    // A marker in time shows that everything before it was in time, also a record with a timestamp from the future.
    if (!this.isPast || (isMarker(batch) && timeMs <= this.atMs)) this.moveTo(batch.nextOffset);
    if (!this.isPast) return true;
    if (this.tail.length >= mostTailBatches) return false;
    return this.awaited === null ? this.hasTransactions || this.open.size > 0 : this.awaited.size > 0;
  }

  /** By producer. */
  pending(): Map<bigint, Pending> {
    const found = new Map<bigint, Pending>();
    const lastBatches = new Map<bigint, BatchFacts>();
    for (const batch of this.tail) {
      const { producerId } = batch;
      if (!isMarker(batch)) lastBatches.set(producerId, batch);
      else if (!found.has(producerId)) {
        const late = lastBatches.get(producerId);
        const lastData = late ?? this.producers.get(producerId)?.open;
        if (lastData) found.set(producerId, { marker: batch, lastData, endOffset: late?.nextOffset ?? 0 });
      }
    }
    return found;
  }

  /** `committed`: the pending transactions that another partition has committed in time. */
  finish(committed: ReadonlyMap<bigint, Pending>): PartitionCut {
    for (const { endOffset } of committed.values()) this.moveTo(endOffset);
    const closings: Closing[] = [];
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

/** The last marker of a producer that is in time, in any partition. */
interface LastEnd {
  producerEpoch: number;
  timeMs: number;
  /** The other markers of its transaction come before this time. */
  limitMs: number;
}

/** The markers of one transaction are not taken to lie further apart. */
const markerSpreadMs = 30_000;

/**
 * The markers of a transaction are written one after the other, so the time may fall between them. It counts as
 * committed with the first one, and the other partitions get theirs.
 */
export function cutAll(cutters: readonly Cutter[]): PartitionCut[] {
  const pending = cutters.map((cutter) => cutter.pending());
  const lastEnds = new Map<bigint, LastEnd>();
  cutters.forEach(({ producers }, index) => {
    for (const [id, { ended }] of producers) {
      if (ended === null) continue;
      const last = lastEnds.get(id) ?? { producerEpoch: -1, timeMs: -1, limitMs: 0 };
      lastEnds.set(id, last);
      last.producerEpoch = Math.max(last.producerEpoch, ended.producerEpoch);
      const limitMs = limitAfter(ended.timeMs, pending[index]!.get(id));
      if (ended.timeMs === last.timeMs) last.limitMs = Math.min(last.limitMs, limitMs);
      else if (ended.timeMs > last.timeMs) Object.assign(last, { timeMs: ended.timeMs, limitMs });
    }
  });
  return cutters.map((cutter, index) =>
    cutter.finish(new Map([...pending[index]!].filter(([id, each]) => wasCommitted(each, lastEnds.get(id))))),
  );
}

/** `next` follows the marker in its partition, so it is another transaction. */
function limitAfter(markerMs: number, next: Pending | undefined): number {
  if (next === undefined) return markerMs + markerSpreadMs;
  // If its records seem older than the marker before them, timestamps tell nothing: the nearer marker counts.
  const limitMs = next.lastData.timeMs <= markerMs ? (markerMs + next.marker.timeMs) / 2 : next.marker.timeMs;
  return Math.min(limitMs, markerMs + markerSpreadMs);
}

function wasCommitted({ marker, lastData }: Pending, last: LastEnd | undefined): boolean {
  if (marker.kind !== 'commit' || last === undefined || last.producerEpoch < marker.producerEpoch) return false;
  // Since KIP-890 each transaction ends with an epoch of its own.
  if (marker.producerEpoch > lastData.producerEpoch) return true;
  // Before that, only the times tell one transaction of a producer from the next.
  return lastData.timeMs <= last.timeMs && marker.timeMs < last.limitMs;
}

import { TransactionIndex } from '#engine/log/indexes/transaction-index.ts';
import type { AbortedTransaction } from '#engine/log/producers/aborted-transaction.ts';
import { ProducerState } from '#engine/log/producers/producer-state.ts';
import type { ReadLocation, ReadResult } from '#engine/log/read/reader.ts';
import { batchBaseOffset, batchNextOffset } from '#engine/protocol/records/batch-view.ts';

const maxProducers = 1_000;

/** An in-memory partition log that uses the engine's real producer and transaction state. */
export class LeaderLog {
  readonly producers = new ProducerState(maxProducers);
  readonly batches: Uint8Array[] = [];
  readonly logStartOffset = 0;
  nextOffset = 0;
  highWatermark = 0;
  readonly #aborted = new TransactionIndex();

  /** @param batches the batches inherited from the previous leader. */
  constructor(batches: readonly Uint8Array[]) {
    for (const batch of batches) this.#add(batch);
  }

  get logEndOffset(): number {
    return this.nextOffset;
  }

  get lastStableOffset(): number {
    const unstable = this.producers.firstUnstableOffset;
    return unstable < 0 ? this.highWatermark : Math.min(unstable, this.highWatermark);
  }

  /** This log has no snapshots, so its producers lack no batch that a search could find. */
  recallBatches(_bytes: Uint8Array, _at: number, done: (error: null, isAtLimit: boolean) => void): void {
    done(null, false);
  }

  stage(bytes: Uint8Array, from: number, lengthBytes: number): void {
    this.#add(bytes.slice(from, from + lengthBytes));
  }

  #add(batch: Uint8Array): void {
    const aborted = this.producers.apply(batch, 0);
    if (aborted !== null) this.#aborted.append(aborted);
    this.batches.push(batch);
    this.nextOffset = batchNextOffset(batch, 0);
  }

  write(done: (error: Error | null) => void): void {
    done(null);
  }

  moveTo(highWatermark: number): void {
    this.highWatermark = highWatermark;
    this.producers.highWatermarkMoved(highWatermark);
  }

  /** Returns whole batches, starting with the one that contains `offset`. */
  read(offset: number, upToOffset: number): Uint8Array[] {
    return this.batches.filter((batch) => batchNextOffset(batch, 0) > offset && batchBaseOffset(batch, 0) < upToOffset);
  }

  abortedIn(fetchOffset: number, upToOffset: number): AbortedTransaction[] {
    const found: AbortedTransaction[] = [];
    this.#aborted.collect(fetchOffset, upToOffset, found);
    return found;
  }

  // The interface that the reader of an internal topic uses

  readonly reader = this;

  locate(
    fetchOffset: number,
    _maxBytes: number,
    upToOffset: number,
    _minOneBatch: boolean,
    done: (error: null, location: ReadLocation) => void,
  ): void {
    const lengthBytes = sizeOf(this.read(fetchOffset, upToOffset));
    const status = lengthBytes === 0 ? 'empty' : 'found';
    const at = { segment: null, positionBytes: 0, firstBatchBytes: 0, endOffset: -1 };
    done(null, { ...at, status, lengthBytes, fetchOffset, upToOffset });
  }

  readInto(
    { fetchOffset, upToOffset }: ReadLocation,
    target: Uint8Array,
    done: (error: null, result: ReadResult) => void,
  ): void {
    const batches = this.read(fetchOffset, upToOffset);
    target.set(Buffer.concat(batches));
    done(null, { lengthBytes: sizeOf(batches), nextOffset: batchNextOffset(batches.at(-1)!, 0), requiredBytes: 0 });
  }
}

function sizeOf(batches: readonly Uint8Array[]): number {
  return batches.reduce((sum, { length }) => sum + length, 0);
}

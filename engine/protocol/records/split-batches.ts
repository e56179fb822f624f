import { batchLayout } from '../batch-layout.ts';
import { batchMagic, batchSizeBytes, magicV2 } from './batch-view.ts';
import { minBatchBytes } from './old-batches.ts';

/** Why iteration stopped. `partial` means that the last batch is truncated, as at the end of a fetch. */
export type BatchWalkEnd = 'end' | 'partial' | 'corrupt';

/**
 * Walks the batches of a buffer without allocating: `next()` moves to a batch whose claimed size lies within the bytes
 * and whose magic is 2; checksums are not looked at. With `minMagic` 0 it takes old batches as well: see old-batches.ts.
 *
 *     const walk = new BatchWalk(bytes);
 *     while (walk.next()) use(bytes, walk.at, walk.sizeBytes);
 *     if (walk.stopped === 'corrupt') …
 */
export class BatchWalk {
  /** Position of the current batch. */
  at: number;
  /** Size of the current batch. */
  sizeBytes = 0;
  /** Why `next` returned false; null until then. */
  stopped: BatchWalkEnd | null = null;
  bytes: Uint8Array;
  end: number;
  readonly #minMagic: number;

  constructor(bytes: Uint8Array, start = 0, end = bytes.length, minMagic = magicV2) {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
    this.#minMagic = minMagic;
  }

  /** Starts over with other bytes. */
  reset(bytes: Uint8Array, start: number, end: number): this {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
    this.sizeBytes = 0;
    this.stopped = null;
    return this;
  }

  next(): boolean {
    if (this.stopped !== null) return false;
    const at = this.at + this.sizeBytes;
    this.at = at;
    this.sizeBytes = 0;
    const left = this.end - at;
    if (left === 0) return this.#stop('end');
    if (left <= batchLayout.magic) return this.#stop('partial');
    const size = batchSizeBytes(this.bytes, at);
    const magic = batchMagic(this.bytes, at);
    const isKnown = magic >= this.#minMagic && magic <= magicV2;
    if (!isKnown || size < minBatchBytes(this.bytes, at)) return this.#stop('corrupt');
    if (size > left) return this.#stop('partial');
    this.sizeBytes = size;
    return true;
  }

  #stop(why: BatchWalkEnd): false {
    this.stopped = why;
    return false;
  }
}

/** Iterates over stored batches of any format. */
export function walkStored(records: Uint8Array): BatchWalk {
  return new BatchWalk(records, 0, records.length, 0);
}

/** The batches of a buffer as views of it, up to the first that is partial or corrupt. For tools, tests and small reads. */
export function splitBatches(bytes: Uint8Array): Uint8Array[] {
  const batches: Uint8Array[] = [];
  const walk = new BatchWalk(bytes);
  while (walk.next()) batches.push(bytes.subarray(walk.at, walk.at + walk.sizeBytes));
  return batches;
}

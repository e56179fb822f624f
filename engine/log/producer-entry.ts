import { noSequence } from '../protocol/records/batch-view.ts';

/** How many batches of a producer are remembered, to detect duplicates. */
const cachedBatchesPerProducer = 5;
const fieldsPerBatch = 4;

export const noEpoch = -1;
export const noOffset = -1;

/** An entry in the form in which it is transferred between threads. */
export interface ProducerData
  extends Pick<
    ProducerEntry,
    'epoch' | 'coordinatorEpoch' | 'lastTimestampMs' | 'currentTxnFirstOffset' | 'endedAtMs'
  > {
  readonly batches: readonly number[];
}

/** What a log knows about one producer id. */
export class ProducerEntry {
  epoch = noEpoch;
  coordinatorEpoch = -1;
  lastTimestampMs = -1;
  /** First offset of the open transaction, or -1. */
  currentTxnFirstOffset = noOffset;
  /**
   * When a marker last ended a transaction here, on the clock that all threads share; 0 if this process has seen none.
   */
  endedAtMs = 0;
  /** The last snapshot that has already encoded this entry. */
  encodedBy: object | null = null;
  /** Oldest first: (last sequence, last offset, offset delta, timestamp) for each remembered batch. */
  readonly #batches = new Float64Array(cachedBatchesPerProducer * fieldsPerBatch);
  #count = 0;

  export(): ProducerData {
    const { epoch, coordinatorEpoch, lastTimestampMs, currentTxnFirstOffset, endedAtMs } = this;
    const batches = [...this.#batches.subarray(0, this.#count * fieldsPerBatch)];
    return { epoch, coordinatorEpoch, lastTimestampMs, currentTxnFirstOffset, endedAtMs, batches };
  }

  static import({ batches, ...fields }: ProducerData): ProducerEntry {
    const entry = Object.assign(new ProducerEntry(), fields);
    entry.#batches.set(batches);
    entry.#count = batches.length / fieldsPerBatch;
    return entry;
  }

  /** Sequence of the last record of the newest batch, or -1. */
  get lastSequence(): number {
    return this.#count === 0 ? noSequence : this.#batches[(this.#count - 1) * fieldsPerBatch];
  }

  get lastOffset(): number {
    return this.#count === 0 ? noOffset : this.#batches[(this.#count - 1) * fieldsPerBatch + 1];
  }

  get lastOffsetDelta(): number {
    return this.#count === 0 ? 0 : this.#batches[(this.#count - 1) * fieldsPerBatch + 2];
  }

  lastOffsetOf(index: number): number {
    return this.#batches[index * fieldsPerBatch + 1];
  }

  offsetDeltaOf(index: number): number {
    return this.#batches[index * fieldsPerBatch + 2];
  }

  timestampOf(index: number): number {
    return this.#batches[index * fieldsPerBatch + 3];
  }

  /** Adds a batch given by its first sequence number. */
  addBatchOf(epoch: number, firstSequence: number, lastOffset: number, offsetDelta: number, timestampMs: number): void {
    this.addBatch(epoch, sequenceAfter(firstSequence, offsetDelta), lastOffset, offsetDelta, timestampMs);
  }

  /** Takes over the batches of an entry that ends with the same one. */
  recall(batches: ProducerEntry): void {
    if (batches.epoch !== this.epoch || batches.lastOffset !== this.lastOffset || batches.#count <= this.#count) return;
    this.#batches.set(batches.#batches);
    this.#count = batches.#count;
  }

  addBatch(epoch: number, lastSequence: number, lastOffset: number, offsetDelta: number, timestampMs: number): void {
    this.setEpoch(epoch);
    const batches = this.#batches;
    if (this.#count === cachedBatchesPerProducer) {
      batches.copyWithin(0, fieldsPerBatch);
      this.#count--;
    }
    const at = this.#count++ * fieldsPerBatch;
    batches[at] = lastSequence;
    batches[at + 1] = lastOffset;
    batches[at + 2] = offsetDelta;
    batches[at + 3] = timestampMs;
    this.lastTimestampMs = timestampMs;
  }

  /** Sets a new epoch, and forgets the batches of the old one. */
  setEpoch(epoch: number): void {
    if (this.epoch === epoch) return;
    this.epoch = epoch;
    this.#count = 0;
  }

  /** Index of the remembered batch with these sequences, or -1. */
  findDuplicate(epoch: number, firstSequence: number, lastSequence: number): number {
    if (epoch !== this.epoch) return -1;
    for (let i = 0; i < this.#count; i++) {
      const at = i * fieldsPerBatch;
      if (this.#batches[at] !== lastSequence) continue;
      if (sequenceBefore(lastSequence, this.#batches[at + 2]) === firstSequence) return i;
    }
    return -1;
  }
}

const sequenceModulus = 0x80000000;

/** Sequence numbers run from 0 to 2^31 - 1 and then start again at 0. */
export function sequenceAfter(sequence: number, count: number): number {
  return (sequence + count) % sequenceModulus;
}

function sequenceBefore(sequence: number, count: number): number {
  return sequence >= count ? sequence - count : sequence - count + sequenceModulus;
}

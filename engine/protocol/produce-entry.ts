import { batchLimits } from '../base/limits.ts';

/**
 * The layout of one Produce partition in Int32 words, in a descriptor, a list chunk or the requesting thread's memory.
 * The partition's owner writes the result into the same words.
 */
export const produceEntry = {
  row: 0,
  /** The generation of the topic's row, which changes if the topic is deleted and recreated. */
  topicGeneration: 1,
  /** The batch's position in the requesting thread's arena. */
  from: 2,
  length: 3,
  /** The result. `baseOffset` and `logAppendTimeMs` take two words each. */
  errorCode: 4,
  baseOffset: 5,
  logAppendTimeMs: 7,
  /**
   * In a request, the result's words hold these fields of a transactional batch's `Append`. `verifiedAtMs` takes two
   * words.
   */
  transactionVersion: 4,
  verifiedAtMs: 5,
  verificationError: 7,
  /** In a request: a `markerKind`. */
  marker: 8,
} as const;

/** Whether a batch is a transaction marker that this node has built. A client's batch never is. */
export const markerKind = { none: 0, abort: 1, commit: 2 } as const;

/** A descriptor has 16 words, and nine are left for an entry. */
export const produceEntryWords = 9;

export interface RejectedRecord {
  /** Index of the record in its batch. */
  readonly batchIndex: number;
  readonly message: string | null;
}

/** Why a batch was refused, besides the error code. This is rare, so it is sent separately. */
export interface ProduceDetail {
  readonly message: string | null;
  readonly recordErrors: readonly RejectedRecord[];
}

/** The details of a request's rejected batches, by entry. All batches share one limit on record errors. */
export class ProduceDetails extends Map<number, ProduceDetail> {
  #remainingErrors: number = batchLimits.recordErrors;

  override set(entry: number, { message, recordErrors }: ProduceDetail): this {
    const named =
      recordErrors.length <= this.#remainingErrors ? recordErrors : recordErrors.slice(0, this.#remainingErrors);
    this.#remainingErrors -= named.length;
    return super.set(entry, { message, recordErrors: named });
  }
}

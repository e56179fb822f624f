export const noEpoch = -1;
export const noOffset = -1;

/** A copy of the state of one producer ID. */
export interface ProducerEntry {
  readonly epoch: number;
  readonly coordinatorEpoch: number;
  readonly lastTimestampMs: number;
  /** First offset of the open transaction, or -1. */
  readonly currentTxnFirstOffset: number;
  /**
   * When a marker last ended a transaction here, on the clock that all threads share; 0 if this process has seen none.
   */
  readonly endedAtMs: number;
  /** Sequence and offset of the last record of the newest batch, or -1. */
  readonly lastSequence: number;
  readonly lastOffset: number;
  readonly lastOffsetDelta: number;
}

/** Sequence numbers run from 0 to 2^31 - 1 and then start again at 0. */
export function sequenceAfter(sequence: number, count: number): number {
  const sum = sequence + count;
  return sum < 0x80000000 ? sum : sum - 0x80000000;
}

/** Whether `sequence` is in the half of all sequence numbers that follows `earlier`. */
export function isSequenceAfter(sequence: number, earlier: number): boolean {
  const distance = (sequence - earlier) & 0x7fffffff;
  return distance > 0 && distance < 0x40000000;
}

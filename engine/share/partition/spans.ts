import { assert } from '../../base/assert.ts';

/**
 * The states of an in-flight record. The first five are those of KIP-932 and KIP-1191; the others exist only in memory.
 *
 *     available  -> acquired, paused, archiving, archived
 *     acquired   -> available, acknowledged, archiving, archived
 *     paused     -> available, archived
 *     archiving  -> deadLetter
 *     deadLetter -> archived
 *
 * `acknowledged` and `archived` are final.
 */
export const recordState = {
  available: 0,
  acquired: 1,
  acknowledged: 2,
  /** Rejected or out of delivery attempts. It goes to the dead-letter topic once this state is stored. */
  archiving: 3,
  archived: 4,
  /** In its redelivery backoff, after which it is available again. */
  paused: 5,
  /** The state `archiving` is stored, so the record may be written to the dead-letter topic. */
  deadLetter: 6,
} as const;
export type RecordState = (typeof recordState)[keyof typeof recordState];

const maskOf = (...states: RecordState[]): number => states.reduce<number>((mask, state) => mask | (1 << state), 0);

/** For each state, a bit mask of the states that may follow it. */
const successors: Readonly<Record<RecordState, number>> = {
  [recordState.available]: maskOf(
    recordState.acquired,
    recordState.paused,
    recordState.archiving,
    recordState.archived,
  ),
  [recordState.acquired]: maskOf(
    recordState.available,
    recordState.acknowledged,
    recordState.archiving,
    recordState.archived,
  ),
  [recordState.acknowledged]: 0,
  [recordState.archiving]: maskOf(recordState.deadLetter),
  [recordState.archived]: 0,
  [recordState.paused]: maskOf(recordState.available, recordState.archived),
  [recordState.deadLetter]: maskOf(recordState.archived),
};

/** The stored state has at most this many batches, so that it fits into one record. */
const maxStateBatches = 40_000;
/** The number of finished in-flight records is stored as an int32. */
const maxOffsets = 2 ** 31 - 1;

/**
 * Records that were first acquired together. If their delivery keeps failing, they are redelivered in ever smaller
 * parts.
 */
export interface InFlightBatch {
  readonly size: number;
}

/** A range of consecutive records with the same state, delivery count and owner. */
export interface Span {
  first: number;
  last: number;
  state: RecordState;
  deliveryCount: number;
  /** The holder of the lock. */
  memberId: string;
  /** Monotonic: the end of the lock or of the pause. */
  dueMs: number;
  /** Null before the first delivery. */
  inFlightBatch: InFlightBatch | null;
  /** A member rejected the records before they reached the delivery count limit. */
  isRejected: boolean;
  /** The last delivery ended with a release, so its member survived it. This is not stored. */
  wasReleased: boolean;
  /** The member's text for the dead letter. It is not stored, so a new leader writes the usual one. */
  errorMessage: string | undefined;
  /** The share coordinator does not have this state yet. */
  isChanged: boolean;
}

export function isDone({ state }: Span): boolean {
  return state === recordState.acknowledged || state === recordState.archived;
}

export function sizeOf({ first, last }: Span): number {
  return last - first + 1;
}

/**
 * The in-flight records of a share partition, from its start offset up to the first offset that was never acquired.
 * Invariants:
 * - The spans are sorted and cover `start` to `end` without gaps, so the counts of all states add up to `end - start`.
 * - `start` and `end` never decrease, and `start` passes only finished records.
 */
export class Spans {
  readonly list: Span[] = [];
  start: number;
  end: number;
  /** The number of records in each state. */
  private readonly counts = [0, 0, 0, 0, 0, 0, 0];

  constructor(start: number) {
    this.start = start;
    this.end = start;
  }

  count(state: RecordState): number {
    return this.counts[state]!;
  }

  get doneCount(): number {
    return this.count(recordState.acknowledged) + this.count(recordState.archived);
  }

  /** How many more records the stored state has room for. Each unfinished record may become a batch of its own. */
  get freeCount(): number {
    const offsetCount = this.end - this.start;
    const batchCount = Math.min(offsetCount, offsetCount - this.doneCount + this.list.length);
    return Math.min(maxStateBatches - batchCount, maxOffsets - offsetCount);
  }

  /** Adds available records, so that the spans include `last`. */
  extendTo(last: number): void {
    if (last < this.end) return;
    this.list.push({
      first: this.end,
      last,
      state: recordState.available,
      deliveryCount: 0,
      memberId: '',
      dueMs: 0,
      inFlightBatch: null,
      isRejected: false,
      wasReleased: false,
      errorMessage: undefined,
      isChanged: false,
    });
    this.counts[recordState.available]! += last + 1 - this.end;
    this.end = last + 1;
  }

  setState(span: Span, state: RecordState): void {
    assert((successors[span.state] & (1 << state)) !== 0, 'share partition: illegal transition of a record state');
    this.restoreState(span, state);
  }

  /** Sets a state that the share coordinator has stored. Stored batches may overlap, so any state may follow any other. */
  restoreState(span: Span, state: RecordState): void {
    this.counts[span.state]! -= sizeOf(span);
    this.counts[state]! += sizeOf(span);
    span.state = state;
  }

  /** The index of the first span that ends at `offset` or later. */
  indexOf(offset: number): number {
    let low = 0;
    let high = this.list.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.list[middle]!.last < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Splits a span so that one begins at `offset`, and returns its index. The earlier part keeps the object. */
  split(offset: number): number {
    const index = this.indexOf(offset);
    const span = this.list[index];
    if (span === undefined || span.first >= offset) return index;
    this.list.splice(index + 1, 0, { ...span, first: offset });
    span.last = offset - 1;
    return index + 1;
  }

  /** Splits and returns the spans that cover exactly this range, clamped to `start` and `end`. */
  between(first: number, last: number): Span[] {
    return this.list.slice(this.split(first), this.split(last + 1));
  }

  /** Moves the start beyond the finished records. */
  trim(): void {
    let count = 0;
    for (const span of this.list) {
      if (!isDone(span)) break;
      this.counts[span.state]! -= sizeOf(span);
      this.start = span.last + 1;
      count += 1;
    }
    if (count > 0) this.list.splice(0, count);
    let total = 0;
    for (const inState of this.counts) total += inState;
    // Stored offsets may be too large for exact arithmetic.
    const addsUp = total === this.end - this.start || this.end > Number.MAX_SAFE_INTEGER;
    assert(addsUp, 'share partition: the counts of the record states must add up to the in-flight records');
  }

  /** Merges adjacent finished spans, so that the list stays short while one record holds the start offset back. */
  mergeDone(): void {
    const { list } = this;
    let length = 0;
    for (const span of list) {
      const before = length === 0 ? undefined : list[length - 1];
      if (before?.state === span.state && isDone(span) && before.deliveryCount === span.deliveryCount) {
        before.last = span.last;
        before.isChanged ||= span.isChanged;
      } else list[length++] = span;
    }
    list.length = length;
  }
}

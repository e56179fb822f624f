/** The first five are those of KIP-932 and KIP-1191; the others exist only in memory. */
export const recordState = {
  available: 0,
  acquired: 1,
  acknowledged: 2,
  /** Given up, and to become a dead letter once this state is stored. */
  archiving: 3,
  archived: 4,
  /** Available when its pause is over. */
  paused: 5,
  /** Stored as archiving: its dead letter may be written. */
  deadLetter: 6,
} as const;
export type RecordState = (typeof recordState)[keyof typeof recordState];

/** No record is handed out further from the start, even in a larger batch: the state must fit into one record. */
export const mostOffsets = 40_000;

/** Records that were first handed out together. If they keep failing, ever smaller parts of them are handed out. */
export interface Lot {
  readonly size: number;
}

/** Neighbouring records that are alike in everything. */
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
  lot: Lot | null;
  /** A member gave the records up, before their deliveries ran out. */
  isRejected: boolean;
  /** It differs from what the share coordinator was told. */
  isChanged: boolean;
}

export function isDone({ state }: Span): boolean {
  return state === recordState.acknowledged || state === recordState.archived;
}

export function sizeOf({ first, last }: Span): number {
  return last - first + 1;
}

/** The records from a share partition's start offset up to the first that was never handed out, without holes. */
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
      lot: null,
      isRejected: false,
      isChanged: false,
    });
    this.counts[recordState.available]! += last + 1 - this.end;
    this.end = last + 1;
  }

  setState(span: Span, state: RecordState): void {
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

  /** Makes a span begin at `offset`, and returns its index. The part before it keeps the object. */
  cut(offset: number): number {
    const index = this.indexOf(offset);
    const span = this.list[index];
    if (span === undefined || span.first >= offset) return index;
    this.list.splice(index + 1, 0, { ...span, first: offset });
    span.last = offset - 1;
    return index + 1;
  }

  /** The spans that consist of exactly these records, as far as they lie between start and end. */
  between(first: number, last: number): Span[] {
    return this.list.slice(this.cut(first), this.cut(last + 1));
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
  }

  /** Joins finished neighbours, so that the list stays short while one record holds the start back. */
  joinDone(): void {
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

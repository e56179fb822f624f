import type { AcquiredRange } from '../../protocol/share-calls.ts';
import type { BatchOffsets } from './batches.ts';
import { type InFlightBatch, recordState, type Span, type Spans, sizeOf } from './spans.ts';

/** One member's fetch from one partition. */
export interface AcquireRequest {
  readonly memberId: string;
  readonly maxRecords: number;
  readonly batchSize: number;
  /** True: `maxRecords` is a hard limit (KIP-1206). False: whole batches are acquired, even if that exceeds it. */
  readonly isStrict: boolean;
  /** The bytes of the response end before this offset. */
  readonly upTo: number;
}

/** Chooses and acquires the records for one fetch: first those that were released, then new ones. */
export class Acquisition {
  private readonly spans: Spans;
  private readonly demand: AcquireRequest;
  private readonly batches: BatchOffsets;
  private readonly deliveryLimit: number;
  /** Records with this many failed deliveries are suspected of being poison records. */
  private readonly suspectFrom: number;
  private readonly dueMs: number;
  private readonly locked: Span[] = [];
  private remainingCount: number;

  constructor(spans: Spans, demand: AcquireRequest, batches: BatchOffsets, deliveryLimit: number, dueMs: number) {
    this.spans = spans;
    this.demand = demand;
    this.batches = batches;
    this.deliveryLimit = deliveryLimit;
    this.suspectFrom = Math.max(2, Math.ceil(deliveryLimit / 2));
    this.dueMs = dueMs;
    this.remainingCount = demand.maxRecords;
  }

  /** `room`: how many new records the limit of locks allows. */
  run(room: number): AcquiredRange[] {
    const { spans, demand } = this;
    const { freeCount } = spans;
    const mayGoOn = spans.count(recordState.available) === 0 || this.acquireExisting();
    if (mayGoOn && this.remainingCount > 0 && room > 0 && spans.end < demand.upTo) {
      this.acquireNew(spans.end, Math.min(demand.upTo, spans.end + freeCount) - 1, Math.min(this.remainingCount, room));
    }
    return rangesOf(this.locked, this.deliveryLimit);
  }

  /** Acquires in-flight records that are available. False: the response must have no further records. */
  private acquireExisting(): boolean {
    const { list } = this.spans;
    const { upTo } = this.demand;
    for (let index = 0; index < list.length && this.remainingCount > 0; index++) {
      const span = list[index]!;
      if (span.first >= upTo) break;
      if (span.state !== recordState.available) continue;
      if (span.inFlightBatch === null) this.acquireNew(span.first, Math.min(span.last, upTo - 1), this.remainingCount);
      else if (!this.takeInFlightBatch(index, span.inFlightBatch)) return false;
    }
    return true;
  }

  /**
   * Acquires the available records of a batch. Suspected poison records are delivered without other batches, in parts
   * that halve with each attempt, and the last attempt is one record at a time. This way a poison record does not
   * exhaust the attempts of its neighbours. Returns false if the batch had such records.
   */
  private takeInFlightBatch(from: number, inFlightBatch: InFlightBatch): boolean {
    const { list } = this.spans;
    const { upTo, isStrict } = this.demand;
    const available: Span[] = [];
    for (let index = from; list[index]?.inFlightBatch === inFlightBatch && list[index]!.first < upTo; index++) {
      if (list[index]!.state === recordState.available) available.push(list[index]!);
    }
    const suspect = available.find(({ deliveryCount }) => deliveryCount >= this.suspectFrom);
    if (suspect !== undefined && this.locked.length > 0) return false;
    let max = isStrict ? this.remainingCount : Number.POSITIVE_INFINITY;
    let taken = 0;
    for (const span of available) {
      const isLastDelivery = this.deliveryLimit > 2 && span.deliveryCount === this.deliveryLimit - 1;
      if (isLastDelivery) max = 1;
      if (span === suspect) {
        const part = Math.max(1, Math.floor(inFlightBatch.size / 2 ** (span.deliveryCount - this.suspectFrom + 1)));
        // As in Apache Kafka, the reduced size does not apply if the records before the suspect have already reached
        // it.
        if (taken < part) max = Math.min(max, part);
      }
      if (taken >= max) break;
      this.spans.split(Math.min(span.last + 1, upTo, span.first + max - taken));
      taken += sizeOf(span);
      this.lock(span);
    }
    return suspect === undefined;
  }

  /** Takes `count` records that were never delivered, and the rest of their last batch, but none beyond `limit`. */
  private acquireNew(first: number, limit: number, count: number): void {
    const { spans, batches } = this;
    const last = Math.min(limit, batches.roundUp(first + count - 1));
    spans.extendTo(last);
    if (this.demand.isStrict) {
      const span = this.newInFlightBatch(first, last);
      spans.split(Math.min(last + 1, first + count));
      this.lock(span);
      return;
    }
    const size = Math.max(1, this.demand.batchSize);
    for (let from = first; from <= last; ) {
      const index = batches.indexOf(batches.roundUp(from + size - 1) + 1);
      const next = Math.min(last + 1, batches.firsts[index] ?? last + 1);
      this.lock(this.newInFlightBatch(from, next - 1));
      from = next;
    }
  }

  private newInFlightBatch(first: number, last: number): Span {
    const span = this.spans.between(first, last)[0]!;
    span.inFlightBatch = { size: sizeOf(span) };
    return span;
  }

  /** Locks the records of a span, and archives those that members must not get. */
  private lock(span: Span): void {
    const { spans, batches } = this;
    const { first, last } = span;
    for (const range of batches.hiddenBetween(first, last)) {
      for (const hidden of spans.between(...range)) {
        // A gap may lie within a hidden batch.
        if (hidden.state !== recordState.available) continue;
        spans.setState(hidden, recordState.archived);
        hidden.isChanged = true;
      }
    }
    for (const part of spans.between(first, last)) {
      if (part.state !== recordState.available) continue;
      spans.setState(part, recordState.acquired);
      part.deliveryCount += 1;
      part.memberId = this.demand.memberId;
      part.dueMs = this.dueMs;
      this.remainingCount -= sizeOf(part);
      this.locked.push(part);
    }
  }
}

/** Merges adjacent spans of the same batch and delivery count into one range. */
function rangesOf(locked: readonly Span[], deliveryLimit: number): AcquiredRange[] {
  const ranges: { -readonly [Key in keyof AcquiredRange]: AcquiredRange[Key] }[] = [];
  let before: Span | undefined;
  for (const span of locked) {
    const { first, last, deliveryCount, inFlightBatch } = span;
    const joins =
      before?.inFlightBatch === inFlightBatch && before.last + 1 === first && before.deliveryCount === deliveryCount;
    if (joins) ranges.at(-1)!.lastOffset = last;
    else ranges.push({ firstOffset: first, lastOffset: last, deliveryCount });
    if (deliveryCount === deliveryLimit && deliveryCount > 1 && !span.wasReleased) ranges.at(-1)!.isSuspect = true;
    before = span;
  }
  return ranges;
}

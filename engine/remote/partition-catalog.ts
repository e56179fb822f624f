import type { Uuid } from '../base/brands.ts';
import { type Lineage, matchingEndOffset } from './lineage.ts';
import { isValidTransition, type RemoteSegment, segmentState, type TieredPartition } from './segment-metadata.ts';

/** A segment in the catalog. The object never changes: a new state is a new object. */
export interface ListedSegment extends RemoteSegment {
  /** The offset of its first needed event in `__remote_log_metadata`. */
  readonly recordOffset: number;
}

/** A finished segment, and the last offset that may be read from it. */
export interface MatchingSegment {
  readonly segment: ListedSegment;
  /** Less than the end offset of the segment if the log diverges from it, after an unclean leader election. */
  readonly endOffset: number;
}

export type SegmentChange = Pick<RemoteSegment, 'state' | 'customMetadata' | 'brokerId' | 'eventTimestampMs'>;

/**
 * The segments of one partition in the tier. They may overlap, because each replica begins its segments at other
 * offsets. Only `Catalog.replay` changes it.
 */
export class PartitionCatalog {
  readonly partition: TieredPartition;
  /** By start offset. */
  private readonly sorted: ListedSegment[] = [];
  private readonly byId = new Map<Uuid, ListedSegment>();
  /**
   * For segments that are being rewritten (see `Trimmer`): the offset of the repeated `copyStarted` event. It becomes
   * their `recordOffset` when the repeated `copyFinished` event follows.
   */
  private readonly repeatedAt = new Map<Uuid, number>();
  /** The largest offset span of any segment so far, which bounds the search among overlapping segments. */
  private widestSpan = 0;
  private finishedBytes = 0;

  constructor({ topic, topicId, partition }: TieredPartition) {
    this.partition = { topic, topicId, partition };
  }

  /** By start offset, in all states but `deleteFinished`. The array changes: copy it before an `await`. */
  get segments(): readonly ListedSegment[] {
    return this.sorted;
  }

  /** The size of all finished segments. */
  get sizeBytes(): number {
    return this.finishedBytes;
  }

  get(segmentId: Uuid): ListedSegment | undefined {
    return this.byId.get(segmentId);
  }

  /** The finished segment in which the record at `offset` has this leader epoch. */
  segmentAt(offset: number, epoch: number): ListedSegment | undefined {
    return this.next(offset, { epochs: [{ epoch, startOffset: offset }], logEndOffset: offset + 1 })?.segment;
  }

  /**
   * The finished segment of this lineage that contains `offset`; if that lies in a gap, the first segment after it. To
   * iterate, pass `endOffset + 1` of the result.
   */
  next(offset: number, lineage: Lineage): MatchingSegment | undefined {
    let best: MatchingSegment | undefined;
    for (let at = this.firstAbove(offset - this.widestSpan - 1); at < this.sorted.length; at++) {
      const segment = this.sorted[at];
      if (best !== undefined && segment.startOffset > Math.max(offset, best.segment.startOffset)) break;
      if (segment.state !== segmentState.copyFinished || segment.endOffset < offset) continue;
      const endOffset = matchingEndOffset(segment, lineage);
      if (endOffset >= offset && endOffset > (best?.endOffset ?? -1)) best = { segment, endOffset };
    }
    return best;
  }

  /** The highest offset of this history that is in the tier; -1 if none is. */
  highestOffset(lineage: Lineage): number {
    let highest = -1;
    for (let at = this.sorted.length - 1; at >= 0; at--) {
      const segment = this.sorted[at];
      if (highest >= 0 && segment.startOffset + this.widestSpan <= highest) break;
      if (segment.state === segmentState.copyFinished) highest = Math.max(highest, matchingEndOffset(segment, lineage));
    }
    return highest;
  }

  /**
   * Adds a segment. A known one keeps its state, because its event was only rewritten so that older records can be
   * deleted.
   */
  add(segment: RemoteSegment, recordOffset: number): void {
    const known = this.byId.get(segment.segmentId);
    if (known !== undefined) {
      this.repeatedAt.set(segment.segmentId, recordOffset);
      return;
    }
    const listed = this.listed(segment, segment, recordOffset);
    this.sorted.splice(this.firstAbove(segment.startOffset), 0, listed);
    this.byId.set(listed.segmentId, listed);
    this.widestSpan = Math.max(this.widestSpan, segment.endOffset - segment.startOffset);
    this.finishedBytes += bytesIfFinished(listed);
  }

  /** As in Apache Kafka, unknown segments and backward transitions are ignored. */
  change(segmentId: Uuid, change: SegmentChange): void {
    const known = this.byId.get(segmentId);
    if (known === undefined || !isValidTransition(known.state, change.state)) return;
    const repeatedAt = change.state === segmentState.copyFinished ? this.repeatedAt.get(segmentId) : undefined;
    this.repeatedAt.delete(segmentId);
    if (change.state !== segmentState.deleteFinished) {
      this.replace(known, this.listed(known, change, repeatedAt ?? known.recordOffset));
      return;
    }
    this.sorted.splice(this.indexOf(known), 1);
    this.byId.delete(segmentId);
  }

  private replace(known: ListedSegment, changed: ListedSegment): void {
    this.sorted[this.indexOf(known)] = changed;
    this.byId.set(changed.segmentId, changed);
    this.finishedBytes += bytesIfFinished(changed) - bytesIfFinished(known);
  }

  /** All entries have one shape and share the partition's strings, which keeps a large catalog small. */
  private listed(segment: RemoteSegment, change: SegmentChange, recordOffset: number): ListedSegment {
    const { topic, topicId, partition } = this.partition;
    const { segmentId, startOffset, endOffset, maxTimestampMs, sizeBytes, epochs, isTransactionIndexEmpty } = segment;
    const { state, customMetadata, brokerId, eventTimestampMs } = change;
    // biome-ignore format: one literal, without spreads
    return {
      topic, topicId, partition, segmentId, startOffset, endOffset, maxTimestampMs, sizeBytes, epochs,
      isTransactionIndexEmpty, customMetadata, state, brokerId, eventTimestampMs, recordOffset,
    };
  }

  private indexOf(known: ListedSegment): number {
    return this.sorted.indexOf(known, this.firstAbove(known.startOffset - 1));
  }

  /** The index of the first segment that starts above `offset`. */
  private firstAbove(offset: number): number {
    let low = 0;
    let high = this.sorted.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.sorted[middle].startOffset <= offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function bytesIfFinished({ state, sizeBytes }: RemoteSegment): number {
  return state === segmentState.copyFinished ? sizeBytes : 0;
}

import type { Segment } from './segment.ts';

export interface OffsetSpan {
  readonly firstOffset: number;
  /** Exclusive. */
  readonly nextOffset: number;
}

/** The bytes and the offsets between two intact batches. */
export interface CorruptRange extends OffsetSpan {
  readonly fromBytes: number;
  readonly toBytes: number;
}

/** The verified corruption of one log. Reads end before a corrupt range, fail inside it, and can begin after it. */
export class CorruptRanges {
  private readonly bySegment = new Map<Segment, readonly CorruptRange[]>();

  get isEmpty(): boolean {
    for (const segment of this.bySegment.keys()) if (segment.isGone) this.bySegment.delete(segment);
    return this.bySegment.size === 0;
  }

  set(segment: Segment, ranges: readonly CorruptRange[]): void {
    if (ranges.length === 0) this.bySegment.delete(segment);
    else this.bySegment.set(segment, ranges);
  }

  of(segment: Segment): readonly CorruptRange[] {
    return this.bySegment.get(segment) ?? [];
  }

  containing(offset: number): CorruptRange | undefined {
    for (const [segment, ranges] of this.bySegment) {
      const range = ranges.find(({ firstOffset, nextOffset }) => firstOffset <= offset && offset < nextOffset);
      if (range !== undefined && !segment.isGone) return range;
    }
    return undefined;
  }

  /** The lowest position from which a search for `offset` meets no corrupt range. */
  searchStart(segment: Segment, offset: number): number {
    return this.bySegment.get(segment)?.findLast(({ nextOffset }) => nextOffset <= offset)?.toBytes ?? 0;
  }

  /** Where a read from `positionBytes` must end. */
  readLimit(segment: Segment, positionBytes: number): number {
    return this.bySegment.get(segment)?.find(({ toBytes }) => toBytes > positionBytes)?.fromBytes ?? segment.sizeBytes;
  }
}

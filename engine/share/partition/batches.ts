/** The record batches in a part of a log, in columns. Compaction may have left gaps between them. */
export class BatchOffsets {
  readonly firsts: number[] = [];
  readonly lasts: number[] = [];
  /** Members must not get the batch, for example because its transaction was aborted. */
  readonly areHidden: boolean[] = [];
  /** The runs of offsets that delayed records leave empty, between batches or within one. */
  readonly gapFirsts: number[] = [];
  readonly gapLasts: number[] = [];

  get length(): number {
    return this.firsts.length;
  }

  add(first: number, last: number, isHidden: boolean): void {
    this.firsts.push(first);
    this.lasts.push(last);
    this.areHidden.push(isHidden);
  }

  addGap(first: number, last: number): void {
    this.gapFirsts.push(first);
    this.gapLasts.push(last);
  }

  /** The index of the first batch that ends at `offset` or later; `length` if there is none. */
  indexOf(offset: number): number {
    return firstReaching(this.lasts, offset);
  }

  /** The last offset of the batch that contains `offset`; in a gap, `offset` itself. */
  roundUp(offset: number): number {
    const index = this.indexOf(offset);
    return index < this.length && this.firsts[index]! <= offset ? this.lasts[index]! : offset;
  }

  /** The first offset from `offset` on in a batch that members may get; Infinity if there is none. */
  firstVisible(offset: number): number {
    const index = this.areHidden.indexOf(false, this.indexOf(offset));
    if (index === -1) return Number.POSITIVE_INFINITY;
    const visible = Math.max(offset, this.firsts[index]!);
    const gap = firstReaching(this.gapLasts, visible);
    return gap < this.gapFirsts.length && this.gapFirsts[gap]! <= visible ? this.gapLasts[gap]! + 1 : visible;
  }

  /** The ranges of offsets between `first` and `last` that members must not get. */
  hiddenBetween(first: number, last: number): (readonly [first: number, last: number])[] {
    const { firsts, lasts, gapFirsts, gapLasts } = this;
    const ranges: (readonly [number, number])[] = [];
    const add = (from: number, to: number) => ranges.push([Math.max(first, from), Math.min(last, to)]);
    for (let index = this.indexOf(first); index < this.length && firsts[index]! <= last; index++) {
      if (this.areHidden[index]) add(firsts[index]!, lasts[index]!);
    }
    for (let index = firstReaching(gapLasts, first); index < gapFirsts.length && gapFirsts[index]! <= last; index++) {
      add(gapFirsts[index]!, gapLasts[index]!);
    }
    return ranges;
  }

  /** The batches and gaps that end at `offset` or later. */
  from(offset: number): BatchOffsets {
    const rest = new BatchOffsets();
    for (let index = this.indexOf(offset); index < this.length; index++) {
      rest.add(this.firsts[index]!, this.lasts[index]!, this.areHidden[index]!);
    }
    for (let index = firstReaching(this.gapLasts, offset); index < this.gapLasts.length; index++) {
      rest.addGap(this.gapFirsts[index]!, this.gapLasts[index]!);
    }
    return rest;
  }
}

/**
 * The index of the first element of the ascending `lasts` that is at least `offset`; `lasts.length` if there is none.
 */
export function firstReaching(lasts: readonly number[], offset: number): number {
  let low = 0;
  let high = lasts.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (lasts[middle]! < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}

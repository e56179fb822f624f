/** The record batches in a part of a log, in columns. Compaction may have left gaps between them. */
export class Batches {
  readonly firsts: number[] = [];
  readonly lasts: number[] = [];
  /** Members must not get the batch, for example because its transaction was aborted. */
  readonly areHidden: boolean[] = [];

  get length(): number {
    return this.firsts.length;
  }

  add(first: number, last: number, isHidden: boolean): void {
    this.firsts.push(first);
    this.lasts.push(last);
    this.areHidden.push(isHidden);
  }

  /** The index of the first batch that ends at `offset` or later; `length` if there is none. */
  indexOf(offset: number): number {
    let low = 0;
    let high = this.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.lasts[middle]! < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The last offset of the batch that contains `offset`; in a gap, `offset` itself. */
  roundUp(offset: number): number {
    const index = this.indexOf(offset);
    return index < this.length && this.firsts[index]! <= offset ? this.lasts[index]! : offset;
  }

  /** The first offset from `offset` on in a batch that members may get; Infinity if there is none. */
  firstVisible(offset: number): number {
    const index = this.areHidden.indexOf(false, this.indexOf(offset));
    return index === -1 ? Number.POSITIVE_INFINITY : Math.max(offset, this.firsts[index]!);
  }
}

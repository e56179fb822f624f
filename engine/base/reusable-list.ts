/** A list that has been longer than this gives up its memory when it is cleared. */
const maxKeptLength = 4096;

/** A list that keeps its memory when it is cleared. An array frees it, and allocates 150 bytes for the next element. */
export class ReusableList<T> {
  length = 0;
  private items: (T | undefined)[] = [];

  static of<T>(...items: readonly T[]): ReusableList<T> {
    const list = new ReusableList<T>();
    for (const item of items) list.push(item);
    return list;
  }

  /** `index` must be less than `length`. */
  at(index: number): T {
    return this.items[index] as T;
  }

  set(index: number, item: T): void {
    this.items[index] = item;
  }

  push(item: T): void {
    this.items[this.length++] = item;
  }

  truncate(length: number): void {
    while (this.length > length) this.items[--this.length] = undefined;
  }

  clear(): void {
    this.truncate(0);
    if (this.items.length > maxKeptLength) this.items = [];
  }

  /** A heapsort, because the sort of arrays copies them. It is not stable. */
  sort(compare: (a: T, b: T) => number): void {
    for (let index = (this.length >> 1) - 1; index >= 0; index--)
      this.siftDown(this.at(index), index, this.length, compare);
    for (let end = this.length - 1; end > 0; end--) {
      const last = this.at(end);
      this.items[end] = this.items[0];
      this.siftDown(last, 0, end, compare);
    }
  }

  private siftDown(item: T, from: number, end: number, compare: (a: T, b: T) => number): void {
    let at = from;
    for (let child = 2 * at + 1; child < end; at = child, child = 2 * at + 1) {
      if (child + 1 < end && compare(this.at(child + 1), this.at(child)) > 0) child += 1;
      if (compare(this.at(child), item) <= 0) break;
      this.items[at] = this.items[child];
    }
    this.items[at] = item;
  }

  /** Iteration allocates, so hot paths count from 0 to `length` instead. */
  *[Symbol.iterator](): Generator<T> {
    for (let index = 0; index < this.length; index++) yield this.at(index);
  }
}

export type ReadonlyList<T> = Readonly<Pick<ReusableList<T>, 'length' | 'at'>> & Iterable<T>;

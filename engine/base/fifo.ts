/** First in, first out. `Array.shift` moves all remaining items on each removal, which is slow for a long array. */
export class Fifo<T> {
  #items: (T | undefined)[] = [];
  #head = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#head;
  }

  /** The next item. */
  get first(): T | undefined {
    return this.#items[this.#head];
  }

  /** The last item added, or an earlier one, counted back by `before`. */
  newest(before = 0): T | undefined {
    const index = this.#end - 1 - before;
    return index < this.#head ? undefined : this.#items[index];
  }

  /** Removes the last item added. */
  pop(): void {
    if (this.#head < this.#end) this.#items[--this.#end] = undefined;
  }

  push(item: T): void {
    this.#items[this.#end++] = item;
  }

  shift(): T | undefined {
    if (this.#head === this.#end) return undefined;
    const item = this.#items[this.#head];
    this.#items[this.#head++] = undefined;
    if (this.#head === this.#end) {
      // Small arrays are reused to avoid allocation on this hot path.
      if (this.#end > maxKept) this.#items = [];
      this.#head = 0;
      this.#end = 0;
    } else if (this.#head >= maxKept && this.#head * 2 >= this.#end) {
      this.#items = this.#items.slice(this.#head, this.#end);
      this.#end -= this.#head;
      this.#head = 0;
    }
    return item;
  }
}

const maxKept = 1024;

/** Counts keys. Keys with a count of 0 take no memory. */
export class Counts {
  private readonly counts = new Map<string, number>();

  get size(): number {
    return this.counts.size;
  }

  of(key: string): number {
    return this.counts.get(key) ?? 0;
  }

  keys(): IterableIterator<string> {
    return this.counts.keys();
  }

  add(keys: Iterable<string>, by: 1 | -1): void {
    for (const key of keys) {
      const count = this.of(key) + by;
      if (count === 0) this.counts.delete(key);
      else this.counts.set(key, count);
    }
  }

  /** The key with the highest count; undefined if there are no keys. */
  max(): string | undefined {
    let max: string | undefined;
    for (const key of this.counts.keys()) if (max === undefined || this.of(key) > this.of(max)) max = key;
    return max;
  }
}

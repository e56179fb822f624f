interface Kept<Value> {
  readonly value: Value;
  readonly size: number;
}

/** An LRU cache with a total size limit. */
export class RecentValues<Value> {
  readonly #maxSize: number;
  /** Ordered from least to most recently used. */
  readonly #kept = new Map<string, Kept<Value>>();
  #size = 0;

  constructor(maxSize: number) {
    this.#maxSize = maxSize;
  }

  get(key: string): Value | undefined {
    const found = this.#kept.get(key);
    if (found === undefined) return undefined;
    this.#kept.delete(key);
    this.#kept.set(key, found);
    return found.value;
  }

  /** The newest value is kept whatever its size. */
  set(key: string, value: Value, size: number): void {
    this.#remove(key);
    this.#kept.set(key, { value, size });
    this.#size += size;
    for (const oldest of this.#kept.keys()) {
      if (this.#size <= this.#maxSize || oldest === key) return;
      this.#remove(oldest);
    }
  }

  #remove(key: string): void {
    this.#size -= this.#kept.get(key)?.size ?? 0;
    this.#kept.delete(key);
  }
}

interface CacheEntry<Value> {
  readonly value: Value;
  readonly size: number;
}

/** An LRU cache with a total size limit. */
export class LruCache<Value> {
  readonly #maxSize: number;
  /** Ordered from least to most recently used. */
  readonly #entries = new Map<string, CacheEntry<Value>>();
  #size = 0;

  constructor(maxSize: number) {
    this.#maxSize = maxSize;
  }

  get(key: string): Value | undefined {
    const found = this.#entries.get(key);
    if (found === undefined) return undefined;
    this.#entries.delete(key);
    this.#entries.set(key, found);
    return found.value;
  }

  /** The newest value is kept whatever its size. */
  set(key: string, value: Value, size: number): void {
    this.#remove(key);
    this.#entries.set(key, { value, size });
    this.#size += size;
    for (const oldest of this.#entries.keys()) {
      if (this.#size <= this.#maxSize || oldest === key) return;
      this.#remove(oldest);
    }
  }

  #remove(key: string): void {
    this.#size -= this.#entries.get(key)?.size ?? 0;
    this.#entries.delete(key);
  }
}

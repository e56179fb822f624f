/** The map is not rebuilt before this many entries were deleted. */
const minGone = 64;

/**
 * A map for short-lived, per-request entries. A Map retains the memory of deleted entries (see `Roster`), so it is
 * rebuilt whenever the number of deletions reaches its size.
 */
export class FreshMap<K, V> {
  #map = new Map<K, V>();
  #deletedCount = 0;

  get size(): number {
    return this.#map.size;
  }

  get(key: K): V | undefined {
    return this.#map.get(key);
  }

  set(key: K, value: V): void {
    this.#map.set(key, value);
  }

  delete(key: K): boolean {
    if (!this.#map.delete(key)) return false;
    if (++this.#deletedCount >= Math.max(minGone, this.#map.size)) {
      this.#map = new Map(this.#map);
      this.#deletedCount = 0;
    }
    return true;
  }

  /** Returns a copy, so that the caller may delete entries while iterating. */
  entries(): readonly (readonly [K, V])[] {
    return [...this.#map];
  }

  clear(): void {
    this.#map = new Map();
    this.#deletedCount = 0;
  }
}

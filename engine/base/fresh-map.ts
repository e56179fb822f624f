/** The map is not rebuilt before this many entries were deleted. */
const minGone = 64;

/**
 * A map for entries that come and go with requests. A Map keeps memory of deleted entries alive, as `Roster` explains,
 * so this one is rebuilt whenever as many entries were deleted as it has.
 */
export class FreshMap<K, V> {
  #map = new Map<K, V>();
  #gone = 0;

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
    if (++this.#gone >= Math.max(minGone, this.#map.size)) {
      this.#map = new Map(this.#map);
      this.#gone = 0;
    }
    return true;
  }

  /** A copy of the current entries, so that the caller may delete any while it goes through them. */
  entries(): readonly (readonly [K, V])[] {
    return [...this.#map];
  }

  clear(): void {
    this.#map = new Map();
    this.#gone = 0;
  }
}

/**
 * The events of bulk connections in one turn. They are handled after all others, and only while there is time, starting
 * with the connection that has waited longest. The rest are dropped, because epoll reports them again.
 */
export class BulkEvents {
  /** The first `#count` are the slots that have events. */
  readonly #slots: number[] = [];
  readonly #flags: number[] = [];
  #count = 0;
  /** By slot, the value of `#servedCount` when it was last served. */
  readonly #servedAt: number[] = [];
  #servedCount = 0;
  readonly #deliver: (slot: number, flags: number) => void;
  readonly #hasTime: () => boolean;

  constructor(deliver: (slot: number, flags: number) => void, hasTime: () => boolean) {
    this.#deliver = deliver;
    this.#hasTime = hasTime;
  }

  add(slot: number, flags: number): void {
    while (this.#servedAt.length <= slot) this.#servedAt.push(0);
    this.#slots[this.#count] = slot;
    this.#flags[this.#count++] = flags;
  }

  /** Serves at least one connection, so that none is starved. */
  serve(): void {
    const slots = this.#slots;
    const flags = this.#flags;
    const servedAt = this.#servedAt;
    let left = this.#count;
    this.#count = 0;
    while (left > 0) {
      let next = 0;
      for (let index = 1; index < left; index++) if (servedAt[slots[index]] < servedAt[slots[next]]) next = index;
      servedAt[slots[next]] = ++this.#servedCount;
      this.#deliver(slots[next], flags[next]);
      if (--left === 0 || !this.#hasTime()) return;
      slots[next] = slots[left];
      flags[next] = flags[left];
    }
  }
}

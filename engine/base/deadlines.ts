/** An action that fires at a set time unless it is postponed or cancelled. */
export class Deadline {
  /** Monotonic; Infinity if it is not set. */
  atMs = Number.POSITIVE_INFINITY;
  /** The index in the `Deadlines` heap, or -1 if not scheduled. */
  index = -1;
  readonly fire: () => void;

  constructor(fire: () => void) {
    this.fire = fire;
  }
}

/** A state machine's deadlines, in an indexed min-heap. */
export class Deadlines {
  readonly #heap: Deadline[] = [];

  /** The earliest deadline, or Infinity if there is none. */
  get nextMs(): number {
    return this.#heap[0]?.atMs ?? Number.POSITIVE_INFINITY;
  }

  get size(): number {
    return this.#heap.length;
  }

  set(deadline: Deadline, atMs: number): void {
    deadline.atMs = atMs;
    if (deadline.index === -1) {
      deadline.index = this.#heap.length;
      this.#heap.push(deadline);
    }
    this.#reheapify(deadline);
  }

  cancel(deadline: Deadline): void {
    deadline.atMs = Number.POSITIVE_INFINITY;
    const { index } = deadline;
    if (index === -1) return;
    deadline.index = -1;
    const last = this.#heap.pop()!;
    if (last === deadline) return;
    this.#setAt(last, index);
    this.#reheapify(last);
  }

  /** Postpones all deadlines that are set. */
  postpone(ms: number): void {
    for (const deadline of this.#heap) deadline.atMs += ms;
  }

  /** Takes the earliest deadline that is due. */
  takeDue(nowMs: number): Deadline | undefined {
    const first = this.#heap[0];
    if (first === undefined || first.atMs > nowMs) return undefined;
    this.cancel(first);
    return first;
  }

  /** Fires all expired deadlines in order, including any that become due as a result. */
  fireDue(nowMs: number): void {
    for (let due = this.takeDue(nowMs); due !== undefined; due = this.takeDue(nowMs)) due.fire();
  }

  #reheapify(deadline: Deadline): void {
    this.#siftUp(deadline);
    this.#siftDown(deadline);
  }

  #siftUp(deadline: Deadline): void {
    while (deadline.index > 0) {
      const parent = this.#heap[(deadline.index - 1) >> 1]!;
      if (parent.atMs <= deadline.atMs) return;
      this.#swap(parent, deadline);
    }
  }

  #siftDown(deadline: Deadline): void {
    for (;;) {
      const left = this.#heap[2 * deadline.index + 1];
      const right = this.#heap[2 * deadline.index + 2];
      const child = right !== undefined && right.atMs < left!.atMs ? right : left;
      if (child === undefined || child.atMs >= deadline.atMs) return;
      this.#swap(deadline, child);
    }
  }

  #swap(above: Deadline, below: Deadline): void {
    const { index } = above;
    this.#setAt(above, below.index);
    this.#setAt(below, index);
  }

  #setAt(deadline: Deadline, index: number): void {
    this.#heap[index] = deadline;
    deadline.index = index;
  }
}

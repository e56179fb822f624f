/** A binary min-heap ordered by load. An item's load must not change while it is in the heap. */
export class LoadHeap<T extends { readonly load: number }> {
  private readonly heap: T[] = [];

  constructor(things: Iterable<T>) {
    for (const thing of things) this.put(thing);
  }

  put(thing: T): void {
    const { heap } = this;
    let at = heap.length;
    for (; at > 0 && thing.load < heap[(at - 1) >> 1]!.load; at = (at - 1) >> 1) heap[at] = heap[(at - 1) >> 1]!;
    heap[at] = thing;
  }

  take(): T | undefined {
    const { heap } = this;
    const [first, last] = [heap[0], heap.pop()];
    if (last === undefined || heap.length === 0) return first;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && heap[child + 1]!.load < heap[child]!.load) child += 1;
      if (last.load <= heap[child]!.load) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return first;
  }
}

/**
 * The memory into which a thread's connections receive: its arena, through the few operations that are needed here, and
 * the heap for what does not fit there. Chunks are freed by count: code that keeps bytes of a chunk holds one count and
 * gives it back itself.
 */
export interface IngressMemory {
  /** The whole arena. Positions are indexes into it. */
  readonly bytes: Uint8Array;
  /**
   * Position and size of the landing buffer that idle connections share. Its contents are only valid during a read
   * callback.
   */
  readonly receiveStart: number;
  readonly landingBytes: number;
  readonly largestChunkBytes: number;
  /** A chunk of at least `minBytes` with one count held for the caller, or -1 if the memory for clients is used up. */
  allocate(minBytes: number): number;
  hold(chunk: number): void;
  release(chunk: number): void;
  /** True when only one count is held. */
  isExclusive(chunk: number): boolean;
  startOf(chunk: number): number;
  sizeOf(chunk: number): number;
  /**
   * Reserves a part of the node-wide budget of request bytes outside the arena (`queued.max.request.bytes`). False:
   * nothing is left.
   */
  reserveHeap(bytes: number): boolean;
  unreserveHeap(bytes: number): void;
  /** Calls `retry` once, later, when memory has been freed. */
  whenFreed(retry: () => void): void;
  /** Adds to the counter of bytes copied on the way in. */
  countCopied(bytes: number): void;
}

/** The unit in which the heap budget is counted. */
export const budgetUnitBytes = 1024;

/** A piece of memory for requests: a chunk of the arena or, for frames beyond the largest chunk, of the heap. */
export class IngressBlock {
  readonly memory: IngressMemory;
  /** The bytes that `start` and `end` refer to. */
  readonly bytes: Uint8Array;
  /** The arena's chunk, or -1 on the heap. */
  readonly chunk: number;
  readonly start: number;
  readonly end: number;
  private heapHolds = 1;

  private constructor(memory: IngressMemory, bytes: Uint8Array, chunk: number, start: number, end: number) {
    this.memory = memory;
    this.bytes = bytes;
    this.chunk = chunk;
    this.start = start;
    this.end = end;
  }

  static inArena(memory: IngressMemory, minBytes: number): IngressBlock | undefined {
    if (minBytes > memory.largestChunkBytes) return undefined;
    const chunk = memory.allocate(minBytes);
    if (chunk === -1) return undefined;
    const start = memory.startOf(chunk);
    return new IngressBlock(memory, memory.bytes, chunk, start, start + memory.sizeOf(chunk));
  }

  /**
   * Asks the budget for `wantedBytes`, the whole size that the frame claims, although no memory is used yet. Otherwise
   * two frames that each had a part of the budget could wait for each other. A larger block takes over what was granted
   * to the one before. `force` is for bytes that have already arrived and need a place.
   */
  static onHeap(
    memory: IngressMemory,
    bytes: number,
    wantedBytes: number,
    before: IngressBlock | undefined,
    force: boolean,
  ): IngressBlock | undefined {
    // In whole units, because what was granted in two parts is given back in one, and the sums must be equal.
    const budgetBytes = Math.ceil(wantedBytes / budgetUnitBytes) * budgetUnitBytes;
    let grantedBytes = before?.grantedBytes ?? 0;
    if (grantedBytes < budgetBytes) {
      const missing = budgetBytes - grantedBytes;
      // A frame that was granted as a whole may need room for one more read at its end: it must not wait for itself.
      const isSlack = grantedBytes > 0 && missing <= memory.landingBytes;
      if (memory.reserveHeap(missing)) grantedBytes = budgetBytes;
      else if (!force && !isSlack) return undefined;
    }
    if (before !== undefined) before.grantedBytes = 0;
    const block = new IngressBlock(memory, new Uint8Array(bytes), -1, 0, bytes);
    block.grantedBytes = grantedBytes;
    return block;
  }

  /** Its part of the budget, given back with the block. */
  private grantedBytes = 0;

  get size(): number {
    return this.end - this.start;
  }

  hold(): void {
    if (this.chunk === -1) this.heapHolds += 1;
    else this.memory.hold(this.chunk);
  }

  release(): void {
    if (this.chunk !== -1) {
      this.memory.release(this.chunk);
      return;
    }
    this.heapHolds -= 1;
    if (this.heapHolds === 0 && this.grantedBytes > 0) this.memory.unreserveHeap(this.grantedBytes);
  }

  isExclusive(): boolean {
    return this.chunk === -1 ? this.heapHolds === 1 : this.memory.isExclusive(this.chunk);
  }
}

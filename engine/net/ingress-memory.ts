import { assert } from '../base/assert.ts';

/**
 * The memory that a thread's connections read into: its arena, with the heap as overflow. Chunks are reference-counted,
 * and code that retains bytes of a chunk must hold and release its own reference.
 */
export interface IngressMemory {
  /** The whole arena. Positions are indexes into it. */
  readonly bytes: Uint8Array;
  /**
   * The position and size of the receive buffer that idle connections share. Its contents are valid only during a read
   * callback.
   */
  readonly receiveStart: number;
  readonly landingBytes: number;
  readonly largestChunkBytes: number;
  /**
   * Allocates a chunk of at least `minBytes`, with one reference for the caller. Returns -1 if client memory is
   * exhausted.
   */
  allocate(minBytes: number): number;
  /** Like `allocate`, for more than the largest chunk. Absent if there is no arena. */
  allocateSpan?(minBytes: number): number;
  release(chunk: number): void;
  /** Whether the chunk's reference count is one. */
  isExclusive(chunk: number): boolean;
  startOf(chunk: number): number;
  sizeOf(chunk: number): number;
  /**
   * Reserves a part of the node-wide budget of bytes of requests that get no ordinary chunk (`queued.max.request.bytes`). False:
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

/** A piece of memory for requests: a chunk of the arena or, if there is none for a frame, a buffer on the heap. */
export class IngressBlock {
  readonly memory: IngressMemory;
  /** The bytes that `start` and `end` refer to. */
  readonly bytes: Uint8Array;
  /** The arena's chunk, or -1 on the heap. */
  readonly chunk: number;
  readonly start: number;
  readonly end: number;
  private refCount = 1;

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
   * Reserves `wantedBytes`, the frame's full declared size, up front. Otherwise two frames that each held part of the
   * budget could deadlock. A larger block inherits the previous block's reservation. `force` is for bytes that have
   * already arrived and must be stored.
   */
  static budgeted(
    memory: IngressMemory,
    bytes: number,
    wantedBytes: number,
    before: IngressBlock | undefined,
    force: boolean,
  ): IngressBlock | undefined {
    // Round to whole units, so that two reservations add up to exactly the amount released later.
    const budgetBytes = Math.ceil(wantedBytes / budgetUnitBytes) * budgetUnitBytes;
    let grantedBytes = before?.grantedBytes ?? 0;
    if (grantedBytes < budgetBytes) {
      const missing = budgetBytes - grantedBytes;
      // A fully reserved frame may need room for one more read, and must not block on its own reservation.
      const isSlack = grantedBytes > 0 && missing <= memory.landingBytes;
      if (memory.reserveHeap(missing)) grantedBytes = budgetBytes;
      else if (!force && !isSlack) return undefined;
    }
    if (before !== undefined) before.grantedBytes = 0;
    // A span for the whole frame saves the copies that growing would take, and a few array buffers of this size make V8
    // run a major collection.
    const wholeBytes = wantedBytes + memory.landingBytes;
    const isLarge = grantedBytes >= budgetBytes && wholeBytes > memory.largestChunkBytes;
    const span = (isLarge ? memory.allocateSpan?.(wholeBytes) : undefined) ?? -1;
    const block =
      span === -1
        ? new IngressBlock(memory, new Uint8Array(bytes), -1, 0, bytes)
        : new IngressBlock(memory, memory.bytes, span, memory.startOf(span), memory.startOf(span) + wholeBytes);
    block.grantedBytes = grantedBytes;
    return block;
  }

  /** The block's reservation, which is released with it. */
  private grantedBytes = 0;

  get size(): number {
    return this.end - this.start;
  }

  /** The block keeps one reference to its chunk for all of its own. */
  hold(): void {
    this.refCount += 1;
  }

  release(): void {
    assert(this.refCount > 0, 'ingress: a block is released too often');
    if (--this.refCount > 0) return;
    if (this.grantedBytes > 0) this.memory.unreserveHeap(this.grantedBytes);
    if (this.chunk !== -1) this.memory.release(this.chunk);
  }

  isExclusive(): boolean {
    return this.refCount === 1 && (this.chunk === -1 || this.memory.isExclusive(this.chunk));
  }
}

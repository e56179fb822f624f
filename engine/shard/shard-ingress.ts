import { assert } from '../base/assert.ts';
import type { ThreadIndex } from '../base/brands.ts';
import { limits } from '../base/limits.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { budgetUnitBytes, type IngressMemory } from '../net/ingress-memory.ts';
import { type Arena, arenaClass } from '../ring/arena.ts';
import type { MemoryShortage } from '../threads/memory-shortage.ts';
import type { Waiters } from '../threads/waiters.ts';
import type { ShardStats } from './shard-stats.ts';

/**
 * The budget for requests in spans or on the heap, for all threads of the process, in one shared word (KiB). Each
 * shard's part is counted too, and is released when the shard dies.
 */
export class HeapBudget {
  private readonly words: Int32Array;
  private readonly ownIndex: number;
  private readonly limitKib: number;
  private readonly shortage: MemoryShortage;

  constructor(words: SharedArrayBuffer, shard: ThreadIndex, limitBytes: number, shortage: MemoryShortage) {
    this.shortage = shortage;
    this.words = new Int32Array(words);
    this.ownIndex = 1 + shard;
    this.limitKib = Math.ceil(limitBytes / budgetUnitBytes);
  }

  static allocate(shards: number): SharedArrayBuffer {
    return new SharedArrayBuffer((shards + 1) * 4);
  }

  /** Releases the memory that a dead shard had reserved. */
  static forget(buffer: SharedArrayBuffer, shard: ThreadIndex): void {
    const words = new Int32Array(buffer);
    Atomics.sub(words, 0, Atomics.exchange(words, 1 + shard, 0));
  }

  /** The bytes that this shard holds. */
  get ownBytes(): number {
    return Atomics.load(this.words, this.ownIndex) * budgetUnitBytes;
  }

  stats(): Pick<ShardStats, 'heapBytes' | 'heapBytesOfAll'> {
    return { heapBytes: this.ownBytes, heapBytesOfAll: Atomics.load(this.words, 0) * budgetUnitBytes };
  }

  /** Grants memory while anything is left, so that one request larger than the budget can still pass. */
  reserve(bytes: number): boolean {
    const kib = Math.ceil(bytes / budgetUnitBytes);
    // A refused request must not be counted even briefly: another shard could be refused because of it.
    for (let taken = Atomics.load(this.words, 0); taken < this.limitKib; ) {
      const found = Atomics.compareExchange(this.words, 0, taken, taken + kib);
      if (found === taken) {
        Atomics.add(this.words, this.ownIndex, kib);
        return true;
      }
      taken = found;
    }
    this.shortage.note();
    return false;
  }

  release(bytes: number): void {
    const kib = Math.ceil(bytes / budgetUnitBytes);
    Atomics.sub(this.words, this.ownIndex, kib);
    Atomics.sub(this.words, 0, kib);
  }
}

/** A shard's arena as the receive memory of its connections. When it is exhausted, they stop reading (backpressure). */
export class ShardIngress implements IngressMemory {
  readonly bytes: Uint8Array;
  readonly receiveStart: number;
  readonly landingBytes: number = limits.sharedLandingBytes;
  readonly largestChunkBytes: number;
  private readonly arena: Arena;
  private readonly self: ThreadIndex;
  private readonly budget: HeapBudget;
  private readonly metrics: Metrics;
  private readonly waiters: Waiters;

  constructor(arena: Arena, self: ThreadIndex, budget: HeapBudget, metrics: Metrics, waiters: Waiters) {
    this.waiters = waiters;
    this.arena = arena;
    this.self = self;
    this.budget = budget;
    this.metrics = metrics;
    this.bytes = arena.bytes;
    this.largestChunkBytes = arena.description.largestBytes;
    const receiveChunk = arena.alloc(limits.sharedLandingBytes, arenaClass.ingress);
    assert(receiveChunk !== -1, 'ingress: no room for the landing place');
    this.receiveStart = arena.offsetOf(receiveChunk);
  }

  allocate(minBytes: number): number {
    return this.arena.alloc(minBytes, arenaClass.ingress);
  }

  allocateSpan(minBytes: number): number {
    return this.arena.allocSpan(minBytes, arenaClass.ingress);
  }

  release(chunk: number): void {
    // Requests a turn only if the chunk is now free. A waiting request retains and releases its chunk on each retry: if
    // that requested a turn, the thread would spin.
    if (this.arena.release(chunk, this.self)) this.waiters.freed();
  }

  isExclusive(chunk: number): boolean {
    return this.arena.countOf(chunk) === 1;
  }

  startOf(chunk: number): number {
    return this.arena.offsetOf(chunk);
  }

  sizeOf(chunk: number): number {
    return this.arena.sizeOf(chunk);
  }

  reserveHeap(bytes: number): boolean {
    return this.budget.reserve(bytes);
  }

  unreserveHeap(bytes: number): void {
    this.budget.release(bytes);
    this.waiters.freed();
  }

  whenFreed(retry: () => void): void {
    this.waiters.add(retry);
  }

  countCopied(bytes: number): void {
    this.metrics.add('copiedProduceBytes', bytes);
  }
}

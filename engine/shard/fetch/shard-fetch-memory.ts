import type { ThreadIndex } from '../../base/brands.ts';
import { limits } from '../../base/limits.ts';
import type { FetchMemory } from '../../replica/reading/fetch-memory.ts';
import { type Arena, arenaClass } from '../../ring/arena.ts';
import type { MemoryShortage } from '../../threads/memory-shortage.ts';
import type { Waiters } from '../../threads/waiters.ts';
import type { HeapBudget } from '../shard-ingress.ts';

/** Heap blocks are numbered downwards from here. Higher numbers denote chunks, no chunk, and the oversize region. */
const firstHeapBlock = -3;

/**
 * Chunks of a shard's arena that records are read into for clients. A batch larger than any chunk is read into a block
 * on the heap, which counts against the node's budget for such blocks.
 */
export class ShardFetchMemory implements FetchMemory {
  readonly largestChunkBytes: number;
  readonly largestBatchBytes = limits.oversizeBytes;
  readonly copyLater: FetchMemory['copyLater'];
  private readonly arena: Arena;
  private readonly self: ThreadIndex;
  private readonly waiters: Waiters;
  private readonly budget: HeapBudget;
  private readonly shortage: MemoryShortage;
  private readonly heap = new Map<number, Uint8Array>();
  private nextHeapBlock = firstHeapBlock;

  constructor(
    arena: Arena,
    self: ThreadIndex,
    budget: HeapBudget,
    shortage: MemoryShortage,
    waiters: Waiters,
    copyLater: FetchMemory['copyLater'],
  ) {
    this.copyLater = copyLater;
    this.shortage = shortage;
    this.waiters = waiters;
    this.budget = budget;
    this.arena = arena;
    this.self = self;
    this.largestChunkBytes = arena.description.largestBytes;
  }

  get shareBytes(): number {
    return this.shortage.isActive ? 0 : this.arena.availableBytes(arenaClass.fetch) * limits.responseShareOfMemory;
  }

  allocate(minBytes: number, isFromFollower: boolean): number {
    return minBytes > this.largestChunkBytes
      ? this.allocateOnHeap(minBytes)
      : this.allocateChunk(minBytes, isFromFollower);
  }

  /** Chunk sizes are powers of four, so the share is rounded down to one. */
  get maxReadBytes(): number {
    const share = this.arena.availableBytes(arenaClass.fetch) * limits.responseShareOfMemory;
    let bytes = this.largestChunkBytes;
    while (bytes > share && bytes > limits.smallReadBytes) bytes /= 4;
    return bytes;
  }

  bytesOf(chunk: number): Uint8Array {
    return chunk <= firstHeapBlock ? this.heap.get(chunk)! : this.arena.bytes;
  }

  startOf(chunk: number): number {
    return chunk <= firstHeapBlock ? 0 : this.arena.offsetOf(chunk);
  }

  /** Allocates the list of partitions that another thread is asked for. */
  allocateList(bytes: number, isFromFollower: boolean): number {
    const chunk = this.arena.alloc(bytes, arenaClass.lists);
    return chunk === -1 ? this.allocateChunk(bytes, isFromFollower) : chunk;
  }

  /** Allocates a chunk of the arena. Followers do not wait for clients to free memory. */
  private allocateChunk(minBytes: number, isFromFollower: boolean): number {
    const chunk = this.arena.alloc(minBytes, arenaClass.fetch);
    return chunk === -1 && isFromFollower ? this.arena.alloc(minBytes, arenaClass.replication) : chunk;
  }

  sizeOf(chunk: number): number {
    return chunk <= firstHeapBlock ? this.heap.get(chunk)!.length : this.arena.sizeOf(chunk);
  }

  view(chunk: number, bytes: number): Uint8Array {
    return chunk <= firstHeapBlock ? this.heap.get(chunk)!.subarray(0, bytes) : this.arena.view(chunk, 0, bytes);
  }

  release(chunk: number): void {
    if (chunk <= firstHeapBlock) this.releaseHeap(chunk);
    else this.arena.release(chunk, this.self);
    this.waiters.freed();
  }

  /** Whether the block lies on the heap, where other threads do not see it. */
  isOnHeap(chunk: number): boolean {
    return chunk <= firstHeapBlock;
  }

  private allocateOnHeap(bytes: number): number {
    if (!this.budget.reserve(bytes)) return -1;
    const block = this.nextHeapBlock;
    this.nextHeapBlock = block > -0x7ffffffe ? block - 1 : firstHeapBlock;
    this.heap.set(block, new Uint8Array(bytes));
    return block;
  }

  private releaseHeap(block: number): void {
    this.budget.release(this.heap.get(block)!.length);
    this.heap.delete(block);
  }
}

import { assert } from '../base/assert.ts';
import { type ArenaLimits, assertArenaLimits } from '../base/limits.ts';
import { ChunkCounts } from './chunk-counts.ts';
import { arenaBytes, arenaStartBytes, bytesOfArena, chunkRef, slabUnused } from './layout.ts';
import { SlabLists } from './slab-lists.ts';

/**
 * The allocation classes. `replication` and `control` have slabs that the client classes can never take. `lists` holds
 * the partition lists of fetches, which are small but live as long as the fetch waits, and would otherwise fragment the
 * last slab for records.
 */
export const arenaClass = { ingress: 0, fetch: 1, replication: 2, control: 3, lists: 4 } as const;
export type ArenaClass = (typeof arenaClass)[keyof typeof arenaClass];
const classCount = 5;

/** `generation << 20 | index`, never negative; -1 means none. */
export type ChunkRef = number;

/** What other threads need to read this arena. */
export interface ArenaDescription {
  readonly buffer: SharedArrayBuffer;
  readonly slabs: number;
  readonly smallestBytes: number;
  readonly largestBytes: number;
}

export interface ArenaOptions extends ArenaLimits {
  /** The number of threads and other holders for which references are counted: 0 … holders-1. */
  readonly holders: number;
  /** The owner's holder index. */
  readonly self: number;
  /** Memory that was allocated before its owner started: see `allocateArena`. */
  readonly buffer?: SharedArrayBuffer;
  /** Fills freed chunks with 0xDB, so that a read of freed bytes is noticed. */
  readonly poison?: boolean;
  /** Called when a class cannot get a chunk. */
  readonly ranOut?: (() => void) | undefined;
}

export interface ArenaStats {
  readonly slabs: number;
  readonly freeSlabs: number;
  readonly liveChunks: number;
  /** The total reference count over all chunks and holders. */
  readonly heldCounts: number;
  /** By arena class. */
  readonly slabsByClass: readonly number[];
  readonly usedBytesByClass: readonly number[];
}

/** Memory for an arena that another thread will own. Pages are not touched before they are used. */
export function allocateArena(limits: ArenaLimits): ArenaDescription {
  const { slabs, smallestBytes, largestBytes } = limits;
  return { buffer: new SharedArrayBuffer(arenaBytes(slabs, largestBytes)), slabs, smallestBytes, largestBytes };
}

/**
 * One thread's allocator for shared memory, which all threads may read, and write when asked to. Only the owner uses
 * this class. Other threads have an ArenaView, and release references by descriptor. A slab belongs to one class, is
 * split into chunks of one size, and returns to the pool when its last chunk is freed. Reuse is LIFO, so that few pages
 * are ever touched. A *span* is a chunk that consists of several adjacent slabs.
 */
export class Arena {
  readonly bytes: Uint8Array;
  readonly description: ArenaDescription;
  private readonly options: ArenaOptions;
  private readonly self: number;
  private readonly smallestBytes: number;
  /** How many chunks of the smallest size fit a slab. */
  private readonly unitsPerSlab: number;
  private readonly sizes: number;
  private readonly slabSizeShared: Int32Array;
  /** For the first slab of a span, the number of its slabs; otherwise 0. */
  private readonly spanSlabs: Int32Array;
  private readonly lists: SlabLists;
  private readonly counts: ChunkCounts;
  private readonly slabsOf = new Int32Array(classCount);
  private readonly usedBytesOf = new Float64Array(classCount);
  private liveChunks = 0;

  constructor(options: ArenaOptions) {
    assertArenaLimits(options);
    assert(options.self >= 0 && options.self < options.holders, 'arena: the owner must be one of the holders');
    const { slabs, smallestBytes, largestBytes } = options;
    const buffer = options.buffer ?? new SharedArrayBuffer(arenaBytes(slabs, largestBytes));
    assert(buffer.byteLength === arenaBytes(slabs, largestBytes), 'arena: the buffer has another size');
    this.options = options;
    this.self = options.self;
    this.smallestBytes = smallestBytes;
    this.unitsPerSlab = largestBytes / smallestBytes;
    this.sizes = Math.log2(this.unitsPerSlab) / 2 + 1;
    this.description = { buffer, slabs, smallestBytes, largestBytes };
    this.bytes = bytesOfArena(buffer);
    this.slabSizeShared = new Int32Array(buffer, arenaStartBytes + slabs * largestBytes, slabs).fill(slabUnused);
    this.spanSlabs = new Int32Array(slabs);
    this.lists = new SlabLists(slabs, this.unitsPerSlab, classCount, this.sizes);
    this.counts = new ChunkCounts(slabs * this.unitsPerSlab, options.holders);
  }

  /**
   * Allocates at least `minBytes`, with one reference for the owner. Returns -1 if the class is out of memory or
   * `minBytes` exceeds the largest chunk.
   */
  alloc(minBytes: number, klass: ArenaClass): ChunkRef {
    const wanted = this.sizeClassOf(minBytes);
    if (wanted < 0) return -1;
    let slab = this.lists.partial(klass, wanted);
    let size = wanted;
    if (slab < 0) {
      slab = this.newSlab(klass, wanted);
      // There is no free slab: uses a larger chunk than needed, from a slab that the class already has.
      while (slab < 0 && ++size < this.sizes) slab = this.lists.partial(klass, size);
      if (slab < 0) {
        this.options.ranOut?.();
        return -1;
      }
    }
    const index = this.lists.take(slab, klass, size);
    this.usedBytesOf[klass] += this.smallestBytes << (2 * size);
    this.liveChunks++;
    return this.counts.first(index, this.self);
  }

  /**
   * Like `alloc`, for more than the largest chunk. Other threads can read a span only through its offset. It must leave
   * a sixth of the slabs for ordinary chunks, or a few slow uploads would starve every fetch.
   */
  allocSpan(minBytes: number, klass: ArenaClass): ChunkRef {
    const { largestBytes } = this.options;
    assert(minBytes > largestBytes, 'arena: a span has several slabs');
    const count = Math.ceil(minBytes / largestBytes);
    const keptSlabs = Math.ceil(this.options.slabs / 6);
    const first = count + keptSlabs <= this.grantableSlabs(klass) ? this.lists.assignSpan(klass, count) : -1;
    if (first < 0) return -1;
    this.spanSlabs[first] = count;
    this.slabsOf[klass] += count;
    this.usedBytesOf[klass] += count * largestBytes;
    this.liveChunks++;
    return this.counts.first(first * this.unitsPerSlab, this.self);
  }

  /** Adds `n` references for `holder`. Call this before passing the chunk to a descriptor, an operation or a write. */
  hold(ref: ChunkRef, holder: number, n = 1): void {
    this.counts.hold(ref, holder, n);
  }

  /** Releases `n` of `holder`'s references. Returns true if that freed the chunk. */
  release(ref: ChunkRef, holder: number, n = 1): boolean {
    const isFree = this.counts.release(ref, holder, n);
    if (isFree) this.free(ref & chunkRef.indexMask);
    return isFree;
  }

  /** Releases everything that a dead holder held. Its late descriptors must not be applied afterwards. */
  sweep(holder: number): void {
    for (let slab = 0; slab < this.options.slabs; slab++) {
      if (this.lists.isFree(slab)) continue;
      const units = 1 << (2 * this.lists.sizeOf(slab));
      const base = slab * this.unitsPerSlab;
      for (let index = base; index < base + this.unitsPerSlab; index += units) {
        if (this.counts.sweep(index, holder)) this.free(index);
      }
    }
  }

  /** Byte offset of the chunk in `bytes`. */
  offsetOf(ref: ChunkRef): number {
    assert(ref >= 0, 'arena: no chunk');
    return (ref & chunkRef.indexMask) * this.smallestBytes;
  }

  /** The size of the chunk, which may be more than was asked for. */
  sizeOf(ref: ChunkRef): number {
    assert(ref >= 0, 'arena: no chunk');
    return this.chunkBytesOf(Math.floor((ref & chunkRef.indexMask) / this.unitsPerSlab));
  }

  /** Bytes [from, to) of the chunk. */
  view(ref: ChunkRef, from: number, to: number): Uint8Array {
    this.counts.assertLive(ref);
    assert(from >= 0 && from <= to && to <= this.sizeOf(ref), 'arena: view outside its chunk');
    const offset = this.offsetOf(ref);
    return this.bytes.subarray(offset + from, offset + to);
  }

  /** The chunk's reference count over all holders. */
  countOf(ref: ChunkRef): number {
    return this.counts.totalOf(ref);
  }

  /** How many bytes the class could still get, in chunks of whatever size its slabs are split into. */
  availableBytes(klass: ArenaClass): number {
    const slabBytes = this.options.largestBytes;
    return (this.grantableSlabs(klass) + this.slabsOf[klass]) * slabBytes - this.usedBytesOf[klass];
  }

  stats(): ArenaStats {
    return {
      slabs: this.options.slabs,
      freeSlabs: this.lists.freeSlabs,
      liveChunks: this.liveChunks,
      heldCounts: this.counts.held,
      slabsByClass: [...this.slabsOf],
      usedBytesByClass: [...this.usedBytesOf],
    };
  }

  private chunkBytesOf(slab: number): number {
    return this.spanSlabs[slab] * this.options.largestBytes || this.smallestBytes << (2 * this.lists.sizeOf(slab));
  }

  private sizeClassOf(minBytes: number): number {
    let bytes = this.smallestBytes;
    let size = 0;
    while (bytes < minBytes) {
      bytes *= 4;
      size++;
    }
    return size < this.sizes ? size : -1;
  }

  /** Free slabs that are not reserved for other classes. */
  private grantableSlabs(klass: number): number {
    let kept = 0;
    for (let other = 0; other < classCount; other++) {
      if (other !== klass) kept += Math.max(0, (this.options.reservedSlabs[other] ?? 0) - this.slabsOf[other]);
    }
    return Math.max(0, this.lists.freeSlabs - kept);
  }

  private newSlab(klass: number, size: number): number {
    if (this.grantableSlabs(klass) === 0) return -1;
    const slab = this.lists.assign(klass, size);
    this.slabsOf[klass]++;
    Atomics.store(this.slabSizeShared, slab, size);
    return slab;
  }

  private free(index: number): void {
    const slab = Math.floor(index / this.unitsPerSlab);
    const klass = this.lists.classOf(slab);
    const bytes = this.chunkBytesOf(slab);
    this.usedBytesOf[klass] -= bytes;
    this.liveChunks--;
    if (this.options.poison === true) {
      const offset = index * this.smallestBytes;
      this.bytes.fill(0xdb, offset, offset + bytes);
    }
    if (this.spanSlabs[slab] > 0) {
      this.lists.giveSpan(slab, this.spanSlabs[slab]);
      this.slabsOf[klass] -= this.spanSlabs[slab];
      this.spanSlabs[slab] = 0;
    } else if (this.lists.give(slab, index)) {
      this.slabsOf[klass]--;
      Atomics.store(this.slabSizeShared, slab, slabUnused);
    }
  }
}

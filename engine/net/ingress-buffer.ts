import { copyBytes } from '../base/copy-bytes.ts';
import { limits } from '../base/limits.ts';
import { IngressBlock, type IngressMemory } from './ingress-memory.ts';

/**
 * A connection's received bytes that are not yet split into requests, and the memory for its next read.
 *
 * An idle connection reads into the thread's shared receive buffer, from which the bytes are copied to a chunk of
 * matching size. Once it fills that buffer, it reads into its own chunk. Each filled chunk allows a larger one, so no
 * allocation depends on a frame's declared size alone. An incomplete frame at the end of a chunk moves to the next chunk. A
 * frame that exceeds the largest chunk moves to a span of the arena. If it finds no free memory there, it moves to a heap
 * block that doubles as bytes arrive.
 *
 * After each read, `planReceive` decides where the next one goes, and `receiveBuffer` later allocates the chunk. Native
 * sockets call it only when data is available, so idle connections hold no memory. Node's streams call it right after
 * the previous read, so the memory stays held until more data arrives.
 */
export class IngressBuffer {
  private readonly memory: IngressMemory;
  /** The next read goes to `block`, or to one that is still to be allocated, and not to the shared buffer. */
  private receivesIntoBlock = false;
  /** The socket has been given `block` for its next read. */
  private isAwaited = false;
  private sharedBuffer: Uint8Array | undefined = undefined;
  private nextChunkBytes: number = limits.firstChunkBytes;
  private largestFrameBytes = 0;
  /** The number of frames consumed. */
  frameCount = 0;
  block: IngressBlock | undefined;
  /** Positions in `block.bytes` of the first byte not yet parsed, and after the last one received. */
  start = 0;
  end = 0;

  constructor(memory: IngressMemory) {
    this.memory = memory;
  }

  get available(): number {
    return this.end - this.start;
  }

  /** The size field of the frame at `start`; needs 4 available bytes. */
  frameSize(): number {
    const bytes = this.block!.bytes;
    const at = this.start;
    return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
  }

  /** Consumes the frame at `start`. */
  consume(frameBytes: number): void {
    this.start += frameBytes;
    this.frameCount += 1;
    if (frameBytes > this.largestFrameBytes) this.largestFrameBytes = frameBytes;
  }

  receiveBuffer(): Uint8Array {
    this.isAwaited = this.receivesIntoBlock && this.hasBlock();
    if (this.isAwaited) return this.block!.bytes.subarray(this.end, this.receiveEnd());
    const { bytes, receiveStart, landingBytes } = this.memory;
    return (this.sharedBuffer ??= bytes.subarray(receiveStart, receiveStart + landingBytes));
  }

  private hasBlock(): boolean {
    if (this.block !== undefined) return true;
    const next = IngressBlock.inArena(this.memory, this.nextChunkBytes);
    this.receivesIntoBlock = next !== undefined;
    if (next === undefined) return false;
    this.block = next;
    this.start = next.start;
    this.end = next.start;
    return true;
  }

  /** Releases the block allocated for a read that returned nothing. */
  idle(): void {
    this.isAwaited = false;
    this.rest();
  }

  /** Frees all memory if no bytes are left and none are about to arrive. */
  rest(): void {
    if (this.available === 0 && !this.isAwaited) this.releaseBlock();
  }

  /**
   * A read stops at the end of a large frame, since later bytes would have to be copied once the block is full. Until a
   * frame's size is known, it is assumed to equal the largest so far.
   */
  private receiveEnd(): number {
    const { end } = this.block!;
    const isUnknown = this.available < 4;
    // The start of the frame is copied if it turns out to need a span.
    if (isUnknown && this.hasEarnedSpan) return Math.min(end, this.end + this.memory.landingBytes);
    const frameBytes = isUnknown ? this.largestFrameBytes : this.frameSize() + 4;
    const frameEnd = this.start + frameBytes;
    return frameBytes >= limits.largeFrameBytes && frameEnd > this.end ? Math.min(end, frameEnd) : end;
  }

  received(length: number): void {
    this.isAwaited = false;
    if (this.receivesIntoBlock) {
      this.end += length;
      return;
    }
    const { memory } = this;
    const left = this.available;
    if (this.block === undefined || this.block.end - this.end < length || left === 0) this.moveTo(left + length, true);
    copyBytes(memory.bytes, memory.receiveStart, this.block!.bytes, this.end, length);
    memory.countCopied(length);
    this.end += length;
  }

  /**
   * Chooses the target of the next read, after a read of `length` bytes. `blocked` means that a complete frame cannot
   * start. Returns false if reading must pause (backpressure); it then resumes in the shared buffer.
   */
  planReceive(length: number, blocked: boolean): boolean {
    const { memory } = this;
    this.receivesIntoBlock = false;
    if (this.available === 0) {
      const size = this.block?.size ?? 0;
      this.receivesIntoBlock = length >= memory.landingBytes / 2;
      if (this.receivesIntoBlock && length * 2 >= size) this.growChunkSize(size * 4);
      this.releaseBlock();
      return true;
    }
    if (this.hasEarnedSpan) this.moveLargeFrame();
    const room = this.block!.end - this.end;
    if (room >= limits.smallestLandingBytes) {
      this.receivesIntoBlock = true;
      return true;
    }
    if (blocked) return false;
    // A slow stream keeps using the shared buffer, so its block grows only by the bytes received.
    if (length < memory.landingBytes / 2 && this.block!.size < limits.firstChunkBytes) return true;
    // A peer that sends small amounts keeps a small chunk. Its bytes move to a larger one only when they no longer fit.
    const little = memory.landingBytes / 4;
    if (length < little && this.available < little) return true;
    if (this.available + this.memory.landingBytes <= this.block!.size && length < memory.landingBytes) return true;
    this.growChunkSize(this.nextChunkBytes * 4);
    const { largestChunkBytes } = memory;
    const wanted = Math.max(Math.min(this.nextChunkBytes, largestChunkBytes), this.available * 2);
    // The frame stays in the arena if a chunk can hold it plus another read; otherwise it moves to the heap.
    const fits = this.available + limits.smallestLandingBytes <= largestChunkBytes;
    this.receivesIntoBlock = this.moveTo(fits ? Math.min(wanted, largestChunkBytes) : wanted, false);
    return this.receivesIntoBlock;
  }

  private get hasEarnedSpan(): boolean {
    return this.memory.allocateSpan !== undefined && this.largestFrameBytes > this.memory.largestChunkBytes;
  }

  /**
   * Moves a frame that exceeds the largest chunk before most of it has arrived. It may be only twice as large as one that
   * the peer has sent, or a declared size alone could take the whole budget. Without memory, the frame grows as usual.
   */
  private moveLargeFrame(): void {
    const frameBytes = this.available < 4 ? 0 : this.frameSize() + 4;
    const isEarned = frameBytes > this.memory.largestChunkBytes && frameBytes <= 2 * this.largestFrameBytes;
    if (isEarned && this.start + frameBytes > this.block!.end) this.moveTo(frameBytes, false);
  }

  /** Makes room for a full shared buffer before reading resumes after a memory pause. Returns false if it cannot. */
  makeRoom(): boolean {
    const { available, block, memory } = this;
    if (available === 0 || block!.end - this.end >= memory.landingBytes) return true;
    return this.moveTo(available + Math.max(available, memory.landingBytes), false);
  }

  /** A copy of the bytes that are not split into requests yet. */
  copyAvailable(): Uint8Array {
    const copy = new Uint8Array(this.available);
    if (this.block !== undefined) copy.set(this.block.bytes.subarray(this.start, this.end));
    return copy;
  }

  /** Fills a new buffer with bytes that were received elsewhere. */
  beginWith(bytes: Uint8Array): void {
    this.moveTo(bytes.length, true);
    this.block!.bytes.set(bytes, this.start);
    this.memory.countCopied(bytes.length);
    this.end += bytes.length;
  }

  release(): void {
    this.releaseBlock();
    this.receivesIntoBlock = false;
  }

  private releaseBlock(): void {
    this.block?.release();
    this.block = undefined;
    this.start = 0;
    this.end = 0;
  }

  /** A chunk was filled: the next may be larger, up to a size at which its frames are rarely copied. */
  private growChunkSize(bytes: number): void {
    const frames = this.largestFrameBytes >= limits.largeFrameBytes ? 1 : limits.framesPerChunk;
    const useful = Math.max(this.largestFrameBytes * frames, limits.firstChunkBytes);
    this.nextChunkBytes = Math.max(this.nextChunkBytes, Math.min(bytes, useful, limits.earnedChunkBytes));
  }

  private allocateBudgeted(minBytes: number, force: boolean): IngressBlock | undefined {
    const { memory, available } = this;
    if (force) {
      // Double the size, or a trickling peer would cause a full copy on every read.
      const doubled = Math.max(minBytes, available * 2);
      return IngressBlock.budgeted(memory, doubled, doubled, this.block, true);
    }
    const frameBytes = available >= 4 ? Math.max(this.frameSize() + 4, available) : minBytes;
    // Doubling stops at the frame's end, plus the room that a read needs.
    const bytes = Math.min(minBytes, Math.max(frameBytes, available + memory.landingBytes));
    return IngressBlock.budgeted(memory, bytes, Math.max(frameBytes, bytes), this.block, false);
  }

  /** Moves the remaining bytes to a block of at least `minBytes`. False: there is no memory for it. */
  private moveTo(minBytes: number, force: boolean): boolean {
    const { memory } = this;
    const next = IngressBlock.inArena(memory, minBytes) ?? this.allocateBudgeted(minBytes, force);
    if (next === undefined) return false;
    const left = this.available;
    const old = this.block;
    if (old !== undefined && left > 0) {
      copyBytes(old.bytes, this.start, next.bytes, next.start, left);
      memory.countCopied(left);
    }
    old?.release();
    this.block = next;
    this.start = next.start;
    this.end = next.start + left;
    return true;
  }
}

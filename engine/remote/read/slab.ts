import { assert } from '../../base/assert.ts';

const unitBytes = 64 * 1024;

/**
 * A lazily allocated buffer pool for reads. V8 runs a major GC for every few megabytes of new buffers, which costs more
 * than the reads themselves.
 */
export class Slab {
  private readonly isTaken: Uint8Array;
  private readonly bufferType: new (
    sizeBytes: number,
  ) => ArrayBufferLike;
  private memory: ArrayBufferLike | undefined;

  constructor(sizeBytes: number, kind: Slab['bufferType']) {
    this.bufferType = kind;
    this.isTaken = new Uint8Array(Math.ceil(sizeBytes / unitBytes));
  }

  /** The memory that an allocation of this length occupies. */
  static sizeFor(lengthBytes: number): number {
    return Math.ceil(lengthBytes / unitBytes) * unitBytes;
  }

  /** Allocates by first fit, without zeroing. Returns null if there is no room. */
  take(lengthBytes: number): Uint8Array | null {
    const count = Math.ceil(lengthBytes / unitBytes);
    for (let first = this.isTaken.indexOf(0); first >= 0 && first + count <= this.isTaken.length; ) {
      const taken = this.isTaken.subarray(first, first + count).lastIndexOf(1);
      if (taken < 0) {
        this.isTaken.fill(1, first, first + count);
        this.memory ??= new this.bufferType(this.isTaken.length * unitBytes);
        return new Uint8Array(this.memory, first * unitBytes, lengthBytes);
      }
      first = this.isTaken.indexOf(0, first + taken);
    }
    return null;
  }

  /** `piece` is what `take` returned. */
  free(piece: Uint8Array | null): void {
    if (piece === null) return;
    const first = piece.byteOffset / unitBytes;
    assert(piece.length === 0 || this.isTaken[first] === 1, 'tiered storage: a buffer was released twice');
    this.isTaken.fill(0, first, first + Math.ceil(piece.length / unitBytes));
  }
}

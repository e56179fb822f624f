import { limits } from '../base/limits.ts';
import type { MeshLink } from './mesh.ts';

/** A special chunk ref for bytes in the sending thread's oversize region. */
export const oversizeChunk = -2;

/** Shared memory that grows to the size of the largest batch that did not fit a chunk. Most threads never use it. */
export function allocateOversize(): SharedArrayBuffer {
  return new SharedArrayBuffer(0, { maxByteLength: limits.oversizeBytes });
}

/**
 * Transfers batches that fit in no chunk to another thread, one at a time. The receiver copies each batch out
 * immediately and acknowledges it. Such batches are rare, so two copies and a wait cost less than larger slabs in every
 * arena.
 */
export class OversizeRegion {
  private readonly buffer: SharedArrayBuffer;
  private reservedFor: MeshLink | undefined;

  constructor(buffer: SharedArrayBuffer) {
    this.buffer = buffer;
  }

  get isFree(): boolean {
    return this.reservedFor === undefined || this.reservedFor.isDead;
  }

  /** Copies bytes into the region, which must be free. The next descriptor notifies the receiver. */
  put(link: MeshLink, bytes: Uint8Array): void {
    this.reservedFor = link;
    if (this.buffer.byteLength < bytes.length) this.buffer.grow(bytes.length);
    new Uint8Array(this.buffer).set(bytes);
  }

  /** The thread has copied the batch out. */
  taken(link: MeshLink): void {
    if (this.reservedFor === link) this.reservedFor = undefined;
  }
}

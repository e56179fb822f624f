import { assert } from '../base/assert.ts';
import { chunkReturnWord, descriptorKind, descriptorWord, refsPerReturn } from './layout.ts';
import type { PeerSender } from './peer-sender.ts';

/**
 * References to one peer's chunks that this thread is returning. Control descriptors carry them in batches, and any
 * overflow waits for a later turn. A ref may be added once for each time that it was held. The peer does not signal
 * when the ring has room, and may be waiting for these chunks, so a thread with pending returns must not sleep.
 */
export class ChunkReturns {
  private readonly refs: Int32Array;
  private count = 0;

  /** `limit`: the maximum number of references that this thread can hold on the peer's chunks. */
  constructor(limit: number) {
    this.refs = new Int32Array(limit);
  }

  get pending(): number {
    return this.count;
  }

  add(ref: number): void {
    assert(this.count < this.refs.length, 'chunk returns: more counts than can be held');
    this.refs[this.count++] = ref;
  }

  /** Writes as many returns as fit, newest first, for the caller to publish. Returns false if some remain. */
  flush(sender: PeerSender): boolean {
    while (this.count > 0) {
      const position = sender.reserveControl();
      if (position < 0) return false;
      const n = Math.min(this.count, refsPerReturn);
      sender.words[position + descriptorWord.kind] = descriptorKind.chunkReturn;
      sender.words[position + chunkReturnWord.count] = n;
      for (let i = 0; i < n; i++) sender.words[position + chunkReturnWord.refs + i] = this.refs[--this.count];
    }
    return true;
  }

  /** The peer died: its chunks are gone with its arena. */
  clear(): void {
    this.count = 0;
  }
}

/** Implemented by the owner's arena. */
export interface CountOwner {
  release(ref: number, holder: number): void;
}

/** Releases, on the owner's thread, the references in the chunk return descriptor at `position`. */
export function applyChunkReturn(words: Int32Array, position: number, owner: CountOwner, holder: number): void {
  const n = words[position + chunkReturnWord.count];
  assert(n >= 0 && n <= refsPerReturn, 'chunk return: count out of range');
  for (let i = 0; i < n; i++) owner.release(words[position + chunkReturnWord.refs + i], holder);
}

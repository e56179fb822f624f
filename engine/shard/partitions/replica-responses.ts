import type { ThreadIndex } from '../../base/brands.ts';
import type { AllocateFrame } from '../../protocol/frame-assembler.ts';
import { type Arena, arenaClass } from '../../ring/arena.ts';

/** Smaller responses use their connection's own buffer. */
const minShareOfSlab = 1 / 64;

/**
 * Gives a shard's replica fetchers arena memory for their large responses. On the heap, each response whose write stalls
 * would need a new buffer, and a few of those make V8 run a major collection. A hung disk keeps its responses, so they
 * never take the last half of the arena.
 */
export function replicaResponses(arena: Arena, self: ThreadIndex, freed: () => void): AllocateFrame {
  const { slabs, largestBytes } = arena.description;
  return (sizeBytes) => {
    if (sizeBytes < largestBytes * minShareOfSlab) return undefined;
    if (arena.availableBytes(arenaClass.fetch) - sizeBytes < (slabs * largestBytes) / 2) return undefined;
    const isSpan = sizeBytes > largestBytes;
    const chunk = isSpan ? arena.allocSpan(sizeBytes, arenaClass.fetch) : arena.alloc(sizeBytes, arenaClass.fetch);
    if (chunk === -1) return undefined;
    const release = (): void => {
      arena.release(chunk, self);
      freed();
    };
    return { bytes: arena.view(chunk, 0, sizeBytes), release };
  };
}

import type { ThreadIndex } from '../base/brands.ts';
import { controlLinks } from '../threads/control-links.ts';
import type { Link, LinkMessage } from '../threads/link.ts';
import type { MemoryShortage } from '../threads/memory-shortage.ts';
import { Mesh } from '../threads/mesh.ts';
import { arenaOf, type ThreadMemory } from '../threads/thread-memory.ts';
import type { ShardEnvironment } from './shard-start.ts';

/** Creates a shard's arena, its end of the rings, and its links over them. */
export function shardMesh(
  memory: ThreadMemory,
  { codec, wakeUps, clock }: ShardEnvironment,
  shortage: MemoryShortage,
): { readonly mesh: Mesh; readonly links: ReadonlyMap<ThreadIndex, Link> } {
  const arena = arenaOf(memory, () => shortage.note());
  const onControl = (thread: number, message: unknown): void => links.get(thread)!.receive(message as LinkMessage);
  const mesh = new Mesh(memory.mesh, { arena, codec, onControl, wake: wakeUps?.wake });
  const links = controlLinks(mesh, clock);
  return { mesh, links };
}

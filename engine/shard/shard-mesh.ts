import type { MemoryShortage } from '../threads/memory-shortage.ts';
import { Mesh } from '../threads/mesh.ts';
import type { ControlMessage } from '../threads/messages.ts';
import { arenaOf, type ThreadMemory } from '../threads/thread-memory.ts';
import type { ShardEnvironment } from './shard-start.ts';

/** Creates a shard's arena and its end of the rings. */
export function shardMesh(
  memory: ThreadMemory,
  { codec, wakeUps }: ShardEnvironment,
  shortage: MemoryShortage,
  receive: (thread: number, message: ControlMessage) => void,
): Mesh {
  const arena = arenaOf(memory, () => shortage.note());
  const onControl = (thread: number, message: unknown): void => receive(thread, message as ControlMessage);
  return new Mesh(memory.mesh, { arena, codec, onControl, wake: wakeUps?.wake });
}

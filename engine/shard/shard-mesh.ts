import { Arena } from '../ring/arena.ts';
import type { MemoryShortage } from '../threads/memory-shortage.ts';
import { Mesh } from '../threads/mesh.ts';
import type { ControlMessage } from '../threads/messages.ts';
import type { ThreadMemory } from '../threads/thread-memory.ts';
import type { ShardEnvironment } from './shard-start.ts';

/** Makes a shard's arena and its end of the rings. */
export function shardMesh(
  memory: ThreadMemory,
  { codec, wakeUps }: ShardEnvironment,
  shortage: MemoryShortage,
  receive: (thread: number, message: ControlMessage) => void,
): Mesh {
  const arena = new Arena({
    ...memory.arenaLimits,
    holders: memory.threads,
    self: memory.mesh.self,
    buffer: memory.arena.buffer,
    ranOut: () => shortage.note(),
  });
  const onControl = (thread: number, message: unknown): void => receive(thread, message as ControlMessage);
  return new Mesh(memory.mesh, { arena, codec, onControl, wake: wakeUps?.wake });
}

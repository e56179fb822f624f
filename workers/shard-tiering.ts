import { ShardTier, type ShardTierParts } from '#engine/shard/remote/shard-tier.ts';
import type { ShardTask } from '#engine/shard/shard-task.ts';
import { threadLink } from './thread-links.ts';

/** Connects a shard to the remote thread. This module is loaded only if tiered storage is on. */
export function shardTiering(task: ShardTask): { tier: (parts: ShardTierParts) => ShardTier } & Disposable {
  const link = threadLink(task, 'remote', task.start.memory.mesh.self);
  return { tier: (parts) => new ShardTier(parts, link), [Symbol.dispose]: () => link[Symbol.dispose]() };
}

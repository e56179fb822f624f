import { kind } from '#engine/threads/kinds.ts';
import type { Mesh } from '#engine/threads/mesh.ts';
import { privateField } from '../../../support/worlds/private-field.ts';
import type { ShardGroup } from '../../../support/worlds/shard-group.ts';

const names = new Map<number, string>(Object.entries(kind).map(([name, value]) => [value, name]));

/** Returns a function that reports the descriptors that the shards have received since its last call, by kind. */
export function countMessages(group: ShardGroup): () => Record<string, number> {
  let counts: Record<string, number> = {};
  for (const shard of group.shards) {
    const mesh = privateField<Mesh>(shard, 'mesh');
    for (const [value, name] of names) {
      const handler = privateField<Parameters<Mesh['handle']>[1][]>(mesh, 'handlers')[value];
      if (handler === undefined) continue;
      mesh.handle(value, (link, words, position) => {
        counts[name] = (counts[name] ?? 0) + 1;
        handler(link, words, position);
      });
    }
  }
  return () => {
    const taken = counts;
    counts = {};
    return taken;
  };
}

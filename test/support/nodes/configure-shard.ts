import type { ConfigPair, ShardDelta } from '#engine/metadata/delta.ts';
import type { Shard } from '#engine/shard/shard.ts';

/** Returns an empty delta with the given overrides. */
export function shardDelta(more: Partial<ShardDelta>): ShardDelta {
  return {
    imageOffset: 1,
    imageEpoch: 1,
    full: false,
    cluster: null,
    brokerConfigs: null,
    lead: [],
    altered: [],
    follow: [],
    remove: [],
    removedTopics: [],
    hasNewTopics: false,
    topicConfigs: [],
    resourceConfigs: [],
    credentials: [],
    acls: null,
    quotas: null,
    ...more,
  };
}

/** Applies cluster-wide dynamic broker configs to a shard. */
export function configureShard(shard: Shard, cluster: readonly ConfigPair[]): void {
  shard.apply(shardDelta({ brokerConfigs: { cluster, broker: [] } }));
}

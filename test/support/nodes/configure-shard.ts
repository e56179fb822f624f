import type { ConfigPair, ShardDelta } from '../../../engine/metadata/delta.ts';
import type { Shard } from '../../../engine/shard/shard.ts';

/** A change that changes nothing, but for what is given. */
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

/** Tells a shard what is set for all brokers while they run. */
export function configureShard(shard: Shard, cluster: readonly ConfigPair[]): void {
  shard.apply(shardDelta({ brokerConfigs: { cluster, broker: [] } }));
}

/** The demand beyond saturation is unknown, and a change needs a restart, so this takes at least half of the shards. */
export function recommendedHomeShards(homeShards: number, maxShards: number): number {
  return Math.min(maxShards, Math.max(2 * homeShards, Math.ceil(maxShards / 2)));
}

/** The words of the log and of `millrace status`. */
export function pinnedLoadWarning(shard: number, recommendedShards: number): { what: string; advice: string } {
  return {
    what: `shard ${shard} has been saturated by groups, transactions or queues, which cannot move to another shard`,
    advice: `Set millrace.shards.min=${recommendedShards} and restart the broker, to spread them over more shards.`,
  };
}

/** Handoffs of partitions between shards. */
export const handoffLimits = {
  /** Slots that partitions are hashed to, rounded up to a multiple of the home shards. */
  slots: 65_536,
  /** The maximum number of slots in one handoff. */
  slotsAtOnce: 256,
  /** A slot that has not drained within this time is not handed off. */
  drainMs: 50,
  /** The drain timeout while requests await replication, which takes two round trips. */
  replicatedDrainMs: 500,
  /** How often a request that waits for a handoff, or a handoff that waits for requests, checks again. */
  retryMs: 1,
  /** A partition with more producers is not handed off, because copying their state would take too long. */
  producers: 10_000,
} as const;

/** Thresholds for adding and retiring shards. `ShardUsage` defines load and saturation. */
export const scalingLimits = {
  /** Requests queue if a shard sleeps for less than `windowIdleShare` of a window of this length. */
  windowMs: 20,
  windowIdleShare: 0.02,
  /** At this load, another thread is started in advance. */
  prestartLoad: 0.45,
  /** A shard is saturated at this saturation and this load. With less load, it is stalled, or hardly gets a core. */
  splitSaturation: 0.6,
  splitLoad: 0.3,
  /** A shard hands off part of its work when it has used this much CPU time and has been saturated throughout. */
  splitCpuMs: 750,
  /** An active shard below this load takes over that work instead of a new shard. */
  spareLoad: 0.2,
  /** When no shard can be added, a busy one gives half of the difference to a shard whose load is this much lower. */
  unevenLoad: 0.3,
  /**
   * A shard is retired after `mergeAfterMs` in which none was saturated, and the node's traffic, or the load of the two
   * shards that merge, was below this fraction of that which needed the shard.
   */
  mergeShare: 0.5,
  mergeAfterMs: 30_000,
  /** Slots that a retired shard has kept go to another shard if their combined load is below this. */
  mergeLoad: 0.5,
  /** The weight of each check in the average of the traffic. */
  trafficWeight: 0.25,
  /** The cooldown after a handoff, which lets the shard's load reflect the change. */
  settleMs: 750,
  /** The cooldown if nothing could be handed off. */
  backoffMs: 5000,
  /** How long traffic is sampled before a split. */
  sampleMs: 100,
  /** Pairs of connection and partition in one shard's sample. */
  sampledFlows: 20_000,
  /** A partition in a request costs as much CPU time as this many bytes. */
  requestBytes: 8192,
} as const;

/** When a shard is reported as saturated by work that cannot be handed off. */
export const pinnedLoadLimits = {
  /** That work is at least this fraction of the shard's sampled traffic, which understates the cost of coordinators. */
  share: 0.25,
  /** It has been so in every sample for this long, with at most `gapMs` between two of them. */
  afterMs: 10_000,
  gapMs: 20_000,
  /** How long `millrace status` shows it after the last such sample. */
  reportedMs: 3_600_000,
} as const;

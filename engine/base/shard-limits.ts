/** Handoffs of partitions between shards. */
export const handoffLimits = {
  /** Slots that partitions are hashed to, rounded up to a multiple of the home shards. */
  slots: 65_536,
  /** The maximum number of slots in one handoff. */
  slotsAtOnce: 256,
  /** A slot whose requests have not finished after this time stays where it is. */
  drainMs: 50,
  /** The same while requests wait for followers, which takes two round trips. */
  replicatedDrainMs: 500,
  /** How often a request that waits for a handoff, or a handoff that waits for requests, checks again. */
  retryMs: 1,
  /** A partition with more producers stays, because copying their state would take too long. */
  producers: 10_000,
} as const;

/** When shards are added and given back. A load is the share of one core that a shard's thread uses. */
export const scalingLimits = {
  /** From this load on, a further thread is started, so that it is ready when it is needed. */
  prestartLoad: 0.45,
  /** From this load on, a shard hands off a part of its work. */
  splitLoad: 0.75,
  /** Below this load, a shard that is in use takes that work, and no shard is added. */
  spareLoad: 0.2,
  /** When no shard can be added, a busy one gives half of the difference to a shard whose load is this much lower. */
  unevenLoad: 0.3,
  /** A shard is given back when its load and another's have been below this sum for `mergeAfterMs`. */
  mergeLoad: 0.5,
  mergeAfterMs: 30_000,
  /** A shard is left alone for this long after a handoff, so that its load shows the result. */
  settleMs: 750,
  /** The same if nothing could be handed off. */
  backoffMs: 5000,
  /** How long traffic is sampled before a split. */
  sampleMs: 100,
  /** Pairs of connection and partition in one shard's sample. */
  sampledFlows: 20_000,
  /** A partition in a request costs as much CPU time as this many bytes. */
  requestBytes: 8192,
} as const;

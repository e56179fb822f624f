/** Limits for connections that move between shards. */
export const connectionMoveLimits = {
  /** Received bytes that move with a connection. With more, its requests continue on the old shard until they fit. */
  carriedBytes: 1024 * 1024,
  /** How long new requests are paused, so that a connection's in-flight requests can complete. */
  drainMs: 500,
  /** If draining times out, the connection is served for this long before the next attempt. */
  retryMs: 2000,
  /** A move that was not possible within this time is dropped. Clients wait five minutes for a rebalance by default. */
  pendingMs: 600_000,
  /** After an explicit move, the connection is not moved by fetch affinity for this long. */
  staysMs: 60_000,
  /** Moves that begin in one turn of the event loop, so that a command for all connections does not block the thread. */
  atOnce: 64,
} as const;

/** When a connection moves to the shard of its coordinator. The unit is one call to that coordinator. */
export const coordinatorAffinityLimits = {
  /** The score for the first move, which costs about as much as this many calls to another shard. */
  firstThreshold: 16,
  /** Each move multiplies the score that the next one needs. */
  thresholdFactor: 8,
  /**
   * A call to a third shard lowers the score by this much. More than two thirds of the calls must therefore go to one
   * shard, or a client with groups on two shards would move back and forth between them.
   */
  otherCallWeight: 2,
  /**
   * A request that calls no coordinator lowers the score by this much. Otherwise a connection that mostly fetches would
   * be moved because of its occasional heartbeats, which saves next to nothing.
   */
  otherRequestWeight: 0.5,
  /** A Produce request also subtracts one for this many of its bytes. */
  bytesPerCall: 64 * 1024,
} as const;

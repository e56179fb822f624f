/** Limits for connections that move between shards. */
export const connectionMoveLimits = {
  /** Received bytes that move with a connection. With more, its requests continue on the old shard until they fit. */
  carriedBytes: 1024 * 1024,
  /** How long no request of a connection starts, so that those under way can end. */
  drainMs: 500,
  /** If they did not end, the connection is served for this time before it is drained again. */
  retryMs: 2000,
  /** A move that was not possible within this time is dropped. Clients wait five minutes for a rebalance by default. */
  pendingMs: 600_000,
  /** After a move on command, the connection does not follow what it fetches for this time. */
  staysMs: 60_000,
  /** Moves that begin in one turn of the event loop, so that a command for all connections does not block the thread. */
  atOnce: 64,
} as const;

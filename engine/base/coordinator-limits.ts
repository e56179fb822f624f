/** Limits of the group and transaction coordinators. The others are in limits.ts. */

const kib = 1024;
const mib = 1024 * kib;

/** Groups (engine/groups) and their storage (engine/shard/groups). */
export const groupLimits = {
  /** How long a group's first generation waits for pending members, which have a member ID but have not joined yet. */
  awaitPendingMs: 100,
  /** The minimum delay before rechecking a rebalance that no member has joined, regardless of the members' timeouts. */
  minRebalanceMs: 1000,
  /**
   * A new member cannot heartbeat while it waits for its first generation. After this timeout it must rejoin, so that
   * the group does not wait forever for members that have disconnected.
   */
  newMemberTimeoutMs: 300_000,
  /** Pending member IDs per group. Further clients are rejected because the group is full. */
  pendingJoins: 10_000,
  /** The size of one member's protocols and their metadata. This is enough for a consumer with 100,000 partitions. */
  memberBytes: 8 * mib,
  /** The total for all group members in one partition, including IDs and assignments. One record holds far less. */
  memberBytesPerPartition: 64 * mib,
  /** Groups per partition. For further groups, the coordinator is unavailable until some are deleted. */
  groupsPerPartition: 100_000,
  /**
   * Decisions per group that may queue behind pending writes. Further ones are rejected. A heartbeat takes little
   * memory.
   */
  waitingDecisions: 20_000,
  /** No more of a group's decisions are added to a batch with this many records. */
  recordsPerBatch: 500,
  /** Larger assignments (partitions plus subscriptions of members) are computed by a background thread. */
  assignedAtOnce: 20_000,
  /** The retry delay after a member's removal could not be written. */
  fenceRetryMs: 1000,
  /** Tombstones in one batch: far below max.message.bytes, so that every group can be deleted, whatever its size. */
  tombstoneBytesPerBatch: 128 * kib,
  /**
   * Groups per call. A larger request is split into sequential calls, because each response must fit in one message.
   */
  groupsPerCall: 100,
  /** How many offsets and groups one expiration pass checks, and the pause between passes. */
  offsetsPerExpiry: 10_000,
  expiryPauseMs: 5,
  /**
   * The memory per partition for offsets that stay beyond the default retention (engine/groups/kept-offsets.ts), and
   * the estimates for a group, each of its topics and each offset, without their strings.
   */
  keptBytesPerPartition: 2 * mib,
  keptGroupBytes: 2 * kib,
  keptTopicBytes: 300,
  keptOffsetBytes: 200,
  /** The shortest time between two evaluations of a group's regular expressions, as in Apache Kafka. */
  minPatternRefreshMs: 10_000,
  /** Rebalance history (engine/groups/rebalances.ts): entries per group, and memory per partition. */
  rebalancesPerGroup: 50,
  rebalanceBytesPerPartition: 4 * mib,
  /** How many members a history entry lists for each kind of membership change. The rest are only counted. */
  namesPerRebalance: 20,
  rebalanceNameLength: 200,
  rebalanceReasonLength: 500,
} as const;

/** Transactional ids and their transactions (engine/transactions). */
export const transactionLimits = {
  /** Transactional IDs per partition. For further IDs, the coordinator is unavailable until some expire. */
  idsPerPartition: 1_000_000,
  /**
   * How long a request waits for the previous transaction to complete before it gets a retriable error. A client's own
   * backoff would take longer.
   */
  longestWaitMs: 1000,
  /** Requests that wait for one transactional id. */
  waitingPerId: 100,
  /** The lifetime and size of a shard's cache of partitions that were verified as part of a transaction. */
  admittedMs: 1000,
  admissions: 10_000,
  /** The interval for rechecking waiting requests, and the backoff before markers are resent. */
  lookAgainMs: 50,
  /** How many transactional IDs one expiration pass checks, and the pause between passes. */
  idsPerExpiry: 10_000,
  expiryPauseMs: 5,
  /** How often a leader checks for hanging transactions, which no coordinator knows. */
  hangingCheckIntervalMs: 30_000,
  /** The grace period for a hanging transaction, in addition to `transaction.max.timeout.ms`. */
  hangingMarginMs: 60_000,
  /** How many transactions are checked with the coordinators at a time. */
  hangingAtOnce: 100,
} as const;

/** Partitions of internal topics that keep state (engine/shard/topic-machines). */
export const topicMachineLimits = {
  /** The lateness that indicates a stalled shard. Deadlines are then extended by the stall plus this margin. */
  heldUpMs: 1000,
  /** The retry delay after a partition failed to load. Calls are rejected in the meantime. */
  loadRetryMs: 10_000,
  /** How often a load is retried while the elected replica does not lead yet. */
  leaderRetryMs: 200,
  /** How long loading a partition may block its shard at a time. */
  loadSliceMs: 5,
  /** The read size for loading, regardless of `offsets.load.buffer.size`. Larger batches are read individually. */
  loadBytes: mib,
  /** Records above the high watermark that may be buffered until they commit. Beyond this, loading pauses. */
  uncommittedRecords: 50_000,
  /** How many partitions a shard loads concurrently while no call is waiting for them. */
  loadsAtOnce: 2,
} as const;

/** Limits of the group and transaction coordinators. The others are in limits.ts. */

const kib = 1024;
const mib = 1024 * kib;

/** Groups (engine/groups) and their storage (engine/shard/groups). */
export const groupLimits = {
  /** How long the first generation of a group waits for members that were given an id and have not joined with it. */
  awaitPendingMs: 100,
  /** The shortest wait before a rebalance that no member joined is checked again, whatever its members' time-outs. */
  minRebalanceMs: 1000,
  /**
   * A member that waits for its first generation cannot send heartbeats. After this time it is told to join again, so
   * that the group does not wait for ever for members that went away meanwhile.
   */
  newMemberTimeoutMs: 300_000,
  /** Ids that were given out in a group without a join yet; further clients are told that the group is full. */
  pendingJoins: 10_000,
  /** Protocols of one member with all their metadata. A consumer with a hundred thousand partitions has less. */
  memberBytes: 8 * mib,
  /** The same for all members in one partition's groups, with ids and assignments. One record holds far less. */
  memberBytesPerPartition: 64 * mib,
  /** Groups of one partition. A client that needs a further one finds no coordinator until others are deleted. */
  groupsPerPartition: 100_000,
  /**
   * Decisions of one group that wait until records before them are written; further ones are refused. A heartbeat takes
   * little memory.
   */
  waitingDecisions: 20_000,
  /** A batch with this many records gets no further decisions of its group. */
  recordsPerBatch: 500,
  /** Larger assignments (partitions plus subscriptions of members) are computed by a background thread. */
  assignedAtOnce: 20_000,
  /** If the removal of a member could not be recorded, it is tried again after this time. */
  fenceRetryMs: 1000,
  /** Tombstones in one batch: far below max.message.bytes, so that every group can be deleted, whatever its size. */
  tombstoneBytesPerBatch: 128 * kib,
  /** Groups in one call; a longer request makes several calls in turn, because a response must fit one message. */
  groupsPerCall: 100,
  /** Offsets, and groups, that one search for expired ones checks, and the pause before the next. */
  offsetsPerExpiry: 10_000,
  expiryPauseMs: 5,
  /** The shortest time between two evaluations of a group's regular expressions, as in Apache Kafka. */
  minPatternRefreshMs: 10_000,
  /**
   * Remembered rebalances (engine/groups/rebalances.ts): their number for a group, and their memory for a partition.
   */
  rebalancesPerGroup: 50,
  rebalanceBytesPerPartition: 4 * mib,
  /** Members that a remembered rebalance names for each way in which they came or went. Others are only counted. */
  namesPerRebalance: 20,
  rebalanceNameLength: 200,
  rebalanceReasonLength: 500,
} as const;

/** Transactional ids and their transactions (engine/transactions). */
export const transactionLimits = {
  /** Ids of one partition of the transaction topic. A client with a further one finds no coordinator until some expire. */
  idsPerPartition: 1_000_000,
  /**
   * How long a request waits for the previous transaction to complete before it is told to retry. Clients would back
   * off for longer.
   */
  longestWaitMs: 1000,
  /** Requests that wait for one transactional id. */
  waitingPerId: 100,
  /** How long, and for how many partitions, a shard remembers that they are part of a transaction. */
  admittedMs: 1000,
  admissions: 10_000,
  /** How often requests that wait are looked through, and the pause before markers are sent again. */
  lookAgainMs: 50,
  /** Ids that one search for expired ones checks, and the pause before the next. */
  idsPerExpiry: 10_000,
  expiryPauseMs: 5,
  /** How often a leader checks for hanging transactions, which no coordinator knows. */
  hangingCheckIntervalMs: 30_000,
  /** Such a transaction is left alone for this much longer than `transaction.max.timeout.ms`. */
  hangingMarginMs: 60_000,
  /** How many transactions are checked with the coordinators at a time. */
  hangingAtOnce: 100,
} as const;

/** Partitions of internal topics that keep state (engine/shard/topic-machines). */
export const topicMachineLimits = {
  /** A shard that wakes this much too late for a deadline did not run: that time, and as much again, is added to all deadlines. */
  heldUpMs: 1000,
  /** A partition that could not be read is tried again after this time; calls before that are refused. */
  loadRetryMs: 10_000,
  /** How long reading a partition may hold up its shard at a time. */
  loadSliceMs: 5,
  /** One read of a partition, whatever `offsets.load.buffer.size` says; larger batches are read alone. */
  loadBytes: mib,
  /** Records beyond the high watermark that are kept until they are committed; with more, reading waits for it. */
  uncommittedRecords: 50_000,
  /** Partitions that a shard reads at a time when no call waits for them. */
  loadsAtOnce: 2,
} as const;

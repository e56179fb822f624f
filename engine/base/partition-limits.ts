/** Limits for partition maintenance: compaction, log directory moves and deletions. The others are in limits.ts. */

const mib = 1 << 20;

/** Cleaning of compacted logs (engine/log/compaction). */
export const cleanerLimits = {
  /** The offset map of one cleaning, whatever `log.cleaner.dedupe.buffer.size` says: the largest size of one buffer. */
  mapBytes: 2047 * mib,
  /** The largest stored batch, because a batch is held whole; a partition with a larger one is not cleaned. */
  batchBytes: 256 * mib,
  /** Bytes are collected up to this size before they are written. */
  writeBytes: mib,
  /** Cleanings on the node at a time, whatever `log.cleaner.threads` says. */
  maxThreads: 32,
  /** After cleaning for this long, a shard pauses for a tick, in which another shard can take the cleaner threads. */
  streakMs: 15_000,
  pauseMs: 1000,
  /** Logs of one directory that are opened at a time to find how dirty they are. */
  looksAtOnce: 2,
  /** Descriptors of one cleaning: the segment that is read, and the new one with its indexes. */
  descriptors: 8,
} as const;

/** Moves of logs between directories (engine/replica/log-moves). */
export const moveLimits = {
  /** One read from the log that is copied, whatever `replica.fetch.max.bytes` says; larger batches are copied alone. */
  copyBytes: mib,
  /** How long requests may wait until nothing is under way on the partition, so that its logs can be switched. */
  holdMs: 1000,
  /** The wait after a log could not be read, before the next try. */
  retryMs: 10_000,
  /** The longest single wait for the throttle, because its limit may be raised. */
  throttleWaitMs: 500,
  /** Remembered directories for partitions that do not exist yet; the oldest are forgotten. */
  preferredDirectories: 10_000,
} as const;

/** Numbers of producers in one partition (docs/decisions/0060). */
export const producerLimits = {
  /** The node's budget evicts nothing from a partition with fewer. */
  alwaysKept: 100,
  /** A partition with fewer admits new producers even if the node's budget is exhausted. */
  alwaysAdmitted: 1000,
  /**
   * Beyond this number the oldest are evicted even if they may still retry, as when recovery sees hours of producers at
   * once. A snapshot of that many fits `logLimits.snapshotFileBytes`.
   */
  max: 1_000_000,
} as const;

/** New producers whose first batch was refused (engine/replica/refused-producers). */
export const refusedProducerLimits = {
  /** Beyond this limit the producer that was refused longest ago is forgotten. */
  perPartition: 1000,
  /** Much longer than clients wait before they send a batch again. */
  rememberedMs: 60_000,
} as const;

/** DeleteRecords that wait for followers (engine/replica/waiting-deletions). */
export const deletionLimits = {
  waitingPerPartition: 1000,
  /**
   * The time between two checks of what is not reported: whether brokers are alive, and how far future logs have
   * advanced.
   */
  checkIntervalMs: 200,
} as const;

/** Partitions without traffic (engine/shard/partitions). */
export const maintenanceLimits = {
  /** If a shard has more objects than this, a partition is idle after `crowdedIdleMs` at the latest. */
  livePartitions: 4096,
  /** Longer than producers' delivery.timeout.ms, so that a retried batch is recognized as a duplicate. */
  crowdedIdleMs: 130_000,
  /** With more open partitions than this, their recovery points are published less often, down to every `routineTicks`. */
  routineChecksPerTick: 200,
  routineTicks: 20,
  idleCheckMs: 5_000,
  /** Partitions that one check closes at a time: each costs a flush. */
  closesPerCheck: 1024,
  /** The same for partitions that were opened only to compare replicas, and have nothing to flush. */
  lightClosesPerCheck: 32_768,
  /** Logs of one directory that retention works on at a time. Each may have to be opened, or wait for a flush. */
  visitsAtOnce: 8,
  /** Names of deleted topics that are remembered until the checkpoint files are written without them. */
  removedTopics: 1000,
} as const;

/** Idle partitions with other replicas (engine/replica/sleep). */
export const sleepLimits = {
  /** A fetcher whose partitions all sleep sends a request this often, well within `connections.max.idle.ms`. */
  keepAliveMs: 10_000,
  /** Replicas of a shard that are compared with their leaders at a time, although no client needs them. */
  openedAtOnce: 1024,
  /**
   * How many of them may wait for their leader's first response, and for how long. The leader opens its logs for that
   * response, and the partitions that clients need queue behind these.
   */
  backgroundOpens: 128,
  firstResponseMs: 1000,
  /** How often these replicas are checked for having caught up, while others wait for their turn. */
  turnCheckMs: 25,
  /** How often all open partitions are checked for sleep within the idle time. */
  checksPerIdleTime: 20,
  /** A replica that still lags after this time no longer keeps the next one waiting. */
  turnMs: 10_000,
  /** Replicas of a shard without a log that join the ISR at a time, as follower and as leader; and in one request. */
  joinsAtOnce: 8192,
  joinsPerRequest: 1024,
  /** How long rows are gathered before their turns begin. */
  gatherMs: 2,
  /** Wake list entries of one shard in one response. */
  wakeUpsPerPage: 1024,
  /** A shard's wake list is compacted when it is this much longer than twice its live entries. */
  outdatedWakeUps: 4096,
  /** How long a request waits for calls, whatever `replica.fetch.wait.max.ms` says. */
  minListenMs: 100,
  maxListenMs: 30_000,
  /** The wait while the leader calls no partition, unless a third of `replica.lag.time.max.ms` is less. */
  idleListenMs: 10_000,
  /** The largest value of `millrace.shards.max`. */
  leaderShards: 1024,
  /** A leader stays open this long after a follower's fetch: longer than the pauses of one that never sleeps. */
  lingerMs: 3000,
} as const;

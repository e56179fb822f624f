/** Limits for partition maintenance: compaction, log directory moves and deletions. The others are in limits.ts. */

const mib = 1 << 20;

/** Cleaning of compacted logs (engine/log/compaction). */
export const cleanerLimits = {
  /** The maximum buffer size, which caps the offset map regardless of `log.cleaner.dedupe.buffer.size`. */
  mapBytes: 2047 * mib,
  /** How many dirty offsets have a bit that marks them as superseded, which takes 16 MiB. Further keys are looked up. */
  supersededOffsets: 128 * mib,
  /** The cleaner holds a whole batch in memory, so it skips partitions with a larger stored batch. */
  batchBytes: 256 * mib,
  /** Bytes are collected up to this size before they are written. */
  writeBytes: mib,
  /** Concurrent compactions per node, regardless of `log.cleaner.threads`. */
  maxThreads: 32,
  /** An idle cleaner thread ends after this time. A new one must compile its code, which costs as much as cleaning 50 MB. */
  threadIdleMs: 900_000,
  /** A cleaner thread frees its buffers after a job if they exceed this size, instead of keeping them while it is idle. */
  idleBufferBytes: 32 * mib,
  /** After cleaning for this long, a shard pauses for a tick, in which another shard can take the cleaner threads. */
  streakMs: 15_000,
  pauseMs: 1000,
  /** How many logs per directory are opened concurrently to compute their dirty ratio. */
  looksAtOnce: 2,
  /** File descriptors per compaction: the source segment, and the new segment with its indexes. */
  descriptors: 8,
} as const;

/** Moves of logs between directories (engine/replica/moving/log-moves). */
export const moveLimits = {
  /** The read size for copying, regardless of `replica.fetch.max.bytes`. Larger batches are copied individually. */
  copyBytes: mib,
  /** How long requests may be paused while the partition drains, so that its logs can be swapped. */
  holdMs: 1000,
  /** The retry delay after a failed read. */
  retryMs: 10_000,
  /** The longest single wait for the throttle, because its limit may be raised. */
  throttleWaitMs: 500,
  /** Remembered directories for partitions that do not exist yet; the oldest are forgotten. */
  preferredDirectories: 10_000,
} as const;

/** Limits on the number of producers per partition (docs/decisions/0060). */
export const producerLimits = {
  /** The node's budget never evicts from a partition with fewer producers than this. */
  alwaysKept: 100,
  /** A partition with fewer producers than this admits new ones even if the node's budget is exhausted. */
  alwaysAdmitted: 1000,
  /**
   * Beyond this number the oldest are evicted even if they may still retry, as when recovery sees hours of producers at
   * once. A snapshot of that many fits `logLimits.snapshotFileBytes`.
   */
  max: 1_000_000,
} as const;

/** New producers whose first batch was refused (engine/replica/appending/rejected-producers). */
export const refusedProducerLimits = {
  /** Beyond this limit the producer that was refused longest ago is forgotten. */
  perPartition: 1000,
  /** Much longer than clients wait before they send a batch again. */
  rememberedMs: 60_000,
  /** This long after a restarted shard begins to serve, clients know which batches were lost with its predecessor. */
  afterRestartMs: 5000,
} as const;

/** DeleteRecords that wait for followers (engine/replica/leading/waiting-deletions). */
export const deletionLimits = {
  waitingPerPartition: 1000,
  /** The polling interval for broker liveness and the progress of future logs, which have no notifications. */
  checkIntervalMs: 200,
} as const;

/** Partitions without traffic (engine/shard/partitions). */
export const maintenanceLimits = {
  /** The bounds of `openPartitionBudget`. The upper one fits easily into a shard's heap. */
  minOpenPartitions: 4096,
  maxOpenPartitions: 65_536,
  /** The budget allows one open partition, which takes 15 to 80 KB, for this much of the node's memory. */
  memoryBytesPerOpenPartition: 256 * 1024,
  /**
   * The cap on the idle timeout of a shard that exceeds its budget. It is longer than producers' delivery.timeout.ms, so
   * that a retried batch is recognized as a duplicate.
   */
  crowdedIdleMs: 130_000,
  /** With more open partitions than this, their recovery points are published less often, down to every `routineTicks`. */
  routineChecksPerTick: 200,
  routineTicks: 20,
  idleCheckMs: 5_000,
  /** Rows that a search for logs covers before it may yield. */
  rowsPerStep: 32,
  /** Partitions that one check closes at a time: each costs a flush. */
  closesPerCheck: 1024,
  /** The limit for partitions that were opened only to compare replicas, and have nothing to flush. */
  lightClosesPerCheck: 32_768,
  /** Logs of one directory that retention works on at a time. Each may have to be opened, or wait for a flush. */
  visitsAtOnce: 8,
  /** Names of deleted topics that are remembered until the checkpoint files are written without them. */
  removedTopics: 1000,
} as const;

/**
 * How many partitions a shard keeps open for the whole idle timeout. Closing and reopening a log costs several flushes,
 * so a shard closes logs early only to save memory.
 */
export function openPartitionBudget(memoryBytes: number, shards: number): number {
  const { minOpenPartitions, maxOpenPartitions, memoryBytesPerOpenPartition } = maintenanceLimits;
  const affordable = Math.floor(memoryBytes / memoryBytesPerOpenPartition / shards);
  return Math.min(Math.max(affordable, minOpenPartitions), maxOpenPartitions);
}

/** Idle partitions with other replicas (engine/replica/sleeping). */
export const sleepLimits = {
  /** A fetcher whose partitions all sleep sends a request this often, well within `connections.max.idle.ms`. */
  keepAliveMs: 10_000,
  /** How many replicas that no client needs a shard may compare with their leaders at a time. */
  openedAtOnce: 1024,
  /**
   * How many of those replicas may await their leader's first response, and for how long. The leader opens its logs to
   * respond, which delays the partitions that clients need.
   */
  backgroundOpens: 128,
  firstResponseMs: 1000,
  /** How often those replicas are checked for having caught up while others are queued. */
  turnCheckMs: 25,
  /** How often all open partitions are checked for sleep within the idle time. */
  checksPerIdleTime: 20,
  /** A replica that still lags after this time stops blocking the queue. */
  turnMs: 10_000,
  /**
   * How many replicas without a log may join the ISR at a time: per shard (as follower and as leader), and per request.
   */
  joinsAtOnce: 4096,
  joinsPerRequest: 1024,
  /** How long rows are batched before they are processed. */
  gatherMs: 2,
  /** Wake list entries of one shard in one response. */
  wakeUpsPerPage: 1024,
  /** A shard's wake list is compacted when it is this much longer than twice its live entries. */
  outdatedWakeUps: 4096,
  /** Bounds on how long a request waits for wake-ups, regardless of `replica.fetch.wait.max.ms`. */
  minListenMs: 100,
  maxListenMs: 30_000,
  /** The usual wait, capped at a third of `replica.lag.time.max.ms`. */
  listenMs: 10_000,
  /** The largest value of `millrace.shards.max`. */
  leaderShards: 1024,
  /**
   * A leader stays open this long after a follower's fetch. This exceeds the fetch interval of a follower that never
   * sleeps.
   */
  lingerMs: 3000,
} as const;

/** Summaries of closed logs (engine/replica/storage/shard-summaries). */
export const summaryLimits = {
  /** A file handle has one write in flight, which may take a turn. So each shard has this many of a summary file. */
  writersPerDirectory: 16,
  /** How many logs of a directory a shard compares with their files at a time. */
  checksAtOnce: 256,
  /** How long summaries gather for a request. */
  gatherMs: 20,
  /** The leaders that wait for the summaries of other replicas are opened once no new one has come for this long. */
  peersMs: 15_000,
} as const;

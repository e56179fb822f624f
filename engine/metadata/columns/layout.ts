/**
 * The shared metadata columns, in one place. Word positions within a row; word 0 is the row's sequence. A row is one
 * cache line, so rows written by different threads don't share one.
 */
export const rowWords = 16;

/** Topic rows, written by the coordinator. */
export const topicColumn = {
  /** Four words, big-endian halves of the 16 bytes. */
  id: 1,
  name: 5,
  nameHash: 6,
  partitionCount: 7,
  /** First of contiguous partition rows, or the complement of the ref of a list of runs. */
  partitionRows: 8,
  config: 9,
  flags: 10,
  /** Incremented whenever the row is reused for another topic. */
  generation: 11,
  /** Next row of the same chain, plus one. */
  nextByName: 12,
  nextById: 13,
} as const;

export const topicFlag = { live: 1, internal: 2 } as const;

/** Partition rows, written by the coordinator. Lists are refs into shared bytes. */
export const partitionColumn = {
  live: 1,
  topicRow: 2,
  partition: 3,
  topicGeneration: 4,
  leader: 5,
  leaderEpoch: 6,
  partitionEpoch: 7,
  leaderRecoveryState: 8,
  replicas: 9,
  isr: 10,
  elr: 11,
  lastKnownElr: 12,
  removingReplicas: 13,
  addingReplicas: 14,
  /** 16 bytes per replica, in the order of `replicas`. */
  directories: 15,
} as const;

/** A runtime row has a second cache line for log directory moves and for the offsets that consumers list. */
export const runtimeRowWords = 32;

/** Runtime rows, which have the same indexes as the partition rows. The shard that owns the partition writes them. */
export const runtimeColumn = {
  /**
   * The bitwise complement of the log directory's index. 0, the initial value, means that the partition has no log yet.
   */
  logDirectory: 1,
  logStartOffset: 2,
  logEndOffset: 4,
  highWatermark: 6,
  recoveryPoint: 8,
  sizeBytes: 10,
  /** Wall clock milliseconds at which retention is next checked; 0 = not set. */
  nextRetentionMs: 12,
  /** The offset below which the log has been compacted; 0 if it never was. */
  cleanedOffset: 14,
  /** Complement of the index of the log directory that has a future log, or 0. */
  futureDirectory: 16,
  /** The number of segments when the log was last closed. */
  closedSegmentCount: 17,
  futureEndOffset: 18,
  futureSizeBytes: 20,
  futureRecoveryPoint: 22,
  /** The high watermark, as far as a durable log has flushed it. The checkpoint has this one. */
  keptHighWatermark: 24,
  /** This column and the next two belong to `ListedOffsets`. */
  lastStableOffset: 26,
  /** The bitwise complement of the leader epoch in which the row was last listed; 0 if it never was. */
  listedEpoch: 28,
  /** The leader epoch of the record at the log start offset. */
  logStartEpoch: 29,
  /** See `runtimeFlag`. */
  flags: 30,
  /** In every 32nd row, one bit for each of the 32 rows from there that has ever had a log or a future log. */
  logBitmap: 31,
} as const;

/** The masks of a runtime row's flags. */
export const runtimeFlag = {
  /** An `EndDoubt`, until the log has been compared with the other replicas. */
  endDoubt: 3,
  /** The future log has caught up, so its directory must be reported to the controller (KIP-858). */
  isPromoting: 4,
  /** The log could not be opened. The controller is told that the replica is lost, so that another one leads. */
  isUnusable: 8,
} as const;

/** An expansion row has no sequence, because only the shard that owns the partition reads it. */
export const expansionRowWords = 4;

/** Rows of `SentExpansions`. The first two columns hold bitwise complements, so that their initial 0 means none. */
export const expansionColumn = { partitionEpoch: 0, follower: 1, brokerEpoch: 2 } as const;

/** Rows of the `SummaryTable`, which have no sequence either. */
export const summaryColumn = {
  flags: 0,
  /** 0, which is the file's header, means that the row has no slot. */
  slot: 1,
  activeBaseOffset: 2,
  oldestMs: 4,
  closedMs: 6,
  slotDirectory: 8,
  lastEpoch: 9,
  lastChecksum: 10,
  uncleanEpoch: 11,
  unverifiedEpoch: 12,
  activeBytes: 13,
  oldestBytes: 14,
} as const;

/** Words of the head buffer: counts of rows ever used, then the heads of both kinds of chain. */
export const headWord = { topicRows: 0, partitionRows: 32, chains: 64 } as const;

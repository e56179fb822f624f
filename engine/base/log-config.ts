/** Whether records are on disk before they are committed. `flush.messages=1` implies that even with write caching. */
export function isDurable(config: LogConfig): boolean {
  return !config.writeCaching || flushesEveryAppend(config);
}

/** With `flush.messages=1`, every replica flushes each append before it acknowledges it, whatever the producer's acks. */
export function flushesEveryAppend({ flushMessages }: LogConfig): boolean {
  return flushMessages <= 1;
}

/**
 * A topic's configuration as its logs use it. Times in milliseconds, sizes in bytes. Infinity means never; for the two
 * retention limits -1 means none.
 */
export interface LogConfig {
  /** segment.bytes; internal.segment.bytes if that is set. */
  readonly segmentBytes: number;
  /** segment.ms */
  readonly segmentMs: number;
  /** segment.jitter.ms */
  readonly segmentJitterMs: number;
  /** segment.index.bytes */
  readonly segmentIndexBytes: number;
  /** index.interval.bytes */
  readonly indexIntervalBytes: number;
  /** retention.ms; -1 means unlimited. */
  readonly retentionMs: number;
  /** retention.bytes; -1 means unlimited. */
  readonly retentionBytes: number;
  /** file.delete.delay.ms */
  readonly fileDeleteDelayMs: number;
  /** millrace.write.caching */
  readonly writeCaching: boolean;
  /** flush.messages */
  readonly flushMessages: number;
  /** flush.ms */
  readonly flushMs: number;
  /** cleanup.policy includes `delete`. */
  readonly cleanupDelete: boolean;
  /** cleanup.policy includes `compact`. */
  readonly cleanupCompact: boolean;
  /** remote.storage.enable: the log may begin before its first segment, in the tier. */
  readonly isTiered: boolean;
  /** remote.log.delete.on.disable, without which tiering cannot have been disabled. */
  readonly deletesTierOnDisable: boolean;
  /** remote.log.copy.disable */
  readonly isCopyDisabled: boolean;
  /** local.retention.ms, with -2 already resolved. -1 means unlimited. */
  readonly localRetentionMs: number;
  /** local.retention.bytes, with -2 already resolved. -1 means unlimited. */
  readonly localRetentionBytes: number;
  /**
   * remote.copy.lag.ms, with a configured -1 already resolved. Here, -1 means that a segment's age never triggers its
   * upload.
   */
  readonly copyLagMs: number;
  /** remote.copy.lag.bytes, likewise. */
  readonly copyLagBytes: number;
  /** delete.retention.ms */
  readonly deleteRetentionMs: number;
  /** min.compaction.lag.ms */
  readonly minCompactionLagMs: number;
  /** max.compaction.lag.ms */
  readonly maxCompactionLagMs: number;
  /** min.cleanable.dirty.ratio */
  readonly minCleanableDirtyRatio: number;
  /** producer.id.expiration.ms */
  readonly producerIdExpirationMs: number;
}

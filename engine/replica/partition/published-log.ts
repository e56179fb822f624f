import { assert } from '../../base/assert.ts';
import type { PartitionRow } from '../../base/brands.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { endDoubt, type PartitionRuntime } from '../../metadata/columns/partition-runtime.ts';

/**
 * What has changed in a log:
 * - `appended`: batches may have been appended, and the high watermark may have moved.
 * - `end`: the log end offset, the high watermark or the size, in any other way.
 * - `start`: the log start offset, or the set of segments on disk.
 * - `truncated`: records were removed from the end, or the whole log was replaced by an empty one.
 * - `config`: only the configuration.
 */
export type LogChange = 'appended' | 'end' | 'start' | 'truncated' | 'config';

/** Publishes a log's state to all threads through the shared runtime columns. */
export class PublishedLog {
  private ownsRow = true;
  private readonly row: PartitionRow;
  private readonly runtime: PartitionRuntime;
  private current: PartitionLog | undefined;
  /** The size of the log at the last retention check. */
  private retentionSeenBytes = -1;
  /** The recovery point as it was last published. */
  private publishedRecoveryPoint = -1;
  /** The end of the cleaned section as it was last published. */
  private publishedCleanedOffset = -1;
  /** The log's size less its appended bytes. An append does not change it, and so need not add up all segments. */
  private sizeBeforeAppends = 0;
  /** The log's `removalCount` when its size was last measured. */
  private measuredRemovalCount = 0;
  private publishedEndOffset = -1;
  /** Other shards respond to ListOffsets from the row (`ListedOffsets`). */
  private isListed = false;

  constructor(row: PartitionRow, runtime: PartitionRuntime) {
    this.row = row;
    this.runtime = runtime;
    // A shard that died may have left the row listed.
    runtime.listed.unlist(row);
  }

  /** The partition uses this log from now on. */
  begin(log: PartitionLog): void {
    this.current = log;
    this.publishedRecoveryPoint = -1;
    this.publishedCleanedOffset = -1;
    this.publishedEndOffset = -1;
    this.measure();
  }

  private get log(): PartitionLog {
    assert(this.current !== undefined, 'published log: the log is not open');
    return this.current;
  }

  /** The row belongs to another partition, or soon will, so it is not written any more. */
  get isForgotten(): boolean {
    return !this.ownsRow;
  }

  /**
   * The offsets of a restarting log are published only when its first segment exists. After a crash or a failed write
   * before that, they would make the log seem to have lost records.
   */
  private get mayPublishOffsets(): boolean {
    return this.ownsRow && !this.log.isRestarting;
  }

  forget(): void {
    this.unlist();
    this.ownsRow = false;
  }

  /** Lets all shards report the leader's earliest and latest offsets to consumers, until `unlist`. */
  list(leaderEpoch: number): void {
    const { log, runtime, row } = this;
    if (this.isListed || this.isForgotten) return;
    // Retention publishes its result only after it has deleted the files.
    if (runtime.logStartOffset(row) !== log.logStartOffset || runtime.highWatermark(row) !== log.highWatermark) return;
    this.isListed = true;
    runtime.listed.list(row, leaderEpoch, log.epochs.forOffset(log.logStartOffset), log.lastStableOffset);
  }

  unlist(): void {
    if (this.isListed) this.runtime.listed.unlist(this.row);
    this.isListed = false;
  }

  changed(reason: LogChange): void {
    if (reason !== 'appended' && reason !== 'end') this.unlist();
    if (reason === 'appended') this.advanced();
    if (reason === 'end' || reason === 'truncated') this.end();
    if (reason === 'start' || reason === 'truncated') this.start();
    if (reason === 'truncated') this.recoveryPoint();
    if (this.isListed) this.runtime.listed.setLastStableOffset(this.row, this.log.lastStableOffset);
  }

  /**
   * The log may have changed in ways that are not announced yet. Followers can replicate an append that still waits for
   * its flush, and retention and cleaning remove segments long before they end.
   */
  private advanced(): void {
    const { log, runtime, row } = this;
    if (!this.mayPublishOffsets) return;
    if (log.activity.removalCount !== this.measuredRemovalCount) this.end();
    else if (log.logEndOffset === this.publishedEndOffset)
      runtime.setHighWatermark(row, log.highWatermark, log.committableOffset);
    else this.setEnd(this.sizeBeforeAppends + log.activity.appendedBytes);
  }

  private setEnd(sizeBytes: number): void {
    const { log } = this;
    this.publishedEndOffset = log.logEndOffset;
    this.runtime.setEnd(this.row, log.logEndOffset, log.highWatermark, sizeBytes, log.committableOffset);
  }

  /** Returns the size of the log. */
  private measure(): number {
    const { appendedBytes, removalCount } = this.log.activity;
    const { sizeBytes } = this.log;
    this.measuredRemovalCount = removalCount;
    this.sizeBeforeAppends = sizeBytes - appendedBytes;
    return sizeBytes;
  }

  private end(): void {
    const { log } = this;
    if (!this.mayPublishOffsets) return;
    this.setEnd(this.measure());
    if (log.cleanedOffset === this.publishedCleanedOffset) return;
    this.publishedCleanedOffset = log.cleanedOffset;
    this.runtime.setCleanedOffset(this.row, log.cleanedOffset);
  }

  private start(): void {
    if (!this.mayPublishOffsets) return;
    this.runtime.setStart(this.row, this.log.logStartOffset, this.measure());
    // Segments below the log start offset are deleted at the next retention check.
    this.runtime.setNextRetentionMs(this.row, 0);
  }

  recoveryPoint(): void {
    const { recoveryPoint } = this.log;
    if (recoveryPoint === this.publishedRecoveryPoint || !this.mayPublishOffsets) return;
    this.publishedRecoveryPoint = recoveryPoint;
    this.runtime.setRecoveryPoint(this.row, recoveryPoint);
  }

  /**
   * Whether the checkpointed recovery point may be beyond what the log still has. Valid until the truncation is
   * published.
   */
  get isRecoveryPointStale(): boolean {
    return !this.isForgotten && this.log.recoveryPoint < this.runtime.recoveryPoint(this.row);
  }

  /** Publishes the log's directory and all its offsets. */
  all(logDirectory: number): void {
    if (this.isForgotten) return;
    const { logStartOffset, logEndOffset, highWatermark, committableOffset, recoveryPoint, sizeBytes } = this.log;
    this.runtime.open(this.row, {
      logDirectory,
      logStartOffset,
      logEndOffset,
      highWatermark,
      committableOffset,
      recoveryPoint,
      sizeBytes,
    });
  }

  /**
   * Marks the log as unusable until it is opened again. Returns false if the row no longer belongs to this partition.
   */
  lost(): boolean {
    if (!this.isForgotten) this.runtime.setUnusable(this.row, true);
    return !this.isForgotten;
  }

  /** The log was compared with the other replicas. */
  endConfirmed(): void {
    if (!this.isForgotten) this.runtime.setEndDoubt(this.row, endDoubt.none);
  }

  /** Publishes when time-based retention must check the log again; 0 (at once) while the log grows. */
  retention(): void {
    if (this.isForgotten) return;
    const { log } = this;
    this.retentionSeenBytes = log.sizeBytes;
    this.runtime.setNextRetentionMs(this.row, log.retention.dueMs);
  }

  /** The log is about to be closed. It may have grown beyond its size limit since the last retention check. */
  closing(): void {
    if (this.isForgotten || this.current === undefined) return;
    if (this.current.sizeBytes !== this.retentionSeenBytes) this.runtime.setNextRetentionMs(this.row, 0);
  }

  /** The log is closed. When it is opened again, its files are compared with these offsets and this size. */
  closed(): void {
    this.end();
    if (!this.isForgotten) this.runtime.setClosedSegmentCount(this.row, this.log.segmentCount);
  }
}

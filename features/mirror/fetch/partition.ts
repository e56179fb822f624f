/** The state of one mirrored partition on its leader. It does no I/O, and times are arguments. */
import { assert } from '#engine/base/assert.ts';
import type { TopicId } from '#engine/base/brands.ts';
import type { FailureReason, PartitionFailure } from '#engine/protocol/mirror-report.ts';

/** State shared by a mirrored topic's partitions. */
export interface FetchedTopic {
  readonly name: string;
  readonly id: TopicId;
  /** Null if the source had no topic IDs when the topic was created here. */
  readonly sourceId: string | null;
  /** When the topic was created here. */
  readonly startMs: number;
  /** `delete.retention.ms` of a compacted topic; otherwise null. */
  tombstoneRetentionMs: number | null;
  copiedBytes: number;
  readonly partitions: Map<number, MirroredPartition>;
  /** The failed partitions, by reason. */
  readonly failed: Map<FailureReason, Set<MirroredPartition>>;
}

export type MirrorPartitionState = 'LOG_ALIGNMENT' | 'MIRRORING' | 'FAILED';

const legalTransitions: Readonly<Record<MirrorPartitionState, readonly MirrorPartitionState[]>> = {
  LOG_ALIGNMENT: ['MIRRORING', 'FAILED'],
  MIRRORING: ['LOG_ALIGNMENT', 'FAILED'],
  FAILED: ['MIRRORING', 'FAILED'],
};

/** What the partition's next leader needs to know. The fields are those of `MirroredPartition`. */
export interface PartitionProgress {
  readonly endOffset: number;
  readonly sourceEndOffset: number;
  readonly isMeasured: boolean;
  readonly caughtUpMs: number;
  readonly isFirstCopy: boolean;
  readonly skippedOffsets: number;
  readonly tombstoneRetentionMs: number | null;
  readonly failure: PartitionFailure | null;
}

/** Checking again would not find these failures, because they show only in fetched batches. */
const finalReasons: ReadonlySet<FailureReason> = new Set(['compacted', 'rejected']);

/**
 * The minimum time allowed for a compacted topic's initial copy, which could never finish with a very low
 * `delete.retention.ms`.
 */
const firstCopyGraceMs = 60_000;

export class MirroredPartition {
  readonly topic: FetchedTopic;
  readonly index: number;
  /** The local leader epoch. Each epoch gets a new instance. */
  readonly leaderEpoch: number;
  /** The local log's offsets, as of the leader's last response. */
  logStartOffset = 0;
  endOffset = 0;
  /** The source's log start offset and high watermark, as of its last response. */
  sourceStartOffset = 0;
  sourceEndOffset = 0;
  /** The source refused a fetch from the end offset, so its log may be shorter than this one. */
  wasOutOfRange = false;
  /** An error that is being retried. */
  error: string | null = null;
  isReleased = false;
  /** The source's end offset is known, from a response or from the stored progress. */
  isMeasured = false;
  /** The log began empty, and has never reached the source's end. */
  isFirstCopy = false;
  /** How many offsets the source deleted before they were copied. */
  skippedOffsets = 0;
  /** The offset of the mirror's start time. Earlier records are not needed. */
  startTimeOffset = 0;
  /** When the topic disappeared from the source's metadata. */
  absentSinceMs: number | null = null;
  private current: MirrorPartitionState = 'LOG_ALIGNMENT';
  private lastFailure: PartitionFailure | null = null;
  /** The log contains every record that the source had at this time. */
  private caughtUpMs: number;
  private isTimeKnown = false;
  /** The topic's `delete.retention.ms`, or an earlier, lower value that the lag has already exceeded. */
  private tombstoneRetentionMs: number | null;
  /** The source's high watermark at an earlier time, which the log has not reached yet. */
  private target: { readonly offset: number; readonly atMs: number } | null = null;

  constructor(topic: FetchedTopic, index: number, leaderEpoch: number, nowMs: number) {
    this.topic = topic;
    this.index = index;
    this.leaderEpoch = leaderEpoch;
    this.caughtUpMs = nowMs;
    this.tombstoneRetentionMs = topic.tombstoneRetentionMs;
  }

  get name(): string {
    return `${this.topic.name}-${this.index}`;
  }

  get state(): MirrorPartitionState {
    return this.current;
  }

  get failure(): PartitionFailure | null {
    return this.lastFailure;
  }

  get mayRecoverByItself(): boolean {
    return this.lastFailure !== null && !finalReasons.has(this.lastFailure.reason);
  }

  get lagRecords(): number {
    return Math.max(0, this.sourceEndOffset - this.endOffset);
  }

  /** `quietUntilMs`: the source had nothing new to report until then. */
  lagMs(nowMs: number, quietUntilMs = 0): number {
    return Math.max(0, nowMs - (this.lagRecords === 0 ? Math.max(this.caughtUpMs, quietUntilMs) : this.caughtUpMs));
  }

  /** The first offset that this log should have. */
  get wantedStartOffset(): number {
    return Math.max(this.sourceStartOffset, this.startTimeOffset);
  }

  progress(nowMs: number): PartitionProgress {
    this.followTombstoneRetention(nowMs);
    const {
      endOffset,
      sourceEndOffset,
      isMeasured,
      caughtUpMs,
      isFirstCopy,
      skippedOffsets,
      tombstoneRetentionMs,
      failure,
    } = this;
    return {
      endOffset,
      sourceEndOffset,
      isMeasured,
      caughtUpMs,
      isFirstCopy,
      skippedOffsets,
      tombstoneRetentionMs,
      failure,
    };
  }

  restore(progress: PartitionProgress): void {
    assert(this.current === 'LOG_ALIGNMENT', 'mirror: progress is restored after the first alignment');
    this.endOffset = progress.endOffset;
    this.sourceEndOffset = progress.sourceEndOffset;
    this.isFirstCopy = progress.isFirstCopy;
    this.skippedOffsets = progress.skippedOffsets;
    this.tombstoneRetentionMs = progress.tombstoneRetentionMs;
    this.caughtUpMs = Math.min(this.caughtUpMs, progress.caughtUpMs);
    this.isMeasured = progress.isMeasured;
    this.isTimeKnown = progress.isMeasured;
    if (progress.failure !== null) this.transitionTo('FAILED', progress.failure);
  }

  /**
   * Without stored progress, the last catch-up time is estimated from the newest record's timestamp, or from the start
   * of the initial copy. Future timestamps are ignored.
   */
  described(logStartOffset: number, endOffset: number, maxTimestampMs: number): void {
    if (!this.isTimeKnown && maxTimestampMs >= 0) {
      const newestMs = maxTimestampMs > this.caughtUpMs ? 0 : maxTimestampMs;
      this.caughtUpMs = Math.min(this.caughtUpMs, Math.max(newestMs, this.topic.startMs));
    }
    this.isTimeKnown = true;
    this.appended(logStartOffset, endOffset);
  }

  appended(logStartOffset: number, endOffset: number): void {
    this.logStartOffset = logStartOffset;
    this.endOffset = endOffset;
    if (endOffset === 0) this.isFirstCopy = true;
    else if (endOffset > logStartOffset && endOffset >= this.sourceEndOffset) this.isFirstCopy = false;
    if (this.target === null || endOffset < this.target.offset) return;
    this.caughtUp(this.target.atMs);
    this.target = null;
  }

  /** The source's last report about this partition was still true at this time. */
  quietUntil(atMs: number): void {
    if (this.lagRecords === 0) this.caughtUpMs = Math.max(this.caughtUpMs, atMs);
  }

  onSourceResponse(startOffset: number, endOffset: number, nowMs: number): void {
    this.sourceStartOffset = startOffset;
    this.sourceEndOffset = endOffset;
    this.isMeasured = true;
    if (endOffset > this.endOffset) this.target ??= { offset: endOffset, atMs: nowMs };
    else if (endOffset === this.endOffset) this.caughtUp(nowMs);
  }

  /**
   * Whether the source may have compacted away a tombstone or transaction marker for an already mirrored record. It
   * retains those only for `delete.retention.ms`.
   */
  mayMissTombstones(nowMs: number): boolean {
    this.followTombstoneRetention(nowMs);
    const { tombstoneRetentionMs } = this;
    if (tombstoneRetentionMs === null || this.endOffset === this.logStartOffset) return false;
    return nowMs - this.caughtUpMs > Math.max(tombstoneRetentionMs, this.isFirstCopy ? firstCopyGraceMs : 0);
  }

  /** An empty log cannot have missed earlier tombstones. */
  onCopyStart(nowMs: number): void {
    if (this.endOffset > this.logStartOffset || this.topic.tombstoneRetentionMs === null) return;
    this.caughtUpMs = nowMs;
    this.isFirstCopy = true;
  }

  /**
   * Marks the log as aligned with the source. Returns false if it stays failed: a source that lost records can grow
   * past this log again, and without a new leader epoch the divergence would be undetectable.
   */
  aligned(): boolean {
    assert(this.lastFailure?.reason !== 'compacted', 'mirror: a log that may lack tombstones is aligned');
    if (this.lastFailure?.reason === 'diverged' && this.lastFailure.endOffset === this.endOffset) return false;
    this.transitionTo('MIRRORING', null);
    this.error = null;
    this.wasOutOfRange = false;
    return true;
  }

  /** Requires realignment before the next fetch. A failed partition stays failed until then. */
  interrupted(error: string | null): void {
    this.error = error;
    if (this.current === 'MIRRORING') this.transitionTo('LOG_ALIGNMENT', null);
  }

  fail(reason: FailureReason, message: string, recoveryOffset = -1): void {
    this.error = null;
    this.transitionTo('FAILED', { partition: this.index, reason, message, endOffset: this.endOffset, recoveryOffset });
  }

  /** This broker no longer mirrors the partition in this leader epoch. */
  release(): void {
    this.isReleased = true;
    this.topic.partitions.delete(this.index);
    if (this.lastFailure !== null) this.topic.failed.get(this.lastFailure.reason)!.delete(this);
  }

  private transitionTo(state: MirrorPartitionState, failure: PartitionFailure | null): void {
    assert(!this.isReleased, 'mirror: a released partition changes its state');
    assert(legalTransitions[this.current].includes(state), `mirror: a partition goes from ${this.current} to ${state}`);
    const { failed } = this.topic;
    if (this.lastFailure !== null) failed.get(this.lastFailure.reason)!.delete(this);
    if (failure !== null)
      failed.set(failure.reason, (failed.get(failure.reason) ?? new Set<MirroredPartition>()).add(this));
    this.current = state;
    this.lastFailure = failure;
  }

  /** Raising `delete.retention.ms` does not bring back the tombstones that have expired. */
  private followTombstoneRetention(nowMs: number): void {
    const known = this.tombstoneRetentionMs;
    if (known === null || nowMs - this.caughtUpMs <= known) this.tombstoneRetentionMs = this.topic.tombstoneRetentionMs;
  }

  private caughtUp(atMs: number): void {
    this.caughtUpMs = Math.max(this.caughtUpMs, atMs);
    this.tombstoneRetentionMs = this.topic.tombstoneRetentionMs;
  }
}

import type { Flusher } from '../append/flusher.ts';
import type { LogDone } from '../common/log-error.ts';
import { advanceLogStart, applyRetention, retainedTimestampMs, retentionDueMs } from '../retention/retention.ts';
import { SealedSegments } from '../retention/sealed-segments.ts';
import type { LogState } from '../state/log-state.ts';

/** Moves the start of a log: by retention, by DeleteRecords, and by handing segments to tiered storage. */
export class LogRetention {
  private readonly state: LogState;
  private readonly flusher: Flusher;

  constructor(state: LogState, flusher: Flusher) {
    this.state = state;
    this.flusher = flusher;
  }

  /** Deletes segments by time, by size and before the log start; their files are removed after file.delete.delay.ms. */
  apply(nowMs: number, done: LogDone<number>): void {
    applyRetention(this.state, nowMs, done, () => this.flusher.flushSealed());
  }

  /**
   * DeleteRecords: records below `offset` can no longer be read. The next `apply` deletes files. True if the
   * log start moved.
   */
  deleteRecordsBefore(offset: number): boolean {
    return advanceLogStart(this.state, offset);
  }

  /** Protects records from `offset` on from retention and compaction, but not from DeleteRecords. */
  keepFrom(offset: number): void {
    this.state.offsets.keepFrom(offset);
  }

  /**
   * The earliest wall-clock time at which time-based retention can delete a segment; far in the future if never. Valid
   * after `apply`.
   */
  get dueMs(): number {
    return retentionDueMs(this.state);
  }

  get retainedTimestampMs(): number {
    return retainedTimestampMs(this.state);
  }

  /** Why `apply` last deleted segments, and where the log starts now. */
  get lastDeletion(): { deletionReason: string; logStartOffset: number } {
    return { deletionReason: this.state.maintenance.deletionReason, logStartOffset: this.state.offsets.logStartOffset };
  }

  /** Whether only its checkpoint preserves the log start offset, because it may lie in the tier or inside a segment. */
  get needsStartCheckpoint(): boolean {
    const { segments, config } = this.state;
    const { logStartOffset } = this.state.offsets;
    return logStartOffset > 0 && (config.isTiered || segments[0]?.baseOffset !== logStartOffset);
  }

  /** The last offset that is safely in the tier; -1 after the log was opened, until it is set. */
  get highestTieredOffset(): number {
    return this.state.offsets.highestTieredOffset;
  }

  setHighestTieredOffset(offset: number): void {
    this.state.offsets.tier(offset);
  }

  sealedSegments(): SealedSegments {
    return new SealedSegments(this.state, () => this.flusher.flushSealed());
  }
}

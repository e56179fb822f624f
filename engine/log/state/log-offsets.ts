/** The offsets of a log. Other modules get them as `LogOffsets`, so only these operations can change one. */
class Offsets {
  /** First offset that may be read, from disk or from the tier. */
  logStartOffset = 0;
  /** Consumers read up to here, and only a truncation lowers it. */
  highWatermark = 0;
  /** The offset after the last written batch, up to which followers read. */
  logEndOffset = 0;
  /** The offset after the last staged batch, which the next batch gets. */
  stagedEndOffset = 0;
  /** All records below are durable, in their segments or in a journal. */
  flushedOffset = 0;
  /** Records below this offset were compacted, as far as required; 0 if none were. */
  cleanedOffset = 0;
  /** The highest offset safely in tiered storage; -1 if there is none or it is not yet known. Not persisted. */
  highestTieredOffset = -1;
  /** Retention and compaction do not touch the log from this offset on, because delayed records wait there. */
  keptOffset = Number.POSITIVE_INFINITY;

  /** The checkpoints give these offsets before any file is read. The log may turn out to be shorter. */
  load(logStartOffset: number, cleanedOffset: number): void {
    this.restartAt(logStartOffset);
    this.cleanedOffset = cleanedOffset;
  }

  /** Recovery has read the log up to here. */
  recover(endOffset: number): void {
    this.logEndOffset = this.stagedEndOffset = endOffset;
  }

  /** Continues with the offsets that the log had on another thread. */
  resume(data: OffsetValues): void {
    Object.assign(this, data);
  }

  stage(endOffset: number): void {
    this.stagedEndOffset = endOffset;
  }

  write(endOffset: number): void {
    this.logEndOffset = endOffset;
  }

  /** Flushes and journal writes complete in any order, so a late one must not lower the offset. */
  flush(offset: number): void {
    this.flushedOffset = Math.max(this.flushedOffset, offset);
  }

  commit(offset: number): void {
    this.highWatermark = Math.max(this.highWatermark, offset);
  }

  /** A follower may be told to delete records that it does not know to be committed yet. */
  advanceStart(offset: number): void {
    this.logStartOffset = Math.max(this.logStartOffset, offset);
    this.commit(offset);
  }

  /** Records that are appended later are dirty, so the offset never passes the end of the log. */
  clean(offset: number): void {
    this.cleanedOffset = Math.min(offset, this.logEndOffset);
  }

  tier(highestOffset: number): void {
    this.highestTieredOffset = highestOffset;
  }

  keepFrom(offset: number): void {
    this.keptOffset = offset;
  }

  /** The records that get these offsets next are other ones, which are neither committed, flushed nor compacted. */
  truncate(endOffset: number): void {
    this.recover(endOffset);
    this.highWatermark = Math.min(this.highWatermark, endOffset);
    this.flushedOffset = Math.min(this.flushedOffset, endOffset);
    this.clean(this.cleanedOffset);
  }

  /** The log is empty now. The records from `logStartOffset` to `endOffset` are in the tier. */
  restartAt(logStartOffset: number, endOffset = logStartOffset): void {
    this.truncate(endOffset);
    this.logStartOffset = logStartOffset;
    this.highWatermark = endOffset;
    this.highestTieredOffset = -1;
  }
}

export type LogOffsets = Readonly<Offsets>;
/** The offsets as plain data. */
export type OffsetValues = Pick<LogOffsets, 'highWatermark' | Extract<keyof Offsets, `${string}Offset`>>;

export const newOffsets = (): LogOffsets => new Offsets();

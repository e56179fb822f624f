import type { PlainData } from '../common/plain-data.ts';
import type { TimeIndex } from '../indexes/time-index.ts';

/** The timestamps of a segment's batches and the times of its file, which decide when it rolls and when it expires. */
export class SegmentTimes {
  /** Greatest timestamp of a batch, and the last offset of that batch; -1 while unknown or empty. */
  maxTimestampMs = -1;
  offsetOfMaxTimestamp = -1;
  /** Whether batches have confirmed that `maxTimestampMs` is not too low. They need not if this process wrote them. */
  check: 'unchecked' | 'confirmed' | 'failed' = 'confirmed';
  /** Max timestamp of the segment's first batch, from which segment.ms counts; -1 while unknown. */
  firstTimestampMs = -1;
  /** No batch has a timestamp, so an empty time index is correct. */
  isTimeless = false;
  /** The wall-clock time at which this process created or opened the segment, unless `loadCreationTime` knows better. */
  createdMs: number;
  /** The wall-clock time of the last write; -1 until this process appends, or reads the file's modification time. */
  writtenMs = -1;
  /** The jitter subtracted from segment.ms. */
  readonly rollJitterMs: number;

  constructor(createdMs: number, rollJitterMs: number) {
    this.createdMs = createdMs;
    this.rollJitterMs = rollJitterMs;
  }

  /** The time from which the segment's age counts: its greatest timestamp or, if no record has one, the last write. */
  largestTimestampMs(): number {
    // A corrupt time index, or nanoseconds in a batch that Apache Kafka has accepted, can give a time beyond 2^53, which
    // summaries, manifests and the responses to a mirror cannot hold.
    if (this.maxTimestampMs >= 0) return Math.min(this.maxTimestampMs, Number.MAX_SAFE_INTEGER);
    return this.writtenMs >= 0 ? this.writtenMs : this.createdMs;
  }

  /** Whether a batch with this timestamp comes too late for a segment that may span `maxSegmentMs`. */
  isRollDue(timestampMs: number, nowMs: number, maxSegmentMs: number): boolean {
    const waitedMs = this.firstTimestampMs >= 0 ? timestampMs - this.firstTimestampMs : nowMs - this.createdMs;
    return waitedMs > maxSegmentMs - this.rollJitterMs;
  }

  noteFirstBatch(timestampMs: number): void {
    this.firstTimestampMs = timestampMs;
  }

  /** Raises the greatest timestamp to that of the batch with this last offset. */
  noteBatch(timestampMs: number, lastOffset: number): void {
    if (timestampMs <= this.maxTimestampMs) return;
    this.maxTimestampMs = timestampMs;
    this.offsetOfMaxTimestamp = lastOffset;
  }

  /** Raises the greatest timestamp to the last entry of the segment's time index. */
  noteIndex(index: TimeIndex): void {
    const last = index.table.count - 1;
    if (last >= 0) this.noteBatch(index.timestampAt(last), index.offsetAt(last));
  }

  noteWrite(atMs: number): void {
    this.writtenMs = atMs;
  }

  /** A file shows that the segment already existed at this time. */
  noteExistence(atMs: number): void {
    this.createdMs = Math.min(this.createdMs, atMs);
  }

  /** Adds the greatest timestamp to the time index, unless that has it already. */
  addTo(index: TimeIndex): void {
    index.maybeAppend(this.maxTimestampMs, this.offsetOfMaxTimestamp);
  }

  /** Ends the time index, once all batches are noted. */
  seal(index: TimeIndex): void {
    this.addTo(index);
    this.isTimeless = this.maxTimestampMs < 0;
  }

  /** The batches are about to be noted again, and some of them may be gone. */
  forgetBatches(): void {
    this.firstTimestampMs = this.maxTimestampMs = this.offsetOfMaxTimestamp = -1;
  }

  /** The greatest timestamp will come from the time index, which has no checksum. */
  requireCheck(): void {
    this.check = 'unchecked';
  }

  endCheck(outcome: 'confirmed' | 'failed'): void {
    this.check = outcome;
  }

  export(): PlainData<SegmentTimes> {
    return { ...this };
  }

  import(data: PlainData<SegmentTimes>): void {
    Object.assign(this, data);
  }
}

import type { FileRegion } from '../../base/disk.ts';
import type { LogSummary } from '../../protocol/log-summary.ts';
import { type LogDone, LogError } from '../common/log-error.ts';
import { collectAborted, mayHaveAborts } from '../lookup/aborted-transactions.ts';
import { retryIfSegmentGone } from '../lookup/retry-if-segment-gone.ts';
import { loadLargestTimestamp } from '../lookup/segment-age.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import { lookUpOffset, type OffsetAndTimestamp } from '../read/offset-lookup.ts';
import type { LogReader, ReadLocation } from '../read/reader.ts';
import { pinRecords } from '../read/sendfile.ts';
import { hasLastBatch } from '../read/summary-check.ts';
import { timeAtOffset } from '../read/time-at-offset.ts';
import { type LogBeginning, readBeginning } from '../recovery/beginning.ts';
import { segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

/** Finds what a fetch or ListOffsets needs besides the batches: offsets, times and aborted transactions. */
export class LogLookup {
  private readonly state: LogState;
  private readonly reader: LogReader;

  constructor(state: LogState, reader: LogReader) {
    this.state = state;
    this.reader = reader;
  }

  /** Pins the located records so that sendfile can send them; null if they must be read. */
  pin(
    location: ReadLocation,
    minOneBatch: boolean,
    verifies: boolean,
    done: (range: FileRegion | null, nextOffset: number) => void,
  ): void {
    pinRecords(this.state, location, minOneBatch, verifies, done);
  }

  hasLastBatchOf(summary: LogSummary, done: (has: boolean) => void): void {
    hasLastBatch(this.state, this.reader, summary, done);
  }

  /** ListOffsets: the first record at or after a time, or at one of the special positions (`lookupTimestamp`). */
  offsetFor(timestampMs: number, done: LogDone<OffsetAndTimestamp>): void {
    retryIfSegmentGone(this.state, (respond) => lookUpOffset(this.state, timestampMs, respond), done);
  }

  timeAtOffset(offset: number, bound: number, done: LogDone<number>): void {
    retryIfSegmentGone(this.state, (respond) => timeAtOffset(this.state, offset, bound, respond), done);
  }

  /** The largest timestamp of the last segment that has records; -1 if there is none. */
  lastSegmentTime(done: LogDone<number>): void {
    const segment = this.state.segments.findLast(({ sizeBytes }) => sizeBytes > 0);
    if (segment === undefined) done(null, -1);
    else
      loadLargestTimestamp(this.state, segment, (error) => done(error, Math.floor(segment.times.largestTimestampMs())));
  }

  /** False if `abortedTransactions` will certainly find none. */
  get mayHaveAborts(): boolean {
    return mayHaveAborts(this.state);
  }

  /** Aborted transactions that overlap [fetchOffset, upperBound), for read_committed readers. */
  abortedTransactions(fetchOffset: number, upperBound: number, done: LogDone<AbortedTransaction[]>): void {
    retryIfSegmentGone(this.state, (respond) => collectAborted(this.state, fetchOffset, upperBound, respond), done);
  }

  /**
   * Aborted transactions that may overlap the records read at `location` up to `nextOffset`. Fails with LogError `gone`
   * if the records were compacted meanwhile, since the index then describes the new segment.
   */
  abortedAmong({ segment, fetchOffset }: ReadLocation, nextOffset: number, done: LogDone<AbortedTransaction[]>): void {
    this.abortedTransactions(fetchOffset, nextOffset, (error, aborted) => {
      const isGone = error === null && segment?.isGone === true;
      done(isGone ? new LogError('gone', `${segment.file.path} is gone`) : error, aborted);
    });
  }

  /** Whether the offset lies in a missing or empty segment before the first one that has records. */
  precedesStoredRecords(offset: number): boolean {
    const { segments } = this.state;
    const first = segments.find(({ sizeBytes }) => sizeBytes > 0) ?? segments.at(-1);
    return offset >= 0 && offset < (first?.baseOffset ?? 0);
  }

  /** Whether the records between two offsets lie in several segments, so that one read cannot return them all. */
  spansSegments(offset: number, upToOffset: number): boolean {
    const { segments } = this.state;
    return segmentIndexFor(segments, offset) < segmentIndexFor(segments, upToOffset - 1);
  }

  isKnownCorrupt(offset: number): boolean {
    return this.state.maintenance.corruption?.containing(offset) !== undefined;
  }

  beginning(done: LogDone<LogBeginning>): void {
    retryIfSegmentGone(this.state, (respond) => readBeginning(this.state, respond), done);
  }
}

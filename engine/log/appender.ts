import { assert } from '../base/assert.ts';
import type { TimestampMs } from '../base/brands.ts';
import type { DiskError } from '../base/disk.ts';
import {
  batchBaseOffset,
  batchLastOffsetDelta,
  batchMaxTimestamp,
  batchPartitionLeaderEpoch,
  batchSizeBytes,
} from '../protocol/records/batch-view.ts';
import { StoredHeader, storedLastOffset } from '../protocol/records/old-batches.ts';
import type { Flusher } from './flusher.ts';
import { pageOf } from './index-pages.ts';
import { closedError, type Finished, type LogFailure } from './log-error.ts';
import type { LogState } from './log-state.ts';
import { makePartitionDirectory } from './partition-metadata.ts';
import { beginEpoch } from './restored-producers.ts';
import { rollSegment } from './roll.ts';
import { maxOffsetDelta, type Segment } from './segment.ts';

/** Batches that are written to disk together, and the callbacks that wait for that. */
class WriteGroup {
  views: Uint8Array[] = [];
  /**
   * Segments that the views are written to, in order, and the first view of each. Nearly always there is only one
   * segment.
   */
  readonly segments: Segment[] = [];
  readonly starts: number[] = [];
  runs = 0;
  /** When the first batch was staged. Later batches reuse this time, because reading the clock is expensive. */
  begunMs: TimestampMs = 0;
  waiting: Finished[] = [];

  /** Drops the references to the staged memory. */
  clear(): void {
    this.views = [];
    this.runs = 0;
    this.waiting = [];
  }
}

/**
 * Stages batches during a turn and appends them with one vectored write. Batches staged while that write is in flight
 * go into the next one. Callbacks run after the write, and after the flush if flush.messages requires one.
 */
export class Appender {
  readonly #state: LogState;
  readonly #flusher: Flusher;
  #gathering = new WriteGroup();
  #inFlight = new WriteGroup();
  #isWriteInFlight = false;
  /** Index, in the group that is being written, of the current segment. */
  #run = 0;
  #runEndOffset = 0;
  /** The page of the last offset index entry, as of the previous write. */
  #indexPage = 0;
  readonly #header = new StoredHeader();
  readonly #begin = () => this.#startWrite();
  readonly #onWritten = (error: DiskError | null) => this.#completed(error);

  constructor(state: LogState, flusher: Flusher) {
    this.#state = state;
    this.#flusher = flusher;
  }

  /** Whether nothing is staged or in flight. */
  get isIdle(): boolean {
    return !this.#isWriteInFlight && this.#gathering.views.length === 0;
  }

  stage(bytes: Uint8Array, at: number, length: number): void {
    const state = this.#state;
    const header = this.#header.open(bytes, at, state.stagedEndOffset);
    const baseOffset = batchBaseOffset(header.bytes, header.at);
    const lastOffset = baseOffset + batchLastOffsetDelta(header.bytes, header.at);
    const maxTimestampMs = batchMaxTimestamp(header.bytes, header.at);
    assert(!state.isClosed, 'a batch is staged on a closed log');
    assert(baseOffset >= state.stagedEndOffset, 'a batch is staged below the end of the log');
    assert(
      batchSizeBytes(bytes, at) === length && lastOffset >= baseOffset,
      'a staged batch does not match its header',
    );
    const segment = this.#segmentForAppend(length, lastOffset, maxTimestampMs);
    const epoch = batchPartitionLeaderEpoch(header.bytes, header.at);
    // Legacy batches have no leader epoch, so the epoch cache would be wrong for them.
    if (header.isOld) state.epochs.clear();
    else if (epoch !== state.epochs.latestEpoch) beginEpoch(state, epoch, baseOffset);
    const indexes = segment.indexes!;
    const aborted = state.producers.apply(header.bytes, header.at);
    if (aborted !== null) {
      indexes.transactions.append(aborted);
      segment.mayHaveAborts = true;
    }
    segment.indexBatch(
      indexes,
      segment.stagedBytes,
      length,
      lastOffset,
      maxTimestampMs,
      state.config.indexIntervalBytes,
    );
    state.disk.health?.take(segment.stagedBytes, length);
    segment.stagedBytes += length;
    state.stagedEndOffset = lastOffset + 1;
    const isWhole = at === 0 && length === bytes.length;
    this.#gathering.views.push(isWhole ? bytes : bytes.subarray(at, at + length));
  }

  submit(done: Finished): void {
    const state = this.#state;
    if (state.failure !== null) {
      // Callbacks that were queued during the write in flight must be called here, because no later write will.
      const waiting = [...this.#gathering.waiting, done];
      this.#gathering.clear();
      notifyAll(waiting, state.failure);
    } else if (this.#gathering.views.length > 0) {
      this.#gathering.waiting.push(done);
      if (!this.#isWriteInFlight) this.#startPendingWrite();
    } else if (this.#isWriteInFlight) this.#inFlight.waiting.push(done);
    else if (this.#isFlushDue()) this.#flusher.flush(done);
    else done(null);
  }

  /** Whether `flush.messages` requires a flush before the callbacks are called. */
  #isFlushDue(): boolean {
    const state = this.#state;
    return state.logEndOffset - state.flushedOffset >= state.config.flushMessages;
  }

  /**
   * Returns the segment for the next batch, rolling a new one if needed. Segments follow each other without a gap, even
   * if the replicated log was compacted, so a gap after a crash shows that something was lost.
   */
  #segmentForAppend(length: number, lastOffset: number, maxTimestampMs: number): Segment {
    const state = this.#state;
    let segment = state.activeSegment;
    const group = this.#gathering;
    if (group.views.length === 0) group.begunMs = state.environment.clock.wallMs();
    const nowMs = group.begunMs;
    if (segment === null) segment = rollSegment(state, state.stagedEndOffset, nowMs);
    if (segment.mustRollFor(length, lastOffset, maxTimestampMs, nowMs, state.config)) {
      segment = rollSegment(state, Math.max(state.stagedEndOffset, lastOffset - maxOffsetDelta), nowMs);
    }
    segment.writtenMs = nowMs;
    if (group.runs === 0 || group.segments[group.runs - 1] !== segment) {
      group.segments[group.runs] = segment;
      group.starts[group.runs++] = group.views.length;
    }
    return segment;
  }

  #startPendingWrite(): void {
    const group = this.#gathering;
    this.#gathering = this.#inFlight;
    this.#inFlight = group;
    this.#isWriteInFlight = true;
    this.#run = 0;
    if (this.#state.writes.tryAcquire()) this.#startWrite();
    else this.#state.writes.run(this.#begin);
  }

  #startWrite(): void {
    const state = this.#state;
    if (state.failure !== null) this.#fail(state.failure);
    else if (state.isClosed) this.#fail(closedError(state.directory));
    else if (state.isDirectoryMade) this.#writeRun();
    else {
      makePartitionDirectory(state, (error) => {
        if (error !== null) this.#fail(error);
        else this.#writeRun();
      });
    }
  }

  #writeRun(): void {
    const state = this.#state;
    const segment = this.#inFlight.segments[this.#run];
    if (segment.sizeBytes > 0 || segment !== state.segments[1]) {
      this.#write(segment);
      return;
    }
    // If a power failure lost the first segment's directory entry but not this one's, the log would seem to begin here.
    state.disk.syncDirectory(state.directory, (error) => {
      if (error === null) this.#write(segment);
      else this.#truncateAndFail(segment, error);
    });
  }

  /** Writes all of one segment's batches with a single vectored write. */
  #write(segment: Segment): void {
    const group = this.#inFlight;
    const from = group.starts[this.#run];
    const isLast = this.#run === group.runs - 1;
    const end = isLast ? group.views.length : group.starts[this.#run + 1];
    const buffers = from === 0 && isLast ? group.views : group.views.slice(from, end);
    this.#runEndOffset = storedLastOffset(group.views[end - 1], 0) + 1;
    this.#state.disk.write(segment.file, segment.sizeBytes, buffers, this.#onWritten);
  }

  #completed(error: DiskError | null): void {
    const state = this.#state;
    const group = this.#inFlight;
    const segment = group.segments[this.#run];
    if (error !== null) {
      this.#truncateAndFail(segment, error);
      return;
    }
    const from = group.starts[this.#run];
    const isLast = this.#run === group.runs - 1;
    const end = isLast ? group.views.length : group.starts[this.#run + 1];
    let written = 0;
    for (let i = from; i < end; i++) written += group.views[i].length;
    // This write created the file, so a flush that began earlier does not cover its directory entry.
    if (segment.sizeBytes === 0) state.areNamesDirty = true;
    segment.sizeBytes += written;
    state.appendedBytes += written;
    state.logEndOffset = this.#runEndOffset;
    state.positions.remember(state.logEndOffset, segment, segment.sizeBytes);
    this.#run++;
    if (isLast) {
      this.#trackIndexPage(segment);
      this.#commitWritten();
    } else this.#writeRun();
  }

  #trackIndexPage({ indexes }: Segment): void {
    const page = pageOf((indexes?.offsets.table.count ?? 0) - 1);
    if (page === this.#indexPage) return;
    this.#indexPage = page;
    this.#flusher.indexesGrew();
  }

  #commitWritten(): void {
    const state = this.#state;
    const waiting = this.#inFlight.waiting;
    const hasRolled = state.segments.length > 1 && !state.segments[state.segments.length - 2].isFlushed;
    const isAll = this.#gathering.views.length === 0;
    assert(!isAll || state.logEndOffset === state.stagedEndOffset, 'what is written must be what was staged');
    this.#inFlight.clear();
    this.#isWriteInFlight = false;
    state.writes.release();
    if (this.#isFlushDue()) this.#flusher.flush((error) => notifyAll(waiting, error));
    else {
      if (hasRolled) this.#flusher.flushSealed();
      if (state.outrunsRetention) state.retention!.whenEnded.push(() => notifyAll(waiting, null));
      else notifyAll(waiting, null);
    }
    if (this.#gathering.waiting.length > 0 && !this.#isWriteInFlight) this.#startPendingWrite();
  }

  /** The file may contain part of the failed write, so it is truncated, and the directory goes offline. */
  #truncateAndFail(segment: Segment, error: DiskError): void {
    const state = this.#state;
    state.failure = error;
    state.disk.truncate(segment.file, segment.sizeBytes, (truncateError) => {
      const truncation = truncateError === null ? 'truncated to the log end' : `not truncated (${truncateError.code})`;
      state.disk.fail(`append to ${segment.file.path} failed: ${error.reason}, ${truncation}`);
      this.#fail(error);
    });
  }

  #fail(error: LogFailure): void {
    this.#state.failure ??= error;
    const waiting = [...this.#inFlight.waiting, ...this.#gathering.waiting];
    this.#inFlight.clear();
    this.#gathering.clear();
    this.#isWriteInFlight = false;
    this.#state.writes.release();
    notifyAll(waiting, error);
  }
}

function notifyAll(waiting: readonly Finished[], error: LogFailure | null): void {
  for (let i = 0; i < waiting.length; i++) waiting[i](error);
}

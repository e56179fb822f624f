import { assert } from '../../base/assert.ts';
import type { TimestampMs } from '../../base/brands.ts';
import { ByteRanges } from '../../base/byte-ranges.ts';
import type { Disk, DiskError } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { flushesEveryAppend, isDurable } from '../../base/log-config.ts';
import {
  batchBaseOffset,
  batchCrc,
  batchLastOffsetDelta,
  batchMaxTimestamp,
  batchPartitionLeaderEpoch,
  batchSizeBytes,
} from '../../protocol/records/batch-view.ts';
import { StoredHeader, storedLastOffset } from '../../protocol/records/old-batches.ts';
import { closedError, type Finished, type LogFailure } from '../common/log-error.ts';
import { pageOf } from '../indexes/index-pages.ts';
import { maxOffsetDelta, type Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { Committer, type SegmentWrite } from './committer.ts';
import type { Flusher } from './flusher.ts';
import { beginEpoch } from './restored-producers.ts';
import { rollSegment } from './roll.ts';

/** Batches that are written to disk together, and the callbacks that wait for that. */
class WriteGroup {
  /** In the order of the segments. Nearly always there is only one. */
  readonly writes: SegmentWrite[] = [];
  readonly waiting: Finished[] = [];
  /** The offset at which the log ends before these batches. */
  readonly fromOffset: number;
  /** When the first batch was staged. Later batches reuse this time, because reading the clock is expensive. */
  readonly begunMs: TimestampMs;
  defersFlush = false;

  constructor(fromOffset: number, begunMs: TimestampMs) {
    this.fromOffset = fromOffset;
    this.begunMs = begunMs;
  }

  end(error: LogFailure | null): void {
    for (const done of this.waiting) done(error);
  }
}

/**
 * Stages batches during a turn and appends them with one vectored write. Batches staged while that write is in flight
 * go into the next one. Callbacks run after the write, and after the flush if a flush.messages above 1 requires one.
 */
export class Appender {
  readonly #state: LogState;
  readonly #disk: Disk;
  readonly #flusher: Flusher;
  /** Created when the log is first used as a durable one. */
  #committer: Committer | undefined;
  #gathering: WriteGroup | null = null;
  #inFlight: WriteGroup | null = null;
  /** The index of the current write among those of the group in flight. */
  #writeIndex = 0;
  /** The page of the last offset index entry, as of the previous write. */
  #indexPage = 0;
  readonly #header = new StoredHeader();
  readonly #begin = () => this.#startWrite();
  readonly #onWritten = (error: DiskError | null) => this.#completed(error);

  constructor(state: LogState, flusher: Flusher) {
    this.#state = state;
    this.#disk = state.disk;
    this.#flusher = flusher;
  }

  /** Whether nothing is staged or in flight. */
  get isIdle(): boolean {
    return this.#inFlight === null && this.#gathering === null && this.#committer?.isIdle !== false;
  }

  /** Calls `done` when everything that is written now may be acknowledged. */
  whenCommittable(done: Finished): void {
    const state = this.#state;
    if (state.committableOffset >= state.offsets.logEndOffset) done(null);
    else this.#durable.whenDurable(done);
  }

  get #durable(): Committer {
    this.#committer ??= new Committer(this.#state, this.#disk);
    return this.#committer;
  }

  stage(bytes: Uint8Array, at: number, length: number): void {
    const state = this.#state;
    const header = this.#header.open(bytes, at, state.offsets.stagedEndOffset);
    const baseOffset = batchBaseOffset(header.bytes, header.at);
    const lastOffset = baseOffset + batchLastOffsetDelta(header.bytes, header.at);
    const maxTimestampMs = batchMaxTimestamp(header.bytes, header.at);
    assert(!state.isClosed, 'a batch is staged on a closed log');
    assert(baseOffset >= state.offsets.stagedEndOffset, 'a batch is staged below the end of the log');
    assert(
      batchSizeBytes(bytes, at) === length && lastOffset >= baseOffset,
      'a staged batch does not match its header',
    );
    const { segment, batches } = this.#writeFor(length, lastOffset, maxTimestampMs);
    const epoch = batchPartitionLeaderEpoch(header.bytes, header.at);
    // Legacy batches have no leader epoch, so the epoch cache would be wrong for them.
    if (header.isOld) state.epochs.clear();
    else if (epoch !== state.epochs.latestEpoch) beginEpoch(state, epoch, baseOffset);
    const aborted = state.producers.apply(header.bytes, header.at);
    if (aborted !== null) segment.indexState.addAbort(aborted);
    const interval = state.config.indexIntervalBytes;
    segment.indexBatch(segment.indexes!, segment.size.stagedBytes, length, lastOffset, maxTimestampMs, interval);
    state.disk.health?.take(segment.size.stagedBytes, length);
    segment.size.stage(length);
    state.offsets.stage(lastOffset + 1);
    state.end.noteLastBatch(lastOffset + 1, batchCrc(header.bytes, header.at));
    batches.add(bytes, at, length);
    state.check();
  }

  write(done: Finished, defersFlush: boolean): void {
    const state = this.#state;
    const group = this.#gathering;
    if (state.failure !== null) {
      // Callbacks that were queued during the write in flight must be called here, because no later write will.
      this.#gathering = null;
      group?.end(state.failure);
      done(state.failure);
    } else if (group !== null) {
      group.waiting.push(done);
      group.defersFlush = defersFlush;
      if (this.#inFlight === null) this.#startPendingWrite();
    } else if (this.#inFlight !== null) this.#inFlight.waiting.push(done);
    else if (this.#isFlushDue()) this.#flusher.flush(done);
    else done(null);
  }

  /** Whether `flush.messages` requires a flush before the callbacks are called. */
  #isFlushDue(): boolean {
    const { offsets, config } = this.#state;
    return offsets.logEndOffset - offsets.flushedOffset >= config.flushMessages && !flushesEveryAppend(config);
  }

  /**
   * Returns the write for the next batch, rolling a new segment if needed. Segments follow each other without a gap, even
   * if the replicated log was compacted, so a gap after a crash shows that something was lost.
   */
  #writeFor(length: number, lastOffset: number, maxTimestampMs: number): SegmentWrite {
    const state = this.#state;
    let segment = state.activeSegment;
    this.#gathering ??= new WriteGroup(state.offsets.stagedEndOffset, state.environment.clock.wallMs());
    const { writes, begunMs: nowMs } = this.#gathering;
    if (segment === null) segment = rollSegment(state, state.offsets.stagedEndOffset, nowMs);
    if (segment.mustRollFor(length, lastOffset, maxTimestampMs, nowMs, state.config)) {
      segment = rollSegment(state, Math.max(state.offsets.stagedEndOffset, lastOffset - maxOffsetDelta), nowMs);
    }
    segment.times.noteWrite(nowMs);
    state.trusted.noteAppend(state.offsets.stagedEndOffset, nowMs);
    if (writes.at(-1)?.segment !== segment)
      writes.push({ segment, positionBytes: segment.size.stagedBytes, batches: new ByteRanges() });
    return writes.at(-1)!;
  }

  #startPendingWrite(): void {
    this.#inFlight = this.#gathering;
    this.#gathering = null;
    this.#writeIndex = 0;
    if (this.#state.writes.tryAcquire()) this.#startWrite();
    else this.#state.writes.run(this.#begin);
  }

  #startWrite(): void {
    const state = this.#state;
    const failure = state.check();
    if (failure !== null) this.#fail(failure);
    else if (state.isClosed) this.#fail(closedError(state.directory));
    else if (state.files.isMade) this.#writeNext();
    else this.#makeDirectory((error) => (error === null ? this.#writeNext() : this.#fail(error)));
  }

  #makeDirectory(done: Finished): void {
    const { config, journalId, manifest, environment } = this.#state;
    if (isDurable(config)) journalId.makeDirectory(environment.random, done);
    else manifest.makeDirectory(done);
  }

  #writeNext(): void {
    const write = this.#inFlight!.writes[this.#writeIndex];
    const { segment } = write;
    if (segment.sizeBytes > 0 || segment !== this.#state.segments[1]) this.#write(write);
    else this.#syncDirectoryBefore(write);
  }

  /** If a power failure lost the first segment's directory entry but not the second's, the log would seem to begin later. */
  #syncDirectoryBefore(write: SegmentWrite): void {
    this.#state.files.sync((error) =>
      error === null ? this.#write(write) : this.#truncateAndFail(write.segment, error),
    );
  }

  /** Writes all of one segment's batches with a single vectored write. */
  #write({ segment: { file, sizeBytes }, batches }: SegmentWrite): void {
    this.#state.disk.append(file, sizeBytes, batches, this.#onWritten);
  }

  #completed(error: DiskError | null) {
    const state = this.#state;
    const { writes } = this.#inFlight!;
    const { segment, batches } = writes[this.#writeIndex];
    if (error !== null) return this.#truncateAndFail(segment, error);
    // This write created the file, so a flush that began earlier does not cover its directory entry.
    if (segment.sizeBytes === 0) state.files.noteNames(true);
    for (const { bytes, at, length } of batches.ranges) {
      state.tail.add(segment, state.offsets.logEndOffset, bytes, at, length);
      segment.size.write(length);
      state.offsets.write(storedLastOffset(bytes, at) + 1);
    }
    state.noteAppend(batches.totalBytes);
    const violation = state.violation();
    if (violation !== null) this.#fail(violation);
    else if (++this.#writeIndex < writes.length) this.#writeNext();
    else {
      this.#trackIndexPage(segment);
      this.#commitWritten();
    }
  }

  /** Whether producers append faster than retention can delete. Appends then wait for retention (backpressure). */
  get #outrunsRetention(): boolean {
    const { retention } = this.#state.maintenance;
    return (
      retention !== null &&
      (this.#state.segments.at(-logLimits.segmentsPerRetention)?.baseOffset ?? -1) >= retention.fromOffset
    );
  }

  #trackIndexPage({ indexes }: Segment): void {
    const page = pageOf((indexes?.offsets.table.count ?? 0) - 1);
    if (page === this.#indexPage) return;
    this.#indexPage = page;
    this.#flusher.indexesGrew();
  }

  #commitWritten(): void {
    const state = this.#state;
    const group = this.#inFlight!;
    const hasRolled = state.segments.length > 1 && !state.segments[state.segments.length - 2].isFlushed;
    const isAll = this.#gathering === null;
    assert(
      !isAll || state.offsets.logEndOffset === state.offsets.stagedEndOffset,
      'what is written must be what was staged',
    );
    this.#inFlight = null;
    state.writes.release();
    if (isDurable(state.config) && !group.defersFlush) this.#durable.commit(group.fromOffset, group.writes);
    if (this.#isFlushDue()) this.#flusher.flush((error) => group.end(error));
    else {
      if (hasRolled) this.#flusher.flushSealed();
      if (this.#outrunsRetention) state.maintenance.retention!.whenEnded.push(() => group.end(null));
      else group.end(null);
    }
    const next = this.#gathering;
    if (next !== null && next.waiting.length > 0 && this.#inFlight === null) this.#startPendingWrite();
  }

  /** The file may contain part of the failed write, so it is truncated, and the directory goes offline. */
  #truncateAndFail(segment: Segment, error: LogFailure): void {
    const state = this.#state;
    state.fail(error);
    state.disk.truncate(segment.file, segment.sizeBytes, (truncateError) => {
      const truncation = truncateError === null ? 'truncated to the log end' : `not truncated (${truncateError.code})`;
      state.disk.fail(`append to ${segment.file.path} failed: ${error.reason}, ${truncation}`);
      this.#fail(error);
    });
  }

  #fail(error: LogFailure): void {
    this.#state.fail(error);
    const groups = [this.#inFlight, this.#gathering];
    this.#inFlight = null;
    this.#gathering = null;
    this.#state.writes.release();
    for (const group of groups) group?.end(error);
  }
}

import type { FileRegion } from '../base/disk.ts';
import type { LogConfig } from '../base/log-config.ts';
import type { LogSummary } from '../protocol/log-summary.ts';
import { Appender } from './append/appender.ts';
import { createFirstSegment, needsFirstSegment } from './append/first-segment.ts';
import { Flusher } from './append/flusher.ts';
import { recallBatches } from './append/producer-recent-batches.ts';
import { beginEpoch } from './append/restored-producers.ts';
import { inOrder } from './common/continuation.ts';
import { closedError, type Finished, type LogDone, LogError, violationOf } from './common/log-error.ts';
import type { CleaningJobs, CleaningReport, CleaningSettings } from './compaction/cleaning-request.ts';
import { CompactedCopy } from './compaction/compacted-copy.ts';
import { type CleaningPlan, planCleaning } from './compaction/plan-cleaning.ts';
import { runCleaning } from './compaction/run-cleaning.ts';
import type { EpochStart } from './epochs/epoch-checkpoint.ts';
import type { UncleanEpochs } from './evidence/unclean-epochs.ts';
import { delayFileName, deletedDirectoryName, expectedEndFileName } from './files/file-names.ts';
import { closeLog, retireDirectory } from './lifecycle/close.ts';
import { exportLog, type LogData } from './lifecycle/log-transfer.ts';
import { inheritState, renameDirectory, takeOver } from './lifecycle/take-over.ts';
import { LogStatus } from './log-status.ts';
import { collectAborted, mayHaveAborts } from './lookup/aborted-transactions.ts';
import { retryIfSegmentGone } from './lookup/retry-if-segment-gone.ts';
import { loadLargestTimestamp } from './lookup/segment-age.ts';
import type { AbortedTransaction } from './producers/aborted-transaction.ts';
import type { AppendOrigin, ProducerVerdict } from './producers/producer-state.ts';
import { lookUpOffset, type OffsetAndTimestamp } from './read/offset-lookup.ts';
import { LogReader, type ReadLocation, type ReadResult } from './read/reader.ts';
import { pinRecords } from './read/sendfile.ts';
import { hasLastBatch } from './read/summary-check.ts';
import { timeAtOffset } from './read/time-at-offset.ts';
import { beginLog, type LogBeginning, readBeginning } from './recovery/beginning.ts';
import { findVanishedFiles } from './recovery/missing-segments.ts';
import { StrayLog, type StrayReason } from './recovery/stray-log.ts';
import { truncateLog, truncateWholeLog } from './recovery/truncation.ts';
import { advanceLogStart, applyRetention, retainedTimestampMs, retentionDueMs } from './retention/retention.ts';
import { SealedSegments } from './retention/sealed-segments.ts';
import { LogRepair } from './scrub/log-repair.ts';
import type { LogObserver, LogState } from './state/log-state.ts';
import type { TailRange } from './tail/log-tail.ts';

/**
 * One partition's log (Kafka's UnifiedLog), created by `openLog`. All calls are on the thread that owns it. Calls that
 * need the disk end in a callback, which may come before the call returns.
 *
 * To append: call `checkProducer`, write `nextOffset` and the leader epoch into the batch, and call `stage`; at the end
 * of the turn call `submit`. The staged memory must not change until `submit` calls back, and is not used afterwards.
 */
export class PartitionLog extends LogStatus {
  readonly #flusher: Flusher;
  readonly #appender: Appender;
  readonly #reader: LogReader;

  constructor(state: LogState) {
    super(state);
    this.#flusher = new Flusher(state);
    this.#appender = new Appender(state, this.#flusher);
    this.#reader = new LogReader(state);
  }

  setHighestTieredOffset(offset: number): void {
    this.state.offsets.tier(offset);
  }

  observe(observer: LogObserver): void {
    this.state.observe(observer);
  }

  sealedSegments(): SealedSegments {
    return new SealedSegments(this.state, () => this.#flusher.flushSealed());
  }

  forRepair(): LogRepair {
    return new LogRepair(this.state, {
      exclusively: (task, done) => this.#exclusively(task, done),
      flush: (done) => this.flush(done),
    });
  }

  forCopies(): CompactedCopy {
    return new CompactedCopy(this.state, (task, done) => this.#unlessClosed(task, done));
  }

  /** Nothing is staged, in flight or waiting. */
  get isIdle(): boolean {
    const { writes, flushes, maintenance } = this.state;
    return this.#appender.isIdle && !writes.isBusy && !flushes.isBusy && maintenance.cleaning === null;
  }

  get isExportable(): boolean {
    const { retention, isCleaningPaused } = this.state.maintenance;
    return this.isIdle && retention === null && !isCleaningPaused;
  }

  /** See `exportLog`; `resumeLog` continues with the result. */
  export(closed: Finished): LogData {
    return exportLog(this.state, closed);
  }

  /**
   * Disabling compaction stops a cleaning in progress. Disabling tiering advances the log start offset to the local log
   * start offset. Returns true if the log start offset moved.
   */
  setConfig(config: LogConfig): boolean {
    const state = this.state;
    const { localLogStartOffset } = state;
    state.configure(config);
    if (!config.cleanupCompact) state.maintenance.cleaning?.stop();
    if (config.isTiered) return false;
    state.offsets.tier(-1);
    return advanceLogStart(state, localLogStartOffset);
  }

  /** Set by the replica layer. Only truncation lowers the high watermark. */
  setHighWatermark(offset: number): void {
    const state = this.state;
    const committed = Math.min(offset, state.committableOffset);
    if (committed <= state.offsets.highWatermark) return;
    state.offsets.commit(committed);
    state.producers.highWatermarkMoved(committed);
    state.check();
  }

  /** See `ProducerState.check`. The original of a duplicate is written once the next `submit` has called back. */
  checkProducer(bytes: Uint8Array, at: number, origin: AppendOrigin, transactionVersion = 0): ProducerVerdict {
    return this.state.producers.check(bytes, at, origin, transactionVersion);
  }

  recallBatches(bytes: Uint8Array, at: number, done: LogDone<boolean>): void {
    recallBatches(this.state, bytes, at, done);
  }

  /** Takes a validated batch, which already has its base offset and leader epoch, for the next write. */
  stage(bytes: Uint8Array, at: number, length: number): void {
    this.#appender.stage(bytes, at, length);
  }

  /**
   * Writes the staged batches to disk, with one write for each segment, after the write that is in flight. `done` is
   * called when everything staged before is written, and flushed if flush.messages requires it.
   */
  submit(done: Finished): void {
    this.write((error) => (error === null ? this.whenCommittable(done) : done(error)));
  }

  /** Like `submit`, but with `flush.messages=1` it calls `done` before the batches are durable, so that they replicate. */
  write(done: Finished): void {
    this.#appender.write(done);
  }

  /** Calls `done` when `committableOffset` has reached the present end of the log. */
  whenCommittable(done: Finished): void {
    this.#appender.whenCommittable(done);
  }

  locate(
    offset: number,
    maxBytes: number,
    upToOffset: number,
    minOneBatch: boolean,
    done: LogDone<ReadLocation>,
  ): void {
    this.#reader.locate(offset, maxBytes, upToOffset, minOneBatch, done);
  }

  /** The batches that `locate` would find, if they are among the last ones that were appended. */
  selectTail(offset: number, maxBytes: number, upToOffset: number, minOneBatch: boolean): TailRange | null {
    return this.#reader.selectTail(offset, maxBytes, upToOffset, minOneBatch);
  }

  readInto(location: ReadLocation, target: Uint8Array, done: LogDone<ReadResult>): void {
    this.#reader.readInto(location, target, done);
  }

  verify(location: ReadLocation, done: Finished): void {
    this.#reader.verify(location, done);
  }

  readPart(location: ReadLocation, skipBytes: number, target: Uint8Array, done: Finished): void {
    this.#reader.readPart(location, skipBytes, target, done);
  }

  /** Protects records from `offset` on from retention and compaction, but not from DeleteRecords. */
  keepFrom(offset: number): void {
    this.state.offsets.keepFrom(offset);
  }

  /** Replaces the delayed records checkpoint, once all records that it refers to are durable. */
  writeDelayFile(bytes: Uint8Array, done: Finished): void {
    const state = this.state;
    const write = (finish: Finished) => state.disk.replaceFile(state.files.path(delayFileName), bytes, finish);
    this.flush((error) => (error === null ? state.whileOpen(write, done) : done(error)));
  }

  removeDelayFile(done: Finished): void {
    inOrder([(next) => next(this.state.violation()), (next) => this.state.delayFile.remove(next)], done);
  }

  /** Pins the located records so that sendfile can send them; null if they must be read. */
  pin(
    location: ReadLocation,
    minOneBatch: boolean,
    done: (range: FileRegion | null, nextOffset: number) => void,
  ): void {
    pinRecords(this.state, location, minOneBatch, done);
  }

  hasLastBatchOf(summary: LogSummary, done: (has: boolean) => void): void {
    hasLastBatch(this.state, this.#reader, summary, done);
  }

  bytesBetween(offset: number, upToOffset: number): number {
    return this.#reader.bytesBetween(offset, upToOffset);
  }

  /** Makes everything written durable; a failure takes the directory offline. Calls at the same time share a flush. */
  flush(done: Finished, inBackground = false): void {
    this.#flusher.flush(done, inBackground);
  }

  /** A flush just before the log is closed, which leaves nothing for the close to write. */
  flushForClose(done: Finished): void {
    this.#flusher.flushForClose(done);
  }

  /** Starts a leader epoch at the log end offset, even before the epoch has a batch. */
  assignEpoch(epoch: number): void {
    beginEpoch(this.state, epoch, this.state.offsets.stagedEndOffset);
    this.state.check();
  }

  /** Puts the epochs of tiered records before those that were rebuilt from disk. */
  prependEpochs(earlier: readonly EpochStart[]): void {
    this.state.observer?.beforeStartChange();
    this.state.epochs.prepend(earlier);
    this.state.epochs.truncateFromStart(this.state.offsets.logStartOffset);
    this.state.check();
  }

  /** The largest timestamp of the last segment that has records; -1 if there is none. */
  lastSegmentTime(done: LogDone<number>): void {
    const segment = this.state.segments.findLast(({ sizeBytes }) => sizeBytes > 0);
    if (segment === undefined) done(null, -1);
    else
      loadLargestTimestamp(this.state, segment, (error) => done(error, Math.floor(segment.times.largestTimestampMs())));
  }

  /** Undoes `assignEpoch` while the epoch has no batch, so that restored batches with older epochs can be staged. */
  withdrawEpoch(): void {
    this.state.epochs.truncateFromEnd(this.state.offsets.stagedEndOffset);
  }

  /** ListOffsets: the first record at or after a time, or at one of the special positions (`lookupTimestamp`). */
  lookUpOffset(timestampMs: number, done: LogDone<OffsetAndTimestamp>): void {
    retryIfSegmentGone(this.state, (respond) => lookUpOffset(this.state, timestampMs, respond), done);
  }

  timeAtOffset(offset: number, bound: number, done: LogDone<number>): void {
    retryIfSegmentGone(this.state, (respond) => timeAtOffset(this.state, offset, bound, respond), done);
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

  /**
   * DeleteRecords: records below `offset` can no longer be read. The next `applyRetention` deletes files. True if the
   * log start moved.
   */
  deleteRecordsBefore(offset: number): boolean {
    return advanceLogStart(this.state, offset);
  }

  /** Deletes segments by time, by size and before the log start; their files are removed after file.delete.delay.ms. */
  applyRetention(nowMs: number, done: LogDone<number>): void {
    applyRetention(this.state, nowMs, done, () => this.#flusher.flushSealed());
  }

  /** See `findVanishedFiles`. */
  checkFiles(done: () => void): void {
    findVanishedFiles(this.state, done);
  }

  /** How dirty the log is, and how far it may be cleaned. */
  planCleaning(nowMs: number, done: LogDone<CleaningPlan>): void {
    const state = this.state;
    // Only durable segments can be cleaned, and after a recovery there may be no other reason for a flush.
    if (state.recoveryPoint < (state.activeSegment?.baseOffset ?? 0)) this.#flusher.flushSealed();
    state.flushes.run(() =>
      planCleaning(state, nowMs, (error, plan) => {
        state.flushes.release();
        done(error, plan);
      }),
    );
  }

  /** Compacts the log as planned, while it is read and appended to. Closing or truncating the log ends the cleaning. */
  clean(plan: CleaningPlan, settings: CleaningSettings, jobs: CleaningJobs, done: (report: CleaningReport) => void) {
    runCleaning(this.state, plan, settings, jobs, done);
  }

  /**
   * The earliest wall-clock time at which time-based retention can delete a segment; far in the future if never. Valid
   * after `applyRetention`.
   */
  get nextRetentionMs(): number {
    return retentionDueMs(this.state);
  }

  get retainedTimestampMs(): number {
    return retainedTimestampMs(this.state);
  }

  get deletionReason(): string {
    return this.state.maintenance.deletionReason;
  }

  /** Expires producers that have been inactive for producer.id.expiration.ms. Returns how many. */
  removeExpiredProducers(nowMs: number): number {
    return this.state.producers.removeExpired(nowMs, this.state.config.producerIdExpirationMs);
  }

  /** Whether flush.ms asks for a flush now. */
  isFlushDue(nowMs: number): boolean {
    const state = this.state;
    return (
      state.offsets.flushedOffset < state.offsets.logEndOffset &&
      nowMs - state.activity.lastFlushMs >= state.config.flushMs
    );
  }

  /** Durably records that the log has lost the records up to `offset`. It must not be in use yet. */
  expectEnd(offset: number, flushedOffset: number, done: Finished): void {
    this.state.expectedEnd.raise(offset, flushedOffset, done);
  }

  /** Records, only in memory, that the log may have lost records without any evidence. */
  doubtEnd(): void {
    this.state.expectedEnd.suspect(this.state.offsets.logEndOffset);
  }

  /** The log was compared with the other replicas, and lacks nothing that they have. */
  confirmEnd(done: Finished): void {
    const { state } = this;
    const remove = (finish: Finished) =>
      state.isClosed || state.violation() ? finish(null) : state.files.removeDurably(expectedEndFileName, finish);
    if (state.expectedEnd.clear()) state.flushes.runUntilDone(remove, done);
    else done(null);
  }

  /** The epochs apply at once, and are durable when `done` is called. */
  setUncleanEpochs(epochs: UncleanEpochs, done: Finished): void {
    const { state } = this;
    state.uncleanEpochs.adopt(epochs);
    this.#exclusively((finish) => (state.isClosed ? finish(null) : state.uncleanEpochs.store(finish)), done, true);
  }

  /** Makes `offset` the next one. Nothing may be staged. With a `reason`, a stray log keeps the removed records. */
  truncateTo(offset: number, done: Finished, reason: StrayReason | null = null): void {
    const stray = reason === null ? null : new StrayLog(this.state, () => reason);
    this.#unlessClosed((finish) => truncateLog(this.state, offset, finish, stray), done);
  }

  /** Removes every record; the next one gets `offset`. Nothing may be staged. */
  truncateFully(offset: number, done: Finished): void {
    this.#unlessClosed((finish) => truncateWholeLog(this.state, offset, finish), done);
  }

  /** Removes every record, and durably restarts the log with the given epochs and producers. Nothing may be staged. */
  beginWith(beginning: LogBeginning, done: Finished): void {
    this.#unlessClosed((finish) => beginLog(this.state, beginning, finish), done);
  }

  readBeginning(done: LogDone<LogBeginning>): void {
    retryIfSegmentGone(this.state, (respond) => readBeginning(this.state, respond), done);
  }

  /**
   * Writes index tails, epochs and a producer snapshot, and closes the files; the object must not be used afterwards.
   * Call `flush` first for a clean shutdown. Closing an idle log needs no flush.
   */
  close(done: Finished): void {
    this.#withLocks((finish) => closeLog(this.state, finish), done);
  }

  /**
   * The topic was deleted: renames the directory to `topic-N.<uuidHex>-delete`, and passes on that name for its later
   * removal (null if there is no directory). `uuidHex` has 32 digits.
   */
  retire(uuidHex: string, done: LogDone<string | null>): void {
    const name = deletedDirectoryName(this.state.topic, this.state.partition, uuidHex);
    const ended: Finished = (error) => done(error, this.state.files.isMade ? name : null);
    this.#withLocks((finish) => retireDirectory(this.state, name, finish), ended);
  }

  /** Creates the directory, if it does not exist yet, and the first segment of a log that starts above 0. */
  makeDirectory(done: Finished): void {
    this.#exclusively((finish) => {
      if (needsFirstSegment(this.state)) createFirstSegment(this.state, finish);
      else this.state.files.make(finish);
    }, done);
  }

  /** Whether only its checkpoint preserves the log start offset, because it may lie in the tier or inside a segment. */
  get needsStartCheckpoint(): boolean {
    const { segments, config } = this.state;
    const { logStartOffset } = this;
    return logStartOffset > 0 && (config.isTiered || segments[0]?.baseOffset !== logStartOffset);
  }

  /** Gives a newly opened log its first segment, if only a checkpoint knew its start offset. */
  storeStartOffset(done: Finished): void {
    if (needsFirstSegment(this.state)) this.makeDirectory(done);
    else done(null);
  }

  /** Pauses cleaning until `resumeCleaning`, and stops a cleaning in progress. */
  pauseCleaning(): void {
    this.state.maintenance.pauseCleaning();
  }

  resumeCleaning(): void {
    this.state.maintenance.resumeCleaning();
  }

  /**
   * Makes this future log, a complete copy of `other`, ready to replace it: takes over all state besides the records,
   * and flushes. No operation may be in flight in either log, and `other` must get no more appends.
   */
  takeOver(other: PartitionLog, done: Finished): void {
    this.#exclusively(
      (finish) => takeOver(this.state, other.state, finish),
      (error) => {
        if (error === null) this.flush(done);
        else done(error);
      },
    );
  }

  /** Takes over what changed in `other` while this log was being swapped in. */
  inheritStateFrom(other: PartitionLog): void {
    inheritState(this.state, other.state);
    this.state.check();
  }

  /** Renames the log's directory; other operations wait meanwhile. */
  renameTo(directory: string, done: Finished): void {
    this.#exclusively((finish) => renameDirectory(this.state, directory, finish), done, true);
  }

  /** The directory of a retired log may already be that of a recreated topic, whose files the task would change. */
  #unlessClosed(task: (finish: Finished) => void, done: Finished): void {
    this.#exclusively((finish) => (this.isClosed ? finish(closedError(this.state.directory)) : task(finish)), done);
  }

  /** Runs a task that may leave the parts of the log in disagreement until it has succeeded. */
  #exclusively(task: (finish: Finished) => void, done: Finished, keepsRecords = false): void {
    const { state } = this;
    this.#withLocks((finish) => {
      const violation = state.violation();
      if (violation !== null) return finish(violation);
      if (!keepsRecords) state.end.forget();
      state.enter('changing');
      return task((error) => {
        if (error === null) state.enter('open');
        finish(error ?? violationOf(state.failure));
      });
    }, done);
  }

  /** Runs a task while no write, flush or cleaning is in flight. */
  #withLocks(task: (finish: Finished) => void, done: Finished): void {
    const { writes, flushes, maintenance } = this.state;
    const ended: Finished = (error) => {
      writes.release();
      maintenance.resumeCleaning();
      done(error);
    };
    maintenance.pauseCleaning(() => writes.run(() => flushes.runUntilDone(task, ended)));
  }
}

import type { LogConfig } from '../base/log-config.ts';
import { LogCleaning } from './api/log-cleaning.ts';
import { LogDelayFile } from './api/log-delay-file.ts';
import { LogEpochs } from './api/log-epochs.ts';
import { LogEvidence } from './api/log-evidence.ts';
import { LogLifecycle } from './api/log-lifecycle.ts';
import { LogLookup } from './api/log-lookup.ts';
import { LogRetention } from './api/log-retention.ts';
import { Appender } from './append/appender.ts';
import { Flusher } from './append/flusher.ts';
import { recallBatches } from './append/producer-recent-batches.ts';
import type { Finished, LogDone, LogFailure } from './common/log-error.ts';
import { CompactedCopy } from './compaction/compacted-copy.ts';
import { closeLog } from './lifecycle/close.ts';
import type { ProducerState } from './producers/producer-state.ts';
import { LogReader } from './read/reader.ts';
import { beginLog, type LogBeginning } from './recovery/beginning.ts';
import { StrayLog, type StrayReason } from './recovery/stray-log.ts';
import { truncateLog, truncateWholeLog } from './recovery/truncation.ts';
import { advanceLogStart } from './retention/retention.ts';
import { LogRepair } from './scrub/log-repair.ts';
import type { LogActivity } from './state/log-activity.ts';
import { exclusivelyUnlessClosed, withLocks } from './state/log-locks.ts';
import type { LogObserver, LogState } from './state/log-state.ts';

/**
 * One partition's log (Kafka's UnifiedLog), created by `openLog`. All calls are on the thread that owns it. Calls that
 * need the disk end in a callback, which may come before the call returns.
 *
 * It has the offsets, and appends, flushes and truncates. Each other responsibility is one of its fields.
 *
 * To append: call `producers.check`, write `nextOffset` and the leader epoch into the batch, and call `stage`; at the end
 * of the turn call `submit`. The staged memory must not change until `submit` calls back, and is not used afterwards.
 */
export class PartitionLog {
  readonly reader: LogReader;
  readonly lookup: LogLookup;
  readonly epochs: LogEpochs;
  readonly evidence: LogEvidence;
  readonly retention: LogRetention;
  readonly cleaner: LogCleaning;
  readonly copies: CompactedCopy;
  readonly lifecycle: LogLifecycle;
  private readonly state: LogState;
  private readonly flusher: Flusher;
  private readonly appender: Appender;

  constructor(state: LogState) {
    this.state = state;
    this.flusher = new Flusher(state);
    this.appender = new Appender(state, this.flusher);
    this.reader = new LogReader(state);
    this.lookup = new LogLookup(state, this.reader);
    this.epochs = new LogEpochs(state);
    this.evidence = new LogEvidence(state);
    this.retention = new LogRetention(state, this.flusher);
    this.cleaner = new LogCleaning(state, this.flusher);
    this.copies = new CompactedCopy(state);
    this.lifecycle = new LogLifecycle(state, this.flusher, this.appender);
  }

  /** Few logs need this part and the next, so they take no memory in the others. */
  get delayFile(): LogDelayFile {
    return new LogDelayFile(this.state, this.flusher);
  }

  get repair(): LogRepair {
    return new LogRepair(this.state, this.flusher);
  }

  get activity(): Pick<LogActivity, 'appendedBytes' | 'removalCount'> {
    return this.state.activity;
  }

  get isClosed(): boolean {
    return this.state.isClosed;
  }

  /** See `LogEnd.isRestarting`. */
  get isRestarting(): boolean {
    return this.state.end.isRestarting;
  }

  /** Path of the partition's directory in its log directory. */
  get directory(): string {
    return this.state.directory;
  }

  /** First offset that may be read, from disk or from the tier. */
  get logStartOffset(): number {
    return this.state.offsets.logStartOffset;
  }

  /** First offset that may be read from disk. Only a tiered log has offsets below it. */
  get localLogStartOffset(): number {
    return this.state.localLogStartOffset;
  }

  /** The offset after the last written batch, up to which readers and followers see the log. */
  get logEndOffset(): number {
    return this.state.offsets.logEndOffset;
  }

  /** The offset that the next staged batch gets. */
  get nextOffset(): number {
    return this.state.offsets.stagedEndOffset;
  }

  /** All records below are durable. */
  get flushedOffset(): number {
    return this.state.offsets.flushedOffset;
  }

  /** The records below this offset may be acknowledged and committed, as far as this replica is concerned. */
  get committableOffset(): number {
    return this.state.committableOffset;
  }

  /** For the recovery point checkpoint: equal to `flushedOffset` or a little below. */
  get recoveryPoint(): number {
    return this.state.recoveryPoint;
  }

  get highWatermark(): number {
    return this.state.offsets.highWatermark;
  }

  /** The first offset of the oldest transaction with no marker below the high watermark, or else the high watermark. */
  get lastStableOffset(): number {
    return this.state.lastStableOffset;
  }

  /** Why nothing can be appended any more; null if appends work. */
  get failure(): LogFailure | null {
    return this.state.failure;
  }

  /** If `check` finds a duplicate, the original is written once the next `submit` has called back. */
  get producers(): Readonly<ProducerState> {
    return this.state.producers;
  }

  get segmentCount(): number {
    return this.state.segments.length;
  }

  /** The size of all segments' `.log` files. */
  get sizeBytes(): number {
    return this.state.sizeBytes;
  }

  /** Records below this offset were compacted; for the cleaner's checkpoint. */
  get cleanedOffset(): number {
    return this.state.offsets.cleanedOffset;
  }

  observe(observer: LogObserver): void {
    this.state.observe(observer);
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
    const committed = Math.min(offset, state.offsets.logEndOffset);
    if (committed <= state.offsets.highWatermark) return;
    state.offsets.commit(committed);
    state.producers.highWatermarkMoved(committed);
    state.check();
  }

  recallBatches(bytes: Uint8Array, at: number, done: LogDone<boolean>): void {
    recallBatches(this.state, bytes, at, done);
  }

  /** Takes a validated batch, which already has its base offset and leader epoch, for the next write. */
  stage(bytes: Uint8Array, at: number, length: number): void {
    this.appender.stage(bytes, at, length);
  }

  /**
   * Writes the staged batches to disk, with one write for each segment, after the write that is in flight. `done` is
   * called when everything staged before is written, and flushed if the log is durable.
   */
  submit(done: Finished): void {
    this.write((error) => (error === null ? this.whenCommittable(done) : done(error)));
  }

  /**
   * Like `submit`, but calls `done` before the batches are durable, so that they replicate. With `defersFlush`, nothing makes
   * them durable until `whenCommittable` is called.
   */
  write(done: Finished, defersFlush = false): void {
    this.appender.write(done, defersFlush);
  }

  /** Calls `done` when `committableOffset` has reached the present end of the log. */
  whenCommittable(done: Finished): void {
    this.appender.whenCommittable(done);
  }

  /** Makes everything written durable; a failure takes the directory offline. Calls at the same time share a flush. */
  flush(done: Finished, inBackground = false): void {
    this.flusher.flush(done, inBackground);
  }

  /** A flush just before the log is closed, which leaves nothing for the close to write. */
  flushForClose(done: Finished): void {
    this.flusher.flushForClose(done);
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

  /** Makes `offset` the next one. Nothing may be staged. With a `reason`, a stray log keeps the removed records. */
  truncateTo(offset: number, done: Finished, reason: StrayReason | null = null): void {
    const stray = reason === null ? null : new StrayLog(this.state, () => reason);
    exclusivelyUnlessClosed(this.state, (finish) => truncateLog(this.state, offset, finish, stray), done);
  }

  /** Removes every record; the next one gets `offset`. Nothing may be staged. */
  truncateFully(offset: number, done: Finished): void {
    exclusivelyUnlessClosed(this.state, (finish) => truncateWholeLog(this.state, offset, finish), done);
  }

  /** Removes every record, and durably restarts the log with the given epochs and producers. Nothing may be staged. */
  beginWith(beginning: LogBeginning, done: Finished): void {
    exclusivelyUnlessClosed(this.state, (finish) => beginLog(this.state, beginning, finish), done);
  }

  /**
   * Writes index tails, epochs and a producer snapshot, and closes the files; the object must not be used afterwards.
   * Call `flush` first for a clean shutdown. Closing an idle log needs no flush.
   */
  close(done: Finished): void {
    withLocks(this.state, (finish) => closeLog(this.state, finish), done);
  }
}

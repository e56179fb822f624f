import { assert } from '../../base/assert.ts';
import type { Timer } from '../../base/clock.ts';
import { LogError } from '../../log/common/log-error.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { walkStored } from '../../protocol/records/split-batches.ts';
import type { ReplicaHost } from '../common/host.ts';
import { encodeDelayState } from './delay-file.ts';
import { DelayState } from './delay-state.ts';
import type { DelayTarget, InternalAppends } from './delay-target.ts';
import { Deliveries } from './deliveries.ts';
import { hideWaiting } from './hide-waiting.ts';
import { rowBytes } from './waiting-index.ts';

/** The bytes replayed per step. Other work runs between steps. */
const readBytes = 1024 * 1024;
/** A checkpoint is written when this much has been replayed, and at least `checkpointShare` times its own size. */
const checkpointAfterBytes = 64 * 1024 * 1024;
const checkpointShare = 4;
const failurePauseMs = 1000;

/**
 * The delayed records of one replica (docs/decisions/0037). It replays the committed log into a `DelayState`, protects
 * the part of the log that is still needed, and delivers due records while this node leads.
 *
 *     following -> catching up -> delivering
 *
 * A new leader epoch or role starts this again, and it can be closed in any state. Invariants:
 * - The state depends on the committed log alone.
 * - A leader delivers only after it has replayed everything that was in the log when its epoch began, so it never
 *   repeats a delivery of an earlier leader.
 */
export class PartitionDelays {
  private readonly target: DelayTarget;
  private readonly queue: InternalAppends;
  private readonly host: ReplicaHost;
  private state: DelayState;
  private timer: Timer | undefined;
  /** The read in flight. Its result is used only if this still refers to it. */
  private reading: object | null = null;
  private isClosed = false;
  /** This node's leader epoch, or -1 on a follower, and the log end offset when that epoch began. */
  private ledEpoch = -1;
  private ledFromOffset = 0;
  private deliveries: Deliveries[] = [];
  /** Delayed records that were appended here but are not replayed yet. */
  private admittedCount = 0;
  /** The log for which the last checkpoint was written, and the bytes replayed since. */
  private savedLog: PartitionLog | null = null;
  private unsavedBytes = 0;
  private isSaving = false;

  /** Without a `state`, the log is open and has no marks below its high watermark. */
  constructor(target: DelayTarget, queue: InternalAppends, host: ReplicaHost, state?: DelayState) {
    this.target = target;
    this.queue = queue;
    this.host = host;
    this.state = state ?? new DelayState(target.log.highWatermark);
    this.logChanged();
  }

  /** The number of records awaiting delivery. */
  get waitingCount(): number {
    return this.state.waiting.count;
  }

  /** When the next record is due; Infinity if there is none. */
  get nextDueMs(): number {
    return this.state.waiting.nextDueMs;
  }

  /** Whether all records that were due at `wallMs` are known to be delivered. */
  hasDelivered(wallMs: number): boolean {
    return this.state.nextOffset >= this.target.log.highWatermark && !this.state.waiting.hasDue(wallMs);
  }

  /** The number of records not yet written to their dead-letter topic. */
  get deadCount(): number {
    return this.state.dead.count;
  }

  /** Whether the log may be closed without making a delivery late. */
  get isIdle(): boolean {
    const { hasLog, isOnline } = this.target;
    if (!hasLog || !isOnline) return true;
    return this.state.count === 0 && this.state.nextOffset >= this.target.log.logEndOffset;
  }

  /** Removes delayed records from the first `lengthBytes` of `bytes`, for a consumer, and returns the new length. */
  hide(bytes: Uint8Array, lengthBytes: number, fetchOffset: number, exposesControlRecords = false): number {
    return hideWaiting(bytes.subarray(0, lengthBytes), fetchOffset, this.host.checksum, exposesControlRecords);
  }

  /** Counts records that are about to be appended. Returns the reason for rejecting them, or null. */
  admit(count: number): string | null {
    const max = this.target.validation.delays?.maxRecords ?? Number.POSITIVE_INFINITY;
    const known = this.state.count + this.admittedCount;
    if (known + count > max) {
      return `${this.target.name} has ${known} waiting records, and millrace.delayed.max.records is ${max}.`;
    }
    this.admittedCount += count;
    return null;
  }

  /** The log is open, has grown or was moved, or the leader has changed. */
  logChanged(): void {
    if (!this.target.hasLog) return;
    this.target.log.retention.keepFrom(this.state.neededOffset);
    this.checkAfter(0);
  }

  logTruncated(): void {
    this.reading = null;
    // Only an unclean leader election truncates committed records.
    if (this.target.log.logEndOffset < this.state.nextOffset) this.replayFromScratch();
    this.logChanged();
  }

  /** The log is about to be closed. */
  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
    this.stopDelivering();
    if (this.unsavedBytes > 0) this.save();
  }

  private checkAfter(delayMs: number): void {
    if (this.timer !== undefined || this.reading !== null || this.isClosed) return;
    this.timer = this.host.clock.schedule(delayMs, () => {
      this.timer = undefined;
      this.advance();
      if (this.isRunning && this.state.nextOffset < this.target.log.highWatermark) this.read(readBytes);
    });
  }

  private get isRunning(): boolean {
    return !this.isClosed && this.target.isOnline;
  }

  /**
   * Applies the current state and role: moves the retained offset, starts or stops deliveries, and writes a checkpoint.
   */
  private advance(): void {
    const { target, state } = this;
    const epoch = this.isRunning && target.role === 'leader' && !target.isReadOnly ? target.leaderEpoch : -1;
    if (epoch !== this.ledEpoch) this.stopDelivering();
    if (!this.isRunning) return;
    const { log } = target;
    state.forgetBelow(log.localLogStartOffset);
    log.retention.keepFrom(state.neededOffset);
    if (epoch < 0 || state.nextOffset >= log.nextOffset) this.admittedCount = 0;
    if (epoch !== this.ledEpoch) {
      this.ledEpoch = epoch;
      this.ledFromOffset = log.nextOffset;
    }
    // An earlier leader's deliveries may still be above the high watermark.
    if (epoch >= 0 && this.deliveries.length === 0 && state.nextOffset >= this.ledFromOffset) this.beginDelivering();
    const dueBytes = Math.max(checkpointAfterBytes, checkpointShare * state.count * rowBytes);
    // The file also shows that the log has delayed records, in case the topic config is removed later.
    const hasFile = log.delayFile.wasFound || this.savedLog === log;
    if (!this.isSaving && (!hasFile || this.unsavedBytes > dueBytes)) this.save();
    for (const deliveries of this.deliveries) deliveries.check();
  }

  private beginDelivering(): void {
    const { target, queue, host, state } = this;
    assert(
      target.role === 'leader' && this.ledEpoch === target.leaderEpoch,
      'delays: only the current leader may deliver',
    );
    assert(state.nextOffset >= this.ledFromOffset, 'delays: a leader must replay its log before it delivers');
    const common = { target, queue, host, onStaleIndex: () => this.onStaleIndex() };
    this.deliveries = [
      new Deliveries({ ...common, index: state.waiting, areDead: false }),
      new Deliveries({ ...common, index: state.dead, areDead: true }),
    ];
  }

  private stopDelivering(): void {
    for (const deliveries of this.deliveries) deliveries.stop();
    this.deliveries = [];
    this.ledEpoch = -1;
  }

  private onStaleIndex(): void {
    this.host.clientLog.error({ partition: this.target.name }, 'a waiting record has changed; the log is read again');
    this.replayFromScratch();
    this.timer?.cancel();
    this.timer = undefined;
    this.checkAfter(failurePauseMs);
  }

  private replayFromScratch(): void {
    const { log } = this.target;
    this.stopDelivering();
    this.reading = null;
    this.unsavedBytes = Number.POSITIVE_INFINITY;
    this.state = new DelayState(log.localLogStartOffset);
    log.retention.keepFrom(this.state.neededOffset);
  }

  private read(bytes: number): void {
    const { log } = this.target;
    const { highWatermark } = log;
    const reading = {};
    this.reading = reading;
    const isOver = (error: Error | null): boolean => {
      if (this.reading !== reading || !this.isRunning) return true;
      if (error !== null) this.readFailed(error);
      return error !== null;
    };
    log.reader.locate(this.state.nextOffset, bytes, highWatermark, true, (error, location) => {
      if (isOver(error)) return;
      if (location.status !== 'found') {
        // Compaction has removed the whole range. `advance` handles a log start offset that has moved.
        if (location.status === 'empty') this.state.forgetBelow(Math.min(highWatermark, log.logEndOffset));
        this.readEnded(true);
        return;
      }
      const batches = new Uint8Array(location.lengthBytes);
      log.reader.readInto(location, batches, (readError, { lengthBytes, requiredBytes }) => {
        if (isOver(readError)) return;
        if (requiredBytes > batches.length) this.read(requiredBytes);
        else if (!isOver(this.replay(batches.subarray(0, lengthBytes))))
          this.readEnded(lengthBytes > 0 || log.highWatermark > highWatermark);
      });
    });
  }

  /** Returns an error if it has stopped before a corrupt batch, which another replica can repair. */
  private replay(batches: Uint8Array): LogError | null {
    const { state, host, target } = this;
    const walk = walkStored(batches);
    while (walk.next()) {
      const offset = state.nextOffset;
      const added = state.replay(batches, walk.at, host.checksum);
      if (added < 0 && target.hasOtherReplicas === true) {
        state.nextOffset = offset;
        return new LogError('corrupt', `the batch at offset ${offset} of ${target.name} fails its checksum`);
      }
      if (added < 0) host.logger.error({ partition: target.name, offset }, 'a batch with delayed records is damaged');
      else this.admittedCount = Math.max(0, this.admittedCount - added);
    }
    this.unsavedBytes += batches.length;
    return null;
  }

  private readEnded(mayGoOn: boolean): void {
    this.reading = null;
    this.advance();
    if (mayGoOn && this.isRunning && this.state.nextOffset < this.target.log.highWatermark) this.checkAfter(0);
  }

  private readFailed(error: Error): void {
    this.reading = null;
    const isReplaced = error instanceof LogError && (error.reason === 'gone' || error.reason === 'closed');
    if (!isReplaced)
      this.host.clientLog.warn({ err: error, partition: this.target.name }, 'delayed records cannot be read');
    this.target.readFailures?.failed(error, this.state.nextOffset);
    this.checkAfter(isReplaced ? 1 : failurePauseMs);
  }

  private save(): void {
    const { log, name } = this.target;
    // A log without records may have no directory.
    if (log.sizeBytes === 0) return;
    const bytes = encodeDelayState(this.state, log.epochs.forOffset(this.state.nextOffset - 1), this.host.checksum);
    this.savedLog = log;
    this.unsavedBytes = 0;
    this.isSaving = true;
    log.delayFile.write(bytes, (error) => {
      this.isSaving = false;
      if (error === null || !this.isRunning) return;
      this.host.logger.warn({ err: error, partition: name }, 'the checkpoint of delayed records was not written');
    });
  }
}

import type { Checksum } from '../../base/codec.ts';
import type { Disk } from '../../base/disk.ts';
import { limits } from '../../base/limits.ts';
import type { LogConfig } from '../../base/log-config.ts';
import { inOrder } from '../../log/common/continuation.ts';
import { type Finished, LogError, type LogFailure } from '../../log/common/log-error.ts';
import { partitionDirectoryName } from '../../log/files/file-names.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { ReadLocation } from '../../log/read/reader.ts';
import { isSameCompaction } from '../../protocol/compaction-state.ts';
import { walkStored } from '../../protocol/records/split-batches.ts';
import { beginsBefore, isValidBatch, truncationOffsetFor } from '../common/replicated-batches.ts';
import { CopyReservation } from '../copying/copy-space.ts';
import type { MovingLog } from '../partition/moving-log.ts';
import type { Partition } from '../partition/partition.ts';
import { checkpointLogStart } from '../partition/restart-log.ts';

/**
 * The result of a step.
 * - more: there may be more to copy immediately.
 * - caught-up: the future log is at most one read behind, since the current log may never stop growing. Everything that
 *   it held when it first caught up is durable.
 * - unreadable: the current log is temporarily unreadable.
 * - target-full: the target directory is full, or has no room for the rest of the log.
 * - source-lost: the current log is unreadable for the rest of this process.
 * - target-lost: the future log cannot be written.
 */
export type MoveStep = 'more' | 'caught-up' | 'unreadable' | 'target-full' | 'source-lost' | 'target-lost';

export type StepDone = (step: MoveStep, copiedBytes: number) => void;

const lacking = 'a log is not moved until it fits into its new directory; free some space, or move the log elsewhere';

/**
 * A log directory move (KIP-113): copies a partition's log to a future log in another directory while the current log
 * is in use. It runs one step at a time, when the caller decides. Changes to the current log, and whatever a crash
 * left, are found by comparing the start offsets, end offsets and leader epochs of the two logs.
 */
export class LogMove implements MovingLog {
  readonly partition: Partition;
  /** Index of the log directory that the log moves to. */
  readonly directory: number;
  readonly disk: Disk;
  readonly future: PartitionLog;
  /** The new directory is being reported to the controller. All records from before that point are durable there. */
  isPromoting = false;
  /** The move is over. */
  isEnded = false;
  private readonly reservation: CopyReservation;
  private isReserved = false;
  private readonly checksum: Checksum;
  private readonly wallMs: () => number;
  /** The future log may hold records that the current log does not have. */
  private mayHaveDiverged = true;
  /** How often the current log was truncated. Records that were read before a truncation are not copied after it. */
  private truncationCount = 0;

  constructor(
    partition: Partition,
    directory: number,
    disk: Disk,
    future: PartitionLog,
    checksum: Checksum,
    wallMs: () => number,
  ) {
    this.partition = partition;
    this.directory = directory;
    this.disk = disk;
    this.future = future;
    this.reservation = new CopyReservation(partition.host, disk);
    this.checksum = checksum;
    this.wallMs = wallMs;
  }

  get logStartOffset(): number {
    return this.future.logStartOffset;
  }

  /** The number of records that the future log lacks. */
  get lag(): number {
    return this.partition.log.logEndOffset - this.future.logEndOffset;
  }

  onTruncated(): void {
    this.mayHaveDiverged = true;
    this.isPromoting = false;
    this.truncationCount += 1;
  }

  /** `buffer` belongs to the move until `done`. */
  step(buffer: Uint8Array, done: StepDone): void {
    const { partition, future } = this;
    partition.offlineError();
    if (partition.disk?.isOnline() !== true || partition.log.failure !== null) {
      done('source-lost', 0);
      return;
    }
    // Closing or removing the partition ends the move, too. An old copy, like the stray log of a power failure, is
    // checked and deleted only from the directory of its log.
    if (!partition.isOnline || partition.log.evidence.strays.length > 0) {
      this.stall(done);
      return;
    }
    if (future.failure !== null || !this.disk.isOnline()) {
      done('target-lost', 0);
      return;
    }
    future.setConfig(configWhileMoving(partition.logConfig));
    future.setHighWatermark(Math.min(partition.log.highWatermark, future.logEndOffset));
    if (this.mayHaveDiverged) this.truncateToCurrent(done);
    else if (isSameCompaction(future.copies.state, partition.log.copies.state)) this.alignStarts(buffer, done);
    else this.alignCompaction(done);
  }

  /** The current log is compacted only while the move is interrupted, but may then purge what the future log lacks. */
  private alignCompaction(done: StepDone): void {
    const { future } = this;
    const { state } = this.partition.log.copies;
    const hasPurged = state.generation !== future.copies.state.generation;
    if (hasPurged && future.logEndOffset > future.localLogStartOffset) {
      this.onTruncated();
      this.resetFutureLog(done);
    } else this.changeFutureLog((finish) => future.copies.store(state, finish), done);
  }

  /** Truncates the future log where it diverges from the current one, using leader epochs as a follower does. */
  private truncateToCurrent(done: StepDone): void {
    const { future, truncationCount } = this;
    const { log } = this.partition;
    const { logEndOffset } = future;
    const latestEpoch = future.epochs.latest;
    const isEmpty = logEndOffset === future.logStartOffset && latestEpoch < 0;
    const theirs = log.epochs.endOffsetFor(latestEpoch);
    if (!isEmpty && theirs.endOffset < 0) {
      // The current log does not have this epoch, so no record is known to match.
      this.resetFutureLog(done);
      return;
    }
    const target = isEmpty ? logEndOffset : truncationOffsetFor(future, theirs.epoch, theirs.endOffset);
    future.truncateTo(Math.min(target, logEndOffset), (error) => {
      const isAgreed =
        isEmpty || (theirs.epoch === latestEpoch && future.logEndOffset >= Math.min(target, logEndOffset));
      const isStuck = future.epochs.latest === latestEpoch && future.logEndOffset === logEndOffset;
      if (error !== null) done('target-lost', 0);
      else if (isAgreed || isStuck) {
        if (truncationCount === this.truncationCount) this.mayHaveDiverged = false;
        if (isAgreed) done('more', 0);
        else this.resetFutureLog(done);
      } else done('more', 0);
    });
  }

  /** Makes both logs begin at the same offset. */
  private alignStarts(buffer: Uint8Array, done: StepDone): void {
    const { future } = this;
    const { logStartOffset, localLogStartOffset } = this.partition.log;
    const beginsLater = future.logStartOffset > logStartOffset || future.localLogStartOffset > localLogStartOffset;
    if (beginsLater || future.logEndOffset < localLogStartOffset) this.resetFutureLog(done);
    else if (future.retention.deleteRecordsBefore(logStartOffset)) {
      this.changeFutureLog((finish) => future.retention.apply(this.wallMs(), (error) => finish(error)), done);
    } else if (this.lag > 0 && !this.isReserved) this.reserve(done);
    else if (this.lag > 0) this.copy(buffer, done);
    else this.onCaughtUp(0, done);
  }

  /** Empties the future log. If there are tiered records, it inherits their leader epochs and producer state. */
  private resetFutureLog(done: StepDone): void {
    const { future } = this;
    const { log } = this.partition;
    if (log.localLogStartOffset === log.logStartOffset) {
      this.changeFutureLog((finish) => future.truncateFully(log.logStartOffset, finish), done);
      return;
    }
    log.lookup.beginning((error, beginning) => {
      if (this.isEnded) done('more', 0);
      else if (error !== null) this.readFailed(error, done);
      else this.changeFutureLog((finish) => future.beginWith(beginning, finish), done);
    });
  }

  private changeFutureLog(change: (finish: (error: LogFailure | null) => void) => void, done: StepDone): void {
    change((error) => done(error === null ? 'more' : 'target-lost', 0));
  }

  /** A move that does not fit would fill the target directory, and stop the producers of every partition there. */
  private reserve(done: StepDone): void {
    const { partition, future, reservation } = this;
    const foundBytes = future.sizeBytes;
    reservation.reserve(Math.max(0, partition.log.sizeBytes - foundBytes), (verdict) => {
      reservation.report(verdict, { partition: partition.name }, lacking);
      this.isReserved = verdict === 'reserved';
      if (this.isReserved) reservation.track(() => (this.isEnded ? null : future.sizeBytes - foundBytes));
      done(this.isReserved ? 'more' : 'target-full', 0);
    });
  }

  private copy(buffer: Uint8Array, done: StepDone): void {
    if (this.disk.health?.isFull === true) {
      done('target-full', 0);
      return;
    }
    const { truncationCount } = this;
    const { log } = this.partition;
    log.reader.locate(this.future.logEndOffset, buffer.length, log.logEndOffset, true, (error, location) => {
      if (error !== null) this.readFailed(error, done);
      else if (location.status === 'found') this.read(location, buffer, truncationCount, done);
      else {
        // The log's start or end has moved since.
        this.mayHaveDiverged = true;
        done('more', 0);
      }
    });
  }

  private read(location: ReadLocation, buffer: Uint8Array, truncationCount: number, done: StepDone): void {
    const { lengthBytes } = location;
    const isLarge = lengthBytes > buffer.length;
    if (isLarge && lengthBytes > limits.oversizeBytes) {
      this.readFailed(new LogError('corrupt', `a batch of ${lengthBytes} bytes`), done);
      return;
    }
    const target = isLarge ? new Uint8Array(lengthBytes) : buffer.subarray(0, lengthBytes);
    this.partition.log.reader.readInto(location, target, (error, result) => {
      if (this.isEnded || truncationCount !== this.truncationCount) done('more', 0);
      else if (error !== null) this.readFailed(error, done);
      else if (result.lengthBytes > 0) this.append(target.subarray(0, result.lengthBytes), buffer.length, done);
      else if (result.requiredBytes > lengthBytes) {
        this.read({ ...location, lengthBytes: result.requiredBytes, endOffset: -1 }, buffer, truncationCount, done);
      } else this.readFailed(new LogError('corrupt', 'an expected batch is missing'), done);
    });
  }

  private readFailed(error: Error, done: StepDone): void {
    const isGone = error instanceof LogError && error.reason === 'gone';
    if (!isGone && !this.isEnded) this.partition.readFailed(error);
    if (isGone) done('more', 0);
    else this.stall(done);
  }

  /** The current log may stay unreadable for ever, and the move's reservation would then block other copies. */
  private stall(done: StepDone): void {
    this.reservation.release();
    this.isReserved = false;
    done('unreadable', 0);
  }

  private append(records: Uint8Array, nearBytes: number, done: StepDone): void {
    const { future } = this;
    const begin = beginsBefore(future, records);
    if (begin >= 0) {
      this.changeFutureLog(
        (finish) => future.truncateFully(begin, finish),
        (step) => {
          if (step === 'more' && !this.isEnded) this.append(records, nearBytes, done);
          else done(step, 0);
        },
      );
      return;
    }
    const walk = walkStored(records);
    let copiedBytes = 0;
    while (walk.next()) {
      const { at, sizeBytes } = walk;
      if (!isValidBatch(future, this.checksum, records, at)) break;
      future.stage(records, at, sizeBytes);
      copiedBytes += sizeBytes;
    }
    future.submit((error) => {
      if (error !== null) done('target-lost', 0);
      else if (copiedBytes > 0 && this.isLagWithin(nearBytes)) this.onCaughtUp(copiedBytes, done);
      else if (copiedBytes > 0) done('more', copiedBytes);
      else this.readFailed(new LogError('corrupt', 'a batch to be copied is corrupt'), done);
    });
  }

  private isLagWithin(nearBytes: number): boolean {
    const { log } = this.partition;
    return !this.isEnded && log.reader.bytesBetween(this.future.logEndOffset, log.logEndOffset) <= nearBytes;
  }

  /** The future log has caught up. It must be durable before the controller is notified. */
  private onCaughtUp(copiedBytes: number, done: StepDone): void {
    if (this.isPromoting) {
      done('caught-up', copiedBytes);
      return;
    }
    const { truncationCount } = this;
    const storeStart = (next: Finished): void => checkpointLogStart(this.partition, () => next(null));
    inOrder([(next) => this.future.flush(next), storeStart], (error) => {
      if (error === null && truncationCount === this.truncationCount) this.isPromoting = true;
      done(error === null ? 'caught-up' : 'target-lost', copiedBytes);
    });
  }

  /**
   * Makes the future log the partition's log. While the partition is held, copies what is left, takes over the state
   * and the name of the current log, and then calls `done` with `caught-up`.
   */
  finish(buffer: Uint8Array, done: (step: MoveStep) => void): void {
    this.step(buffer, (step) => {
      const isLacking = step === 'caught-up' && this.lag > 0;
      if (step === 'more' || isLacking) this.finish(buffer, done);
      else if (step === 'caught-up') this.takeOver(done);
      else done(step);
    });
  }

  private takeOver(done: (step: MoveStep) => void): void {
    const { partition, future } = this;
    const { topic, partition: index } = partition.identity;
    const ended = (error: LogFailure | null): void => done(error === null ? 'caught-up' : 'target-lost');
    future.lifecycle.takeOver(partition.log.lifecycle, (error) => {
      if (error !== null) ended(error);
      else future.lifecycle.renameTo(partitionDirectoryName(topic, index), ended);
    });
  }
}

/** Unlike the current log, the future log does not delete or flush records by itself. */
function configWhileMoving(config: LogConfig): LogConfig {
  return {
    ...config,
    retentionMs: -1,
    retentionBytes: -1,
    writeCaching: true,
    flushMessages: Number.POSITIVE_INFINITY,
    flushMs: Number.POSITIVE_INFINITY,
  };
}

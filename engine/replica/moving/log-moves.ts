import type { PartitionRow } from '../../base/brands.ts';
import { moveLimits } from '../../base/partition-limits.ts';
import { RateLimiter } from '../../base/rate-limiter.ts';
import { LogError } from '../../log/common/log-error.ts';
import { futureDirectoryName } from '../../log/files/file-names.ts';
import { type OpenLogOptions, openLog } from '../../log/open-log.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { LogEnvironment } from '../../log/state/log-environment.ts';
import { noFutureLog, type PartitionRuntime } from '../../metadata/columns/partition-runtime.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ReplicaHost } from '../common/host.ts';
import { generationOf, type LogDirectory } from '../common/log-directory.ts';
import type { LogRetirement } from '../common/log-retirement.ts';
import type { NameLocks } from '../common/name-locks.ts';
import type { Partition } from '../partition/partition.ts';
import { quiesce } from '../partition/quiesce.ts';
import { LogMove, type MoveStep } from './log-move.ts';

export interface LogMovesOptions {
  readonly host: ReplicaHost;
  readonly environment: LogEnvironment;
  readonly runtime: PartitionRuntime;
  readonly directories: readonly LogDirectory[];
  readonly names: NameLocks;
  readonly retirement: LogRetirement;
  /** Whether the row still belongs to the partition. */
  isCurrent(partition: Partition): boolean;
  /** Whether the controller has the replica assigned to this directory, or does not need to know. */
  isAssigned(row: PartitionRow, directory: number): boolean;
}

interface TrackedMove {
  readonly move: LogMove;
  /** A step is in flight, or the logs are being switched. */
  isBusy: boolean;
  /** There was nothing to do at the last check. */
  isIdle: boolean;
  /** The earliest monotonic time for the next step. */
  notBeforeMs: number;
}

/**
 * The log directory moves of this shard. Each log is copied in steps, a few moves at a time and no faster than
 * `replica.alter.log.dirs.io.max.bytes.per.second`. When a future log has caught up, the controller is notified
 * (through the runtime columns); once the controller knows, the future log replaces the current one. Moves that the
 * last process left unfinished are resumed.
 */
export class LogMoves {
  private readonly options: LogMovesOptions;
  private readonly moves = new Map<PartitionRow, TrackedMove>();
  private readonly throttle: RateLimiter;
  private readonly buffers: Uint8Array[] = [];
  private running = 0;
  private isWaiting = false;

  constructor(options: LogMovesOptions) {
    this.options = options;
    this.throttle = new RateLimiter(options.host.clock, () => options.host.moves.bytesPerSecond(), 1000);
  }

  /** Index of the directory that the partition is being moved to; -1: it is not being moved. */
  directoryOf(partition: Partition): number {
    return this.moves.get(partition.identity.row)?.move.directory ?? -1;
  }

  /**
   * Starts moving an open log from another directory. The caller holds its name lock. Checkpoints are rewritten first:
   * the log may have been in the target directory before, and stale entries must not be applied to the future log after
   * a crash.
   */
  begin(partition: Partition, directory: number, begun: (code: number) => void): void {
    this.options.host.writeCheckpoints('all', () => {
      if (!partition.isOnline) {
        begun(errorCode.KAFKA_STORAGE_ERROR);
        return;
      }
      const { logStartOffset } = partition.log;
      this.open(partition, directory, { cleanShutdown: false, recoveryPoint: 0, logStartOffset }, begun);
    });
  }

  /**
   * Resumes a move whose future log was found. The caller holds its name lock. `isClosedHere` means that this process
   * closed the log. An unclosed log is fully verified, since a crash during truncation may have left a hole below
   * durable offsets. In a compacted log, such a hole would look like a compaction gap, so the log is copied again.
   */
  resume(partition: Partition, isClosedHere: boolean, done: () => void): void {
    const { runtime, directories } = this.options;
    const { row } = partition.identity;
    const directory = runtime.futureDirectory(row);
    const isPossible = partition.isOnline && directory >= 0 && directories[directory]?.disk.isOnline() === true;
    if (!isPossible || this.moves.has(row)) {
      done();
      return;
    }
    const cleanShutdown = isClosedHere || directories[directory]!.isClean;
    partition.usage.startingMoveCount++;
    const ended = (): void => {
      partition.usage.startingMoveCount--;
      done();
    };
    const open = (): void =>
      this.open(partition, directory, { cleanShutdown, recoveryPoint: 0, logStartOffset: 0 }, ended);
    if (cleanShutdown || !partition.logConfig.cleanupCompact) {
      open();
      return;
    }
    const { topic, partition: index, topicId } = partition.identity;
    directories[directory]!.disk.removeDirectory(futureDirectoryName(topic, index, topicId), (error) => {
      if (error === null) open();
      else ended();
    });
  }

  /**
   * Cancels a move and retires its future log. The caller holds its name lock. Calls `done` once the future log is
   * renamed.
   */
  cancel(partition: Partition, done: () => void): void {
    const tracked = this.moves.get(partition.identity.row);
    if (tracked === undefined) {
      done();
      return;
    }
    const { move } = tracked;
    this.end(tracked);
    this.publish(move, true);
    this.options.host.clientLog.info(
      { partition: partition.name, directory: move.disk.root },
      'a log directory move was canceled',
    );
    move.future.lifecycle.retire(this.options.retirement.randomHex(), (error, renamed) => {
      this.options.retirement.retired(move.future.directory, move.disk, error, renamed);
      done();
    });
  }

  /**
   * The partition is closed on this shard: its future log is closed too, and found again when the partition is next
   * opened.
   */
  close(partition: Partition, done: (failed: boolean) => void): void {
    const tracked = this.moves.get(partition.identity.row);
    if (tracked === undefined) {
      done(false);
      return;
    }
    const { move } = tracked;
    const { future } = move;
    this.end(tracked);
    future.submit(() =>
      future.flushForClose((flushError) => {
        move.isPromoting = false;
        this.publish(move);
        future.close((closeError) => done((flushError ?? closeError) !== null));
      }),
    );
  }

  /** Called when the partition's metadata changes. */
  imageChanged(row: PartitionRow): void {
    const tracked = this.moves.get(row);
    if (tracked === undefined) return;
    tracked.isIdle = false;
    this.pump();
  }

  /** To be called about once a second. */
  tick(): void {
    for (const tracked of this.moves.values()) tracked.isIdle = false;
    this.pump();
  }

  private open(
    partition: Partition,
    directory: number,
    found: Pick<OpenLogOptions, 'cleanShutdown' | 'recoveryPoint' | 'logStartOffset'>,
    opened: (code: number) => void,
    isAgain = false,
  ): void {
    const { environment } = this.options;
    const { disk } = this.options.directories[directory]!;
    const { topic, partition: index, topicId } = partition.identity;
    const name = futureDirectoryName(topic, index, topicId);
    const { log, logConfig: config } = partition;
    const identity = { topic, partition: index, topicId, directory: name };
    if (!isAgain) log.cleaner.pause();
    const failed = (error: Error): void => {
      log.cleaner.resume();
      this.options.host.clientLog.error({ err: error, partition: partition.name }, 'a log cannot be moved');
      opened(errorCode.KAFKA_STORAGE_ERROR);
    };
    openLog(
      {
        disk,
        environment,
        config,
        highWatermark: 0,
        hasNoGaps: true,
        generation: generationOf(this.options.directories[directory]!),
        ...identity,
        ...found,
      },
      (error, future) => {
        if (error instanceof LogError && !isAgain) {
          // The existing directory holds no log, or another partition's, so recreate the future log.
          disk.removeDirectory(name, (removeError) => {
            if (removeError !== null) failed(removeError);
            else this.open(partition, directory, { ...found, cleanShutdown: false, recoveryPoint: 0 }, opened, true);
          });
        } else if (error !== null) failed(error);
        else {
          future.lifecycle.makeDirectory((makeError) => {
            if (makeError !== null) failed(makeError);
            else opened(this.track(partition, directory, future));
          });
        }
      },
    );
  }

  private track(partition: Partition, directory: number, future: PartitionLog): number {
    const { host, environment, directories } = this.options;
    const { disk } = directories[directory]!;
    const { checksum, clock } = environment;
    const move = new LogMove(partition, directory, disk, future, checksum, () => clock.wallMs());
    const tracked = { move, isBusy: false, isIdle: false, notBeforeMs: Number.NEGATIVE_INFINITY };
    partition.setMove(move);
    this.moves.set(partition.identity.row, tracked);
    this.publish(move);
    const fields = { partition: partition.name, from: partition.disk?.root, to: disk.root, lag: move.lag };
    host.clientLog.info(fields, 'a log is being moved to another directory');
    this.pump();
    return 0;
  }

  /** Starts steps of the moves that have work to do, up to the concurrency limit. */
  private pump(): void {
    const { clock, moves } = this.options.host;
    moves.setMoving(this.moves.size > 0);
    for (const tracked of this.moves.values()) {
      if (this.running >= this.options.host.moves.atOnce()) return;
      if (tracked.isBusy || tracked.isIdle || tracked.notBeforeMs > clock.monotonicMs()) continue;
      const waitMs = tracked.move.lag > 0 ? Math.ceil(this.throttle.waitMs()) : 0;
      if (waitMs > 0) this.schedulePump(waitMs);
      else this.run(tracked);
    }
  }

  private schedulePump(waitMs: number): void {
    if (this.isWaiting) return;
    this.isWaiting = true;
    this.options.host.clock.schedule(Math.min(waitMs, moveLimits.throttleWaitMs), () => {
      this.isWaiting = false;
      this.pump();
    });
  }

  private run(tracked: TrackedMove): void {
    const { move } = tracked;
    const buffer = this.acquireBuffer(tracked);
    move.step(buffer, (step, copiedBytes) => {
      this.throttle.record(copiedBytes);
      if (move.isEnded) this.releaseBuffer(tracked, buffer);
      else if (step === 'caught-up' && this.maySwap(move)) this.swap(tracked, buffer);
      else {
        this.releaseBuffer(tracked, buffer);
        this.publish(move);
        this.onStep(tracked, step);
      }
    });
  }

  private maySwap({ partition, directory }: LogMove): boolean {
    return this.options.isAssigned(partition.identity.row, directory);
  }

  private acquireBuffer(tracked: TrackedMove): Uint8Array {
    this.running += 1;
    tracked.isBusy = true;
    return this.buffers.pop() ?? new Uint8Array(this.options.host.moves.copyBytes());
  }

  private releaseBuffer(tracked: TrackedMove, buffer: Uint8Array): void {
    this.running -= 1;
    tracked.isBusy = false;
    if (this.moves.size > 0) this.buffers.push(buffer);
    else this.buffers.length = 0;
    // Yield to the other moves.
    this.schedulePump(0);
  }

  private onStep(tracked: TrackedMove, step: MoveStep): void {
    const { clock } = this.options.host;
    if (step === 'caught-up') tracked.isIdle = true;
    else if (step === 'unreadable' || step === 'target-full')
      tracked.notBeforeMs = clock.monotonicMs() + moveLimits.retryMs;
    else if (step !== 'more') this.onLogLost(tracked, step);
  }

  /**
   * One of the two directories is lost. A future log whose source is lost is kept, in case an administrator brings the
   * source back.
   */
  private onLogLost(tracked: TrackedMove, step: 'source-lost' | 'target-lost'): void {
    const { move } = tracked;
    const { partition, disk } = move;
    this.end(tracked);
    move.isPromoting = false;
    this.publish(move, step === 'target-lost');
    this.options.host.clientLog.error(
      { partition: partition.name, directory: disk.root, step },
      'a log directory move has failed',
    );
    // A log that cannot be closed properly is verified when it is opened again.
    move.future.flushForClose(() => move.future.close(() => {}));
  }

  private swap(tracked: TrackedMove, buffer: Uint8Array): void {
    const { move } = tracked;
    const { partition } = move;
    this.options.names.run(partition.name, (release) => {
      const leave = (step: MoveStep): void => {
        this.releaseBuffer(tracked, buffer);
        if (!move.isEnded) this.onStep(tracked, step);
        release();
      };
      if (move.isEnded) {
        leave('more');
        return;
      }
      quiesce(partition, this.options.host.clock, moveLimits.holdMs, (isQuiescent) => {
        if (!isQuiescent) {
          leave('caught-up');
          return;
        }
        move.finish(buffer, (step) => {
          if (step !== 'caught-up') {
            partition.release();
            leave(step);
            return;
          }
          this.switchLogs(tracked, () => {
            partition.release();
            leave('more');
          });
        });
      });
    });
  }

  /**
   * The future log has already been renamed. Nothing is appended to it until the old log is retired, so if a crash
   * leaves two logs for the partition, both are complete.
   */
  private switchLogs(tracked: TrackedMove, done: () => void): void {
    const { retirement, host, directories, runtime } = this.options;
    const { move } = tracked;
    const { partition, future, disk, directory } = move;
    const { log: old, disk: oldDisk, logDirectory: from } = partition;
    this.end(tracked);
    partition.switchTo(future, disk);
    if (this.options.isCurrent(partition)) {
      partition.published.all(directory);
      runtime.setFuture(partition.identity.row, noFutureLog);
      Atomics.sub(directories[from]!.logs, 0, 1);
      Atomics.add(directories[directory]!.logs, 0, 1);
    }
    old.lifecycle.retire(retirement.randomHex(), (error, renamed) => {
      retirement.retired(old.directory, oldDisk, error, renamed);
      host.clientLog.info({ partition: partition.name, directory: disk.root }, 'a log was moved to another directory');
      done();
    });
  }

  private end(tracked: TrackedMove): void {
    const { move } = tracked;
    const { partition } = move;
    move.isEnded = true;
    this.moves.delete(partition.identity.row);
    partition.setMove(null);
    partition.log.cleaner.resume();
  }

  private publish({ partition, directory, isPromoting, future }: LogMove, isGone = false): void {
    if (!this.options.isCurrent(partition)) return;
    const { logEndOffset: endOffset, sizeBytes, recoveryPoint } = future;
    const state = { directory, isPromoting, endOffset, sizeBytes, recoveryPoint };
    this.options.runtime.setFuture(partition.identity.row, isGone ? noFutureLog : state);
  }
}

import type { LeaderEpoch, Offset } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { Disk } from '../base/disk.ts';
import type { LogConfig } from '../base/log-config.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import { completed, promised } from '../base/promised.ts';
import { defaultLogConfig } from '../log/common/config.ts';
import { inOrder } from '../log/common/continuation.ts';
import { type Finished, LogError } from '../log/common/log-error.ts';
import { openLog } from '../log/open-log.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import type { ReadLocation, ReadResult } from '../log/read/reader.ts';
import type { LogEnvironment } from '../log/state/log-environment.ts';
import { batchBaseOffset, batchNextOffset, batchPartitionLeaderEpoch } from '../protocol/records/batch-view.ts';
import { BatchWalk } from '../protocol/records/split-batches.ts';
import { metadataTopicId } from '../protocol/uuid.ts';
import type { OffsetAndEpoch } from '../raft/types.ts';
import { FlushCheckpoint } from './flush-checkpoint.ts';
import type { RaftLog, RaftLogDone } from './raft-log.ts';

export const metadataTopicName = '__cluster_metadata';
const noBytes = new Uint8Array(0);

type BytesDone = (error: Error | null, bytes: Uint8Array) => void;

/** The metadata log must keep everything that snapshots do not hold, so only snapshots decide what is deleted. */
export function metadataLogConfig(segmentBytes: number, segmentMs: number): LogConfig {
  return { ...defaultLogConfig, segmentBytes, segmentMs, retentionMs: -1, cleanupDelete: false };
}

/** Opens `__cluster_metadata-0`, verified batch by batch from its start: there is no clean-shutdown marker to trust. */
export async function openPartitionRaftLog(
  disk: Disk,
  environment: LogEnvironment,
  config: LogConfig,
  logStartOffset: Offset,
): Promise<RaftLog> {
  const log = await promised<PartitionLog>((done) =>
    openLog(
      {
        disk,
        environment,
        topic: metadataTopicName,
        partition: 0,
        topicId: metadataTopicId,
        config,
        cleanShutdown: false,
        recoveryPoint: 0,
        logStartOffset,
        highWatermark: 0,
        hasNoGaps: true,
        startsAtSnapshot: true,
        // The topic ID is a constant, so a `partition.metadata` with another one is corrupt.
        wasOpen: true,
      },
      done,
    ),
  );
  const { clock, logger } = environment;
  // A killed process may have left unflushed writes, and Raft assumes that the whole log is durable.
  await completed((done) => log.flush(done));
  return new PartitionRaftLog(log, clock, await FlushCheckpoint.open(disk, clock, logger, endOf(log)));
}

function endOf(log: PartitionLog): OffsetAndEpoch {
  return { offset: log.nextOffset, epoch: Math.max(0, log.epochs.latest) };
}

/**
 * Truncation is asynchronous on disk, but Raft treats it as immediate. Until it completes, the log reports its
 * projected end, and later calls are queued.
 */
class PartitionRaftLog implements RaftLog {
  readonly #log: PartitionLog;
  readonly #clock: Clock;
  readonly #checkpoint: FlushCheckpoint;
  /** A flush that a truncation has overtaken must not be checkpointed. */
  #truncationCount = 0;
  /** Why a write failed; the next flush reports it. */
  #failure: Error | null = null;
  #projectedEnd: OffsetAndEpoch | null = null;
  #isTruncating = false;
  #waiting: (() => void)[] = [];

  constructor(log: PartitionLog, clock: Clock, checkpoint: FlushCheckpoint) {
    this.#checkpoint = checkpoint;
    this.#log = log;
    this.#clock = clock;
  }

  startOffset(): Offset {
    return this.#log.logStartOffset;
  }

  end(): OffsetAndEpoch {
    return this.#projectedEnd ?? endOf(this.#log);
  }

  endOfEpoch(epoch: LeaderEpoch): OffsetAndEpoch | null {
    const last = this.end();
    if (epoch >= last.epoch) return last;
    const end = this.#log.epochs.endOffsetFor(epoch);
    // Without records in this or an earlier epoch, the log returns its start offset.
    if (end.endOffset < 0 || end.endOffset <= this.#log.logStartOffset) return null;
    return { offset: Math.min(end.endOffset, last.offset), epoch: end.epoch };
  }

  sizeBytes(): number {
    return this.#log.sizeBytes;
  }

  append(bytes: Uint8Array): void {
    // A failed write has moved the log end offset back, so this batch would leave a gap.
    if (this.#failure !== null) throw this.#failure;
    if (this.#isTruncating) {
      this.#projectedEnd = { offset: batchNextOffset(bytes, 0), epoch: batchPartitionLeaderEpoch(bytes, 0) };
    }
    this.#enqueue(() => {
      // After a failed truncation the log end offset is unchanged, so the batch's offsets would not match it.
      if (this.#failure !== null) return;
      this.#log.stage(bytes, 0, bytes.length);
      this.#log.submit((error) => {
        this.#failure ??= error;
      });
    });
  }

  flush(done: RaftLogDone): void {
    this.#enqueue(() => {
      const end = endOf(this.#log);
      const truncationCount = this.#truncationCount;
      const flushed: RaftLogDone = (error) => {
        if (error === null && truncationCount === this.#truncationCount) this.#checkpoint.set(end);
        done(error);
      };
      this.#log.submit((error) => {
        if (error !== null || this.#failure !== null) done(error ?? this.#failure);
        else this.#log.flush(flushed);
      });
    });
  }

  read(from: Offset, upTo: Offset, maxBytes: number, done: BytesDone): void {
    // Staged batches cannot be read before they are written, so the read waits for the write.
    this.#enqueue(() =>
      this.#log.submit((error) => {
        const failure = error ?? this.#failure;
        if (failure !== null) done(failure, noBytes);
        else this.#locate(from, upTo, maxBytes, this.#retryIfSegmentGone(from, upTo, maxBytes, done));
      }),
    );
  }

  /** Retries a read whose segment was deleted meanwhile, because a snapshot covers it. */
  #retryIfSegmentGone(from: Offset, upTo: Offset, maxBytes: number, done: BytesDone): BytesDone {
    const again: BytesDone = (error, bytes) => {
      if (error instanceof LogError && error.reason === 'gone') this.#locate(from, upTo, maxBytes, again);
      else done(error, bytes);
    };
    return again;
  }

  #locate(from: Offset, upTo: Offset, maxBytes: number, done: BytesDone): void {
    const largestBytes = 2 * metadataLogLimits.batchBytes;
    this.#log.reader.locate(from, maxBytes, upTo, true, (error: Error | null, location: ReadLocation) => {
      if (error !== null || location.status !== 'found') return done(error, noBytes);
      const target = new Uint8Array(Math.min(location.lengthBytes, largestBytes));
      return this.#log.reader.readInto(location, target, (readError: Error | null, result: ReadResult) => {
        if (readError !== null) return done(readError, noBytes);
        const { requiredBytes, lengthBytes } = result;
        if (lengthBytes === 0 && requiredBytes > target.length && requiredBytes <= largestBytes) {
          return this.#locate(from, upTo, requiredBytes, done);
        }
        const bytes = target.subarray(0, lengthBytes);
        const damage = this.#epochError(bytes);
        return done(damage, damage === null ? bytes : noBytes);
      });
    });
  }

  /**
   * No checksum covers a batch's epoch. A corrupt one would reach followers, or end up in a snapshot ID and win
   * elections.
   */
  #epochError(bytes: Uint8Array): LogError | null {
    for (const walk = new BatchWalk(bytes); walk.next(); ) {
      const offset = batchBaseOffset(bytes, walk.at);
      const found = batchPartitionLeaderEpoch(bytes, walk.at);
      const written = this.#log.epochs.forOffset(offset);
      // The epoch is unknown if the log start offset passed the batch during the read.
      if (written >= 0 && found !== written) {
        const what = `the metadata log is corrupt at offset ${offset}: a batch of epoch ${written} has epoch ${found}`;
        return new LogError('corrupt', what);
      }
    }
    return null;
  }

  truncate(offset: Offset, done: RaftLogDone): void {
    const epoch = Math.max(0, Math.min(this.end().epoch, this.#log.epochs.forOffset(offset - 1)));
    this.#runTruncation({ offset, epoch }, (finish) => this.#log.truncateTo(offset, finish), done);
  }

  resetTo(end: OffsetAndEpoch, done: RaftLogDone): void {
    const reset = (finish: Finished) =>
      this.#log.truncateFully(end.offset, (error) => {
        if (error === null) {
          this.#log.epochs.assign(end.epoch);
          // The snapshot is durable.
          this.#checkpoint.set(end);
        }
        finish(error);
      });
    this.#runTruncation(end, reset, done);
  }

  #runTruncation(end: OffsetAndEpoch, runTruncation: (finish: Finished) => void, done: RaftLogDone): void {
    this.#enqueue(() => {
      this.#isTruncating = true;
      this.#truncationCount++;
      const finish: RaftLogDone = (error) => {
        this.#isTruncating = false;
        this.#failure ??= error;
        done(error);
        this.#runWaiting();
      };
      inOrder([(next) => this.#log.submit(next), (next) => this.#checkpoint.lowerTo(end, next), runTruncation], finish);
    });
    if (this.#isTruncating) this.#projectedEnd = end;
  }

  #enqueue(task: () => void): void {
    if (this.#isTruncating || this.#waiting.length > 0) this.#waiting.push(task);
    else task();
  }

  #runWaiting(): void {
    while (!this.#isTruncating) {
      const task = this.#waiting.shift();
      if (task === undefined) {
        this.#projectedEnd = null;
        return;
      }
      task();
    }
  }

  startAt(offset: Offset, done: RaftLogDone): void {
    this.#enqueue(() => {
      // Retention deletes segments only below the high watermark, which this log uses for nothing else. Raising it is
      // safe, because a snapshot contains only committed records.
      this.#log.setHighWatermark(offset);
      this.#log.retention.deleteRecordsBefore(offset);
      this.#log.retention.apply(this.#clock.wallMs(), (error) => done(error));
    });
  }

  close(done: RaftLogDone): void {
    this.flush((error) => {
      if (error !== null) done(error);
      else this.#checkpoint.close(endOf(this.#log), (failure) => this.#log.close((each) => done(failure ?? each)));
    });
  }
}

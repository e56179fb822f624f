import { type Finished, LogError } from '../../log/common/log-error.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { ReplicaHost } from '../common/host.ts';
import type { Partition } from './partition.ts';

/**
 * Deletes the whole log, which restarts at `offset`. Its records are first checkpointed as deleted, or a crash
 * would leave a log that seems to have lost them.
 */
export function restartLog(partition: Partition, offset: number, finished: Finished): void {
  const { log, host } = partition;
  if (offset <= log.logEndOffset || log.logEndOffset === 0) {
    log.truncateFully(offset, finished);
    return;
  }
  log.retention.deleteRecordsBefore(log.logEndOffset);
  partition.logChanged('start');
  host.writeCheckpoints('log-starts', () => {
    if (partition.disk?.isOnline() === false) finished(new LogError('closed', 'the log directory has gone offline'));
    else log.truncateFully(offset, finished);
  });
}

/**
 * Publishes a truncation, and calls `done` when no checkpointed offset lies beyond the log's end. After a crash, such an
 * offset would make the log seem to have lost records, or exempt its new records from recovery.
 */
export function publishTruncation(partition: Partition, oldHighWatermark: number, done: () => void): void {
  const isBelowCheckpoint = partition.published.isRecoveryPointStale || partition.log.logEndOffset < oldHighWatermark;
  partition.logChanged('truncated');
  partition.waiters.notify();
  if (isBelowCheckpoint || partition.log.evidence.isTruncating) checkpointEnd(partition.log, partition.host, done);
  else checkpointLogStart(partition, done);
}

/** Checkpoints the published offsets of a log that has become shorter, so that its manifest need not excuse the old ones. */
export function checkpointEnd(log: PartitionLog, host: ReplicaHost, done: () => void): void {
  host.writeCheckpoints('all', () => {
    if (!log.evidence.isTruncating) return done();
    return log.evidence.confirmTruncation((error) => {
      if (error !== null && !log.isClosed)
        host.logger.warn({ err: error, log: log.directory }, 'a manifest is not written yet');
      done();
    });
  });
}

/** Calls `done` when no crash can lower the start offset of the partition's log, or of its future log. */
export function checkpointLogStart({ log, host }: Partition, done: () => void): void {
  if (log.retention.needsStartCheckpoint) host.writeCheckpoints('log-starts', done);
  else done();
}

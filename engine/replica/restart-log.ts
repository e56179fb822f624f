import { type Finished, LogError } from '../log/common/log-error.ts';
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
  log.deleteRecordsBefore(log.logEndOffset);
  partition.logChanged('start');
  host.writeCheckpoints('log-starts', () => {
    if (partition.disk?.isOnline() === false) finished(new LogError('closed', 'the log directory has gone offline'));
    else log.truncateFully(offset, finished);
  });
}

/** Calls `done` when no crash can lower the start offset of the partition's log, or of its future log. */
export function checkpointLogStart({ log, host }: Partition, done: () => void): void {
  if (log.needsStartCheckpoint) host.writeCheckpoints('log-starts', done);
  else done();
}

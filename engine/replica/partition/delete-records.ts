import type { DeletionDone } from '../leading/waiting-deletions.ts';
import type { Partition } from './partition.ts';

/** DeleteRecords is not allowed on a compact-only or mirrored topic. */
export function mayDeleteRecords({ logConfig, mirror }: Partition): boolean {
  return mirror === undefined && (logConfig.cleanupDelete || !logConfig.cleanupCompact);
}

/** Calls `done` when all live replicas have deleted the records before `offset`, and no crash can bring them back. */
export function deleteRecordsBefore(partition: Partition, offset: number, timeoutMs: number, done: DeletionDone): void {
  if (partition.log.retention.deleteRecordsBefore(offset)) partition.logChanged('start');
  // Even if nothing was deleted here, the response needs the log start offsets of the followers.
  partition.sleepState.wake();
  partition.host.writeCheckpoints('log-starts', () => {
    const code = partition.offlineError();
    if (code !== 0) done(code, -1);
    else partition.replication.awaitDeletion(offset, timeoutMs, done);
  });
}

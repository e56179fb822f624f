/**
 * Decides what becomes of a replica whose log was found to lack its end: a directory or segment was removed, or a file
 * was truncated. Such a replica goes offline, and is replicated again (../copying/damaged-replicas.ts).
 *
 * A replica stays online instead if it has lost only records that were not flushed, or if fewer than two replicas are in
 * sync when its broker starts. It then remembers its expected end, and catches up before it leads (../recovery).
 */

import type { NodeId } from '../../base/brands.ts';
import { type Finished, LogError } from '../../log/common/log-error.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { areOtherReplicasLost } from '../../metadata/columns/assigned-directory.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import type { LogSummary } from '../../protocol/log-summary.ts';
import type { LogDirectory } from '../common/log-directory.ts';
import type { Partition, PartitionHost } from '../partition/partition.ts';

export interface DamagedLogsOptions {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly host: PartitionHost;
}

/** What is known about how a log was left, before it is opened. */
export interface LeftLog {
  /** It was flushed and closed, so it needs no recovery. */
  readonly wasClosedCleanly: boolean;
  /** An earlier process has left it. */
  readonly isFirstOpen: boolean;
  readonly summary: LogSummary | null;
}

const lostRecordsMessage =
  'a log has lost records, and does not lead before it has compared itself with the other replicas';

export class DamagedLogs {
  /** The sizes of logs that were found damaged when they were opened. */
  readonly foundBytes = new WeakMap<Partition, number>();
  private readonly options: DamagedLogsOptions;

  constructor(options: DamagedLogsOptions) {
    this.options = options;
  }

  /** Checks a newly opened log against its row and its summary, and reports an error if its replica must go offline. */
  check(partition: Partition, log: PartitionLog, directory: LogDirectory, left: LeftLog, done: Finished): void {
    const { summary } = left;
    if (summary === null) this.judge(partition, log, directory, left, null, done);
    else {
      log.lookup.hasLastBatchOf(summary, (has) => {
        const difference = has ? null : `it no longer has the batch that ended at offset ${summary.logEndOffset}`;
        if (!has) log.evidence.noteForeignChange();
        if (partition.published.isForgotten) done(null);
        else this.judge(partition, log, directory, left, difference, done);
      });
    }
  }

  private judge(
    partition: Partition,
    log: PartitionLog,
    directory: LogDirectory,
    { wasClosedCleanly, isFirstOpen, summary }: LeftLog,
    difference: string | null,
    done: Finished,
  ) {
    const { metadata, nodeId, host } = this.options;
    const { partitions, runtime } = metadata;
    const { row } = partition.identity;
    const replicaCount = partitions.replicaCount(row);
    // Whatever a sole replica has flushed is committed, also if the checkpoints lag or are lost.
    const soleOffset = replicaCount === 1 ? (log.evidence.lackedEnd?.flushedOffset ?? 0) : 0;
    const committedOffset = Math.max(runtime.highWatermark(row), soleOffset);
    // A follower may have truncated records beyond the high watermark. After an unclean shutdown, a power failure may
    // have lost those beyond the recovery point.
    const isSoleAndDurable = replicaCount === 1 && log.evidence.durability === 'durable';
    const flushedOffset =
      isFirstOpen && !wasClosedCleanly && !isSoleAndDurable && summary === null
        ? Math.min(committedOffset, Math.max(runtime.recoveryPoint(row), soleOffset))
        : committedOffset;
    const loss = describeLoss(log, flushedOffset);
    // No other replica can disagree with a sole one, into whose place an operator may have put another copy.
    const missing = loss ?? (replicaCount > 1 ? difference : null);
    const mayCompare = isFirstOpen && replicaCount > 1 && host.uncleanRecovery !== undefined;
    if (missing === null)
      return mayCompare && summary === null ? this.checkUnflushed(partition, log, directory, done) : done(null);
    this.foundBytes.set(partition, log.sizeBytes);
    host.replication.countLoss('damagedLogs');
    const fields = { partition: partition.name, missing };
    // A restart is how an operator accepts the loss when no other replica can have the records.
    if (isFirstOpen && areOtherReplicasLost(partitions, row, nodeId)) {
      host.logger.error(fields, 'a log has lost records that no other replica has, and continues without them');
      const lost = { firstOffset: log.logEndOffset, nextOffset: committedOffset };
      if (lost.firstOffset < lost.nextOffset) host.abandoned(partition.identity, lost, 'no replica has them');
      if (replicaCount === 1) return log.evidence.confirmEnd(done);
      // Another replica may still return with them. The next election may be the first one that this log leads in.
      const epochs = { ...log.evidence.uncleanEpochs, unclean: partitions.leaderEpoch(row) + 1 };
      return log.evidence.setUncleanEpochs(epochs, (error) =>
        error === null ? log.evidence.confirmEnd(done) : done(error),
      );
    }
    // A log with other records than it had would win a comparison, because a leader ignores the peers that have forked.
    if (!mayCompare || loss === null || partitions.leaderAndIsrOf(row).isr.length > 1)
      return done(new LogError('damaged', `the log of ${partition.name} has lost records: ${missing}`));
    // No other replica is known to be serving, so this one stays available for the comparison of their logs.
    host.logger.error(fields, lostRecordsMessage);
    return log.evidence.expectEnd(committedOffset, flushedOffset, done);
  }

  /**
   * A system crash may lose any record that was not flushed. If only the process has died, or the log was durable, such
   * a loss is damage.
   */
  private checkUnflushed(partition: Partition, log: PartitionLog, { crash }: LogDirectory, done: Finished) {
    const { metadata, host } = this.options;
    const committedOffset = metadata.runtime.highWatermark(partition.identity.row);
    // The checkpoint is seconds old, so even a file that was cut after the death of the process leaves no evidence.
    const restart = host.uncleanRecovery?.restart;
    if (crash !== undefined || restart?.areDirectoriesOutdated || restart?.loss !== undefined) log.evidence.doubtEnd();
    if (crash === 'system') restart?.recoveredAfterCrash();
    const missing = describeLoss(log, committedOffset);
    if (missing === null) return done(null);
    if (crash === 'process' || log.evidence.durability === 'durable') {
      host.replication.countLoss('damagedLogs');
      host.logger.error({ partition: partition.name, missing }, lostRecordsMessage);
    }
    return log.evidence.expectEnd(committedOffset, 0, done);
  }
}

/** Null unless the records that the log lacks at its end begin below `offset`. */
function describeLoss({ evidence, logEndOffset }: PartitionLog, offset: number): string | null {
  const endOffset = Math.min(offset, evidence.lackedEnd?.offset ?? 0);
  return logEndOffset < endOffset ? `it ends at offset ${logEndOffset} instead of ${endOffset}` : null;
}

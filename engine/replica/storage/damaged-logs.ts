/**
 * Replicas whose files lack records that they once held: a directory or segment was removed, or a file was truncated.
 *
 *     intact --(records missing)--> offline --(another broker leads, and it has left the ISR)--> marked as stray --> intact
 *
 * An offline replica neither leads nor fetches, and is reported to the controller as lost. Its row keeps the offsets
 * from before the damage, so a restart finds the damage again. No file is deleted: the damaged log is renamed to
 * `-stray`, and the replica is replicated again from its leader.
 *
 * A replica stays online instead if it has lost only records that were not flushed, or if fewer than two replicas are in
 * sync when its broker starts. It then remembers its expected end, and catches up before it leads (./recovery).
 */

import { assert } from '../../base/assert.ts';
import type { NodeId, PartitionRow } from '../../base/brands.ts';
import { type Disk, DiskError } from '../../base/disk.ts';
import { type Finished, isBadSector, LogError } from '../../log/common/log-error.ts';
import { strayDirectoryName } from '../../log/files/file-names.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { areOtherReplicasLost, assignedDirectory } from '../../metadata/columns/assigned-directory.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { errorCode } from '../../protocol/errors.ts';
import { type LogSummary, oldestTime } from '../../protocol/log-summary.ts';
import { directoryId } from '../../protocol/uuid.ts';
import type { ReplicaHost } from '../common/host.ts';
import type { LogDirectory } from '../common/log-directory.ts';
import type { LogRetirement } from '../common/log-retirement.ts';
import { releaseOldCopies } from '../copying/old-copies.ts';
import type { Partition } from '../partition/partition.ts';

export interface DamagedLogsOptions {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly host: ReplicaHost;
  readonly retirement: LogRetirement;
}

/** What is known about how a log was left, before it is opened. */
export interface LeftLog {
  /** It was flushed and closed, so it needs no recovery. */
  readonly wasClosedCleanly: boolean;
  /** An earlier process has left it. */
  readonly isFirstOpen: boolean;
  readonly summary: LogSummary | null;
}

/** Headroom for indexes and newly arriving records, as a fraction of the repair's size. */
const spareShare = 0.1;
const spaceRetryMs = 5000;
const lostRecordsMessage =
  'a log has lost records, and does not lead before it has compared itself with the other replicas';

/** Whether the disk has room for `bytes` more. Reports false if the free space cannot be measured. */
export function checkSpace(
  { volumeSpace }: ReplicaHost,
  disk: Disk,
  bytes: number,
  done: (fits: boolean) => void,
): void {
  const neededBytes = bytes * (1 + spareShare) + (disk.health?.reserveBytes ?? 0);
  if (volumeSpace === undefined) done(true);
  else volumeSpace(disk.root, (space) => done(space !== undefined && space.usableBytes >= neededBytes));
}

/** Takes an open replica offline, so that it leaves the ISR and is replicated again. */
export function resignDamaged(partition: Partition): void {
  partition.host.replication.countLoss('damagedLogs');
  partition.markDamaged();
  partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
  partition.reportLost();
}

/**
 * The log violates an invariant. Its row keeps the last consistent offsets, or a checkpoint would store the wrong ones.
 * Another replica is elected, and the files stay as they are for the next start.
 */
export function resignInconsistent(partition: Partition): void {
  partition.reportLost();
  partition.forget(errorCode.KAFKA_STORAGE_ERROR);
}

/**
 * A truncation that has failed halfway leaves a log that is not safe to use. If it has met corrupt bytes, every retry
 * would fail too, and no repair in place reaches an offline log. So that replica is replicated again.
 */
export function truncationFailed(partition: Partition, error: Error): void {
  // A replica that was removed meanwhile has not failed.
  if (!partition.isOnline && error instanceof LogError && error.reason === 'closed') return;
  partition.host.logger.error({ err: error, partition: partition.name }, 'a log could not be truncated');
  const isCorrupt = isBadSector(error) || (error instanceof LogError && error.reason === 'corrupt');
  const isLocal = partition.disk?.isOnline() === true;
  if (isCorrupt && isLocal) resignDamaged(partition);
  else {
    partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
    if (error instanceof DiskError && isLocal) partition.reportLost();
  }
}

/** A file that cannot be removed only causes another comparison after the next restart. */
export function confirmEnd(partition: Partition): void {
  const { log, host, name, published } = partition;
  published.endConfirmed();
  releaseOldCopies(partition);
  log.confirmEnd((error) => {
    if (error !== null) host.logger.warn({ err: error, partition: name }, 'a checkpoint was not removed');
  });
}

export class DamagedLogs {
  private readonly space = new WeakMap<Partition, 'measuring' | 'lacking' | 'enough'>();
  /** The sizes of logs that were found damaged when they were opened. */
  private readonly foundBytes = new WeakMap<Partition, number>();
  private readonly options: DamagedLogsOptions;

  constructor(options: DamagedLogsOptions) {
    this.options = options;
  }

  /** Checks a newly opened log against its row and its summary, and reports an error if its replica must go offline. */
  check(partition: Partition, log: PartitionLog, directory: LogDirectory, left: LeftLog, done: Finished): void {
    const { summary } = left;
    if (summary === null) this.judge(partition, log, directory, left, null, done);
    else {
      log.hasLastBatchOf(summary, (has) => {
        const difference = has ? null : `it no longer has the batch that ended at offset ${summary.logEndOffset}`;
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
    const committedOffset = runtime.highWatermark(row);
    // A follower may have truncated records beyond the high watermark. After an unclean shutdown, a power failure may
    // have lost those beyond the recovery point.
    const isSoleAndDurable = replicaCount === 1 && log.durability === 'durable';
    const flushedOffset =
      isFirstOpen && !wasClosedCleanly && !isSoleAndDurable && summary === null
        ? Math.min(committedOffset, runtime.recoveryPoint(row))
        : committedOffset;
    // Segments that have vanished while the node was down are repaired in place, so only this process's size counts.
    const mustHaveSize = wasClosedCleanly && !isFirstOpen && !mayLackOldestSegments(log, summary);
    const loss = describeLoss(log, flushedOffset, mustHaveSize ? runtime.sizeBytes(row) : 0);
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
      if (replicaCount === 1) return log.confirmEnd(done);
      // Another replica may still return with them. The next election may be the first one that this log leads in.
      const epochs = { ...log.uncleanEpochs, unclean: partitions.leaderEpoch(row) + 1 };
      return log.setUncleanEpochs(epochs, (error) => (error === null ? log.confirmEnd(done) : done(error)));
    }
    // A log with other records than it had would win a comparison, because a leader ignores the peers that have forked.
    if (!mayCompare || loss === null || partitions.leaderAndIsrOf(row).isr.length > 1)
      return done(new LogError('damaged', `the log of ${partition.name} has lost records: ${missing}`));
    // No other replica is known to be serving, so this one stays available for the comparison of their logs.
    host.logger.error(fields, lostRecordsMessage);
    return log.expectEnd(committedOffset, flushedOffset, done);
  }

  /**
   * A system crash may lose any record that was not flushed. If only the process has died, or the log was durable, such
   * a loss is damage.
   */
  private checkUnflushed(partition: Partition, log: PartitionLog, { crash }: LogDirectory, done: Finished) {
    const { metadata, host } = this.options;
    const committedOffset = metadata.runtime.highWatermark(partition.identity.row);
    // The checkpoint is seconds old, so even a file that was cut after the death of the process leaves no evidence.
    if (crash !== undefined || host.uncleanRecovery?.areDirectoriesOutdated === true) log.doubtEnd();
    if (crash === 'system') host.uncleanRecovery?.recoveredAfterCrash();
    const missing = describeLoss(log, committedOffset, 0);
    if (missing === null) return done(null);
    if (crash === 'process' || log.durability === 'durable') {
      host.replication.countLoss('damagedLogs');
      host.logger.error({ partition: partition.name, missing }, lostRecordsMessage);
    }
    return log.expectEnd(committedOffset, 0, done);
  }

  /** Whether another broker leads, and the controller can no longer elect this replica. */
  mayReplicateAgain(row: PartitionRow): boolean {
    const { metadata, nodeId, host } = this.options;
    const { leader, isr, replicas } = metadata.partitions.leaderAndIsrOf(row);
    if (leader < 0 || isr.includes(nodeId) || !replicas.includes(nodeId)) return false;
    const isReported = assignedDirectory(metadata.partitions, row, nodeId) === directoryId.lost;
    return isReported || !host.moves.areDirectoriesAssigned();
  }

  /** Whether a new copy fits beside the damaged one. If not, or if that is not known yet, `retry` is called later. */
  hasSpace(partition: Partition, disk: Disk, retry: () => void): boolean {
    const { host, metadata } = this.options;
    const known = this.space.get(partition);
    if (known === 'enough' || host.volumeSpace === undefined) return true;
    if (known === 'measuring') return false;
    this.space.set(partition, 'measuring');
    const neededBytes = Math.max(
      metadata.runtime.sizeBytes(partition.identity.row),
      this.foundBytes.get(partition) ?? 0,
    );
    checkSpace(host, disk, neededBytes, (fits) => {
      if (!fits && known === undefined) {
        host.logger.error(
          { partition: partition.name, directory: `${disk.root}/${partition.name}`, neededBytes },
          'a damaged replica stays offline until a second copy fits on its disk; free some space, or stop the broker and move the directory to another disk once `millrace scrub` finds the other replicas intact',
        );
      }
      host.clock.schedule(fits ? 0 : spaceRetryMs, () => {
        this.space.set(partition, fits ? 'enough' : 'lacking');
        retry();
      });
    });
    return false;
  }

  /** Renames the closed log of a damaged replica, so that it opens empty. The caller holds the lock of its name. */
  markAsStray(partition: Partition, disk: Disk, done: () => void): void {
    assert(partition.isDamaged, 'damaged logs: only a damaged log is marked as stray');
    const { metadata, host, retirement } = this.options;
    const { row, topic, partition: index } = partition.identity;
    const stray = strayDirectoryName(topic, index, retirement.randomHex());
    disk.rename(partition.name, stray, (error) => {
      if (error !== null && error.code !== 'ENOENT') {
        disk.fail(`the damaged log of ${partition.name} could not be renamed: ${error.reason}`);
        return done();
      }
      const fields = { partition: partition.name, directory: disk.root, ...(error === null && { stray }) };
      host.logger.warn(
        fields,
        'a damaged replica is being re-replicated from its leader; keep the stray log until the replica is in sync and no loss is reported',
      );
      if (partition.published.isForgotten) return done();
      const empty = { logStartOffset: 0, logEndOffset: 0, highWatermark: 0, recoveryPoint: 0, sizeBytes: 0 };
      metadata.runtime.open(row, { ...empty, logDirectory: partition.logDirectory });
      metadata.runtime.setCleanedOffset(row, 0);
      // Checkpoint now, or new records below the old recovery point would not be verified after a crash.
      return host.writeCheckpoints('all', done);
    });
  }
}

/**
 * Operators delete or empty the oldest segments to free a disk, often on every replica, which would leave none to lead.
 * A repair copies those records or raises the log start offset, and the ones below that offset are no loss.
 */
function mayLackOldestSegments(log: PartitionLog, summary: LogSummary | null): boolean {
  return log.precedesStoredRecords(log.logStartOffset) || summary?.oldestMs === oldestTime.belowStart;
}

function describeLoss(log: PartitionLog, endOffset: number, sizeBytes: number): string | null {
  if (log.logEndOffset < endOffset) return `it ends at offset ${log.logEndOffset} instead of ${endOffset}`;
  return log.sizeBytes < sizeBytes ? `it has ${log.sizeBytes} bytes instead of ${sizeBytes}` : null;
}

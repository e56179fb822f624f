import type { Disk, DiskError } from '../../base/disk.ts';
import { isDurable } from '../../base/log-config.ts';
import { inOrder } from '../../log/common/continuation.ts';
import { type Finished, type LogDone, LogError } from '../../log/common/log-error.ts';
import { strayDirectoryName } from '../../log/files/file-names.ts';
import { openLog } from '../../log/open-log.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { LogEnvironment } from '../../log/state/log-environment.ts';
import { type EndDoubt, endDoubt, type PartitionRuntime } from '../../metadata/columns/partition-runtime.ts';
import type { PartitionTable } from '../../metadata/columns/partition-table.ts';
import type { ReplicaHost } from '../common/host.ts';
import { generationOf, type LogDirectory } from '../common/log-directory.ts';
import type { LogRetirement } from '../common/log-retirement.ts';
import { loadDelayState } from '../delays/delay-file.ts';
import type { Partition } from '../partition/partition.ts';
import { checkpointEnd } from '../partition/restart-log.ts';
import type { DamagedLogs, LeftLog } from './damaged-logs.ts';

export interface PartitionLogOpenerOptions {
  readonly partitions: PartitionTable;
  readonly runtime: PartitionRuntime;
  readonly environment: LogEnvironment;
  readonly host: ReplicaHost;
  readonly retirement: LogRetirement;
  readonly damaged: DamagedLogs;
}

/** Opens partition logs, using their state in the runtime columns. */
export class PartitionLogOpener {
  private readonly options: PartitionLogOpenerOptions;

  constructor(options: PartitionLogOpenerOptions) {
    this.options = options;
  }

  /** `isFirst`: the log has no files yet. */
  open(
    directory: LogDirectory,
    partition: Partition,
    isFirst: boolean,
    left: LeftLog & { readonly setAside: boolean },
    opened: LogDone<PartitionLog>,
  ): void {
    const { partitions, runtime, environment, host, damaged } = this.options;
    const { wasClosedCleanly, isFirstOpen } = left;
    // The high watermark of a durable log passes only flushed records, and clients may have seen all that it has now.
    const done: LogDone<PartitionLog> = (error, log) => {
      const synced: Finished = (failure) => (failure ? log.close(() => opened(failure, log)) : flushed(null, log));
      if (error !== null || wasClosedCleanly || !isDurable(partition.logConfig)) flushed(error, log);
      else if (isFirstOpen && !isFirst) log.lifecycle.syncInherited(synced);
      else log.whenCommittable(synced);
    };
    const flushed: LogDone<PartitionLog> = (error, log) => {
      if (error !== null || !(log.delayFile.wasFound || partition.validation.delays !== undefined)) opened(error, log);
      else this.findDelays(directory.disk, partition, log, () => opened(null, log));
    };
    const { row, topic, partition: index, topicId, topicRow } = partition.identity;
    const open = (isNew: boolean, then: LogDone<PartitionLog>): void =>
      openLog(
        {
          disk: directory.disk,
          environment,
          topic,
          partition: index,
          topicId,
          config: host.settingsOf(topicRow).log,
          cleanShutdown: wasClosedCleanly,
          generation: generationOf(directory),
          replicaCount: partitions.replicaCount(row),
          isAfterSystemCrash: directory.crash === 'system' && !wasClosedCleanly,
          isFirstOpen: !isNew && isFirstOpen,
          wasOpen: !isNew && !isFirstOpen && wasClosedCleanly && runtime.sizeBytes(row) > 0,
          recoveryPoint: isNew ? 0 : runtime.recoveryPoint(row),
          // A damaged replica may be from another history, so its new copy takes even its start from the leader.
          logStartOffset: isNew || left.setAside ? 0 : runtime.logStartOffset(row),
          highWatermark: isNew ? 0 : runtime.highWatermark(row),
          cleanedOffset: isNew ? 0 : runtime.cleanedOffset(row),
          setAside: !isNew && left.setAside,
        },
        then,
      );
    open(isFirst, (error, log) => {
      if (error === null && !isFirst && !partition.published.isForgotten) {
        // A log that a crash of the broker may have shortened stays in doubt until its comparison, also if it is closed
        // or its shard dies before that.
        if (runtime.endDoubt(row) !== endDoubt.none) log.evidence.doubtEnd();
        const check = (next: Finished) => damaged.check(partition, log, directory, left, next);
        inOrder([check, (next) => log.lifecycle.storeStartOffset(next)], (failure) => {
          if (failure === null) done(null, log);
          else log.close(() => opened(failure, log));
        });
        return;
      }
      if (!(error instanceof LogError) || error.reason !== 'other-topic') {
        done(error, log);
        return;
      }
      // The topic was deleted and created again, and the process ended before the old directory was renamed.
      this.markAsStray(directory.disk, partition, (renameError) => {
        if (renameError === null) open(true, done);
        else done(renameError, log);
      });
    });
  }

  /** Publishes the offsets of a log that was opened. */
  publish(partition: Partition, log: PartitionLog, isCurrent: boolean, done: () => void): void {
    const { row } = partition.identity;
    const { runtime, host } = this.options;
    const hasLostRecords = log.logEndOffset < runtime.recoveryPoint(row);
    if (isCurrent) {
      const { logStartOffset, logEndOffset, highWatermark, recoveryPoint, sizeBytes } = log;
      const logDirectory = runtime.logDirectory(row);
      runtime.setEndDoubt(row, doubtOf(log));
      runtime.setCleanedOffset(row, log.cleanedOffset);
      runtime.open(row, { logDirectory, logStartOffset, logEndOffset, highWatermark, recoveryPoint, sizeBytes });
    }
    // Checkpoint the lower recovery point, or records that replace the lost ones would not be verified after a crash.
    if (hasLostRecords || log.evidence.isTruncating) checkpointEnd(log, host, done);
    else done();
  }

  /** Gives up leadership if the log cannot be opened although its directory works. */
  failed(directory: LogDirectory, partition: Partition, error: Error): void {
    if (error instanceof LogError && error.reason === 'damaged') partition.markDamaged();
    if (directory.disk.isOnline()) partition.reportLost();
  }

  private findDelays(disk: Disk, partition: Partition, log: PartitionLog, done: () => void): void {
    const { host } = this.options;
    loadDelayState(disk, log, host, (state) => {
      const hasMarks = state.lastMarkedOffset >= log.localLogStartOffset || state.nextOffset < log.logEndOffset;
      if (hasMarks || partition.validation.delays !== undefined) {
        partition.expectDelays(state);
        done();
        return;
      }
      // The topic no longer has the delay config and the log has no delayed records left, so it is an ordinary log
      // again.
      log.delayFile.remove((error) => {
        if (error !== null) host.logger.warn({ err: error, partition: partition.name }, 'a checkpoint was not removed');
        done();
      });
    });
  }

  private markAsStray(disk: Disk, partition: Partition, done: (error: DiskError | null) => void): void {
    const { host, retirement } = this.options;
    const { topic, partition: index } = partition.identity;
    const stray = strayDirectoryName(topic, index, retirement.randomHex());
    const fields = { directory: disk.root, log: partition.name, stray };
    host.logger.warn(fields, 'a log belongs to an earlier topic of this name; it is marked as stray');
    disk.rename(partition.name, stray, (error) => {
      disk.health?.strayAdded();
      done(error);
    });
  }
}

function doubtOf({ evidence: { expectedEnd }, logEndOffset }: PartitionLog): EndDoubt {
  if (expectedEnd === null) return endDoubt.none;
  return logEndOffset < expectedEnd.flushedOffset ? endDoubt.lacksFlushedRecords : endDoubt.mayLackRecords;
}

import type { PartitionRow } from '../../base/brands.ts';
import type { Disk } from '../../base/disk.ts';
import { type LogDone, LogError } from '../../log/common/log-error.ts';
import { partitionDirectoryName } from '../../log/files/file-names.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { unknownSize } from '../../metadata/columns/partition-runtime.ts';
import { summaryFlag } from '../../metadata/columns/summary-table.ts';
import type { RemovedPartition } from '../../metadata/delta.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { LogDirectory } from '../common/log-directory.ts';
import type { LogRetirement } from '../common/log-retirement.ts';
import type { LogMoves } from '../moving/log-moves.ts';
import type { Partition } from '../partition/partition.ts';
import { flushAndClose, logFailed } from './close-log.ts';
import type { DamagedLogs } from './damaged-logs.ts';
import { PartitionLogOpener } from './partition-log-opener.ts';
import type { ReplicaTable, ReplicaTableOptions } from './replica-table.ts';

export interface ReplicaStorageOptions extends ReplicaTableOptions {
  readonly moves: LogMoves;
  readonly retirement: LogRetirement;
  readonly damaged: DamagedLogs;
  openFailed(row: PartitionRow): void;
}

/** Places the logs of a shard's replicas in log directories, and removes them from there. */
export class ReplicaStorage {
  private readonly replicas: ReplicaTable;
  private readonly options: ReplicaStorageOptions;
  private readonly retirement: LogRetirement;
  private readonly opener: PartitionLogOpener;

  constructor(replicas: ReplicaTable, options: ReplicaStorageOptions) {
    const { metadata, environment, host, retirement, damaged } = options;
    this.replicas = replicas;
    this.options = options;
    this.retirement = retirement;
    const { partitions, runtime } = metadata;
    this.opener = new PartitionLogOpener({ partitions, runtime, environment, host, retirement, damaged });
  }

  /** Renames the log of a removed replica, and its future log if it has one, for deletion or as stray logs. */
  retire(
    removed: RemovedPartition,
    partition: Partition | undefined,
    directory: LogDirectory | undefined,
    futureDirectory: LogDirectory | undefined,
  ): void {
    const name = partitionDirectoryName(removed.topic, removed.partition);
    this.replicas.names.run(name, (release) => {
      const disk = partition?.disk ?? directory?.disk;
      const retired: LogDone<string | null> = (error, renamed) => {
        if (directory !== undefined) Atomics.sub(directory.logs, 0, 1);
        this.retirement.retired(name, disk, error, renamed);
        // After a crash, the old log's checkpoint entries would be applied to a replica that was assigned back.
        if (removed.topicDeleted) release();
        else this.options.host.writeCheckpoints('all', release);
      };
      const retire = (): void => {
        if (removed.isSeen && partition?.hasLog === true) this.retireOpen(partition.log, disk!, removed, retired);
        else if (disk !== undefined) this.retirement.retireClosed(disk, name, removed, retired);
        else release();
      };
      const retireBoth = (): void => {
        if (futureDirectory === undefined) retire();
        else this.retirement.retireFuture(futureDirectory.disk, removed, retire);
      };
      const retireAll = (): void => {
        const { moves } = this.options;
        if (partition === undefined) retireBoth();
        // A stray log may be the only copy of its records, so those that are still in memory are written first.
        else if (!removed.isSeen) flushAndClose(partition, moves, retireBoth);
        else if (moves.directoryOf(partition) >= 0) moves.cancel(partition, retire);
        else retireBoth();
      };
      // The summary of a deleted topic names an ID that no log will have again, and its row may already be another's.
      if (removed.topicDeleted) retireAll();
      else this.replicas.summaries.invalidate(removed.row, retireAll);
    });
  }

  /** The old copies that a replica would have deleted go with it, because nothing else would delete them. */
  private retireOpen(log: PartitionLog, disk: Disk, removed: RemovedPartition, retired: LogDone<string | null>): void {
    for (const { stray: name } of log.copies.oldCopies.filter(({ isDamaged }) => !isDamaged)) {
      this.retirement.retireClosed(disk, name, removed, (error, renamed) =>
        this.retirement.retired(name, disk, error, renamed),
      );
    }
    log.lifecycle.retire(this.retirement.randomHex(), retired);
  }

  /** Opens the log of a new `Partition`, in the directory that has it or in a chosen one. See `LoadOptions.setAside`. */
  open(partition: Partition, setAside: boolean, release: () => void): void {
    const { row } = partition.identity;
    // The topic was deleted before the log could be opened.
    if (this.replicas.peek(row) !== partition) {
      partition.opened(undefined, errorCode.UNKNOWN_TOPIC_OR_PARTITION);
      release();
      return;
    }
    const index = this.replicas.choice.directoryOf(row, partition.name);
    const directory = this.options.directories[index];
    if (directory === undefined) {
      partition.opened(undefined, errorCode.KAFKA_STORAGE_ERROR);
      release();
      return;
    }
    const { runtime } = this.options.metadata;
    const isNew = runtime.logDirectory(row) < 0;
    if (isNew) {
      runtime.setLogDirectory(row, index);
      Atomics.add(directory.logs, 0, 1);
    }
    const { summaries } = this.options.metadata;
    const isClosedHere = this.replicas.closedHere.has(row);
    const summary = isNew ? null : summaries.get(row, runtime);
    const isAsSummarized = summary !== null && !summaries.has(row, summaryFlag.changed);
    // Any files found for a new log were left by a shard that died while removing them.
    const wasClosedCleanly = !isNew && (directory.isClean || isClosedHere || isAsSummarized);
    const isFirstOpen = runtime.sizeBytes(row) === unknownSize || summaries.has(row, summaryFlag.inherited);
    const opened: LogDone<PartitionLog> = (error, log) => {
      if (error !== null) {
        this.onOpenFailed(directory, partition, isNew, error);
        release();
        return;
      }
      if (!partition.published.isForgotten) this.replicas.summaries.opened(partition, isAsSummarized ? summary : null);
      this.opener.publish(partition, log, this.replicas.peek(row) === partition, () => {
        partition.opened(log, 0, directory.disk);
        if (this.replicas.isClosing) release();
        else this.options.moves.resume(partition, isClosedHere, release);
      });
    };
    this.replicas.summaries.invalidate(row, (error) => {
      if (error !== null) this.onOpenFailed(directory, partition, isNew, error);
      // The row may belong to another topic by now.
      else if (partition.published.isForgotten) partition.opened(undefined, errorCode.UNKNOWN_TOPIC_OR_PARTITION);
      else
        return this.opener.open(
          directory,
          partition,
          isNew,
          { wasClosedCleanly, isFirstOpen, summary, setAside },
          opened,
        );
      return release();
    });
  }

  private onOpenFailed(directory: LogDirectory, partition: Partition, isNew: boolean, error: Error): void {
    const { row } = partition.identity;
    logFailed(partition, directory.disk, error, 'a log could not be opened');
    if (this.replicas.peek(row) === partition) {
      // The log is not known to be broken, or has no files: the next request tries again.
      if (isNew || !(error instanceof LogError)) this.replicas.partitions.delete(row);
      if (isNew) {
        this.options.metadata.runtime.setLogDirectory(row, -1);
        Atomics.sub(directory.logs, 0, 1);
      }
      this.opener.failed(directory, partition, error);
    }
    partition.opened(undefined, errorCode.KAFKA_STORAGE_ERROR);
    this.options.openFailed(row);
  }
}

import type { PartitionRow } from '../../base/brands.ts';
import type { Disk } from '../../base/disk.ts';
import { summaryLimits } from '../../base/partition-limits.ts';
import { repeat } from '../../base/repeat.ts';
import type { Slices } from '../../base/slices.ts';
import { fileSuffix, offsetFileName, partitionDirectoryName } from '../../log/files/file-names.ts';
import { summaryFlag } from '../../metadata/columns/summary-table.ts';
import type { LogSummary } from '../../protocol/log-summary.ts';
import { identityOf } from '../common/partition-identity.ts';
import { RowQueue } from '../common/row-queue.ts';
import type { ReplicaTable } from './replica-table.ts';

/**
 * Compares the files of closed logs with their summaries, without opening any. Each directory has its own queue, so that
 * a hung one does not hold up the others.
 */
export class FileChecks {
  private readonly replicas: ReplicaTable;
  private readonly slices: () => Slices;
  private readonly checked: (row: PartitionRow) => void;
  private readonly queues: { readonly rows: RowQueue; runnerCount: number }[];

  /** `checked` is called once a row's flags show the result, or the row has no summary any more. */
  constructor(replicas: ReplicaTable, slices: () => Slices, checked: (row: PartitionRow) => void) {
    this.replicas = replicas;
    this.slices = slices;
    this.checked = checked;
    this.queues = replicas.directories.map(() => ({ rows: new RowQueue(), runnerCount: 0 }));
  }

  add(row: PartitionRow): void {
    const queue = this.queues[this.replicas.metadata.runtime.logDirectory(row)];
    queue.rows.add(row);
    if (queue.runnerCount >= summaryLimits.checksAtOnce) return;
    queue.runnerCount += 1;
    const walk = this.slices().walk();
    repeat((again) => {
      const next = queue.rows.shift();
      if (next === undefined) queue.runnerCount -= 1;
      else this.check(next, () => walk(again));
    });
  }

  private check(row: PartitionRow, done: () => void): void {
    const { replicas } = this;
    const { metadata, directories } = replicas;
    const summaryNow = () => (replicas.serves(row) ? replicas.summaries.usable(row) : null);
    const summary = summaryNow();
    const ended = (): void => {
      this.checked(row);
      done();
    };
    if (summary === null) ended();
    else {
      const { topic, partition } = identityOf(metadata, row);
      const { disk } = directories[metadata.runtime.logDirectory(row)];
      areFilesAsClosed(disk, partitionDirectoryName(topic, partition), summary, (areSame) => {
        // A log that was opened meanwhile has been checked more closely.
        if (summaryNow()?.closedMs === summary.closedMs) {
          if (!areSame) metadata.summaries.mark(row, summaryFlag.changed);
          metadata.summaries.unmark(row, summaryFlag.unchecked);
        }
        ended();
      });
    }
  }
}

/** The time of the directory shows whether any file was removed or replaced. After an error, opening the log reports it. */
function areFilesAsClosed(disk: Disk, name: string, summary: LogSummary, done: (areSame: boolean) => void): void {
  disk.size(`${name}/${offsetFileName(summary.activeBaseOffset, fileSuffix.log)}`, (error, sizeBytes) => {
    if (error !== null || sizeBytes !== summary.activeBytes) done(false);
    else disk.modifiedMs(name, (timeError, modifiedMs) => done(timeError === null && modifiedMs <= summary.closedMs));
  });
}

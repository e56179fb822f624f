import type { PartitionRow } from '../../base/brands.ts';
import { countdown } from '../../base/countdown.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { LogMoves } from '../moving/log-moves.ts';
import type { Partition } from '../partition/partition.ts';
import { flushAndClose } from './close-log.ts';
import type { ReplicaTable } from './replica-table.ts';

/** Closes the logs of dropped partitions, and all logs when the shard stops. */
export class LogCloser {
  private readonly table: ReplicaTable;
  private readonly moves: LogMoves;
  /** Dropped partitions whose logs are closing, and the callbacks to run once all have closed. */
  private readonly closing = new Set<Partition>();
  private closeWaiters: (() => void)[] = [];
  /** Directories in which a dropped partition's log could not be closed. */
  private readonly failedClosings = new Set<number>();

  constructor(table: ReplicaTable, moves: LogMoves) {
    this.table = table;
    this.moves = moves;
  }

  /** The row may belong to another partition soon, so a log that is still closing must not write to it. */
  forget(row: PartitionRow): void {
    for (const { identity, published } of this.closing) if (identity.row === row) published.forget();
  }

  /** Reports the directories in which a log could not be closed or was never opened properly. Runs in `Slices`. */
  *closeAll(done: (failedDirectories: ReadonlySet<number>) => void): Generator<void> {
    const open = [...this.table.partitions.values()];
    const failedDirectories = new Set<number>();
    const closed = countdown(open.length + 1, () =>
      this.table.summaries.close(() => done(new Set([...failedDirectories, ...this.failedClosings]))),
    );
    // When a node stops, its leaderships are moved away first. The logs of those partitions are already being closed,
    // and must be waited for, too.
    if (this.closing.size > 0) {
      closed.add();
      this.closeWaiters.push(closed);
    }
    for (const partition of open) {
      // It may have been removed meanwhile. One that has violated an invariant fails to close, and is recovered.
      if (partition.published.isForgotten && this.table.peek(partition.identity.row) !== partition) closed();
      else this.closeOpenPartition(partition, failedDirectories, closed);
      yield;
    }
    closed();
  }

  close(partition: Partition, done: () => void): void {
    partition.published.unlist();
    this.closing.add(partition);
    this.table.names.run(partition.name, (release) => {
      this.flushAndClose(partition, (failed) => {
        if (failed) this.failedClosings.add(partition.logDirectory);
        const { row } = partition.identity;
        const directory = this.table.directories[partition.logDirectory];
        const isOwn = !partition.published.isForgotten;
        if (!failed && isOwn && partition.hasLog && directory?.isClean === false) this.table.closedHere.add(row);
        release();
        this.closing.delete(partition);
        if (this.closing.size === 0) for (const waiting of this.closeWaiters.splice(0)) waiting();
        done();
      });
    });
  }

  private closeOpenPartition(partition: Partition, failedDirectories: Set<number>, closed: () => void): void {
    partition.endAppends(errorCode.NOT_LEADER_OR_FOLLOWER);
    this.table.names.run(partition.name, (release) => {
      this.flushAndClose(partition, (failed) => {
        if (failed || !partition.hasLog) failedDirectories.add(partition.logDirectory);
        release();
        closed();
      });
    });
  }

  private flushAndClose(partition: Partition, closed: (failed: boolean) => void): void {
    flushAndClose(partition, this.moves, (failed) =>
      failed ? closed(true) : this.table.summaries.store(partition, () => closed(false)),
    );
  }
}

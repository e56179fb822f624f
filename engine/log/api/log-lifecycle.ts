import type { Done } from '../../base/disk.ts';
import type { Appender } from '../append/appender.ts';
import { createFirstSegment, needsFirstSegment } from '../append/first-segment.ts';
import type { Flusher } from '../append/flusher.ts';
import type { Finished, LogDone } from '../common/log-error.ts';
import { deletedDirectoryName } from '../files/file-names.ts';
import { retireDirectory } from '../lifecycle/close.ts';
import { exportLog, type LogData } from '../lifecycle/log-transfer.ts';
import { inheritState, renameDirectory, takeOver } from '../lifecycle/take-over.ts';
import { exclusively, withLocks } from '../state/log-locks.ts';
import type { LogState } from '../state/log-state.ts';

/** Creates a log's directory, passes the log to another shard or log directory, and retires it. */
export class LogLifecycle {
  private readonly state: LogState;
  private readonly flusher: Flusher;
  private readonly appender: Appender;

  constructor(state: LogState, flusher: Flusher, appender: Appender) {
    this.state = state;
    this.flusher = flusher;
    this.appender = appender;
  }

  /** Nothing is staged, in flight or waiting. */
  get isIdle(): boolean {
    const { writes, flushes, maintenance, manifest } = this.state;
    return (
      this.appender.isIdle && !writes.isBusy && !flushes.isBusy && !manifest.isBusy && maintenance.cleaning === null
    );
  }

  get isExportable(): boolean {
    const { retention, isCleaningPaused } = this.state.maintenance;
    return this.isIdle && retention === null && !isCleaningPaused;
  }

  /** The log must stay open while it is being repaired, or has damage that is recorded only in memory. */
  get isUnderRepair(): boolean {
    const { maintenance, segments } = this.state;
    if (maintenance.repairCount > 0 || maintenance.corruption?.isEmpty === false) return true;
    return segments.some(({ indexState }) => indexState.mayLackAborts);
  }

  /** See `exportLog`; `resumeLog` continues with the result. */
  export(closed: Finished): LogData {
    return exportLog(this.state, closed);
  }

  /** Creates the directory, if it does not exist yet, and the first segment of a log that starts above 0. */
  makeDirectory(done: Finished): void {
    exclusively(
      this.state,
      (finish) => {
        if (needsFirstSegment(this.state)) createFirstSegment(this.state, finish);
        else this.state.manifest.makeDirectory(finish);
      },
      done,
    );
  }

  /** Like `whenCommittable`, for a log that an earlier process has left open, and that has not been written to since. */
  syncInherited(done: Finished): void {
    const { disk, offsets, segments } = this.state;
    const { flushedOffset, logEndOffset } = offsets;
    const dirty = segments.filter(({ endOffset, sizeBytes }) => endOffset > flushedOffset && sizeBytes > 0);
    const synced: Done<boolean> = (error, isDone) => {
      if (error !== null) return done(error);
      if (isDone) offsets.flush(logEndOffset);
      return this.appender.whenCommittable(done);
    };
    if (disk.syncInherited === undefined || dirty.length === 0) synced(null, false);
    else
      disk.syncInherited(
        dirty.map(({ file }) => file.path),
        synced,
      );
  }

  /** Gives a newly opened log its first segment, if only a checkpoint knew its start offset. */
  storeStartOffset(done: Finished): void {
    if (needsFirstSegment(this.state)) this.makeDirectory(done);
    else done(null);
  }

  /**
   * Makes this future log, a complete copy of `other`, ready to replace it: takes over all state besides the records,
   * and flushes. No operation may be in flight in either log, and `other` must get no more appends.
   */
  takeOver(other: LogLifecycle, done: Finished): void {
    exclusively(
      this.state,
      (finish) => takeOver(this.state, other.state, finish),
      (error) => {
        if (error === null) this.flusher.flush(done);
        else done(error);
      },
    );
  }

  /** Takes over what changed in `other` while this log was being swapped in. */
  inheritStateFrom(other: LogLifecycle): void {
    inheritState(this.state, other.state);
    this.state.check();
  }

  /** Renames the log's directory; other operations wait meanwhile. */
  renameTo(directory: string, done: Finished): void {
    exclusively(this.state, (finish) => renameDirectory(this.state, directory, finish), done, true);
  }

  /**
   * The topic was deleted: renames the directory to `topic-N.<uuidHex>-delete`, and passes on that name for its later
   * removal (null if there is no directory). `uuidHex` has 32 digits.
   */
  retire(uuidHex: string, done: LogDone<string | null>): void {
    const name = deletedDirectoryName(this.state.topic, this.state.partition, uuidHex);
    const ended: Finished = (error) => done(error, this.state.files.isMade ? name : null);
    withLocks(this.state, (finish) => retireDirectory(this.state, name, finish), ended);
  }
}

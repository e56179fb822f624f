import type { DirectoryEntry, Done } from '../base/disk.ts';
import { isBadSector, type LogDone, LogError } from './common/log-error.ts';
import { PreloadedDisk } from './files/preloaded-disk.ts';
import { closeFiles } from './lifecycle/close.ts';
import { importLog, type LogData } from './lifecycle/log-transfer.ts';
import { PartitionLog } from './partition-log.ts';
import { type LoadOptions, LogLoader } from './recovery/log-loader.ts';
import { type LogPlace, type LogState, newLogState } from './state/log-state.ts';

export interface OpenLogOptions extends LogPlace, LoadOptions {
  readonly cleanedOffset?: number;
}

/**
 * Opens a partition's log, or prepares one without a directory (the first append creates that). After an unclean
 * shutdown everything from the recovery point on is verified. Fails with `other-topic` if the directory belongs to
 * another topic.
 */
export function openLog(options: OpenLogOptions, done: LogDone<PartitionLog>): void {
  const state = newLogState(options);
  state.offsets.load(options.logStartOffset, options.cleanedOffset ?? 0);
  state.manifest.belongTo(options.generation ?? 0);
  listDirectory(state, (error, entries) => {
    if (error !== null && error.code !== 'ENOENT') return done(error, new PartitionLog(state));
    if (error !== null && options.setAside !== true) {
      new LogLoader(state, options).beginEmpty();
      state.enter('open');
      return done(state.failure, new PartitionLog(state));
    }
    return new LogLoader(state, options).run(error === null ? entries : null, (openError) => {
      state.files.useDisk(options.disk);
      if (openError === null) state.enter('open');
      if ((openError ?? state.failure) === null) return done(null, new PartitionLog(state));
      // A retry uses new file objects. Report the original error.
      const isDamaged = openError !== null && isBadSector(openError) && options.hasNoGaps !== true;
      const failure = isDamaged ? new LogError('damaged', openError.message) : (openError ?? state.failure);
      return closeFiles(state, () => done(failure, new PartitionLog(state)));
    });
  });
}

/** Resumes a log that another thread of this process has exported. No file is read. */
export function resumeLog(place: LogPlace, data: LogData): PartitionLog {
  const state = newLogState(place);
  importLog(state, data);
  state.enter('open');
  return new PartitionLog(state);
}

/** Lists the log's directory, and preloads its small files if the disk supports that. */
function listDirectory(state: LogState, done: Done<readonly DirectoryEntry[]>): void {
  const { disk, directory } = state;
  if (disk.readDirectory === undefined) disk.list(directory, done);
  else {
    disk.readDirectory(directory, (error, entries) => {
      if (error === null) state.files.useDisk(new PreloadedDisk(disk, directory, entries));
      done(error, entries);
    });
  }
}

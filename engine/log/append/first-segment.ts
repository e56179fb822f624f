/** As in Apache Kafka, a log without records keeps its offsets in the name of an empty segment. */
import { inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { makePartitionDirectory } from '../files/partition-metadata.ts';
import type { LogState } from '../state/log-state.ts';
import { rollSegment } from './roll.ts';
import { syncDirectory, writeEpochs, writeSnapshots } from './state-files.ts';

/** Whether no file shows where the log starts. A log at offset 0 needs none, so unused partitions cost no disk. */
export function needsFirstSegment({ segments, logEndOffset, startsAtSnapshot }: LogState): boolean {
  return segments.length === 0 && logEndOffset > 0 && !startsAtSnapshot;
}

/**
 * Durably begins the first segment at the end of a log that has none. Its file comes last, so a crash leaves it only
 * with the epochs and producers that belong to it; older epochs would suggest that segments are missing before it.
 * Runs with `writes` and `flushes` held.
 */
export function createFirstSegment(state: LogState, done: Finished): void {
  const { file, baseOffset } = rollSegment(state, state.logEndOffset, state.environment.clock.wallMs());
  state.epochs.isDirty = true;
  inOrder(
    [
      (next) => (state.isDirectoryMade ? next(null) : makePartitionDirectory(state, next)),
      (next) => writeSnapshots(state, next),
      (next) => writeEpochs(state, next),
      (next) => syncDirectory(state, next),
      (next) => state.disk.write(file, 0, [new Uint8Array(0)], next),
      (next) => state.disk.syncDirectory(state.directory, next),
    ],
    (error) => {
      if (error === null) state.flushedOffset = baseOffset;
      done(error);
    },
  );
}

export function ensureFirstSegment(state: LogState, done: Finished): void {
  if (needsFirstSegment(state)) createFirstSegment(state, done);
  else done(null);
}

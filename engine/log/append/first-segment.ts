/** As in Apache Kafka, a log without records keeps its offsets in the name of an empty segment. */
import { inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import type { LogState } from '../state/log-state.ts';
import { rollSegment } from './roll.ts';
import { writeEpochs, writeSnapshots } from './state-files.ts';

/** Whether no file shows where the log starts. A log at offset 0 needs none, so unused partitions cost no disk. */
export function needsFirstSegment({ segments, offsets, startsAtSnapshot }: LogState): boolean {
  return segments.length === 0 && offsets.logEndOffset > 0 && !startsAtSnapshot;
}

/**
 * Durably begins the first segment at the end of a log that has none. Its file comes last, so a crash leaves it only
 * with the epochs and producers that belong to it. Runs with `writes` and `flushes` held.
 */
export function createFirstSegment(state: LogState, done: Finished): void {
  const { file, baseOffset } = rollSegment(state, state.offsets.logEndOffset, state.environment.clock.wallMs());
  state.epochs.setDirty(true);
  inOrder(
    [
      (next) => state.manifest.makeDirectory(next),
      (next) => writeSnapshots(state, next),
      (next) => writeEpochs(state, next),
      (next) => state.files.syncNames(next),
      (next) => state.disk.write(file, 0, [new Uint8Array(0)], next),
      (next) => state.files.sync(next),
    ],
    (error) => {
      if (error === null) {
        state.offsets.flush(baseOffset);
        state.end.completeRestart();
      }
      done(error);
    },
  );
}

export function ensureFirstSegment(state: LogState, done: Finished): void {
  if (needsFirstSegment(state)) createFirstSegment(state, done);
  else done(null);
}

import { captureEndState, syncDirectory, writeEpochs, writeIndexTails, writeSnapshots } from '../append/state-files.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import type { Finished, LogDone } from '../common/log-error.ts';
import { deletedDirectoryName } from '../files/file-names.ts';
import type { LogState } from '../state/log-state.ts';

/**
 * Writes in-memory state (index tails, epochs, producers) unless the last flush did so, and closes the files. Runs with
 * `writes` and `flushes` held.
 */
export function closeLog(state: LogState, done: Finished) {
  if (state.isClosed) return done(null);
  state.isClosed = true;
  const steps: ((next: Finished) => void)[] = [];
  if (state.failure === null && state.isDirectoryMade && state.activeSegment !== null) {
    captureEndState(state);
    // If nothing is written here, no sync is needed.
    state.areNamesDirty = false;
    steps.push(
      (next) => writeIndexTails(state, next),
      (next) => writeSnapshots(state, next),
      (next) => writeEpochs(state, next),
      (next) => syncDirectory(state, next),
    );
  }
  return inOrder(steps, (error) => closeFiles(state, (closeError) => done(error ?? closeError)));
}

/** Closes the files without writing anything. */
export function closeFiles(state: LogState, done: Finished) {
  // All segments are marked first, so that no read uses one whose file is about to be closed.
  for (const segment of state.segments) {
    segment.isGone = true;
    state.loadedIndexes.forget(segment);
  }
  eachInOrder(
    state.segments,
    (segment, next) => {
      segment.indexes = null;
      segment.whenFree(() => state.disk.close(segment.file, next));
    },
    (error) => {
      state.forgetPositions();
      done(error);
    },
  );
}

/**
 * Retires the log permanently by renaming its directory for later deletion. Returns the new name, or null if there was
 * no directory. Runs with `writes` and `flushes` held.
 */
export function retireDirectory(state: LogState, uuidHex: string, done: LogDone<string | null>) {
  const wasClosed = state.isClosed;
  state.isClosed = true;
  const name = deletedDirectoryName(state.topic, state.partition, uuidHex);
  const rename = () => {
    if (!state.isDirectoryMade) return done(null, null);
    return state.disk.rename(state.directory, name, (error) => done(error, name));
  };
  if (wasClosed) return rename();
  return closeFiles(state, (error) => (error === null ? rename() : done(error, null)));
}

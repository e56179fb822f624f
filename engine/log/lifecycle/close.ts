import { captureEndState, writeEpochs, writeIndexTails, writeSnapshots } from '../append/state-files.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import type { LogState } from '../state/log-state.ts';

/**
 * Writes in-memory state (index tails, epochs, producers, manifest) unless the last flush did so, and closes the files. Runs with
 * `writes` and `flushes` held.
 */
export function closeLog(state: LogState, done: Finished) {
  if (state.isClosed) return done(null);
  state.check();
  state.enter('closed');
  const steps: ((next: Finished) => void)[] = [];
  if (state.failure === null && state.files.isMade && state.activeSegment !== null) {
    captureEndState(state);
    // If nothing is written here, no sync is needed.
    state.files.noteNames(false);
    steps.push(
      (next) => writeIndexTails(state, next),
      (next) => writeSnapshots(state, next),
      (next) => writeEpochs(state, next),
      (next) => state.manifest.storeForClose(state.offsets.flushedOffset, next),
      (next) => state.files.syncNames(next),
    );
  }
  return inOrder(steps, (error) => closeFiles(state, (closeError) => done(error ?? closeError)));
}

/** Closes the files without writing anything. */
export function closeFiles(state: LogState, done: Finished) {
  // All segments are marked first, so that no read uses one whose file is about to be closed.
  for (const segment of state.segments) {
    segment.markGone();
    state.loadedIndexes.forget(segment);
  }
  eachInOrder(
    state.segments,
    (segment, next) => {
      segment.indexState.unload();
      segment.whenFree(() => state.disk.close(segment.file, next));
    },
    (error) => {
      state.forgetPositions();
      done(error);
    },
  );
}

/** Retires the log permanently by renaming its directory for later deletion. Runs with `writes` and `flushes` held. */
export function retireDirectory(state: LogState, name: string, done: Finished): void {
  const wasClosed = state.isClosed;
  state.enter('closed');
  const rename = (next: Finished) => (state.files.isMade ? state.disk.rename(state.directory, name, next) : next(null));
  inOrder([(next) => (wasClosed ? next(null) : closeFiles(state, next)), rename], done);
}

import { assert } from '../../base/assert.ts';
import { rollSegment, takeSnapshot } from '../append/roll.ts';
import { inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { storeUncleanEpochs } from '../evidence/unclean-epochs.ts';
import type { LogState } from '../state/log-state.ts';

/**
 * Gives a log that was copied to another directory the state that is not in its batches: the producers (including those
 * whose records are deleted), and how far the log was cleaned. It begins a new segment and stores the producers' state
 * there as a snapshot, so that it survives a crash. Runs with `writes` and `flushes` held.
 */
export function takeOver(state: LogState, from: LogState, done: Finished): void {
  const hasNothingStaged = state.stagedEndOffset === from.logEndOffset && from.stagedEndOffset === from.logEndOffset;
  assert(
    hasNothingStaged && state.logEndOffset === from.logEndOffset,
    'a future log must be complete before it takes over',
  );
  state.producers = from.producers;
  state.cleanedOffset = from.cleanedOffset;
  inheritState(state, from);
  if (state.logEndOffset > 0) takeSnapshot(state, state.logEndOffset);
  if (state.activeSegment === null || state.activeSegment.sizeBytes === 0) {
    storeUncleanEpochs(state, done);
    return;
  }
  const { file } = rollSegment(state, state.logEndOffset, state.environment.clock.wallMs());
  inOrder(
    [
      (next) => state.disk.write(file, 0, [new Uint8Array(0)], next),
      (next) => state.disk.syncDirectory(state.directory, next),
      (next) => storeUncleanEpochs(state, next),
    ],
    done,
  );
}

/** Copies the state that can change without an append. */
export function inheritState(state: LogState, from: LogState): void {
  state.epochs = from.epochs;
  state.epochs.isDirty = true;
  state.expectedEnd = from.expectedEnd && { ...from.expectedEnd, loss: 'suspected' };
  state.uncleanEpochs = from.uncleanEpochs;
  state.highestTieredOffset = from.highestTieredOffset;
  state.highWatermark = Math.max(state.highWatermark, from.highWatermark);
}

/** Renames the log's directory. Runs with `writes` and `flushes` held. */
export function renameDirectory(state: LogState, directory: string, done: Finished): void {
  state.disk.rename(state.directory, directory, (error) => {
    if (error === null) {
      state.directory = directory;
      for (const segment of state.segments) segment.directory = directory;
    }
    done(error);
  });
}

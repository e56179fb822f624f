import { assert } from '../../base/assert.ts';
import { rollSegment } from '../append/roll.ts';
import { inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import type { LogState } from '../state/log-state.ts';

/**
 * Gives a log that was copied to another directory the state that is not in its batches: the producers (including those
 * whose records are deleted), and how far the log was cleaned. It begins a new segment and stores the producers' state
 * there as a snapshot, so that it survives a crash. Runs with `writes` and `flushes` held.
 */
export function takeOver(state: LogState, from: LogState, done: Finished) {
  const { logEndOffset } = from.offsets;
  const ends = [state.offsets.logEndOffset, state.offsets.stagedEndOffset, from.offsets.stagedEndOffset];
  assert(
    ends.every((offset) => offset === logEndOffset),
    'a future log must be complete before it takes over',
  );
  state.shareProducers(from.producers);
  state.offsets.clean(from.offsets.cleanedOffset);
  inheritState(state, from);
  if (logEndOffset > 0) state.snapshots.take(state.producers, logEndOffset);
  if (state.activeSegment === null || state.activeSegment.sizeBytes === 0) return state.manifest.store(done);
  const { file } = rollSegment(state, logEndOffset, state.environment.clock.wallMs());
  inOrder(
    [
      (next) => state.disk.write(file, 0, [new Uint8Array(0)], next),
      (next) => state.files.sync(next),
      (next) => state.manifest.store(next),
    ],
    done,
  );
}

/** Copies the state that can change without an append. */
export function inheritState(state: LogState, from: LogState): void {
  state.epochs.replaceWith(from.epochs.entries(), true);
  state.manifest.inherit(from.manifest);
  state.offsets.tier(from.offsets.highestTieredOffset);
  state.offsets.commit(from.offsets.highWatermark);
}

/** Renames the log's directory. Runs with `writes` and `flushes` held. */
export function renameDirectory(state: LogState, directory: string, done: Finished): void {
  state.files.rename(directory, (error) => {
    for (const segment of state.segments) segment.moveTo(state.directory);
    done(error);
  });
}

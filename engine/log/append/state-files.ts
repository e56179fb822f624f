/**
 * Writes a log's small files: index tails, producer snapshots and leader epochs. Their directory entries are not
 * durable until `syncNames`, which is called once after all of them.
 */

import type { Disk } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { eachConcurrently, eachInOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { fileSuffix, leaderEpochFileName, offsetFileName } from '../files/file-names.ts';
import type { PendingSnapshot } from '../producers/producer-snapshots.ts';
import { hasTail } from '../segments/segment-indexes.ts';
import type { LogState } from '../state/log-state.ts';
import { persistIndexes } from './index-files.ts';

/** Adds the last index entry and takes a producer snapshot at the end of the log, for the next start. */
export function captureEndState(state: LogState): void {
  const active = state.activeSegment!;
  if (active.indexes !== null) active.times.addTo(active.indexes.times);
  if (state.producers.mapEndOffset <= state.offsets.logEndOffset)
    state.snapshots.take(state.producers, state.offsets.logEndOffset);
}

/**
 * Makes the index tails durable, because they are not rebuilt after a clean shutdown. If a time index lost its tail,
 * retention would overestimate the age of records.
 */
export function writeIndexTails(state: LogState, done: Finished): void {
  const unwritten = state.segments.filter(
    ({ indexes, indexState }) => indexState.hasUnflushedEntries || (indexes !== null && hasTail(indexes)),
  );
  if (unwritten.length > 0) state.files.noteNames(true);
  eachInOrder(state.segments, (each, next) => persistIndexes(state, each, unwritten.includes(each), next), done);
}

/** Writes the producer snapshots that were taken when new segments began, if they end at or below `upToOffset`. */
export function writeSnapshots(state: LogState, done: Finished, upToOffset = Number.MAX_VALUE, disk = state.disk) {
  const snapshots = state.snapshots.takePending(upToOffset);
  if (snapshots.length === 0) return done(null);
  return eachConcurrently(
    snapshots,
    logLimits.segmentsAtOnce,
    (snapshot, next) => writeSnapshot(state, disk, snapshot, next),
    (error) => {
      state.files.noteNames(true);
      // Leave the snapshots for the next flush.
      if (error !== null) state.snapshots.add([], snapshots);
      done(error);
    },
  );
}

/** Encodes a few thousand producers in each turn, so that other work of the thread continues in between. */
function writeSnapshot(state: LogState, disk: Disk, snapshot: PendingSnapshot, done: Finished) {
  const { endOffset, producers } = snapshot;
  const { checksum, clock } = state.environment;
  const resume = (): void => writeSnapshot(state, disk, snapshot, done);
  if (!producers.encode(logLimits.producersPerSlice)) return void clock.schedule(0, resume);
  const path = state.files.path(offsetFileName(endOffset, fileSuffix.snapshot));
  return disk.replaceFile(path, producers.finish(checksum), done, false);
}

export function writeEpochs(state: LogState, done: Finished, disk = state.disk) {
  if (!state.epochs.needsWrite(state.offsets.stagedEndOffset)) return done(null);
  state.epochs.setDirty(false);
  const written: Finished = (error) => {
    state.files.noteNames(true);
    done(error);
  };
  return disk.replaceFile(state.files.path(leaderEpochFileName), state.epochs.toFile(), written, false);
}

/** Deletes the files of segments that have left the log. */

import { logLimits } from '../../base/limits.ts';
import { eachConcurrently, eachInOrder } from '../common/continuation.ts';
import type { Finished, LogFailure } from '../common/log-error.ts';
import { backgroundDiskOf } from '../files/background-disk.ts';
import { fileSuffix, indexSuffixes, offsetFileName, segmentSuffixes } from '../files/file-names.ts';
import type { Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

/** The other files of a deleted segment. */
const auxiliarySuffixes = [...indexSuffixes, fileSuffix.snapshot];

/**
 * Renames the segments' `.log` files to `.deleted`, and removes them after file.delete.delay.ms. Renames are
 * sequential, so that a power failure leaves no gap between segments. The other files are removed in parallel, to keep
 * up with producers. Failures are reported only at the end, since nothing else would remove the remaining files.
 */
export function deleteSegments(state: LogState, deletable: readonly Segment[], done: Finished) {
  const disk = backgroundDiskOf(state);
  let failure: LogFailure | null = null;
  const notingFailure = (next: Finished): Finished => {
    return (error) => {
      if (error !== null && !isAbsent(error)) failure ??= error;
      next(null);
    };
  };
  for (const segment of deletable) state.loadedIndexes.forget(segment);
  forgetSnapshots(state, deletable);
  const renameRecords = (segment: Segment, next: Finished) => {
    const path = segment.path(fileSuffix.log);
    segment.whenFree(() => state.disk.rename(path, path + fileSuffix.deleted, notingFailure(next)));
  };
  const close = (segment: Segment, next: Finished) => {
    segment.indexState.unload();
    state.disk.close(segment.file, notingFailure(next));
  };
  const removeRest = (group: readonly Segment[], next: Finished) =>
    disk.removeFiles(
      state.directory,
      group.flatMap(auxiliaryNames),
      notingFailure(() => eachInOrder(group, close, next)),
    );
  const groups = removalGroups(deletable);
  const finish = () => {
    const renamed = groups.map((group) =>
      group.map(({ baseOffset }) => offsetFileName(baseOffset, fileSuffix.log + fileSuffix.deleted)),
    );
    removeLater(state, renamed);
    done(failure);
  };
  eachInOrder(deletable, renameRecords, () => eachConcurrently(groups, logLimits.segmentsAtOnce, removeRest, finish));
}

function auxiliaryNames({ baseOffset, indexState }: Segment): string[] {
  return auxiliarySuffixes
    .filter((suffix) => indexState.mayHaveAborts || suffix !== fileSuffix.transactionIndex)
    .map((suffix) => offsetFileName(baseOffset, suffix));
}

/** Small segments share an operation, which costs more than removing one of their files. */
function removalGroups(segments: readonly Segment[]): Segment[][] {
  const groups: Segment[][] = [];
  let room = 0;
  for (const segment of segments) {
    if (room === 0) {
      groups.push([]);
      room = logLimits.smallSegmentsAtOnce;
    }
    groups.at(-1)!.push(segment);
    room = segment.sizeBytes > logLimits.smallSegmentBytes ? 0 : room - 1;
  }
  return groups;
}

function isAbsent(error: LogFailure): boolean {
  return 'code' in error && error.code === 'ENOENT';
}

/** Retires segments that one new segment has replaced. That one keeps the producer snapshot of the first. */
export function retireSegments(state: LogState, segments: readonly Segment[], done: Finished) {
  for (const segment of segments) segment.markGone();
  forgetSnapshots(state, segments.slice(1));
  const retire = (segment: Segment, next: Finished, index: number) => {
    state.loadedIndexes.forget(segment);
    segment.whenFree(() => renameFiles(state, segment, index > 0, next));
  };
  eachInOrder(segments, retire, done);
}

function forgetSnapshots(state: LogState, segments: readonly Segment[]) {
  const offsets = new Set(segments.map(({ baseOffset }) => baseOffset));
  state.snapshots.forget((offset) => offsets.has(offset));
}

/** A failure is reported at the end: the other files must still be removed, because nothing refers to them any more. */
function renameFiles(state: LogState, segment: Segment, andSnapshot: boolean, done: Finished) {
  const suffixes = andSnapshot ? [...segmentSuffixes, fileSuffix.snapshot] : segmentSuffixes;
  const renamed: string[] = [];
  let failure: LogFailure | null = null;
  const rename = (suffix: string, next: Finished) => {
    const path = segment.path(suffix);
    state.disk.rename(path, path + fileSuffix.deleted, (error) => {
      if (error === null) renamed.push(offsetFileName(segment.baseOffset, suffix + fileSuffix.deleted));
      else if (error.code !== 'ENOENT') failure ??= error;
      next(null);
    });
  };
  eachInOrder(suffixes, rename, () =>
    state.disk.close(segment.file, (closeError) => {
      segment.indexState.unload();
      removeLater(state, [renamed]);
      done(failure ?? closeError);
    }),
  );
}

/**
 * Nothing waits for this: files that are left are removed when the log is next opened. The log's directory may have
 * been renamed by now.
 */
function removeLater(state: LogState, groups: readonly (readonly string[])[]) {
  const { clock, logger } = state.environment;
  const endRemoval = state.activity.planFileRemoval(clock.wallMs() + state.config.fileDeleteDelayMs);
  const removed: Finished = (error) => {
    if (error !== null) logger.warn({ error: error.message }, 'deleted segment not removed yet');
    else endRemoval();
  };
  clock.schedule(state.config.fileDeleteDelayMs, () =>
    eachInOrder(groups, (names, next) => state.disk.removeFiles(state.directory, names, next, true), removed),
  );
}

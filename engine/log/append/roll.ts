import { assert } from '../../base/assert.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import { createSegment, type Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

/**
 * Begins a segment at `baseOffset`. Nothing is written here: the first write creates the file, and the flush after it
 * writes the sealed segment's indexes and the producers' state as of this offset.
 */
export function rollSegment(state: LogState, baseOffset: number, nowMs: number): Segment {
  const sealed = state.activeSegment;
  // Two segments with the same base offset would share a file.
  assert(baseOffset > (sealed?.baseOffset ?? -1), 'a segment must begin after the one before');
  assert(baseOffset >= state.offsets.stagedEndOffset, 'a segment must begin at the end of the log, or later');
  if (sealed !== null) {
    sealed.times.seal(sealed.indexes!.times);
    state.producers.advanceTo(baseOffset);
    state.snapshots.take(state.producers, baseOffset);
  }
  const segment = newSegment(state, baseOffset, nowMs);
  state.replaceSegments(state.segments.length, 0, segment);
  return segment;
}

/** An empty segment. */
export function newSegment(state: LogState, baseOffset: number, nowMs: number): Segment {
  const path = state.files.path(offsetFileName(baseOffset, fileSuffix.log));
  const segment = createSegment(state.directory, state.disk.file(path), baseOffset, nowMs, rollJitterMs(state));
  segment.indexState.begin(baseOffset);
  segment.size.beginAfter(state.activity.appendedBytes);
  state.files.noteNames(true);
  return segment;
}

function rollJitterMs(state: LogState): number {
  const max = Math.min(state.config.segmentJitterMs, state.config.segmentMs);
  return max > 0 && Number.isFinite(max) ? state.environment.random.below(Math.min(max, 0x7fffffff)) : 0;
}

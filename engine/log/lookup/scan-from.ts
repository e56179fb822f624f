import { type Finished, LogError } from '../common/log-error.ts';
import { type BatchVisitor, scanOrFail, scanRequest } from '../segments/batch-scanner.ts';
import type { Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { loadIndexes } from './index-loader.ts';
import { findPosition } from './index-lookup.ts';

/** Visits the batches of a segment, beginning with the last indexed one at or before `offset`. */
export function scanFrom(
  state: LogState,
  segment: Segment,
  offset: number,
  chunkBytes: number,
  visit: BatchVisitor,
  respond: Finished,
): void {
  const done = segment.held(respond);
  loadIndexes(state, segment, (error) => {
    if (error !== null) return done(error);
    if (segment.isGone || segment.indexes === null) return done(new LogError('gone', segment.file.path));
    return findPosition(state, segment, segment.indexes.offsets, offset, (fromBytes) =>
      scanOrFail(state.disk, scanRequest(segment, fromBytes, chunkBytes), visit, done),
    );
  });
}

/** Keeps the indexes of active segments within the thread's budget, by writing them before the segment is sealed. */

import type { Finished } from '../common/log-error.ts';
import { pageEntries } from '../indexes/index-pages.ts';
import type { LogState } from '../state/log-state.ts';
import { persistIndexes } from './index-files.ts';

/** While the budget has room, this many entries are written together. */
const maxTailEntries = 16 * pageEntries;

/** Counts the memory of the active segment's indexes. True if they should be written now. */
export function countActiveIndexes({ activeSegment, loadedIndexes, environment }: LogState): boolean {
  const table = activeSegment?.indexes?.offsets.table;
  if (table === undefined || table.count <= pageEntries) return false;
  loadedIndexes.trackActive(activeSegment!, environment.checksum);
  return table.tailCount > (loadedIndexes.areTailsOverBudget ? pageEntries : maxTailEntries);
}

/**
 * Writes the active indexes if due. They are not flushed, because recovery rebuilds them. Runs with `flushes` held, or
 * while the log is being opened.
 */
export function writeActiveIndexes(state: LogState, done: Finished) {
  const segment = state.activeSegment;
  if (segment === null || state.isClosed || state.failure !== null || !countActiveIndexes(state)) return done(null);
  segment.indexState.noteWrite(false);
  return persistIndexes(state, segment, false, (error) => {
    if (error === null) state.loadedIndexes.trackActive(segment, state.environment.checksum);
    done(error);
  });
}

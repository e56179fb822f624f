import { repeat } from '../../base/repeat.ts';
import type { LogDone } from '../common/log-error.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import { segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { loadIndexes } from './index-loader.ts';

export function mayHaveAborts({ segments }: LogState): boolean {
  for (let i = 0; i < segments.length; i++) if (segments[i].indexState.mayHaveAborts) return true;
  return false;
}

/**
 * The aborted transactions that overlap [fetchOffset, upperBound), for the response to a read_committed fetch. An abort
 * marker may lie in a later segment than the records that it aborts.
 */
export function collectAborted(
  state: LogState,
  fetchOffset: number,
  upperBound: number,
  done: LogDone<AbortedTransaction[]>,
) {
  const found: AbortedTransaction[] = [];
  const segments = state.segments.slice(Math.max(0, segmentIndexFor(state.segments, fetchOffset)));
  let index = 0;
  repeat((again) => {
    const segment = segments[index++];
    if (segment === undefined) return done(null, found);
    if (!segment.indexState.mayHaveAborts) return again();
    return loadIndexes(state, segment, (error) => {
      if (error !== null) return done(error, found);
      const isComplete = segment.indexes?.transactions.collect(fetchOffset, upperBound, found) ?? false;
      return isComplete ? done(null, found) : again();
    });
  });
}

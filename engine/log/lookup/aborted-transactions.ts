import { repeat } from '../../base/repeat.ts';
import { type LogDone, LogError, TransactionIndexError } from '../common/log-error.ts';
import { fileSuffix } from '../files/file-names.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { loadIndexes } from './index-loader.ts';

export function mayHaveAborts({ segments }: LogState): boolean {
  for (let i = 0; i < segments.length; i++) if (segments[i].indexState.mayHaveAborts) return true;
  return false;
}

/** Null unless the segment's transaction index may lack entries. Its users would take aborted records for committed. */
export function incompleteIndexError(segment: Segment): LogError | null {
  if (!segment.indexState.mayLackAborts) return null;
  return new TransactionIndexError(
    `${segment.path(fileSuffix.transactionIndex)} may be incomplete`,
    segment.baseOffset,
  );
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
    const isEmpty = segment === state.activeSegment && segment.sizeBytes === 0;
    if (!segment.indexState.mayHaveAborts || isEmpty) return again();
    return loadIndexes(state, segment, (error) => {
      const failure = error ?? incompleteIndexError(segment);
      if (failure !== null) return done(failure, found);
      if (segment.indexes === null) return done(new LogError('gone', `${segment.file.path} is gone`), found);
      return segment.indexes.transactions.collect(fetchOffset, upperBound, found) ? done(null, found) : again();
    });
  });
}

import { errorCode } from '../../protocol/errors.ts';
import { type Acknowledgement, acknowledgeType, type ShareOutcome } from '../../protocol/share-calls.ts';
import { recordState, type Spans } from './spans.ts';

/** Neighbouring records that are acknowledged in the same way. */
export interface Run {
  readonly first: number;
  readonly last: number;
  readonly type: number;
  readonly errorMessage: string | undefined;
  readonly isUncounted: boolean;
}

const invalidState = (errorMessage: string): ShareOutcome => ({
  errorCode: errorCode.INVALID_RECORD_STATE,
  errorMessage,
});
const notAcquired = invalidState('The offset cannot be acknowledged. The offset is not acquired.');

/**
 * Validates the acknowledgement batches of a member without changing anything. Returns the runs to apply, or the error
 * for all of them. As in Apache Kafka, records below the start offset count as acknowledged, whichever member finished
 * them.
 */
export function checkAcknowledgements(
  spans: Spans,
  memberId: string,
  batches: readonly Acknowledgement[],
  mayRenew: boolean,
): Run[] | ShareOutcome {
  const runs: Run[] = [];
  for (const batch of batches) {
    if (batch.lastOffset < spans.start) continue;
    if (spans.list.length === 0) {
      return invalidState('Batch record not found. The request batch offsets are not found in the cache.');
    }
    if (batch.lastOffset >= spans.end) {
      const which = batch.firstOffset >= spans.end ? 'first' : 'last';
      const errorMessage = `Batch record not found. The ${which} offset in request is past acquired records.`;
      return { errorCode: errorCode.INVALID_REQUEST, errorMessage };
    }
    const first = Math.max(batch.firstOffset, spans.start);
    const before = runs.at(-1);
    if (before?.last === first && before.type !== acknowledgeType.renew) return notAcquired;
    const error = checkLocks(spans, memberId, first, batch.lastOffset);
    if (error !== null) return error;
    addRuns(runs, batch, first);
  }
  const isRefused = !mayRenew && runs.some(({ type }) => type === acknowledgeType.renew);
  return isRefused ? invalidState('Renewing acquisition locks is not enabled for the group.') : runs;
}

function checkLocks(spans: Spans, memberId: string, first: number, last: number): ShareOutcome | null {
  const { list } = spans;
  for (let index = spans.indexOf(first); index < list.length && list[index]!.first <= last; index++) {
    const span = list[index]!;
    if (span.state !== recordState.acquired) return notAcquired;
    if (span.memberId !== memberId) return invalidState('Member is not the owner of offset');
  }
  return null;
}

function addRuns(runs: Run[], batch: Acknowledgement, from: number): void {
  const { firstOffset, lastOffset, types, errorMessage, isUncounted = false } = batch;
  if (types.length === 1) {
    runs.push({ first: from, last: lastOffset, type: types[0]!, errorMessage, isUncounted });
    return;
  }
  let first = from;
  for (let offset = from; offset <= lastOffset; offset++) {
    const type = types[offset - firstOffset]!;
    if (offset < lastOffset && types[offset + 1 - firstOffset] === type) continue;
    runs.push({ first, last: offset, type, errorMessage, isUncounted });
    first = offset + 1;
  }
}

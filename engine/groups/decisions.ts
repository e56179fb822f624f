import { groupLimits } from '../base/coordinator-limits.ts';
import { appendErrorOf } from '../protocol/append-errors.ts';
import { errorCode } from '../protocol/errors.ts';
import type { BatchedGroup, GroupDecision } from './batched-group.ts';
import { finishUpgrade, revertUpgrade } from './replace-classic.ts';
import type { AppendOutcome, GroupContext } from './types.ts';

/**
 * Only one batch of a group is written at a time, because each decision builds on the ones before it. If the batch
 * fails, its changes are undone. Decisions that arrive meanwhile wait, and are written together.
 */

interface Decided {
  readonly decision: GroupDecision;
  readonly committed: () => void;
}

/** Runs a decision, at once or when the group's earlier records are written. */
export function decide(context: GroupContext, served: BatchedGroup, decision: GroupDecision): void {
  // The group may have been removed during the asynchronous work that led to this decision.
  const isGone = context.batched.get(served.group.id) !== served;
  if (isGone || served.isLate || served.waiting.length >= groupLimits.waitingDecisions) {
    decision.refuse(errorCode.COORDINATOR_NOT_AVAILABLE);
    return;
  }
  served.waiting.push(decision);
  processQueue(context, served);
}

/**
 * Blocks decisions for groups whose latest loaded records are not known to be committed. They wait for the outcome, as
 * they would for this coordinator's own batch.
 */
export function holdDecisions(context: GroupContext, groups: readonly BatchedGroup[]): AppendOutcome {
  for (const served of groups) served.isWriting = true;
  const outcomes = groups.map((served) => outcomeOf(context, served, []));
  return {
    committed: () => {
      for (const outcome of outcomes) outcome.committed();
    },
    failed: (code) => {
      for (const outcome of outcomes) outcome.failed(code);
    },
    settled: (code) => {
      for (const outcome of outcomes) outcome.settled?.(code);
    },
  };
}

/** Forgets a group that was deleted, became a classic group, or was never recorded. */
export function dropGroup(context: GroupContext, served: BatchedGroup): void {
  const { group } = served;
  if (context.batched.get(group.id) !== served) return;
  context.batched.delete(group.id);
  for (const id of served.timedMembers) cancelTimers(context, served, id);
  group.forget();
  for (const decision of served.waiting.splice(0)) decision.refuse(errorCode.COORDINATOR_NOT_AVAILABLE);
}

export function cancelTimers(context: GroupContext, served: BatchedGroup, memberId: string): void {
  for (const timer of served.takeTimers(memberId)) context.deadlines.cancel(timer);
}

function processQueue(context: GroupContext, served: BatchedGroup): void {
  while (!served.isWriting && served.waiting.length > 0) {
    if (context.isServing) writeNext(context, served);
    else for (const decision of served.waiting.splice(0)) decision.refuse(errorCode.NOT_COORDINATOR);
  }
  if (!served.isWriting && !served.isRecorded) dropGroup(context, served);
}

function writeNext(context: GroupContext, served: BatchedGroup): void {
  const { group, records } = served;
  group.begin();
  const decided = decideNext(served);
  if (records.length === 0) {
    group.commit();
    for (const { committed } of decided) committed();
    return;
  }
  served.isWriting = true;
  context.append(records.splice(0), outcomeOf(context, served, decided));
}

/** Runs waiting decisions, until their records are enough for one batch. */
function decideNext(served: BatchedGroup): Decided[] {
  const { group, waiting, records } = served;
  const decided: Decided[] = [];
  do {
    const decision = waiting.shift()!;
    const [changes, written] = [group.changes, records.length];
    const { assigning, replaces } = served;
    const committed = decision.run();
    if (committed !== null) decided.push({ decision, committed });
    else {
      group.undo(changes);
      records.length = written;
      served.assigning = assigning;
      served.replaces = replaces;
    }
    served.alone = Math.max(served.alone - 1, 0);
  } while (
    served.ended === null &&
    served.alone === 0 &&
    waiting.length > 0 &&
    records.length < groupLimits.recordsPerBatch
  );
  return decided;
}

function outcomeOf(context: GroupContext, served: BatchedGroup, decided: readonly Decided[]): AppendOutcome {
  const { group, waiting } = served;
  const decisions = decided.map(({ decision }) => decision);
  const refuse = (refused: readonly GroupDecision[], code: number): void => {
    for (const decision of refused) decision.refuse(appendErrorOf(code));
  };
  const written = (): void => {
    served.isWriting = false;
    served.isLate = false;
    served.isRecorded = true;
    group.commit();
    finishUpgrade(context, served);
    served.ended?.();
  };
  const notWritten = (): void => {
    served.isWriting = false;
    served.isLate = false;
    served.ended = null;
    served.topicsVersion = -1;
    served.assigning = null;
    group.undo();
    revertUpgrade(context, served);
  };
  return {
    committed: () => {
      written();
      for (const { committed } of decided) committed();
      processQueue(context, served);
    },
    failed: (code) => {
      if (code === errorCode.REQUEST_TIMED_OUT) {
        served.isLate = true;
        refuse([...decisions, ...waiting.splice(0)], code);
        return;
      }
      notWritten();
      if (code === errorCode.MESSAGE_TOO_LARGE && decided.length > 1) {
        served.alone = decided.length;
        waiting.unshift(...decisions);
      } else refuse(decisions, code);
      processQueue(context, served);
    },
    settled: (code) => {
      if (code === 0) written();
      else notWritten();
      processQueue(context, served);
    },
  };
}

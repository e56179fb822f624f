import { DiskError } from '../../base/disk.ts';
import { LogError } from '../../log/common/log-error.ts';
import { CleaningError } from '../../log/compaction/cleaning-error.ts';
import {
  isHealthy,
  noTransactions,
  type ScrubbedSegment,
  type TransactionHistory,
  type VerifySegment,
} from '../../log/scrub/verification.ts';
import { damagedGaps } from './gap-check.ts';
import { resignIfUncertain, restoreProducers } from './repaired-producers.ts';
import { type RepairContext, type RepairOutcome, SegmentRepair } from './segment-repair.ts';

/** A segment may need its ranges overwritten, its headers restored, sealing and a rewrite, each followed by a check. */
const maxSteps = 8;

export interface LogRepairOptions extends RepairContext {
  readonly verify: VerifySegment;
  readonly usesPageCache: boolean;
}

/** Verifies and repairs the segments with these offsets, or all segments. Throws LogError and DiskError. */
export function repairLog(options: LogRepairOptions, offsets: readonly number[] | null): Promise<RepairOutcome[]> {
  return options.log.hold(async () => {
    await confirmWithoutHistory(options);
    const isDoubted = (offset: number) => options.log.segmentsFrom(offset, 1)[0]?.indexState.mayLackAborts;
    const first = await repairSegments(options, offsets?.some(isDoubted) ? null : offsets);
    const hasNewProducers = await restoreProducers(options, first.outcomes);
    if (!first.hasNewTransactions && !hasNewProducers) return resignIfUncertain(options, first.outcomes);
    // Transaction indexes can be verified only from the start of the log. That also finds again what is unresolved.
    const { outcomes } = await repairSegments(options, null);
    await restoreProducers(options, outcomes);
    const resolved = first.outcomes.filter(({ state }) => state !== 'pending' && state !== 'lost');
    return resignIfUncertain(options, [...resolved, ...outcomes]);
  });
}

/**
 * The transaction index of a segment without abort markers lacks nothing, whatever came before it. Its readers must not
 * wait for the history of the earlier segments, which takes hours in a large log, and which a lost range interrupts.
 */
async function confirmWithoutHistory(options: LogRepairOptions): Promise<void> {
  const { log, partition } = options;
  for (const segment of log.segmentsFrom(0, Number.POSITIVE_INFINITY)) {
    const isCurrent = () => log.isCurrent(segment) && partition.isOnline;
    if (!segment.indexState.mayLackAborts || !segment.isFlushed || !isCurrent()) continue;
    const found = await examine(options, log.describe(segment), null);
    if (isHealthy(found) && !found.hasAbortMarkers && isCurrent()) await log.confirmAborts(segment);
  }
}

interface RepairResult {
  readonly outcomes: RepairOutcome[];
  hasNewTransactions: boolean;
}

async function repairSegments(options: LogRepairOptions, offsets: readonly number[] | null): Promise<RepairResult> {
  const { log, partition } = options;
  const segments =
    offsets?.flatMap((offset) => log.segmentsFrom(offset, 1)) ?? log.segmentsFrom(0, Number.POSITIVE_INFINITY);
  const result: RepairResult = { outcomes: [], hasNewTransactions: false };
  let transactions = offsets === null ? noTransactions() : null;
  // The log start offset can pass missing segments only in order.
  for (const { baseOffset } of new Set(segments.toSorted((a, b) => a.baseOffset - b.baseOffset))) {
    if (partition.isDamaged) break;
    transactions = await repairSegment(options, baseOffset, transactions, result);
  }
  return result;
}

/** Verifies a segment, and counts its gaps as corrupt if the other replicas show that they are. */
async function examine(options: LogRepairOptions, segment: ScrubbedSegment, transactions: TransactionHistory | null) {
  const { verify, usesPageCache, bytesPerSecond } = options;
  const found = await verify({ segment, transactions, bytesPerSecond, usesPageCache });
  const corrupt = found.gaps.length === 0 ? [] : await damagedGaps(options, found.gaps);
  return corrupt.length === 0
    ? found
    : { ...found, corrupt, hasCorruptIndex: false, aborted: null, transactions: null };
}

/** Returns the transaction history for the next segment. */
async function repairSegment(
  options: LogRepairOptions,
  baseOffset: number,
  transactions: TransactionHistory | null,
  result: RepairResult,
): Promise<TransactionHistory | null> {
  const { log, partition } = options;
  const { outcomes } = result;
  const firstOutcome = outcomes.length;
  // A coordinator without other replicas skips a corrupt batch, so it must be able to read it.
  const mayQuarantine = partition.hasOtherReplicas || !options.isInternal;
  for (let step = 1; ; step++) {
    if (!partition.isOnline || step > maxSteps) throw new LogError('gone', `${partition.name} has changed`);
    const [segment] = log.segmentsFrom(baseOffset, 1);
    if (segment?.baseOffset !== baseOffset) return transactions && noTransactions();
    const described = log.describe(segment);
    const found = await examine(options, described, transactions);
    if (!log.isCurrent(segment) || !partition.isOnline || partition.log.directory !== described.directory) continue;
    // Batches that merely overlap the next segment are intact, and may be the only copy, so readers still get them.
    const unreadable = found.corrupt.filter((range) => found.overlap === null || range.firstOffset < range.nextOffset);
    if (mayQuarantine) log.quarantine(segment, unreadable);
    if (isHealthy(found)) {
      if (transactions === null || found.aborted !== null) return found.transactions;
      // Entries that are missing count only in a flushed segment, because others may not have been written yet.
      if (described.isFlushed) await log.confirmAborts(segment);
      if (described.isFlushed || !segment.indexState.mayLackAborts) return found.transactions;
      await log.seal(segment);
      continue;
    }
    const postpone = (detail: string): null => {
      const ranges = found.corrupt.length > 0 ? found.corrupt : [{ ...described, firstOffset: baseOffset }];
      for (const { firstOffset, nextOffset } of ranges)
        outcomes.push({ firstOffset, nextOffset, state: 'pending', detail });
      return null;
    };
    if (step === maxSteps) {
      outcomes.length = firstOutcome;
      return postpone('the segment is still corrupt after its repair');
    }
    const repair = new SegmentRepair(options, segment, described, found);
    try {
      await repair.run();
    } catch (error) {
      if (!(error instanceof LogError || error instanceof DiskError || error instanceof CleaningError)) throw error;
      // The repair also reads other segments, and would fail for ever on damage there that no reader has found.
      if (error instanceof LogError && error.reason === 'corrupt') partition.readFailures.suspect(-1);
      if (log.isCurrent(segment)) return postpone(error.message);
      continue;
    }
    outcomes.push(...repair.outcomes.filter(({ state }) => !repair.hasChanged || state !== 'pending'));
    result.hasNewTransactions ||= repair.hasNewTransactions;
    if (repair.hasChanged) {
      // The next verification may take minutes, and the copies have been verified.
      const repaired = new Set(
        repair.outcomes.filter(({ state }) => state === 'repaired').map(({ firstOffset }) => firstOffset),
      );
      if (mayQuarantine)
        log.quarantine(
          segment,
          unreadable.filter(({ firstOffset }) => !repaired.has(firstOffset)),
        );
      continue;
    }
    if (repair.outcomes.length === 0) log.quarantine(segment, []);
    return found.transactions;
  }
}

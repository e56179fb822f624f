import { DiskError } from '../../base/disk.ts';
import { CleaningError } from '../../log/compaction/cleaning-error.ts';
import { LogError } from '../../log/log-error.ts';
import {
  isHealthy,
  noTransactions,
  type TransactionHistory,
  type VerifySegment,
} from '../../log/scrub/verification.ts';
import { type RepairContext, type RepairOutcome, SegmentRepair } from './segment-repair.ts';

/** A segment may need its ranges overwritten, its headers restored, sealing and a rewrite, each followed by a check. */
const maxSteps = 8;

export interface LogRepairOptions extends RepairContext {
  readonly verify: VerifySegment;
  readonly usesPageCache: boolean;
  /** A coordinator without other replicas skips a corrupt batch, so it must be able to read it. */
  readonly mayQuarantine: boolean;
}

/** Verifies and repairs the segments with these offsets, or all segments. Throws LogError and DiskError. */
export function repairLog(options: LogRepairOptions, offsets: readonly number[] | null): Promise<RepairOutcome[]> {
  const { log, partition } = options;
  return log.hold(async () => {
    const segments =
      offsets?.flatMap((offset) => log.segmentsFrom(offset, 1)) ?? log.segmentsFrom(0, Number.POSITIVE_INFINITY);
    const outcomes: RepairOutcome[] = [];
    let transactions = offsets === null ? noTransactions() : null;
    for (const { baseOffset } of new Set(segments)) {
      if (partition.isDamaged) break;
      transactions = await repairSegment(options, baseOffset, transactions, outcomes);
    }
    return outcomes;
  });
}

/** Returns the transaction history for the next segment. */
async function repairSegment(
  options: LogRepairOptions,
  baseOffset: number,
  transactions: TransactionHistory | null,
  outcomes: RepairOutcome[],
): Promise<TransactionHistory | null> {
  const { log, partition, verify, usesPageCache } = options;
  const firstOutcome = outcomes.length;
  for (let step = 1; ; step++) {
    if (!partition.isOnline || step > maxSteps) throw new LogError('gone', `${partition.name} has changed`);
    const [segment] = log.segmentsFrom(baseOffset, 1);
    if (segment?.baseOffset !== baseOffset) return transactions && noTransactions();
    const described = log.describe(segment);
    const found = await verify({ segment: described, transactions, bytesPerSecond: 0, usesPageCache });
    if (!log.isCurrent(segment) || !partition.isOnline || partition.log.directory !== described.directory) continue;
    if (options.mayQuarantine) log.quarantine(segment, found.corrupt);
    if (isHealthy(found)) return found.transactions;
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
      if (log.isCurrent(segment)) return postpone(error.message);
      continue;
    }
    outcomes.push(...repair.outcomes.filter(({ state }) => !repair.hasChanged || state !== 'pending'));
    if (repair.hasChanged) continue;
    if (repair.outcomes.length === 0) log.quarantine(segment, []);
    return found.transactions;
  }
}

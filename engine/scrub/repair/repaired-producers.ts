import { quiesce } from '../../replica/partition/quiesce.ts';
import { ReplicaCopies } from './replica-copies.ts';
import { resign } from './resign.ts';
import type { RepairContext, RepairOutcome } from './segment-repair.ts';
import { rebuildingText } from './segment-repair.ts';

/** Requests wait for at most this long before the replay begins. */
const holdMs = 10_000;

/**
 * A log that was opened or truncated while it was corrupt does not know the producers of the batches that it could not
 * read. As a leader, it would append their retries twice, and keep their ended transactions open. So it replays those
 * batches once they are repaired. Returns whether it has.
 */
export async function restoreProducers({ partition, log }: RepairContext, outcomes: readonly RepairOutcome[]) {
  const hasChanged = outcomes.some(({ state }) => state === 'repaired' || state === 'discarded');
  // An earlier repair may have written the copy without the replay, and a failed read may not have been repeatable.
  const isHealthy = outcomes.length === 0;
  if (!(hasChanged || isHealthy) || !partition.isOnline || !partition.log.producers.hasSkippedBatches) return false;
  const { clock, logger } = partition.host;
  if (!(await new Promise<boolean>((resolve) => quiesce(partition, clock, holdMs, resolve)))) {
    const message = 'the producers of repaired batches stay unknown until the next repair, because the log is busy';
    logger.warn({ partition: partition.name }, message);
    return false;
  }
  try {
    await log.restoreProducers();
    partition.replication.forgetMarkerTimes();
    partition.logChanged('end');
  } finally {
    partition.release();
  }
  return true;
}

/**
 * A leader refuses idempotent producers while it does not know their state. So if a repair has not restored that state,
 * it leaves the partition to an in-sync replica. Returns the outcomes of the whole repair.
 */
export async function resignIfUncertain(context: RepairContext, outcomes: RepairOutcome[]): Promise<RepairOutcome[]> {
  const { partition } = context;
  const isRefusing = partition.isOnline && partition.role === 'leader' && partition.log.producers.hasSkippedBatches;
  // Lost records are missing on every replica, so none would pass the verification, which reads its whole log.
  if (!isRefusing || outcomes.some(({ state }) => state === 'lost')) return outcomes;
  const { skippedEndOffset } = partition.log.producers;
  if (!(await resign(context, new ReplicaCopies(context), 1))) return outcomes;
  const range = { firstOffset: skippedEndOffset - 1, nextOffset: skippedEndOffset };
  return [
    ...outcomes.filter(({ state }) => state !== 'pending'),
    { ...range, state: 'rebuilding', detail: rebuildingText },
  ];
}

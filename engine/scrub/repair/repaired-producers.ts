import { quiesce } from '../../replica/partition/quiesce.ts';
import type { RepairContext, RepairOutcome } from './segment-repair.ts';

/** Requests wait for at most this long before the replay begins. */
const holdMs = 10_000;

/**
 * A log that was opened or truncated while it was corrupt does not know the producers of the batches that it could not
 * read. As a leader, it would append their retries twice, and keep their ended transactions open. So it replays those
 * batches once they are repaired. Returns whether it has.
 */
export async function restoreProducers({ partition, log }: RepairContext, outcomes: readonly RepairOutcome[]) {
  const hasChanged = outcomes.some(({ state }) => state === 'repaired' || state === 'discarded');
  if (!hasChanged || !partition.isOnline || !partition.log.producers.hasSkippedBatches) return false;
  const { clock, logger } = partition.host;
  if (!(await new Promise<boolean>((resolve) => quiesce(partition, clock, holdMs, resolve)))) {
    const message = 'the producers of repaired batches stay unknown until the log is opened again, because it is busy';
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

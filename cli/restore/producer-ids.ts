/** Producers outlive a lost cluster, with ids that it gave out after its last backup. */

/** More ids than a cluster gives out between two backups. */
const producerIdStep = 1_000_000_000n;
/** More ids than a cluster gives out in a millisecond. Ids stay below 2^53 until the year 2255. */
const producerIdsPerMs = 1000n;

/**
 * The lowest id that the restored cluster may give out. It grows with the time, so that a second restore of the same
 * backup also skips the ids of the cluster that the first one made.
 */
export function firstProducerId(highestInBackup: bigint, nowMs: number): bigint {
  const [byBackup, byTime] = [highestInBackup + producerIdStep, BigInt(nowMs) * producerIdsPerMs];
  return byBackup > byTime ? byBackup : byTime;
}

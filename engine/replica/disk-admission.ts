/** Which records a full or hung log directory still takes (docs/decisions/0057). */
import type { ProduceDetail } from '../base/produce-entry.ts';
import { internalTopics } from '../metadata/image/states.ts';
import { batchIsControl } from '../protocol/records/batch-view.ts';
import { isOldBatch } from '../protocol/records/old-batches.ts';
import { walkStored } from '../protocol/records/split-batches.ts';
import type { Append } from './append.ts';
import type { Partition } from './partition.ts';

/**
 * Coordinators may use the reserve. A hung directory rejects a batch only if another replica could take over, so that
 * the producer looks for the new leader.
 */
export function diskRejects(
  { disk, leadership }: Partition,
  { origin, length }: Pick<Append, 'origin' | 'length'>,
): boolean {
  const health = disk?.health;
  if (health === undefined || origin === 'coordinator') return false;
  return health.isFull || !health.fits(length) || (health.isHung && leadership !== null && leadership.isr.length > 1);
}

/** Explains a KAFKA_STORAGE_ERROR that `diskRejects` has caused. */
export function diskRejection(partition: Partition): ProduceDetail | undefined {
  const { disk, host } = partition;
  if (disk?.health === undefined || !partition.isOnline || partition.log.failure !== null) return undefined;
  const problem = disk.health.isHung ? 'does not respond.' : 'is full. Writes resume when space is freed.';
  return {
    message: `The log directory ${disk.root} of broker ${host.replication.nodeId} ${problem}`,
    recordErrors: [],
  };
}

/**
 * Whether a follower has no room for so many bytes. One in the ISR may use half of the reserve, so that what its leader
 * has accepted can still be committed.
 */
export function followerLacksRoom({ disk, identity }: Partition, isInIsr: boolean, bytes: number): boolean {
  const health = disk?.health;
  if (health === undefined) return false;
  if (health.fits(bytes) && (isInIsr || !health.isFull)) return false;
  // Internal topics always continue in the ISR, and may use half of the reserve to rejoin it.
  return !internalTopics.has(identity.topic) || !(isInIsr || health.fits(bytes));
}

/** The transaction markers at the start of fetched records, which a follower without room still appends. */
export function leadingMarkers(records: Uint8Array): Uint8Array | null {
  const walk = walkStored(records);
  let endBytes = 0;
  while (walk.next() && !isOldBatch(records, walk.at) && batchIsControl(records, walk.at))
    endBytes = walk.at + walk.sizeBytes;
  return endBytes === 0 ? null : records.subarray(0, endBytes);
}

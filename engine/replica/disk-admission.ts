/** Decides which records a full or hung log directory still accepts (docs/decisions/0057). */
import type { ProduceDetail } from '../base/produce-entry.ts';
import { isSystemTopic } from '../metadata/image/states.ts';
import { batchIsControl } from '../protocol/records/batch-view.ts';
import { hasDelayBits } from '../protocol/records/delay-marks.ts';
import { isLegacyBatch } from '../protocol/records/old-batches.ts';
import { walkStored } from '../protocol/records/split-batches.ts';
import type { Append } from './append.ts';
import type { Partition } from './partition.ts';

/**
 * The fraction of the reserve that internal topics may use. It exceeds the half that followers of other topics may use.
 */
const internalShare = 3 / 4;

/** Coordinators may use the whole reserve. Deliveries of delayed records may not, because they copy producers' data. */
export function diskRejects(partition: Partition, { origin, bytes, from, length }: Append): boolean {
  return (origin !== 'coordinator' || hasDelayBits(bytes, from)) && diskRejectsBytes(partition, length);
}

/**
 * While writes hang, a batch is rejected only if another replica could take over, so that the producer looks for a new
 * leader.
 */
export function diskRejectsBytes({ disk, leadership, identity }: Partition, bytes: number): boolean {
  const health = disk?.health;
  if (health === undefined) return false;
  if (health.areWritesHung && leadership !== null && leadership.isr.length > 1) return true;
  if (!health.isFull && health.fits(bytes)) return false;
  // Exempt the topics that brokers produce to. A tiered segment is deleted from disk only once its upload is recorded
  // in one.
  return !(isSystemTopic(identity.topic) && health.fits(bytes, internalShare));
}

/** Explains a KAFKA_STORAGE_ERROR that `diskRejects` has caused. */
export function diskRejection(partition: Partition): ProduceDetail | undefined {
  const { disk, host } = partition;
  if (disk?.health === undefined || !partition.isOnline || partition.log.failure !== null) return undefined;
  const problem = disk.health.areWritesHung ? 'does not respond.' : 'is full. Writes resume when space is freed.';
  return {
    message: `The log directory ${disk.root} of broker ${host.replication.nodeId} ${problem}`,
    recordErrors: [],
  };
}

/**
 * Whether a follower lacks room for `bytes`. An in-sync follower may use half of the reserve, so that records that the
 * leader has accepted can still be committed.
 */
export function followerLacksSpace({ disk, identity }: Partition, isInIsr: boolean, bytes: number): boolean {
  const health = disk?.health;
  if (health === undefined) return false;
  if (health.fits(bytes) && (isInIsr || !health.isFull)) return false;
  // Followers of internal topics keep replicating while in the ISR, and may use most of the reserve to rejoin it.
  return !isSystemTopic(identity.topic) || !(isInIsr || health.fits(bytes, internalShare));
}

/** The transaction markers at the start of fetched records, which a follower without room still appends. */
export function leadingMarkers(records: Uint8Array): Uint8Array | null {
  const walk = walkStored(records);
  let endBytes = 0;
  while (walk.next() && !isLegacyBatch(records, walk.at) && batchIsControl(records, walk.at))
    endBytes = walk.at + walk.sizeBytes;
  return endBytes === 0 ? null : records.subarray(0, endBytes);
}

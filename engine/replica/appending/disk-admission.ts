/** Decides which records a full or hung log directory still accepts (docs/decisions/0057). */

import type { NodeId } from '../../base/brands.ts';
import { reserveShares } from '../../base/directory-health.ts';
import { isSystemTopic } from '../../metadata/image/states.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ProduceDetail } from '../../protocol/produce-entry.ts';
import { batchIsControl } from '../../protocol/records/batch-view.ts';
import { hasDelayBits } from '../../protocol/records/delay-marks.ts';
import { isLegacyBatch } from '../../protocol/records/old-batches.ts';
import { walkStored } from '../../protocol/records/split-batches.ts';
import type { LocalReplica } from '../common/local-replica.ts';
import type { Append } from './append.ts';

export interface DiskUser extends LocalReplica {
  readonly leadership: { readonly isr: readonly NodeId[] } | null;
}

/**
 * The error for an append that the directory rejects, or 0. Coordinators may use part of the reserve. Deliveries of
 * delayed records may not, because they copy producers' data.
 */
export function diskError(partition: DiskUser, { origin, bytes, from, length }: Append): number {
  if (origin !== 'coordinator' || hasDelayBits(bytes, from)) {
    return diskRejectsBytes(partition, length) ? errorCode.KAFKA_STORAGE_ERROR : 0;
  }
  const share = batchIsControl(bytes, from) ? reserveShares.completion : reserveShares.coordinators;
  // Coordinators retry after this error, whereas a storage error would make them load their partition again.
  return partition.disk?.health?.fits(length, share) === false ? errorCode.NOT_ENOUGH_REPLICAS : 0;
}

/**
 * While writes hang, a batch is rejected only if another replica could take over, so that the producer looks for a new
 * leader.
 */
export function diskRejectsBytes({ disk, leadership, identity }: DiskUser, bytes: number): boolean {
  const health = disk?.health;
  if (health === undefined) return false;
  if (health.areWritesHung && leadership !== null && leadership.isr.length > 1) return true;
  if (!health.isFull && health.fits(bytes)) return false;
  // Exempt the topics that brokers produce to. A tiered segment is deleted from disk only once its upload is recorded
  // in one.
  return !(isSystemTopic(identity.topic) && health.fits(bytes, reserveShares.internalTopics));
}

/** Explains a KAFKA_STORAGE_ERROR that `diskError` has caused. */
export function diskRejection(partition: DiskUser): ProduceDetail | undefined {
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
export function followerLacksSpace({ disk, identity }: DiskUser, isInIsr: boolean, bytes: number): boolean {
  const health = disk?.health;
  if (health === undefined) return false;
  if (health.fits(bytes) && (isInIsr || !health.isFull)) return false;
  const share = isInIsr ? reserveShares.completion : reserveShares.internalTopics;
  return !isSystemTopic(identity.topic) || !health.fits(bytes, share);
}

/** The transaction markers at the start of fetched records, which a follower without room for others appends. */
export function leadingMarkers({ disk }: DiskUser, records: Uint8Array): Uint8Array | null {
  const walk = walkStored(records);
  let endBytes = 0;
  while (walk.next() && !isLegacyBatch(records, walk.at) && batchIsControl(records, walk.at))
    endBytes = walk.at + walk.sizeBytes;
  return endBytes === 0 || disk?.health?.fits(endBytes, reserveShares.completion) === false
    ? null
    : records.subarray(0, endBytes);
}

/** How a replica whose log cannot be used any more gives up its role. */

import { DiskError } from '../../base/disk.ts';
import { isBadSector, LogError } from '../../log/common/log-error.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { Partition } from './partition.ts';

/** Takes an open replica offline, so that it leaves the ISR and is replicated again. */
export function resignDamaged(partition: Partition): void {
  partition.host.replication.countLoss('damagedLogs');
  partition.markDamaged();
  partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
  partition.reportLost();
}

/**
 * A truncation that has failed halfway leaves a log that is not safe to use. If it has met corrupt bytes, every retry
 * would fail too, and no repair in place reaches an offline log. So that replica is replicated again.
 */
export function truncationFailed(partition: Partition, error: Error): void {
  // A replica that was removed meanwhile has not failed.
  if (!partition.isOnline && error instanceof LogError && error.reason === 'closed') return;
  partition.host.logger.error({ err: error, partition: partition.name }, 'a log could not be truncated');
  const isCorrupt = isBadSector(error) || (error instanceof LogError && error.reason === 'corrupt');
  const isLocal = partition.disk?.isOnline() === true;
  if (isCorrupt && isLocal) resignDamaged(partition);
  else {
    partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
    if (error instanceof DiskError && isLocal) partition.reportLost();
  }
}

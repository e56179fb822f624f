/**
 * A replica that cannot agree with its source any more is replicated again. Its records wait in a stray log, the *old
 * copy*, until the new copy is in sync, because the other replicas may be lost meanwhile.
 */
import { inOrder } from '../../log/common/continuation.ts';
import type { Finished } from '../../log/common/log-error.ts';
import type { Partition } from '../partition/partition.ts';
import { checkpointEnd } from '../partition/restart-log.ts';
import { CopyReservation } from './copy-space.ts';

const reservations = new WeakMap<Partition, CopyReservation>();

/** The space for the replica's new copy. After a restart, that is as much as its old copy has. */
export function reservationOf(partition: Partition): CopyReservation {
  const { host, disk, log } = partition;
  const known = reservations.get(partition);
  // The log may have moved to another directory since its last copy.
  if (known !== undefined && known.disk === disk) return known;
  const reservation = new CopyReservation(host, disk!, log.copies.oldCopies.at(-1)?.sizeBytes);
  reservations.set(partition, reservation);
  return reservation;
}

/** The new copy keeps its reservation for as long as the log has an old one. */
export function trackNewCopy(partition: Partition, reservation = reservationOf(partition)): void {
  reservations.set(partition, reservation);
  reservation.track(() =>
    partition.isOnline && partition.log.copies.oldCopies.length > 0 ? partition.log.sizeBytes : null,
  );
}

/** Empties the log of a follower, which must not change otherwise meanwhile. */
export function setLogAside(partition: Partition, reason: string, done: Finished): void {
  const { log, host, name } = partition;
  const { logEndOffset: endOffset } = log;
  const checkpoint = (next: Finished): void => {
    host.logger.warn(
      { partition: name, reason, endOffset, stray: log.copies.oldCopies.at(-1)!.stray },
      'a replica of a compacted topic is being replicated again; it deletes the stray log once it is in sync',
    );
    partition.logChanged('truncated');
    partition.waiters.notify();
    checkpointEnd(log, host, () => next(null));
  };
  inOrder([(next) => log.copies.setAside(next), checkpoint], done);
}

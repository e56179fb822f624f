/**
 * A replica that cannot agree with its source any more is replicated again. Its records wait in a stray log, the *old
 * copy*, until the new copy is in sync, because the other replicas may be lost meanwhile.
 */
import { inOrder } from '../../log/common/continuation.ts';
import type { Finished } from '../../log/common/log-error.ts';
import type { Partition } from '../partition/partition.ts';
import { checkpointEnd } from '../partition/restart-log.ts';
import { CopyReservation } from './copy-space.ts';

/** The partitions whose old copies are being deleted. */
const releasing = new WeakSet<Partition>();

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
export function trackNewCopy(partition: Partition): void {
  reservationOf(partition).track(() =>
    partition.isOnline && partition.log.copies.oldCopies.length > 0 ? partition.log.sizeBytes : null,
  );
}

/** Empties the log of a follower, which must not change otherwise meanwhile. */
export function setLogAside(partition: Partition, reason: string, done: Finished): void {
  const { log, host, name } = partition;
  const copy = log.copies;
  const { logEndOffset: endOffset } = log;
  const checkpoint = (next: Finished): void => {
    host.logger.warn(
      { partition: name, reason, endOffset, stray: copy.directoryOf(log.copies.oldCopies.at(-1)!) },
      'a replica of a compacted topic is being replicated again; it deletes the stray log once it is in sync',
    );
    partition.logChanged('truncated');
    partition.waiters.notify();
    checkpointEnd(log, host, () => next(null));
  };
  inOrder([(next) => copy.setAside(next), checkpoint], done);
}

/** The replica is in sync. An old copy stays only if an unclean election has since given up some of its records. */
export function releaseOldCopies(partition: Partition): void {
  const { log, host, name } = partition;
  const { oldCopies } = log.copies;
  if (oldCopies.length === 0 || log.copies.isSettingAside || releasing.has(partition)) return;
  releasing.add(partition);
  const copy = log.copies;
  const deleted = oldCopies.filter((old) => copy.supersedes(old));
  const kept = oldCopies.filter((old) => !deleted.includes(old));
  for (const old of kept) {
    host.logger.warn(
      { partition: name, stray: copy.directoryOf(old), endOffset: old.endOffset },
      'the partition has gone on without records of the old copy of this replica; the stray log may be their only copy, so keep it until the owners of the topic have what they need',
    );
  }
  // A power failure must not take the new copy once the old one is gone.
  inOrder([(next) => log.flush(next), (next) => copy.forgetOldCopies(deleted, kept, next)], (error) => {
    releasing.delete(partition);
    if (error !== null) host.logger.warn({ err: error, partition: name }, 'the old copy of a replica was not deleted');
    else if (deleted.length > 0) host.logger.info({ partition: name }, 'the old copy of a replica was deleted');
  });
}

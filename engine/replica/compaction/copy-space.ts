/**
 * A broker that returns may have to copy many logs again. If each fitted by itself and all began at once, they could fill
 * the disk before any old copy is deleted, so they take turns.
 */
import type { Disk } from '../../base/disk.ts';
import { checkSpace } from '../damaged-logs.ts';
import type { Partition } from '../partition.ts';

/** `busy`: it may fit once the running copies have deleted their old ones. */
export type CopySpace = 'reserved' | 'busy' | 'lacking';

/** The partitions of this shard that have an old copy, and those that have reserved these bytes for a new one. */
const copies = new WeakMap<Disk, Map<Partition, number>>();

function copiesOn(disk: Disk): Map<Partition, number> {
  const known = copies.get(disk) ?? new Map<Partition, number>();
  copies.set(disk, known);
  return known;
}

/** Ends a reservation. From now on, the partition's old copy shows what it still needs, also after a restart. */
export function trackCopy(partition: Partition): void {
  if (partition.log.oldCopies.length > 0) copiesOn(partition.disk!).set(partition, 0);
  else copies.get(partition.disk!)?.delete(partition);
}

/** After `reserved`, call `trackCopy` once the log has been set aside, or has not. */
export async function reserveCopy(partition: Partition): Promise<CopySpace> {
  const { host, log } = partition;
  const disk = partition.disk!;
  const running = copiesOn(disk);
  let owedBytes = 0;
  running.delete(partition);
  for (const [other, reservedBytes] of running) {
    const old = other.isOnline ? other.log.oldCopies.at(-1) : undefined;
    if (reservedBytes === 0 && old === undefined) running.delete(other);
    else owedBytes += reservedBytes || Math.max(0, old!.sizeBytes - other.log.sizeBytes);
  }
  const isAlone = running.size === 0;
  // Other shards copy to the same disk, so one with several copies uses only its share.
  const neededBytes = (log.sizeBytes + owedBytes) * (isAlone ? 1 : host.runningShards());
  running.set(partition, Math.max(1, log.sizeBytes));
  if (await new Promise((done) => checkSpace(host, disk, neededBytes, done))) return 'reserved';
  trackCopy(partition);
  return isAlone ? 'lacking' : 'busy';
}

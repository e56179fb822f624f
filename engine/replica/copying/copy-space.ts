/**
 * A broker that returns may have to copy many logs again. If each fitted by itself and all began at once, they could fill
 * the disk before any old copy is deleted, so they take turns, also across shards.
 */
import type { Disk } from '../../base/disk.ts';
import type { ReplicaHost } from '../common/host.ts';
import type { Partition } from '../partition/partition.ts';

/** `busy`: it may fit once the running copies have deleted their old ones. */
export type CopySpace = 'reserved' | 'busy' | 'lacking';

/** How often other shards learn that a copy has advanced or ended. */
const publishIntervalMs = 1000;

/** The new copies of one shard in one log directory. */
class RunningCopies {
  /** The size that each copy will have. One that has begun runs for as long as its log has an old copy. */
  readonly reserved = new Map<Partition, { readonly sizeBytes: number; readonly hasBegun: boolean }>();
  private readonly disk: Disk;
  private readonly host: ReplicaHost;
  private isScheduled = false;

  constructor(disk: Disk, host: ReplicaHost) {
    this.disk = disk;
    this.host = host;
  }

  /** Tells the other shards how much these copies have yet to write, and returns that. */
  publish(): number {
    let owedBytes = 0;
    for (const [partition, { sizeBytes, hasBegun }] of this.reserved) {
      if (hasBegun && !(partition.isOnline && partition.log.copies.oldCopies.length > 0))
        this.reserved.delete(partition);
      // A copy that has outgrown its reservation still counts as running.
      else owedBytes += Math.max(1, sizeBytes - (hasBegun ? partition.log.sizeBytes : 0));
    }
    this.disk.health?.setOwedBytes(this.host.shard, owedBytes);
    if (owedBytes > 0 && !this.isScheduled) {
      this.isScheduled = true;
      this.host.clock.schedule(publishIntervalMs, () => {
        this.isScheduled = false;
        this.publish();
      });
    }
    return owedBytes;
  }
}

const copies = new WeakMap<Disk, WeakMap<ReplicaHost, RunningCopies>>();

function copiesOf({ disk, host }: Partition): RunningCopies {
  const ofDisk = copies.get(disk!) ?? new WeakMap<ReplicaHost, RunningCopies>();
  const running = ofDisk.get(host) ?? new RunningCopies(disk!, host);
  copies.set(disk!, ofDisk.set(host, running));
  return running;
}

/** From now on, what the log has copied counts against its reservation. After a restart, that is its old copy's size. */
export function trackCopy(partition: Partition): void {
  const running = copiesOf(partition);
  const sizeBytes = running.reserved.get(partition)?.sizeBytes ?? partition.log.copies.oldCopies.at(-1)?.sizeBytes ?? 0;
  running.reserved.set(partition, { sizeBytes, hasBegun: true });
  running.publish();
}

/** After `reserved`, call `trackCopy` once the log has been set aside, or has not. */
export async function reserveCopy(partition: Partition, sizeBytes: number): Promise<CopySpace> {
  const { host } = partition;
  const disk = partition.disk!;
  const running = copiesOf(partition);
  const ownBytes = Math.max(1, sizeBytes);
  running.reserved.set(partition, { sizeBytes, hasBegun: false });
  // The reservation is published first, so that of two shards at least one sees the other.
  const neededBytes = running.publish() + (disk.health?.owedBytesExcept(host.shard) ?? 0);
  if (await new Promise((done) => checkSpace(host, disk, neededBytes, done))) return 'reserved';
  // A partition that waits writes nothing. If it counted, two that must start over could wait for each other.
  running.reserved.delete(partition);
  running.publish();
  return neededBytes > ownBytes ? 'busy' : 'lacking';
}

/** Headroom for indexes and newly arriving records, as a fraction of the repair's size. */
const spareShare = 0.1;

/** Whether the disk has room for `bytes` more. Reports false if the free space cannot be measured. */
export function checkSpace(
  { volumeSpace }: ReplicaHost,
  disk: Disk,
  bytes: number,
  done: (fits: boolean) => void,
): void {
  const neededBytes = bytes * (1 + spareShare) + (disk.health?.reserveBytes ?? 0);
  if (volumeSpace === undefined) done(true);
  else volumeSpace(disk.root, (space) => done(space !== undefined && space.usableBytes >= neededBytes));
}

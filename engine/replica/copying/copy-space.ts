/**
 * The one check of free space for everything that writes a second copy of records: a replica that is replicated again,
 * a move between log directories, and a repair. If each fitted by itself and all began at once, they could fill the disk
 * before any of them frees space, so they reserve their size and take turns, also across shards.
 */
import { type Disk, searchFailedMessage } from '../../base/disk.ts';
import type { ReplicaHost } from '../common/host.ts';

/** `busy`: it may fit once the running copies have ended. */
export type SpaceVerdict = 'reserved' | 'busy' | 'lacking';

/** How often other shards learn that a copy has advanced or ended. */
const publishIntervalMs = 1000;
/** Headroom for indexes and newly arriving records, as a fraction of the copies' size. */
const spareShare = 0.1;

/** The copies of one shard in one log directory. */
class RunningCopies {
  readonly reservations = new Set<CopyReservation>();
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
    for (const reservation of this.reservations) {
      const { remainingBytes } = reservation;
      if (remainingBytes === null) this.reservations.delete(reservation);
      else owedBytes += remainingBytes;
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

function copiesOf(host: ReplicaHost, disk: Disk): RunningCopies {
  const ofDisk = copies.get(disk) ?? new WeakMap<ReplicaHost, RunningCopies>();
  const running = ofDisk.get(host) ?? new RunningCopies(disk, host);
  copies.set(disk, ofDisk.set(host, running));
  return running;
}

/** The space of one copy. After `reserved`, it counts in full until `track` or `release` is called. */
export class CopyReservation {
  readonly disk: Disk;
  private readonly host: ReplicaHost;
  private readonly running: RunningCopies;
  private sizeBytes: number;
  private writtenBytes: () => number | null = () => 0;
  private reported: SpaceVerdict = 'reserved';

  /** @param sizeBytes is for a copy that continues after a restart, and so is tracked without a check. */
  constructor(host: ReplicaHost, disk: Disk, sizeBytes = 0) {
    this.host = host;
    this.disk = disk;
    this.running = copiesOf(host, disk);
    this.sizeBytes = sizeBytes;
  }

  /** Null once the copy has ended. One that has outgrown its reservation still counts as running. */
  get remainingBytes(): number | null {
    const writtenBytes = this.writtenBytes();
    return writtenBytes === null ? null : Math.max(1, this.sizeBytes - writtenBytes);
  }

  /** Replaces what was reserved before. Nothing fits while measuring the free space fails. */
  reserve(sizeBytes: number, done: (verdict: SpaceVerdict) => void): void {
    const { host, disk } = this;
    const { volumeSpace } = host;
    this.sizeBytes = sizeBytes;
    if (volumeSpace === undefined) {
      done('reserved');
      return;
    }
    // The reservation is published first, so that of two shards at least one sees the other.
    const owedBytes = this.track(() => 0) + (disk.health?.owedBytesExcept(host.shard) ?? 0);
    const neededBytes = owedBytes * (1 + spareShare) + (disk.health?.reserveBytes ?? 0);
    const decide: Parameters<typeof volumeSpace>[1] = (space) => {
      const err = space?.searchError;
      if (err !== undefined) host.logger.warn({ err, directory: disk.root }, searchFailedMessage);
      // Some FUSE file systems always report a size of 0, so a copy would wait there for ever.
      if (space !== undefined && (space.totalBytes === 0 || space.usableBytes >= neededBytes)) return done('reserved');
      // A copy that waits writes nothing. If it counted, two that must start over could wait for each other.
      this.release();
      return done(owedBytes > Math.max(1, sizeBytes) ? 'busy' : 'lacking');
    };
    volumeSpace(disk.root, decide, neededBytes, true);
  }

  /** Logs why the copy waits, unless the last attempt had the same verdict. `lacking` tells the operator what to do. */
  report(verdict: SpaceVerdict, fields: object, lacking: string): void {
    const { logger } = this.host;
    const isNew = verdict !== this.reported;
    this.reported = verdict;
    const all = { ...fields, directory: this.disk.root, neededBytes: this.sizeBytes };
    if (isNew && verdict === 'lacking') logger.error(all, lacking);
    else if (isNew && verdict === 'busy')
      logger.info(all, 'the copy of a log waits for other copies, because they do not fit on the disk together');
  }

  /**
   * From now on, what the copy has written counts against its reservation. `writtenBytes` returns null once it has
   * ended. Returns what all copies of this shard have yet to write to the disk.
   */
  track(writtenBytes: () => number | null): number {
    this.writtenBytes = writtenBytes;
    this.running.reservations.add(this);
    return this.running.publish();
  }

  release(): void {
    if (this.running.reservations.delete(this)) this.running.publish();
  }
}

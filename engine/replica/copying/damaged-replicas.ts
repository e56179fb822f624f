/**
 * Replicates a damaged replica again.
 *
 *     intact --(records missing)--> offline --(another broker leads, and it has left the ISR)--> marked as stray --> intact
 *
 * An offline replica neither leads nor fetches, and is reported to the controller as lost. Its row keeps the offsets
 * from before the damage, so a restart finds the damage again. No file is deleted: the damaged log is renamed to
 * `-stray`, and the replica is replicated again from its leader.
 */

import { assert } from '../../base/assert.ts';
import { Backoff } from '../../base/backoff.ts';
import type { NodeId } from '../../base/brands.ts';
import { pause } from '../../base/pause.ts';
import { strayDirectoryName } from '../../log/files/file-names.ts';
import { assignedDirectory } from '../../metadata/columns/assigned-directory.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { directoryId } from '../../protocol/uuid.ts';
import type { LogDirectory } from '../common/log-directory.ts';
import type { LogRetirement } from '../common/log-retirement.ts';
import type { PartitionIdentity } from '../common/partition-identity.ts';
import type { Partition, PartitionHost } from '../partition/partition.ts';
import { CopyReservation } from './copy-space.ts';
import { reserveNewCopy } from './new-copy.ts';

export interface DamagedReplicasOptions {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly host: PartitionHost;
  readonly directories: readonly LogDirectory[];
  readonly retirement: LogRetirement;
  /** Whether the partition object still stands for its replica, and the shard is not stopping. */
  isCurrent(partition: Partition): boolean;
  /** The size of a log that was found damaged when it was opened. */
  foundBytes(partition: Partition): number | undefined;
}

const firstRetryMs = 50;
const maxRetryMs = 5000;
const lacking =
  'a damaged replica stays offline until a second copy fits on its disk; free some space, or stop the broker and move the directory to another disk once `millrace scrub` finds the other replicas intact';

export class DamagedReplicas {
  /** The replicas that wait for the space of their new copies. */
  private readonly waiting = new WeakSet<Partition>();
  private readonly options: DamagedReplicasOptions;

  constructor(options: DamagedReplicasOptions) {
    this.options = options;
  }

  /** Whether another broker leads, and the controller can no longer elect this replica. */
  private mayReplicateAgain(partition: Partition): boolean {
    if (!this.options.isCurrent(partition)) return false;
    const { row } = partition.identity;
    const { metadata, nodeId, host } = this.options;
    const { leader, isr, replicas } = metadata.partitions.leaderAndIsrOf(row);
    if (leader < 0 || isr.includes(nodeId) || !replicas.includes(nodeId)) return false;
    const isReported = assignedDirectory(metadata.partitions, row, nodeId) === directoryId.lost;
    return isReported || !host.moves.areDirectoriesAssigned();
  }

  /** Calls `begin` when the damaged replica may be replicated again, and the space for its new copy is reserved. */
  async prepare(partition: Partition, begin: (reservation: CopyReservation) => void): Promise<void> {
    if (this.waiting.has(partition) || !this.mayReplicateAgain(partition)) return;
    this.waiting.add(partition);
    const { host, directories } = this.options;
    const reservation = new CopyReservation(host, directories[partition.logDirectory].disk);
    const backoff = new Backoff(firstRetryMs, maxRetryMs);
    let isReserved = false;
    while (!isReserved && this.mayReplicateAgain(partition)) {
      isReserved = await this.reserve(partition, reservation);
      if (!isReserved) await pause(host.clock, backoff.nextMs());
    }
    this.waiting.delete(partition);
    if (isReserved && this.mayReplicateAgain(partition)) begin(reservation);
    else reservation.release();
  }

  private reserve(partition: Partition, reservation: CopyReservation): Promise<boolean> {
    const { host, metadata, foundBytes } = this.options;
    const { row } = partition.identity;
    const { leader: source, leaderEpoch } = metadata.partitions.leaderAndIsrOf(row);
    const oldBytes = Math.max(metadata.runtime.sizeBytes(row), foundBytes(partition) ?? 0);
    const log = { partition, leaderEpoch, isCurrent: true };
    return reserveNewCopy(reservation, { log, peers: host.uncleanRecovery?.peers, source, oldBytes, lacking });
  }

  /** What the new copy has written, or null once it is in sync, has failed or is no longer wanted. */
  private copiedBytes({ row, topicGeneration }: PartitionIdentity): number | null {
    const { metadata, nodeId } = this.options;
    const { partitions, runtime } = metadata;
    const isWanted =
      partitions.isLive(row) &&
      partitions.topicGeneration(row) === topicGeneration &&
      partitions.hasReplica(row, nodeId);
    return isWanted && !partitions.isInSync(row, nodeId) && !runtime.isUnusable(row) ? runtime.sizeBytes(row) : null;
  }

  /** Renames the closed log of a damaged replica, so that it opens empty. The caller holds the lock of its name. */
  markAsStray(partition: Partition, reservation: CopyReservation, done: () => void): void {
    const { disk } = reservation;
    assert(partition.isDamaged, 'damaged logs: only a damaged log is marked as stray');
    const { metadata, host, retirement } = this.options;
    const { row, topic, partition: index } = partition.identity;
    const stray = strayDirectoryName(topic, index, retirement.randomHex());
    disk.rename(partition.name, stray, (error) => {
      if (error !== null && error.code !== 'ENOENT') {
        reservation.release();
        disk.fail(`the damaged log of ${partition.name} could not be renamed: ${error.reason}`);
        return done();
      }
      disk.health?.strayAdded();
      const fields = { partition: partition.name, directory: disk.root, ...(error === null && { stray }) };
      host.logger.warn(
        fields,
        'a damaged replica is being re-replicated from its leader; keep the stray log until the replica is in sync and no loss is reported',
      );
      if (partition.published.isForgotten) {
        reservation.release();
        return done();
      }
      const empty = { logStartOffset: 0, logEndOffset: 0, highWatermark: 0, recoveryPoint: 0, sizeBytes: 0 };
      metadata.runtime.open(row, { ...empty, logDirectory: partition.logDirectory });
      metadata.runtime.setCleanedOffset(row, 0);
      reservation.track(() => this.copiedBytes(partition.identity));
      // Checkpoint now, or new records below the old recovery point would not be verified after a crash.
      return host.writeCheckpoints('all', done);
    });
  }
}

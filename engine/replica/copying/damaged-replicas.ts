/**
 * Replicates a damaged replica again.
 *
 *     intact --(records missing)--> offline --(another broker leads, and it has left the ISR)--> set aside --> intact
 *
 * An offline replica neither leads nor fetches, and is reported to the controller as lost. Its row keeps the offsets
 * from before the damage, so a restart finds the damage again. No record is deleted: the log is opened again
 * with `setAside`, and the replica is replicated again from its leader.
 */

import { Backoff } from '../../base/backoff.ts';
import type { NodeId } from '../../base/brands.ts';
import { pause } from '../../base/pause.ts';
import { assignedDirectory } from '../../metadata/columns/assigned-directory.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { directoryId } from '../../protocol/uuid.ts';
import type { LogDirectory } from '../common/log-directory.ts';
import type { Partition, PartitionHost } from '../partition/partition.ts';
import { CopyReservation } from './copy-space.ts';
import { reserveNewCopy } from './new-copy.ts';

export interface DamagedReplicasOptions {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly host: PartitionHost;
  readonly directories: readonly LogDirectory[];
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
}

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
import type { NodeId, PartitionRow } from '../../base/brands.ts';
import type { Disk } from '../../base/disk.ts';
import { strayDirectoryName } from '../../log/files/file-names.ts';
import { assignedDirectory } from '../../metadata/columns/assigned-directory.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { directoryId } from '../../protocol/uuid.ts';
import type { ReplicaHost } from '../common/host.ts';
import type { LogRetirement } from '../common/log-retirement.ts';
import type { Partition } from '../partition/partition.ts';
import { checkSpace } from './copy-space.ts';

export interface DamagedReplicasOptions {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly host: ReplicaHost;
  readonly retirement: LogRetirement;
  /** The size of a log that was found damaged when it was opened. */
  foundBytes(partition: Partition): number | undefined;
}

const spaceRetryMs = 5000;

export class DamagedReplicas {
  private readonly space = new WeakMap<Partition, 'measuring' | 'lacking' | 'enough'>();
  private readonly options: DamagedReplicasOptions;

  constructor(options: DamagedReplicasOptions) {
    this.options = options;
  }

  /** Whether another broker leads, and the controller can no longer elect this replica. */
  mayReplicateAgain(row: PartitionRow): boolean {
    const { metadata, nodeId, host } = this.options;
    const { leader, isr, replicas } = metadata.partitions.leaderAndIsrOf(row);
    if (leader < 0 || isr.includes(nodeId) || !replicas.includes(nodeId)) return false;
    const isReported = assignedDirectory(metadata.partitions, row, nodeId) === directoryId.lost;
    return isReported || !host.moves.areDirectoriesAssigned();
  }

  /** Whether a new copy fits beside the damaged one. If not, or if that is not known yet, `retry` is called later. */
  hasSpace(partition: Partition, disk: Disk, retry: () => void): boolean {
    const { host, metadata } = this.options;
    const known = this.space.get(partition);
    if (known === 'enough' || host.volumeSpace === undefined) return true;
    if (known === 'measuring') return false;
    this.space.set(partition, 'measuring');
    const neededBytes = Math.max(
      metadata.runtime.sizeBytes(partition.identity.row),
      this.options.foundBytes(partition) ?? 0,
    );
    checkSpace(host, disk, neededBytes, (fits) => {
      if (!fits && known === undefined) {
        host.logger.error(
          { partition: partition.name, directory: `${disk.root}/${partition.name}`, neededBytes },
          'a damaged replica stays offline until a second copy fits on its disk; free some space, or stop the broker and move the directory to another disk once `millrace scrub` finds the other replicas intact',
        );
      }
      host.clock.schedule(fits ? 0 : spaceRetryMs, () => {
        this.space.set(partition, fits ? 'enough' : 'lacking');
        retry();
      });
    });
    return false;
  }

  /** Renames the closed log of a damaged replica, so that it opens empty. The caller holds the lock of its name. */
  markAsStray(partition: Partition, disk: Disk, done: () => void): void {
    assert(partition.isDamaged, 'damaged logs: only a damaged log is marked as stray');
    const { metadata, host, retirement } = this.options;
    const { row, topic, partition: index } = partition.identity;
    const stray = strayDirectoryName(topic, index, retirement.randomHex());
    disk.rename(partition.name, stray, (error) => {
      if (error !== null && error.code !== 'ENOENT') {
        disk.fail(`the damaged log of ${partition.name} could not be renamed: ${error.reason}`);
        return done();
      }
      const fields = { partition: partition.name, directory: disk.root, ...(error === null && { stray }) };
      host.logger.warn(
        fields,
        'a damaged replica is being re-replicated from its leader; keep the stray log until the replica is in sync and no loss is reported',
      );
      if (partition.published.isForgotten) return done();
      const empty = { logStartOffset: 0, logEndOffset: 0, highWatermark: 0, recoveryPoint: 0, sizeBytes: 0 };
      metadata.runtime.open(row, { ...empty, logDirectory: partition.logDirectory });
      metadata.runtime.setCleanedOffset(row, 0);
      // Checkpoint now, or new records below the old recovery point would not be verified after a crash.
      return host.writeCheckpoints('all', done);
    });
  }
}

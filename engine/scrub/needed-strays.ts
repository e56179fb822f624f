/** Decides whether a replica of this broker still needs a stray log. */

import type { NodeId } from '../base/brands.ts';
import type { Disk } from '../base/disk.ts';
import { parseDirectoryName } from '../log/files/file-names.ts';
import { readPartitionMetadata } from '../log/files/partition-metadata.ts';
import { endDoubt } from '../metadata/columns/partition-runtime.ts';
import type { SharedMetadata } from '../metadata/columns/shared-metadata.ts';
import type { LocalLogs, LogName } from './local-logs.ts';

export interface StrayUsers {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly logs: LocalLogs;
  isUnfenced(broker: NodeId): boolean;
  awaitsRepair(log: LogName): boolean;
}

/** Returns why the stray log must stay, or null. A replica whose state is unknown counts as needing it. */
export async function neededBecause(users: StrayUsers, disk: Disk, name: string): Promise<string | null> {
  const { topics, partitions, runtime } = users.metadata;
  const { topic, partition } = parseDirectoryName(name);
  // The name may be that of an earlier topic, or a shortened one, so it counts only if the ID is unreadable.
  const topicId = (await readPartitionMetadata(disk, name))?.topicId;
  const topicRow = topicId === undefined ? topics.findByNameString(topic) : topics.findByIdUuid(topicId);
  const row = topicRow < 0 ? -1 : topics.partitionRow(topicRow, partition);
  if (row < 0) return null;
  const { leader, isr, replicas } = partitions.leaderAndIsrOf(row);
  // A sole replica stays the leader in the metadata while its broker is down.
  if (!users.isUnfenced(leader) && replicas.length > 0) return 'its partition has no leader';
  if (!replicas.includes(users.nodeId)) return null;
  const log = { topic: topics.nameOf(topicRow), partition };
  if (!isr.includes(users.nodeId) || runtime.endDoubt(row) !== endDoubt.none) return 'its replica is not in sync yet';
  if (users.awaitsRepair(log)) return 'its replica waits for a repair';
  if (!users.logs.has(log)) return null;
  const own = await users.logs.ask(log, (item) => ({ kind: 'listOwnStrays' as const, ...item }));
  if (own === null) return 'its replica is offline';
  return own.some((id) => name.endsWith(`.${id}-stray`)) ? 'its replica will delete it or give it up' : null;
}

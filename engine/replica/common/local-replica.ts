import type { Disk } from '../../base/disk.ts';
import type { LogConfig } from '../../base/log-config.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { ReplicaHost, TopicMirror } from './host.ts';
import type { PartitionIdentity } from './partition-identity.ts';

/**
 * What any part may know about the partition that it belongs to. A part that needs more extends this interface, so that
 * it does not depend on the class that puts the parts together.
 */
export interface LocalReplica {
  readonly identity: PartitionIdentity;
  readonly name: string;
  readonly host: ReplicaHost;
  readonly logConfig: LogConfig;
  readonly mirror: TopicMirror | undefined;
  readonly leaderEpoch: number;
  readonly isOnline: boolean;
  readonly hasLog: boolean;
  /** Throws unless `hasLog`. */
  readonly log: PartitionLog;
  readonly disk: Disk | undefined;
}

/** A replica whose log is read, and which handles the failures of those reads. */
export interface ReadableReplica extends LocalReplica {
  readonly waiters: { notify(): void };
  readError(currentLeaderEpoch: number, onlyOfLeader?: boolean): number;
  readFailed(error: Error, offset?: number): number;
  hasLeft(log: PartitionLog, error: Error): boolean;
}

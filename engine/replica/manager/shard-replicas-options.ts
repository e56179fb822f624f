import type { NodeId, PartitionRow, ThreadIndex } from '../../base/brands.ts';
import type { LogEnvironment } from '../../log/state/log-environment.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import type { ReplicaHost } from '../common/host.ts';
import type { LogDirectory } from '../common/log-directory.ts';
import type { Partition } from '../partition/partition.ts';
import type { SleepOptions } from '../sleeping/sleep-options.ts';

export interface ShardReplicasOptions {
  readonly nodeId: NodeId;
  readonly shard: ThreadIndex;
  /** When this shard replaced one that died, on the clock that all threads share. */
  readonly restartedAtMs?: number | undefined;
  readonly metadata: SharedMetadata;
  readonly host: ReplicaHost;
  readonly environment: LogEnvironment;
  /** The node's log directories, in the order of `log.dirs`. */
  readonly directories: readonly LogDirectory[];
  /** Replicates partitions from the nodes that lead them. */
  readonly followers?: Followers;
  /** Without it, partitions with other replicas are always open. */
  readonly sleep?: SleepOptions;
}

/** Replicates partitions that other nodes lead. */
export interface Followers {
  /** `leader` is -1 if there is none. Called again whenever the leader, its epoch or the ISR changes. */
  follow(partition: Partition, leader: NodeId, isInIsr: boolean): void;
  remove(row: PartitionRow): void;
  /** Whether the replica keeps committed records that its leader lacks. */
  refusesTruncation?(row: PartitionRow): boolean;
}

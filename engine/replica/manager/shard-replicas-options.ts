import type { Followers } from '../following/followers.ts';
import type { PartitionHost } from '../partition/partition.ts';
import type { UncleanRecovery } from '../recovery/unclean-recovery.ts';
import type { SleepOptions } from '../sleeping/sleep-options.ts';
import type { ReplicaTableOptions } from '../storage/replica-table.ts';

export interface ShardReplicasOptions extends ReplicaTableOptions {
  /** When this shard replaced one that died, on the clock that all threads share. */
  readonly restartedAtMs?: number | undefined;
  readonly host: PartitionHost & { readonly uncleanRecovery?: UncleanRecovery | undefined };
  /** Replicates partitions from the nodes that lead them. */
  readonly followers?: Followers;
  /** Without it, partitions with other replicas are always open. */
  readonly sleep?: SleepOptions;
}

import type { NodeId, PartitionRow, ThreadIndex } from '../../base/brands.ts';
import { partitionDirectoryName } from '../../log/files/file-names.ts';
import type { LogEnvironment } from '../../log/state/log-environment.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { summaryFlag } from '../../metadata/columns/summary-table.ts';
import type { LogDirectory } from '../common/log-directory.ts';
import { NameLocks } from '../common/name-locks.ts';
import { identityOf } from '../common/partition-identity.ts';
import type { Partition, PartitionHost } from '../partition/partition.ts';
import { DirectoryChoice } from './directory-choice.ts';
import { ShardSummaries } from './shard-summaries.ts';

export interface ReplicaTableOptions {
  readonly nodeId: NodeId;
  readonly shard: ThreadIndex;
  readonly metadata: SharedMetadata;
  readonly environment: LogEnvironment;
  /** The node's log directories, in the order of `log.dirs`. */
  readonly directories: readonly LogDirectory[];
  readonly host: PartitionHost;
}

/** Which replicas a shard has, and which of them are open. A replica without traffic is only a row of the shared tables. */
export class ReplicaTable {
  readonly metadata: SharedMetadata;
  readonly directories: readonly LogDirectory[];
  /** The monotonic time used to detect idle partitions, updated about once a second. */
  nowMs = 0;
  /** A partition is idle after this time; set with `nowMs`. */
  idleMs = Number.POSITIVE_INFINITY;
  readonly partitions = new Map<PartitionRow, Partition>();
  /** Partitions in unclean directories whose logs this process has closed itself: they open without recovery. */
  readonly closedHere = new Set<PartitionRow>();
  /** Logs that a dead process left open. Their replicas are opened after recovery, or when a request names them. */
  readonly unrecovered = new Set<PartitionRow>();
  readonly names = new NameLocks();
  readonly summaries: ShardSummaries;
  readonly choice: DirectoryChoice;
  isClosing = false;
  /** The logs of rows below this one were found and checked. `ShardReplicas.start` will reach the others. */
  startedRows = 0;
  private readonly options: ReplicaTableOptions;

  constructor(options: ReplicaTableOptions) {
    const { nodeId, metadata, directories, host } = options;
    this.options = options;
    this.metadata = metadata;
    this.directories = directories;
    this.choice = new DirectoryChoice({ nodeId, metadata, directories, isCordoned: (root) => host.isCordoned(root) });
    this.summaries = new ShardSummaries(metadata, directories, host.checksum);
  }

  /** The currently instantiated partitions. */
  live(): MapIterator<Partition> {
    return this.partitions.values();
  }

  get liveCount(): number {
    return this.partitions.size;
  }

  isLive(row: PartitionRow): boolean {
    return this.partitions.has(row);
  }

  peek(row: PartitionRow): Partition | undefined {
    return this.partitions.get(row);
  }

  /** Whether the row's log has been located, so that the partition may be opened without a request. */
  hasStarted(row: PartitionRow): boolean {
    return row < this.startedRows && !this.isClosing;
  }

  /** Whether the row belongs to this shard. */
  owns(row: PartitionRow): boolean {
    const { placement } = this.metadata;
    return placement.isServedBy(placement.slotOfRow(row), this.options.shard);
  }

  /** Whether the row is a replica of this shard, whose log has been located. */
  serves(row: PartitionRow): boolean {
    const { partitions } = this.metadata;
    const isReplica = partitions.isLive(row) && partitions.hasReplica(row, this.options.nodeId);
    return this.hasStarted(row) && isReplica && this.owns(row);
  }

  isBeingClosed(row: PartitionRow): boolean {
    const { topic, partition } = identityOf(this.metadata, row);
    return this.names.isLocked(partitionDirectoryName(topic, partition));
  }

  /** Whether the row's log has to be recovered before it serves. */
  needsRecovery(row: PartitionRow): boolean {
    // Maintenance may have been closing the log when `start` reached it. Only recovery's visit opens the replica then.
    if (this.unrecovered.has(row)) return true;
    if (this.metadata.summaries.has(row, summaryFlag.present)) return false;
    const directory = this.directories[this.metadata.runtime.logDirectory(row)];
    return directory !== undefined && !directory.isClean && !this.closedHere.has(row) && !this.partitions.has(row);
  }
}

import type { DirectoryId, NodeId, TopicRow } from '../base/brands.ts';
import type { Random } from '../base/random.ts';
import { partitionColumn } from '../metadata/columns/layout.ts';
import type { PartitionTable } from '../metadata/columns/partition-table.ts';
import type { ClusterView } from '../metadata/delta.ts';
import { errorCode } from '../protocol/errors.ts';
import { directoryId } from '../protocol/uuid.ts';
import { endpointOf } from './endpoint-of.ts';
import type { BrokerServices } from './services.ts';

/** Any broker that is up and that clients of the listener can reach: each forwards requests to the controller. */
export function anyBroker(reachable: readonly NodeId[], random: Random): NodeId {
  return reachable.length === 0 ? -1 : reachable[random.below(reachable.length)]!;
}

/** Which brokers are up, and which of them a client can reach through the listener that it used. */
export class Reachability {
  readonly alive = new Set<number>();
  readonly reachable = new Set<number>();
  /** The error code for a leader that is up but has no such listener. */
  readonly unreachableCode: number;
  private readonly logDirs = new Map<NodeId, readonly DirectoryId[]>();
  /**
   * Lists of nodes by their refs. A ref identifies the same list throughout a turn, and most partitions share a few
   * lists.
   */
  private readonly lists = new Map<number, readonly NodeId[]>();
  /** Offline replicas, keyed by the refs of a partition's replica and directory lists. */
  private readonly offline = new Map<number, Map<number, readonly NodeId[]>>();

  constructor(cluster: ClusterView, listener: string, unreachableCode: number = errorCode.LISTENER_NOT_FOUND) {
    this.unreachableCode = unreachableCode;
    for (const broker of cluster.brokers) {
      if (broker.fenced) continue;
      this.alive.add(broker.id);
      this.logDirs.set(broker.id, broker.logDirs);
      if (endpointOf(broker, listener) !== undefined) this.reachable.add(broker.id);
    }
  }

  /** A memoized `partitions.listAt`. */
  listAt(ref: number, partitions: PartitionTable): readonly NodeId[] {
    let list = this.lists.get(ref);
    if (list === undefined) {
      list = partitions.listAt(ref);
      this.lists.set(ref, list);
    }
    return list;
  }

  /** The replicas that the client cannot reach, or whose log directory has failed, for the refs of both lists. */
  offlineReplicas(replicas: number, directories: number, partitions: PartitionTable): readonly NodeId[] {
    let known = this.offline.get(replicas);
    if (known === undefined) {
      known = new Map();
      this.offline.set(replicas, known);
    }
    let offline = known.get(directories);
    if (offline === undefined) {
      const assigned = partitions.directoriesAt(directories);
      offline = this.listAt(replicas, partitions).filter((id, index) => !this.isOnline(id, assigned[index]));
      known.set(directories, offline);
    }
    return offline;
  }

  private isOnline(id: NodeId, directory: DirectoryId | undefined): boolean {
    if (!this.reachable.has(id)) return false;
    if (directory === directoryId.lost) return false;
    if (directory === undefined || directory === directoryId.unassigned || directory === directoryId.migrating)
      return true;
    const online = this.logDirs.get(id) ?? [];
    return online.length === 0 || online.includes(directory);
  }
}

/** A partition as Metadata and DescribeTopicPartitions describe it to clients. */
export interface PartitionDescription {
  readonly errorCode: number;
  readonly partitionIndex: number;
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly replicaNodes: readonly number[];
  readonly isrNodes: readonly number[];
  readonly offlineReplicas: readonly number[];
}

/** Describes a partition from a consistent snapshot of its row in the shared table. */
export function describePartition(
  words: Int32Array,
  partitionIndex: number,
  reachability: Reachability,
  partitions: PartitionTable,
): PartitionDescription {
  const { reachable } = reachability;
  const leader = words[partitionColumn.leader]!;
  const replicas = words[partitionColumn.replicas]!;
  return {
    errorCode: leaderError(leader, reachability),
    partitionIndex,
    leaderId: reachable.has(leader) ? leader : -1,
    leaderEpoch: words[partitionColumn.leaderEpoch]!,
    replicaNodes: reachability.listAt(replicas, partitions),
    isrNodes: reachability.listAt(words[partitionColumn.isr]!, partitions),
    offlineReplicas: reachability.offlineReplicas(replicas, words[partitionColumn.directories]!, partitions),
  };
}

/** The partitions of a topic from `first` (inclusive) to `end` (exclusive). */
export function describePartitions(
  topicRow: TopicRow,
  first: number,
  end: number,
  reachability: Reachability,
  services: BrokerServices,
): PartitionDescription[] {
  const { topics, partitions } = services;
  const described: PartitionDescription[] = [];
  for (let partition = first; partition < end; partition++) {
    const row = topics.partitionRow(topicRow, partition);
    if (row >= 0) described.push(describePartition(partitions.wordsOf(row), partition, reachability, partitions));
  }
  return described;
}

function leaderError(leader: number, { alive, reachable, unreachableCode }: Reachability): number {
  if (!alive.has(leader)) return errorCode.LEADER_NOT_AVAILABLE;
  return reachable.has(leader) ? errorCode.NONE : unreachableCode;
}

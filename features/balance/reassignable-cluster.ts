/** The cluster and clock that a run uses, implemented over the Kafka protocol or by a simulation. */
import type { TopicPartition } from '#client/cluster.ts';
import type { OngoingReassignment, RejectedReassignment } from '#client/reassignments.ts';
import type { PlannedReassignment, ReplicaPlacement, WeighedCluster } from './model.ts';

/** A snapshot of a cluster during reassignments. Maps and sets are keyed by `topic-partition`. */
export interface ClusterProgress {
  readonly up: ReadonlySet<number>;
  readonly partitions: ReadonlyMap<string, ReplicaPlacement>;
  readonly moving: ReadonlyMap<string, OngoingReassignment>;
  /** The bytes that the new replicas of the queried moves still have to copy. */
  readonly lackingBytes: ReadonlyMap<string, number>;
  /** The broker that was slowest to answer a trivial request. */
  readonly slowest: { readonly broker: number; readonly ms: number };
}

/** Calls throw KafkaError and NoResponse. */
export interface ReassignableCluster {
  nowMs(): number;
  /** Ends early when the run is interrupted. */
  sleep(ms: number): Promise<void>;
  /** Measures the traffic over that time; 0 leaves the traffic out. */
  weigh(sampleMs: number): Promise<WeighedCluster>;
  readProgress(moves: readonly PlannedReassignment[]): Promise<ClusterProgress>;
  /** Holds the cluster's lease during the work. `reassign` and `throttle` need it, and throw LeaseLost. */
  withLease(work: () => Promise<void>): Promise<void>;
  /** Null cancels a move. */
  reassign(
    partitions: readonly (TopicPartition & { readonly replicas: readonly number[] | null })[],
  ): Promise<RejectedReassignment[]>;
  /** Elects the preferred leaders that are in sync. */
  elect(partitions: readonly TopicPartition[]): Promise<void>;
  /** The partitions throttled by this run or a killed one. */
  throttled(): Promise<ReadonlySet<string>>;
  /** Throttles these moves and no others; without moves it removes the throttle. */
  throttle(moves: readonly PlannedReassignment[], bytesPerSecond: number): Promise<void>;
}

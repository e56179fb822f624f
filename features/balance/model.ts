/** The planner's input and output types. */
import type { TopicPartition } from '#client/cluster.ts';

export interface BalancedBroker {
  readonly id: number;
  /** Brokers without a rack count as one rack. */
  readonly rack: string | null;
  readonly isUp: boolean;
  /** No log directory takes new replicas: each is cordoned or offline. */
  readonly isCordoned: boolean;
  /** The total disk size; null if the broker does not report it. */
  readonly capacityBytes: number | null;
  /** The space available in its uncordoned directories. */
  readonly roomBytes: number;
}

/** A partition's replicas, ISR and leader. */
export interface ReplicaPlacement extends TopicPartition {
  /** The first one is the preferred leader. */
  readonly replicas: readonly number[];
  readonly inSync: readonly number[];
  /** -1: none. */
  readonly leader: number;
}

export interface TrafficRates {
  readonly inBytesPerSecond: number;
  /** The rate of bytes sent to consumers. */
  readonly outBytesPerSecond: number;
}

export interface WeighedPartition extends ReplicaPlacement, TrafficRates {
  readonly sizeBytes: number;
  readonly minInSync: number;
}

export interface WeighedCluster {
  /** Includes brokers that are down or only referenced by partitions. */
  readonly brokers: readonly BalancedBroker[];
  readonly partitions: readonly WeighedPartition[];
}

/** Per-replica measures come first, then leader-only measures. */
export const measures = ['disk', 'bytesIn', 'replicas', 'bytesOut', 'leaders'] as const;
export type LoadMeasure = (typeof measures)[number];

export interface BalanceGoals {
  /** The tolerated deviation from a broker's share, such as 0.1 for 10%. */
  readonly tolerance: number;
  /** The brokers to drain. */
  readonly leaving: readonly number[];
  /** False: only the replicas of the leaving brokers move. */
  readonly evensOut: boolean;
}

/** A broker that is too far from its share. */
export interface Imbalance {
  readonly kind: 'imbalance';
  readonly broker: number;
  readonly measure: LoadMeasure;
  readonly load: number;
  readonly share: number;
  /** Earlier moves of the plan have changed the load. */
  readonly isAfterMoves: boolean;
}

export type ReassignmentCause =
  | Imbalance
  | { readonly kind: 'leaving'; readonly broker: number }
  | { readonly kind: 'rack'; readonly rack: string | null }
  | { readonly kind: 'exchange'; readonly partner: TopicPartition }
  | { readonly kind: 'preferred' | 'unfinished' | 'requested' };

export interface PlannedReassignment {
  /** The partition before the move. */
  readonly of: WeighedPartition;
  readonly to: readonly number[];
  readonly causes: readonly ReassignmentCause[];
}

/** A replica that cannot leave its broker. */
export interface StuckReplica extends TopicPartition {
  readonly broker: number;
  readonly reason: 'offline' | 'brokers' | 'room';
}

export interface BrokerWeights {
  readonly id: number;
  /** False if the broker is down, cordoned or being drained. */
  readonly takesPart: boolean;
  readonly before: Readonly<Record<LoadMeasure, number>>;
  readonly after: Readonly<Record<LoadMeasure, number>>;
}

export interface BalancePlan {
  /** Sorted by the bytes to copy, smallest first. */
  readonly moves: readonly PlannedReassignment[];
  readonly brokers: readonly BrokerWeights[];
  readonly stuck: readonly StuckReplica[];
  /** Imbalances that no reassignment can fix. */
  readonly left: readonly Imbalance[];
  /** Brokers that host replicas and are down. No balancing happens while there are any. */
  readonly down: readonly number[];
  /** Brokers that get no new replicas, except those that are leaving. */
  readonly cordoned: readonly number[];
}

/** The brokers that get a copy of the partition. */
export function addingBrokers({ of, to }: PlannedReassignment): number[] {
  return to.filter((id) => !of.replicas.includes(id));
}

export function copiedBytes(move: PlannedReassignment): number {
  return addingBrokers(move).length * move.of.sizeBytes;
}

export function isSameOrder(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((id, at) => id === b[at]);
}

export function sumOf<Item>(items: Iterable<Item>, value: (item: Item) => number): number {
  let sum = 0;
  for (const item of items) sum += value(item);
  return sum;
}

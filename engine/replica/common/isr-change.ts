/** The messages of AlterPartition (KIP-497), with which a leader changes its ISR. */

import type { NodeId, TopicId } from '../../base/brands.ts';

export interface IsrMember {
  readonly brokerId: NodeId;
  /** -1: not known, and therefore not checked. */
  readonly brokerEpoch: number;
}

export interface ProposedChange {
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly isr: readonly IsrMember[];
}

/** A change of a partition's ISR that its leader asks the controller for (AlterPartition, KIP-497). */
export interface IsrChange extends ProposedChange {
  readonly topicId: TopicId;
  readonly partition: number;
  /** Asks for a leader epoch above this one, instead of another ISR (recovery/epoch-raises.ts). */
  readonly logEpoch?: number;
}

export interface AlterPartitionResult {
  readonly errorCode: number;
  readonly isr: readonly NodeId[];
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
}

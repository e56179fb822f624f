/** The RPCs between the remote thread and the shards about tiered partitions. */
import type { LogConfig } from '../base/log-config.ts';
import type { Backlog, SealedSegment, SegmentBounds } from '../log/retention/sealed-segments.ts';
import type { BrokerConfigs } from '../metadata/delta.ts';
import type { RemoteScrub } from '../protocol/scrub-report.ts';
import type { TierStatus } from '../protocol/tier-report.ts';
import type { Service } from '../threads/link.ts';
import type { Lineage } from './lineage.ts';
import type { TieredPartition } from './segment-metadata.ts';

export interface Survey {
  /** The node's replicas of topics with remote.storage.enable. */
  readonly replicas: readonly TieredPartition[];
  /** Whether the cluster has such a topic at all. */
  readonly hasTieredTopics: boolean;
  /** Registered brokers, fenced ones included. */
  readonly brokerCount: number;
  /** The partitions of `__remote_log_metadata` that this node leads. */
  readonly ledMetadataPartitions: readonly number[];
  readonly dynamicConfigs: BrokerConfigs;
}

export const survey: Service<null, Survey> = { name: 'survey' };

/**
 * A replica in one leader epoch. It provides fencing: requests that name it return null or false when the epoch is
 * over.
 */
export interface PartitionInEpoch extends TieredPartition {
  readonly leaderEpoch: number;
}

export interface LogView extends Lineage {
  readonly term: PartitionInEpoch;
  readonly clusterId: string;
  readonly isLeader: boolean;
  readonly logStartOffset: number;
  readonly localLogStartOffset: number;
  readonly rules: Pick<LogConfig, 'retentionMs' | 'retentionBytes' | 'cleanupDelete' | 'isCopyDisabled'>;
}

/** Null if the node has no such replica now, or its log is offline. */
export const look: Service<TieredPartition, LogView | null> = { name: 'look' };

/** Tells the shard the highest tiered offset and its leader epoch. Local retention may then delete up to there. */
export const reportTiered: Service<
  PartitionInEpoch & { readonly offset: number; readonly epoch: number },
  Backlog | null
> = {
  name: 'reportTiered',
};

export const nextSealed: Service<PartitionInEpoch, SealedSegment | null> = { name: 'nextSealed' };

/** Whether the replica still leads and, if one is named, still has the segment. */
export const confirm: Service<PartitionInEpoch & { readonly segment?: SegmentBounds }, boolean> = { name: 'confirm' };

/** Asks a leader to verify and repair a segment. */
export const suspectSegment: Service<PartitionInEpoch & { readonly baseOffset: number }, boolean> = {
  name: 'suspectSegment',
};

/** Raises a leader's log start to at least `offset`. True when that is durable. */
export const raiseLogStart: Service<PartitionInEpoch & { readonly offset: number }, boolean> = {
  name: 'raiseLogStart',
};

/** Restores the lost epochs before a leader's first epoch. Returns whether the log accepted them. */
export const recoverEpochs: Service<PartitionInEpoch & Pick<Lineage, 'epochs'>, boolean> = { name: 'recoverEpochs' };

/**
 * - deleted: this node has replayed the deletion of the topic.
 * - disabled: this node leads the partition, and its topic is not tiered and has `remote.log.delete.on.disable`.
 * - unconfirmed: the topic is absent or not tiered without such evidence, as after the controllers were restored.
 */
export type TieringStatus = 'deleted' | 'disabled' | 'unconfirmed' | 'kept';

export interface TieringStatuses {
  /** The results are at least as new as this offset of the cluster's metadata. */
  readonly imageOffset: number;
  readonly fates: readonly TieringStatus[];
}

/** Any shard can serve this request for all partitions. */
export const fatesOf: Service<readonly TieredPartition[], TieringStatuses> = { name: 'fatesOf' };

/** From a shard, for `millrace status`. */
export const status: Service<null, TierStatus> = { name: 'status', timeoutMs: 10_000 };

/** From the scrubber: checks the objects of these topics, or of all, in the partitions that the broker leads. */
export const scrub: Service<readonly string[] | null, RemoteScrub> = { name: 'scrub' };

/** From a shard: leaders, topics or settings have changed. */
export const somethingChanged: Service<null, void> = { name: 'somethingChanged' };

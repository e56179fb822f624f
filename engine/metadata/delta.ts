import type { DirectoryId, NodeId, Offset, PartitionRow, TopicId, TopicRow } from '../base/brands.ts';
import type { DelegationTokenRecord } from '../protocol/generated/delegation-token-record.js';
import type { UserScramCredentialRecord } from '../protocol/generated/user-scram-credential-record.js';
import type { AclChange } from './acls.ts';
import type { QuotaChange } from './client-quotas.ts';
import type { SegmentMessage } from './columns/shared-metadata.ts';

/**
 * The update that the coordinator sends a shard when the committed image changes. It is plain data, for msgpackr or
 * structured clone. The rows that it refers to are written before it is sent. After applying it, the shard acknowledges
 * its image offset.
 */
export interface ShardDelta {
  /** Offset of the last record that the image contains. */
  readonly imageOffset: Offset;
  readonly imageEpoch: number;
  /** True for a shard's first delta, which contains the full state. */
  readonly full: boolean;
  /** The shard's partitions for which this node has become the leader or has a new leader epoch. */
  readonly lead: readonly PartitionRow[];
  /** Rows that this node still leads in the same epoch, but with other changes: ISR, replicas, partition epoch. */
  readonly altered: readonly PartitionRow[];
  /** The shard's changed partitions for which this node is a follower. */
  readonly follow: readonly PartitionRow[];
  /**
   * The shard's partitions whose replicas have left this node. They are identified by name, because their rows
   * are already free.
   */
  readonly remove: readonly RemovedPartition[];
  /** Topics whose deletion this node has replayed, including those without partitions on this shard. */
  readonly removedTopics: readonly DeletedTopic[];
  /** Only in a full delta: the latest topics whose deletion this node has replayed before it. */
  readonly earlierDeletedTopicIds?: readonly TopicId[];
  /** Topics were created, on any shard. */
  readonly hasNewTopics: boolean;
  /** Topics whose overrides were changed or removed. The overrides are in the row. */
  readonly topicConfigs: readonly TopicRow[];
  /** Null where unchanged. */
  readonly brokerConfigs: BrokerConfigs | null;
  /** Changed configs of groups and client metrics subscriptions. Deleted values are null. */
  readonly resourceConfigs: readonly ChangedResource[];
  /** SCRAM credentials and delegation tokens that changed. */
  readonly credentials: readonly CredentialChange[];
  /** Null where unchanged. */
  readonly acls: AclChange | null;
  /** Null where unchanged. */
  readonly quotas: QuotaChange | null;
  /** Null where unchanged. */
  readonly cluster: ClusterView | null;
}

export interface CredentialChange {
  /** The key in the image (`retainedKey`). */
  readonly key: string;
  /** Null: it was removed. */
  readonly record: UserScramCredentialRecord | DelegationTokenRecord | null;
}

/** Another topic with that name may already exist. */
export interface DeletedTopic {
  readonly name: string;
  readonly id: TopicId;
}

export interface RemovedPartition {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: number;
  readonly row: PartitionRow;
  /** False: the topic still exists, but this node has no replica of the partition any more. */
  readonly topicDeleted: boolean;
  /**
   * This node has replayed the record that removes the replica, so the log is deleted. A replica that is merely absent
   * from an image may be unknown to restored controllers, so its log becomes a stray log.
   */
  readonly isSeen: boolean;
}

/** Dynamic configs of brokers: [key, value] pairs. */
export interface BrokerConfigs {
  /** The cluster-wide defaults. */
  readonly cluster: readonly ConfigPair[];
  /** Configs of this broker. */
  readonly broker: readonly ConfigPair[];
}

export type ConfigPair = readonly [name: string, value: string];

export interface ChangedResource {
  readonly type: number;
  readonly name: string;
  readonly values: readonly ConfigPair[] | null;
}

/** The cluster as clients see it. It is small, and sent whole when it changes. */
export interface ClusterView {
  readonly clusterId: string;
  /** In KRaft, clients may send admin requests to any live broker. */
  readonly brokers: readonly BrokerView[];
  /** Finalized levels, by name, level 0 left out. */
  readonly features: readonly FeatureView[];
  /** The image offset at which the features were read: ApiVersions' finalized features epoch. */
  readonly featuresEpoch: Offset;
}

export interface BrokerView {
  readonly id: NodeId;
  readonly epoch: Offset;
  /** Never sent to clients: the broker's gateway signs the addresses of its callers with it. */
  readonly incarnationId?: string;
  readonly rack: string | null;
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  /** It has registered with `flushQuorumFeature`. */
  readonly countsFlushes: boolean;
  /** The online directories. Empty if the broker does not report them. */
  readonly logDirs: readonly DirectoryId[];
  readonly endpoints: readonly EndpointView[];
}

export interface EndpointView {
  /** The listener's name: a client gets the endpoints of the listener that it connected to. */
  readonly listener: string;
  readonly host: string;
  readonly port: number;
  /** 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number;
}

export interface FeatureView {
  readonly name: string;
  readonly level: number;
}

/** The messages from the publisher to a shard, which form one ordered stream. */
export type PublisherMessage =
  /** To be added to the shared columns, then acknowledged by number. */
  | { readonly kind: 'segments'; readonly number: number; readonly segments: readonly SegmentMessage[] }
  /** Acknowledged by `delta.imageOffset`. */
  | { readonly kind: 'delta'; readonly delta: ShardDelta };

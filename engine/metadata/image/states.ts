import type { DirectoryId, NodeId, Offset, TopicId, Uuid } from '../../base/brands.ts';
import { mirrorStateTopic } from '../../base/mirror.ts';
import type { CertificateExpiry } from '../../base/tls.ts';
import type { PartitionBlock } from './partition-block.ts';

export interface TopicState {
  readonly id: TopicId;
  readonly name: string;
}

export interface Endpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number;
}

export interface SupportedRange {
  readonly name: string;
  readonly minSupportedVersion: number;
  readonly maxSupportedVersion: number;
}

export interface BrokerState {
  readonly id: NodeId;
  /** The offset of the broker's registration record. */
  readonly epoch: Offset;
  readonly incarnationId: Uuid;
  readonly endpoints: readonly Endpoint[];
  readonly features: readonly SupportedRange[];
  readonly rack: string | null;
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  readonly logDirs: readonly DirectoryId[];
  /** Directories that get no new replicas, or null if the broker has not reported them. */
  readonly cordonedLogDirs: readonly DirectoryId[] | null;
  /** The controller has allowed this process to stop. */
  readonly mayStop?: true;
}

export interface NodeProperty {
  readonly name: string;
  readonly value: string;
}

export interface ControllerState {
  readonly id: NodeId;
  readonly incarnationId: Uuid;
  readonly zkMigrationReady: boolean;
  readonly endpoints: readonly Endpoint[];
  readonly features: readonly SupportedRange[];
  /** Absent unless it is a controller-only node of Millrace that uses TLS. */
  readonly certificates?: readonly CertificateExpiry[];
  /** Absent unless such a node warns about its stores. */
  readonly storeWarnings?: readonly string[];
  /** Those of its properties that `millrace status` checks; absent if it has set none of them. */
  readonly properties?: readonly NodeProperty[];
  /** The controller has allowed this process to stop. */
  readonly mayStop?: true;
}

/** The configs of one resource, as records set them. Never empty. */
export interface ResourceConfigs {
  readonly type: number;
  /** Empty for the default of all brokers. */
  readonly name: string;
  readonly values: ReadonlyMap<string, string>;
}

export interface ProducerIdsState {
  readonly brokerId: NodeId;
  readonly brokerEpoch: bigint;
  readonly nextProducerId: bigint;
}

export function resourceKey(type: number, name: string): string {
  return `${type}:${name}`;
}

export interface RemovedTopic {
  readonly topic: TopicState;
  readonly partitions: PartitionBlock | undefined;
}

/** The changes in one update of the committed image. A topic both created and deleted in it is in neither list. */
export interface ImageChanges {
  /** Offset of the last record that the image contains, -1 for the empty image. */
  readonly imageOffset: Offset;
  readonly imageEpoch: number;
  /**
   * A snapshot has replaced the image. It may come from restored controllers, so whatever it lacks is not known to have
   * been removed.
   */
  readonly isFromSnapshot: boolean;
  readonly createdTopics: ReadonlyMap<TopicId, TopicState>;
  readonly removedTopics: ReadonlyMap<TopicId, RemovedTopic>;
  /** Partitions that were added or changed, in topics that existed before and still exist. */
  readonly changedPartitions: ReadonlyMap<TopicId, ReadonlySet<number>>;
  /** Partitions that got a leader without all committed records. */
  readonly uncleanElections: number;
  /** Keys (`resourceKey`) of resources whose configs changed. */
  readonly changedConfigs: ReadonlyMap<string, { readonly type: number; readonly name: string }>;
  readonly brokersChanged: boolean;
  readonly controllersChanged: boolean;
  readonly featuresChanged: boolean;
  /** Keys (`retainedKey`) of quotas, ACLs, SCRAM credentials and delegation tokens that changed. */
  readonly changedRetained: ReadonlySet<string>;
}

/** The coordinators' topics, which are reported to clients as internal. */
export const internalTopics: ReadonlySet<string> = new Set([
  '__consumer_offsets',
  '__transaction_state',
  '__share_group_state',
]);

/** The topic with remote segment metadata. Brokers access it as clients, so it is not reported as internal. */
export const remoteMetadataTopic = '__remote_log_metadata';

/** The configs without which that topic would lose records. */
export const noRetention: ReadonlyMap<string, string> = new Map([
  ['retention.ms', '-1'],
  ['retention.bytes', '-1'],
]);

/** Whether brokers create the topic and keep their own state in it. */
export function isSystemTopic(name: string): boolean {
  return name === mirrorStateTopic || internalTopics.has(name) || name === remoteMetadataTopic;
}

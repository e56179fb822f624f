import type { NodeId, Offset } from '../base/brands.ts';
import type { Digests } from '../base/digests.ts';
import type { ConfiguredMinIsr } from '../base/min-isr.ts';
import type { Random } from '../base/random.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import type { WrittenView } from '../metadata/image/image-view.ts';
import type { BrokerState, SupportedRange } from '../metadata/image/states.ts';
import type { QuorumProgress } from '../metadata/quorum-members.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import type { Principal } from '../security/principal.ts';
import type { MutationQuota } from './admission.ts';
import type { BrokerContact, SessionView } from './broker-sessions.ts';
import type { BrokerLayers, ConfigRules } from './config-rules.ts';
import type { TokenSettings } from './delegation-tokens.ts';
import type { StopRequest } from './stop-requests.ts';

/** The read-only inputs of a decision, besides the request. */
export interface DecisionContext {
  readonly image: WrittenView;
  readonly configs: ConfigRules;
  readonly settings: ControllerSettings;
  readonly sessions: SessionView;
  readonly random: Random;
  /** Finalized level of kraft.version, which the log keeps; absent if no decision needs it. */
  readonly kraftVersion?: number;
  /** Returns why kraft.version cannot be set to this level, or null if it can be or already is. */
  readonly kraftUpgradeError?: (level: number) => string | null;
  /** The latest voter set, which need not be committed; absent if no decision needs it. */
  readonly voters?: () => readonly NodeId[];
  /** How far each replica of the metadata log has fetched; absent if no decision needs it. */
  readonly quorum?: () => QuorumProgress | null;
  /** Too many records are not committed yet, so no decision can be written. */
  readonly isBacklogged?: boolean;
  /** Counts changed partitions; absent if nothing limits them. */
  readonly mutations?: MutationQuota | undefined;
  /** The offset that the decision's first record will have. */
  readonly nextOffset: Offset;
  /** Monotonic. */
  readonly nowMs: number;
  /** Milliseconds since 1970, for times in records. */
  readonly wallMs: number;
  /** The client that sent the request. */
  readonly requester: Principal;
  readonly digests: Digests;
  /** Absent if the cluster has no delegation tokens. */
  readonly tokens?: TokenSettings | undefined;
  /** The version of the request. */
  readonly version: number;
  /** False: the client asked the controller itself, so no broker has checked the request. */
  readonly isForwarded?: boolean;
}

/** The part of the node's static configuration that the controller's decisions use. */
export interface ControllerSettings {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** controller.quorum.voters */
  readonly configuredVoters: readonly NodeId[];
  readonly defaultPartitions: number;
  /** default.replication.factor, or null if nobody has set it. */
  readonly defaultReplicationFactor: number | null;
  /** Whether this node is a broker too. */
  readonly isBroker?: boolean;
  readonly deleteTopicEnable: boolean;
  /** min.insync.replicas as configured: it becomes the cluster's default when ELR is turned on (KIP-966). */
  readonly minInsyncReplicas: ConfiguredMinIsr;
  /** unclean.leader.election.enable as configured. */
  readonly uncleanLeaderElectionEnable: boolean;
  /** How often leaderships are moved back to preferred replicas (auto.leader.rebalance.enable); Infinity for never. */
  readonly balanceIntervalMs: number;
  /** unclean.leader.election.interval.ms */
  readonly uncleanElectionIntervalMs: number;
  /**
   * The maximum number of partition changes in one part of a decision about a broker. Defaults to `controllerLimits`.
   */
  readonly changesPerPart?: number;
  /** Whether `authorizer.class.name` is set. */
  readonly hasAuthorizer?: boolean;
  /** The levels of metadata.version and of the features that this node supports. */
  readonly supportedFeatures: readonly SupportedRange[];
}

/** The result of a decision. State changes only when the records are replayed. */
export interface Decision<R> {
  /** Appended as one batch if `atomic`, otherwise in batches that are as large as allowed. */
  readonly records: readonly MetadataRecord[];
  readonly atomic: boolean;
  readonly response: R;
  /** The new level of kraft.version, which is set before the records are written. */
  readonly kraftVersion?: number;
  /** The decision reached its size limit before all necessary elections were run. */
  readonly needsElections?: boolean;
  /** The broker's heartbeat, which updates its session when the records are written. */
  readonly contact?: BrokerContact;
  /** A request to stop a node, which is remembered when the records are written. */
  readonly stopRequest?: StopRequest;
  /** The existing registration with a live session that caused a duplicate broker ID to be rejected. */
  readonly duplicateOf?: BrokerState;
}

export function respond<R>(response: R): Decision<R> {
  return { records: [], atomic: true, response };
}

export function decide<R>(records: readonly MetadataRecord[], response: R): Decision<R> {
  return { records, atomic: true, response };
}

/** The dynamic configs for validation: one broker's (by default this node's) and the cluster-wide defaults. */
export function brokerLayers(context: DecisionContext, broker = ''): BrokerLayers {
  const { image, settings } = context;
  return {
    broker: image.configs(configResourceType.broker, broker === '' ? String(settings.nodeId) : broker),
    cluster: image.configs(configResourceType.broker, ''),
  };
}

/**
 * The broker that sent a request, if it is registered with the epoch that the request names; otherwise
 * STALE_BROKER_EPOCH.
 */
export function currentBroker(
  { image }: DecisionContext,
  { brokerId, brokerEpoch }: { readonly brokerId: NodeId; readonly brokerEpoch: bigint },
): BrokerState | undefined {
  const broker = image.broker(brokerId);
  return broker !== undefined && BigInt(broker.epoch) === brokerEpoch ? broker : undefined;
}

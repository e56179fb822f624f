import type { NodeId, TopicId } from '../base/brands.ts';
import { directoryCondition, isUnwritable } from '../base/directory-health.ts';
import { type ConfiguredMinIsr, minIsrOf, type ReplicaSets } from '../base/min-isr.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { brokerMinIsr, defaultMinIsrFeature, minIsrKey } from '../metadata/config/min-insync-replicas.ts';
import type { PartitionState } from '../metadata/image/partition-state.ts';
import { mergePartition } from '../metadata/image/replay.ts';
import {
  hasDirectoryAssignment,
  hasEligibleLeaders,
  partitionRecordVersion,
  shrinkRaisesLeaderEpoch,
} from '../metadata/record-versions.ts';
import { brokerCachingKeyOf, cachingKey } from '../metadata/write-caching.ts';
import { flushQuorumFeature, metadataVersionFeature } from '../protocol/features.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import type { DecisionContext } from './decision.ts';
import { ignoresDelays, topicConfigsOf } from './delayed-topics.ts';
import { elrFeature } from './feature-levels.ts';
import { replicaCondition } from './impaired-replicas.ts';
import { controllerLimits } from './limits.ts';
import {
  type BrokerOverrides,
  changePartition,
  directoryOf,
  type PartitionRules,
  type PartitionTarget,
} from './partition-change.ts';
import { PartitionChangeCache } from './partition-change-cache.ts';
import { assertValidChange } from './partition-invariants.ts';
import { defaultDirectory, hasOnlineDirectory, isActive } from './placement.ts';
import { type PartitionChange, partitionChangeRecord, partitionStateRecord } from './records.ts';

/**
 * Collects the changes of partitions that one decision makes, and its records. Later steps see the earlier changes, so
 * a partition that is changed twice is decided on in its new state.
 */
export class PartitionChanger {
  readonly context: DecisionContext;
  readonly records: MetadataRecord[] = [];
  /** Only a part of a broker's partitions was changed. The rest needs another decision, once this one is committed. */
  isPartial = false;
  /** Whether the cluster tracks eligible leader replicas (KIP-966). */
  readonly hasEligibleLeaders: boolean;
  readonly #metadataVersion: number;
  readonly #changed = new Map<TopicId, (PartitionState | undefined)[]>();
  readonly #cache = new PartitionChangeCache();
  /** min.insync.replicas by topic. */
  readonly #minInsync = new Map<TopicId, ConfiguredMinIsr>();

  constructor(context: DecisionContext) {
    this.context = context;
    this.#metadataVersion = context.image.featureLevel(metadataVersionFeature);
    this.hasEligibleLeaders = context.image.featureLevel(elrFeature) > 0 && hasEligibleLeaders(this.#metadataVersion);
  }

  partition(topicId: TopicId, index: number): PartitionState | undefined {
    return this.#changed.get(topicId)?.[index] ?? this.context.image.partition(topicId, index);
  }

  /** Whether an earlier step of the decision changed the topic. */
  hasChanged(topicId: TopicId): boolean {
    return this.#changed.has(topicId);
  }

  /**
   * Whether the decision may change more partitions. A thread that changes a million at once is unresponsive for
   * seconds. The quorum would then elect another leader, which would have to start again.
   */
  hasRoom(): boolean {
    const { isBacklogged = false, settings } = this.context;
    const max = settings.changesPerPart ?? controllerLimits.changesPerPart;
    this.isPartial ||= isBacklogged || this.records.length >= max;
    return !this.isPartial;
  }

  /** Adds a change record if needed. Returns the partition's new state, or null if it is unchanged. */
  change(
    topicId: TopicId,
    index: number,
    wanted: PartitionTarget,
    exceptions: BrokerOverrides = {},
  ): PartitionState | null {
    const partition = this.partition(topicId, index);
    if (partition === undefined) return null;
    const crashedIsr = this.context.sessions.crashedIsrs.membersOf(topicId, index, partition);
    const target = crashedIsr === undefined ? wanted : { ...wanted, crashedIsr };
    const known = this.#cache.find(topicId, partition, target, exceptions);
    const change = known === undefined ? this.#decide(topicId, partition, target, exceptions) : known;
    if (change === null) return null;
    const record = partitionChangeRecord(topicId, index, change, partitionRecordVersion(this.#metadataVersion));
    this.records.push(record);
    const after = mergePartition(partition, record.message);
    if (known === undefined) assertValidChange(partition, after);
    return this.#remember(topicId, index, after);
  }

  /** Gives the partition's recovered leader a later epoch, and changes nothing else. Returns the new state. */
  raiseLeaderEpoch(topicId: TopicId, index: number, partition: PartitionState, leaderEpoch: number): PartitionState {
    const after = { ...partition, leaderEpoch, leaderRecoveryState: 0, partitionEpoch: partition.partitionEpoch + 1 };
    this.records.push(partitionStateRecord(topicId, index, after, partitionRecordVersion(this.#metadataVersion)));
    return this.#remember(topicId, index, after);
  }

  #remember(topicId: TopicId, index: number, after: PartitionState): PartitionState {
    let changed = this.#changed.get(topicId);
    if (changed === undefined) {
      changed = [];
      this.#changed.set(topicId, changed);
    }
    changed[index] = after;
    return after;
  }

  #decide(
    topicId: TopicId,
    partition: PartitionState,
    target: PartitionTarget,
    exceptions: BrokerOverrides,
  ): PartitionChange | null {
    const change = changePartition(partition, target, this.#rules(topicId, partition, target, exceptions));
    this.#cache.add({ partition, target, exceptions, change });
    return change;
  }

  #rules(
    topicId: TopicId,
    partition: PartitionState,
    { directory }: PartitionTarget,
    { leaving, excluded, returning }: BrokerOverrides,
  ): PartitionRules {
    const { image, sessions } = this.context;
    const mayLead = (id: NodeId) =>
      id !== leaving && excluded?.has(id) !== true && (id === returning || isActive(image.broker(id)));
    return {
      isAcceptableLeader: (id) => {
        const broker = image.broker(id);
        // A replica may lead as soon as its broker reports an online directory for it. That is checked here, because
        // there may be no later election.
        const isBack = directory?.broker === id && hasOnlineDirectory(broker, directory.id);
        return mayLead(id) && (isBack || hasOnlineDirectory(broker, directoryOf(partition, id)));
      },
      hasLostDirectory: (id) => mayLead(id) && !hasOnlineDirectory(image.broker(id), directoryOf(partition, id)),
      isLastResort: (id) =>
        replicaCondition(this.context, topicId, partition, id) >= directoryCondition.slow ||
        (sessions.runsApacheKafka(id) &&
          ignoresDelays(this.context, topicConfigsOf(this.context, image.topicById(topicId)?.name ?? ''), id)),
      isUnwritable: (id) => isUnwritable(replicaCondition(this.context, topicId, partition, id)),
      defaultDirectory: (id) => defaultDirectory(image.broker(id)),
      confirmsRemovals: (replicas) => replicas.every(this.#countsFlushes),
      // With write caching, an explicit min.insync.replicas still requires that many members of the ISR to return.
      electsWithMajority: (replicas) =>
        replicas.every(this.#countsFlushes) &&
        (this.#configuredMinIsr(topicId) === null || !cachesWrites(this.context, topicId)),
      elrEnabled: this.hasEligibleLeaders,
      minIsr: (lists) => this.guaranteedMinIsr(topicId, lists),
      hasDirectories: hasDirectoryAssignment(this.#metadataVersion),
      shrinkRaisesLeaderEpoch: shrinkRaisesLeaderEpoch(this.#metadataVersion),
    };
  }

  /** The minimum ISR size that a leader of the partition may require. */
  minIsr(topicId: TopicId, partition: ReplicaSets): number {
    const configured = this.#configuredMinIsr(topicId);
    return configured ?? (partition.replicas.some(this.#appliesDefaultMinIsr) ? minIsrOf(null, partition) : 1);
  }

  /**
   * The ISR size below which no leader of the partition commits. A broker that does not apply the default minimum commits
   * alone, so a replica that left the ISR must not stay eligible to lead.
   */
  guaranteedMinIsr(topicId: TopicId, partition: ReplicaSets): number {
    const configured = this.#configuredMinIsr(topicId);
    return configured ?? (this.appliesDefaultMinIsr(partition.replicas) ? minIsrOf(null, partition) : 1);
  }

  readonly #appliesDefaultMinIsr = (id: NodeId): boolean => this.#supports(id, defaultMinIsrFeature);

  readonly #countsFlushes = (id: NodeId): boolean => this.#supports(id, flushQuorumFeature);

  /** Whether every one of the brokers lets replicas that are being added count only once they are in sync. */
  appliesDefaultMinIsr(replicas: readonly NodeId[]): boolean {
    return replicas.every(this.#appliesDefaultMinIsr);
  }

  #supports(id: NodeId, feature: { readonly name: string }): boolean {
    return this.context.image.broker(id)?.features.some(({ name }) => name === feature.name) === true;
  }

  /** The topic's min.insync.replicas, capped at the replica count of its first partition. */
  #configuredMinIsr(topicId: TopicId): ConfiguredMinIsr {
    let min = this.#minInsync.get(topicId);
    if (min === undefined) {
      const { image, settings } = this.context;
      const own = topicConfigsOf(this.context, image.topicById(topicId)?.name ?? '').get(minIsrKey);
      const clusterWide = image.configs(configResourceType.broker, '');
      const ofBroker = image.configs(configResourceType.broker, String(settings.nodeId));
      // Brokers do not know this node's file, so it must not decide what a stored value means.
      const inFile = clusterWide.has(minIsrKey) ? null : settings.minInsyncReplicas;
      const wanted = own === undefined ? brokerMinIsr(inFile, { clusterWide, ofBroker }) : Number(own);
      min = wanted === null ? null : Math.min(wanted, image.partition(topicId, 0)?.replicas.length ?? wanted);
      this.#minInsync.set(topicId, min);
    }
    return min;
  }
}

/** unclean.leader.election.enable of a topic. */
export function allowsUncleanElection(context: DecisionContext, topicId: TopicId): boolean {
  const text = effectiveTopicConfig(context, topicId, 'unclean.leader.election.enable');
  return text === undefined ? context.settings.uncleanLeaderElectionEnable : text.toLowerCase() === 'true';
}

/** A controller does not know the brokers' files, so it takes the default for theirs. */
function cachesWrites(context: DecisionContext, topicId: TopicId): boolean {
  const name = context.image.topicById(topicId)?.name ?? '';
  const brokerKey = brokerCachingKeyOf(name, context.image.configs(configResourceType.topic, name));
  return effectiveTopicConfig(context, topicId, cachingKey, brokerKey)?.toLowerCase() === 'true';
}

/** The kind of election for partitions that need a leader: unclean if the topic allows it. */
export function electionOf(context: DecisionContext, topicId: TopicId): 'unclean' | 'online' {
  return allowsUncleanElection(context, topicId) ? 'unclean' : 'online';
}

/** Looks up a dynamic config on the topic, then on this node, then in the cluster-wide defaults. */
function effectiveTopicConfig(
  { image, settings }: DecisionContext,
  topicId: TopicId,
  key: string,
  brokerKey = key,
): string | undefined {
  const name = image.topicById(topicId)?.name ?? '';
  return (
    image.configs(configResourceType.topic, name).get(key) ??
    image.configs(configResourceType.broker, String(settings.nodeId)).get(brokerKey) ??
    image.configs(configResourceType.broker, '').get(brokerKey)
  );
}

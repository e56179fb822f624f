import type { Controller } from '../controller/controller.ts';
import type { TokenSettings } from '../controller/delegation-tokens.ts';
import { digests } from '../io/digests.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { isCordoned } from '../metadata/config/cordoned.ts';
import { growthFeatures } from '../metadata/config/growing-topics.ts';
import type { ConfiguredEndpoint } from '../metadata/config/listeners.ts';
import { minIsrFeatures, staticMinIsr } from '../metadata/config/min-insync-replicas.ts';
import { type DynamicBrokerConfigs, resolveBroker } from '../metadata/config/resolve.ts';
import type { ConfigValues } from '../metadata/config/values.ts';
import type { CommittedView } from '../metadata/image/image-view.ts';
import type { Endpoint, NodeProperty, SupportedRange } from '../metadata/image/states.ts';
import {
  brokerRoleFeature,
  features,
  flushQuorumFeature,
  latestMetadataVersion,
  metadataVersionFeature,
  minMetadataVersion,
} from '../protocol/features.ts';
import { TokenIndex } from '../security/sasl/tokens.ts';

export function controllerSettings(
  config: BrokerConfig,
  clusterId: string,
): ConstructorParameters<typeof Controller>[0]['settings'] {
  return {
    nodeId: config.nodeId,
    clusterId,
    hasAuthorizer: config.values.text('authorizer.class.name') !== '',
    configuredVoters: config.voters.map(({ nodeId }) => nodeId),
    defaultPartitions: config.values.number('num.partitions'),
    defaultReplicationFactor: config.originals.has('default.replication.factor')
      ? config.values.number('default.replication.factor')
      : null,
    isBroker: config.isBroker,
    deleteTopicEnable: config.values.boolean('delete.topic.enable'),
    uncleanLeaderElectionEnable: config.values.boolean('unclean.leader.election.enable'),
    balanceIntervalMs: config.values.boolean('auto.leader.rebalance.enable')
      ? config.values.number('leader.imbalance.check.interval.seconds') * 1000
      : Number.POSITIVE_INFINITY,
    uncleanElectionIntervalMs: config.values.number('unclean.leader.election.interval.ms'),
    minInsyncReplicas: staticMinIsr(config),
    supportedFeatures: supportedFeatures(),
  };
}

/** Undefined if the cluster has no delegation tokens. */
export function tokenSettings(values: ConfigValues): TokenSettings | undefined {
  const secret = values.textOrNull('delegation.token.secret.key');
  if (secret === null) return undefined;
  return {
    index: new TokenIndex(digests, secret),
    maxLifetimeMs: values.number('delegation.token.max.lifetime.ms'),
    expiryMs: values.number('delegation.token.expiry.time.ms'),
    checkIntervalMs: values.number('delegation.token.expiry.check.interval.ms'),
  };
}

/** What a broker registers. */
export function brokerFeatures(config: BrokerConfig): SupportedRange[] {
  return [
    ...supportedFeatures(),
    flushQuorumFeature,
    ...minIsrFeatures(staticMinIsr(config)),
    ...growthFeatures(config),
  ];
}

/** What a controller registers. */
export function controllerFeatures({ isBroker }: BrokerConfig): SupportedRange[] {
  return [...supportedFeatures(), ...(isBroker ? [brokerRoleFeature] : [])];
}

export function supportedFeatures(): SupportedRange[] {
  const ranges = features.map(({ name, minLevel, maxLevel }) => ({
    name,
    minSupportedVersion: minLevel,
    maxSupportedVersion: maxLevel,
  }));
  ranges.push({
    name: metadataVersionFeature,
    minSupportedVersion: minMetadataVersion,
    maxSupportedVersion: latestMetadataVersion,
  });
  return ranges;
}

const securityProtocolIds: Readonly<Record<ConfiguredEndpoint['securityProtocol'], number>> = {
  PLAINTEXT: 0,
  SSL: 1,
  SASL_PLAINTEXT: 2,
  SASL_SSL: 3,
};

/** Returns a function that finds the cordoned directories according to an image's configs. */
export function cordonedDirectories<D extends { readonly path: string }>(
  config: BrokerConfig,
  directories: readonly D[],
): (image: Pick<CommittedView, 'configs'>) => readonly D[] {
  let seen: DynamicBrokerConfigs | null = null;
  let cordoned: readonly D[] = [];
  return (image) => {
    const clusterWide = image.configs(configResourceType.broker, '');
    const ofBroker = image.configs(configResourceType.broker, String(config.nodeId));
    // Values are immutable, and replaced when they change.
    if (clusterWide !== seen?.clusterWide || ofBroker !== seen.ofBroker) {
      seen = { clusterWide, ofBroker };
      const effective = resolveBroker(config, seen);
      cordoned = directories.filter(({ path }) => isCordoned(effective, path));
    }
    return cordoned;
  };
}

/** The properties that `millrace status` needs from a controller. It can ask a broker for those that a broker has. */
export function registeredProperties({ originals, isBroker }: BrokerConfig): NodeProperty[] {
  const overridable = isBroker ? [] : ['min.insync.replicas', 'unclean.leader.election.enable'];
  return ['millrace.machine', ...overridable].flatMap((name) => {
    const value = originals.get(name)?.trim();
    return value ? { name, value } : [];
  });
}

export function registeredEndpoint({ listener, host, port, securityProtocol }: ConfiguredEndpoint): Endpoint {
  return { name: listener, host, port, securityProtocol: securityProtocolIds[securityProtocol] };
}

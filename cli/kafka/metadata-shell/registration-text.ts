/** Formats broker, controller and partition registrations as Apache Kafka's shell does. */
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import type { BrokerState, ControllerState, Endpoint, SupportedRange } from '#engine/metadata/image/states.ts';

const protocols = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'];
const unbounded = 0x7fff;

export function brokerText(broker: BrokerState): string {
  return (
    `BrokerRegistration(id=${broker.id}, epoch=${broker.epoch}, incarnationId=${broker.incarnationId}, ` +
    `${endpointsAndFeaturesText(broker)}, rack=${broker.rack === null ? 'Optional.empty' : `Optional[${broker.rack}]`}, ` +
    `fenced=${broker.fenced}, inControlledShutdown=${broker.inControlledShutdown}, isMigratingZkBroker=false, ` +
    `directories=${list(broker.logDirs)}, ` +
    `cordonedDirectories=${broker.cordonedLogDirs === null ? 'null' : list(broker.cordonedLogDirs)})`
  );
}

export function controllerText(controller: ControllerState): string {
  return (
    `ControllerRegistration(id=${controller.id}, incarnationId=${controller.incarnationId}, ` +
    `zkMigrationReady=${controller.zkMigrationReady}, ${endpointsAndFeaturesText(controller)})`
  );
}

export function partitionText(partition: PartitionState): string {
  const { leaderRecoveryState } = partition;
  return (
    `PartitionRegistration(replicas=${list(partition.replicas)}, directories=${list(partition.directories)}, ` +
    `isr=${list(partition.isr)}, removingReplicas=${list(partition.removingReplicas)}, ` +
    `addingReplicas=${list(partition.addingReplicas)}, elr=${list(partition.elr)}, ` +
    `lastKnownElr=${list(partition.lastKnownElr)}, leader=${partition.leader}, ` +
    `leaderRecoveryState=${leaderRecoveryState === 0 ? 'RECOVERED' : 'RECOVERING'}, ` +
    `leaderEpoch=${partition.leaderEpoch}, partitionEpoch=${partition.partitionEpoch})`
  );
}

function endpointsAndFeaturesText({ endpoints, features }: Pick<BrokerState, 'endpoints' | 'features'>): string {
  return `listeners=${list(byName(endpoints).map(endpointText))}, supportedFeatures={${byName(features).map(rangeText).join(', ')}}`;
}

function endpointText({ name, securityProtocol, host, port }: Endpoint): string {
  return `Endpoint(listenerName='${name}', securityProtocol=${protocols[securityProtocol]}, host='${host}', port=${port})`;
}

function rangeText({ name, minSupportedVersion: min, maxSupportedVersion: max }: SupportedRange): string {
  if (min === max) return `${name}: ${min}`;
  return `${name}: ${max === unbounded ? `${min}+` : `${min}-${max}`}`;
}

function byName<T extends { readonly name: string }>(all: readonly T[]): T[] {
  return [...all].sort((a, b) => (a.name < b.name ? -1 : 1));
}

function list(values: readonly (string | number)[]): string {
  return `[${values.join(', ')}]`;
}

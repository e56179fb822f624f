/** The parsed and validated server.properties, with the same derived values as in Kafka. */
import { normalizeAddress } from '../../base/host-address.ts';
import { didYouMean } from '../../base/similar-word.ts';
import { checkBrokerConfig } from './broker-config-checks.ts';
import { brokerKeys, nodeKeys } from './definitions.ts';
import { hasEffect, unnamedKeys } from './effect.ts';
import {
  type ConfiguredHttpListener,
  hostsAsOpenAsHttp,
  parseGatewayListeners,
  parseMetricsListener,
} from './http-listeners.ts';
import {
  type ConfiguredEndpoint,
  effectiveProtocolMap,
  listenerName,
  type ProtocolMap,
  parseEndpoints,
} from './listeners.ts';
import { splitPairs } from './pairs.ts';
import { rejectVariables } from './providers.ts';
import { sizeWarnings } from './size-warnings.ts';
import { listenerOverride } from './synonyms.ts';
import { ConfigError } from './types.ts';
import { type ConfigValues, parseValues } from './values.ts';
import { type ConfiguredVoter, type HostPort, parseHostPort, parseVoters } from './voters.ts';

export interface BrokerConfig {
  /** The explicitly set properties. `node.id` and `broker.id` are synonyms. */
  readonly originals: ReadonlyMap<string, string>;
  /** The value of every known key, defaults included. */
  readonly values: ConfigValues;
  readonly nodeId: number;
  readonly isBroker: boolean;
  readonly isController: boolean;
  /** All of the node's listeners, including the controller's. */
  readonly listeners: readonly ConfiguredEndpoint[];
  /** Listeners of the broker role, and of the controller role. */
  readonly brokerListeners: readonly ConfiguredEndpoint[];
  readonly controllerListeners: readonly ConfiguredEndpoint[];
  /**
   * The advertised addresses of the broker and the controller. An empty host means this machine's name (see
   * withMachineName).
   */
  readonly advertisedBrokerListeners: readonly ConfiguredEndpoint[];
  readonly advertisedControllerListeners: readonly ConfiguredEndpoint[];
  readonly controllerListenerNames: readonly string[];
  readonly interBrokerListenerName: string;
  readonly protocolMap: ProtocolMap;
  /** Empty if the voters are stored in the metadata log. */
  readonly voters: readonly ConfiguredVoter[];
  readonly bootstrapServers: readonly HostPort[];
  readonly logDirs: readonly string[];
  /** The base of relative paths; null where it is unknown, as in tools. */
  readonly workingDirectory: string | null;
  readonly metadataLogDir: string;
  /** num.io.threads, or null where it is not set. */
  readonly configuredShards: number | null;
  readonly maxConnectionsPerIpOverrides: ReadonlyMap<string, number>;
  /** Null: metrics are not served. */
  readonly metricsListener: ConfiguredHttpListener | null;
  /** Where the schema registry and the REST proxy are served. */
  readonly gatewayListeners: readonly ConfiguredHttpListener[];
  /** Keys that were set and are unknown. */
  readonly unknownKeys: readonly string[];
  /** Keys that were set and have no effect here. */
  readonly inertKeys: readonly string[];
}

/** Parses and validates the properties. Throws ConfigError with a one-sentence message that names the key. */
export function parseBrokerConfig(
  properties: ReadonlyMap<string, string>,
  workingDirectory: string | null = null,
): BrokerConfig {
  rejectVariables(properties);
  refuseZooKeeperMode(properties);
  const originals = withNodeIdSynonym(properties);
  const values = parseValues(nodeKeys, originals);
  const controllerListenerNames = values.list('controller.listener.names').map((name) => name.toUpperCase());
  const isOfController = (endpoint: ConfiguredEndpoint) => controllerListenerNames.includes(endpoint.listener);
  const protocolMap = effectiveProtocolMap(
    values.text('listener.security.protocol.map'),
    !originals.has('listener.security.protocol.map'),
    controllerListenerNames,
    values.list('listeners').map(listenerName),
  );
  const listeners = parseEndpoints(values.list('listeners'), protocolMap, false);
  const isAdvertised = values.get('advertised.listeners') !== null;
  const advertised = isAdvertised ? parseEndpoints(values.list('advertised.listeners'), protocolMap, true) : listeners;
  const controllerListeners = listeners.filter(isOfController);
  const brokerListeners = listeners.filter((endpoint) => !isOfController(endpoint));
  const roles = values.list('process.roles');
  const logDirs = values.get('log.dirs') === null ? values.list('log.dir') : values.list('log.dirs');
  const config: BrokerConfig = {
    originals,
    values,
    nodeId: values.number('node.id'),
    isBroker: roles.includes('broker'),
    isController: roles.includes('controller'),
    listeners,
    brokerListeners,
    controllerListeners,
    advertisedBrokerListeners: advertised.filter((endpoint) => !isOfController(endpoint)),
    advertisedControllerListeners: controllerListenerNames.flatMap((name) =>
      advertisedController(name, isAdvertised ? advertised : [], controllerListeners),
    ),
    controllerListenerNames,
    interBrokerListenerName: interBrokerListenerName(originals, values, protocolMap),
    protocolMap,
    voters: parseVoters(values.list('controller.quorum.voters')),
    bootstrapServers: values
      .list('controller.quorum.bootstrap.servers')
      .map(parseHostPort)
      .filter((address) => address !== null),
    logDirs,
    workingDirectory,
    metadataLogDir: values.textOrNull('metadata.log.dir') ?? logDirs[0],
    configuredShards: originals.has('num.io.threads') ? values.number('num.io.threads') : null,
    maxConnectionsPerIpOverrides: parseConnectionOverrides(values.text('max.connections.per.ip.overrides')),
    metricsListener: parseMetricsListener(values.text('millrace.metrics.listener'), originals),
    gatewayListeners: parseGatewayListeners(
      values.list('millrace.http.listeners'),
      originals,
      values.boolean('millrace.http.allow.anonymous') ? hostsAsOpenAsHttp(brokerListeners, originals) : [],
    ),
    unknownKeys: [...properties.keys()].filter(isUnknown).sort(),
    inertKeys: [...properties.keys()].filter(isInert).sort(),
  };
  checkBrokerConfig(config);
  return config;
}

/** Configuration files from before Kafka 4.0 may set zookeeper.connect instead of process.roles. Throws ConfigError. */
function refuseZooKeeperMode(properties: ReadonlyMap<string, string>): void {
  if (properties.has('process.roles') || !properties.has('zookeeper.connect')) return;
  throw new ConfigError(
    'This file is for a broker in ZooKeeper mode (zookeeper.connect is set, process.roles is not), which Millrace and ' +
      'Apache Kafka 4 do not have. To keep the data, migrate the cluster to KRaft with Apache Kafka 3.9 first: ' +
      'https://kafka.apache.org/39/documentation.html#kraft_zk_migration. For a new node, begin with config/server.properties.',
  );
}

/** Advertised addresses need a host: this machine's name, if the configuration has none. */
export function withMachineName(config: BrokerConfig, machineName: string): BrokerConfig {
  const named = (endpoint: ConfiguredEndpoint): ConfiguredEndpoint =>
    endpoint.host === '' ? { ...endpoint, host: machineName } : endpoint;
  return {
    ...config,
    advertisedBrokerListeners: config.advertisedBrokerListeners.map(named),
    advertisedControllerListeners: config.advertisedControllerListeners.map(named),
  };
}

/** Returns a startup warning for each questionable but non-fatal setting. */
export function brokerConfigWarnings(config: BrokerConfig): string[] {
  const warnings = sizeWarnings(config.originals);
  if (config.unknownKeys.length > 0) {
    const shown = config.unknownKeys.map((key) => key + didYouMean(key, nodeKeys.keys()));
    warnings.push(`These configuration keys are unknown and were ignored: ${shown.join(', ')}`);
  }
  if (config.inertKeys.length > 0) {
    warnings.push(`These configuration keys are accepted and have no effect: ${config.inertKeys.join(', ')}`);
  }
  const heartbeatMs = config.values.number('broker.heartbeat.interval.ms');
  const sessionMs = config.values.number('broker.session.timeout.ms');
  if (heartbeatMs > sessionMs / 2) {
    warnings.push(
      `broker.heartbeat.interval.ms (${heartbeatMs}) is more than half of broker.session.timeout.ms (${sessionMs}): a single late heartbeat fences this broker`,
    );
  }
  const ofControllers = config.values.text('sasl.mechanism.controller.protocol');
  const [controllers = ''] = config.controllerListenerNames;
  if (
    config.isController &&
    config.protocolMap.get(controllers)?.startsWith('SASL') &&
    ofControllers.startsWith('SCRAM')
  ) {
    warnings.push(
      `sasl.mechanism.controller.protocol is ${ofControllers}: when all controllers have stopped, none can authenticate to the others, because its users are in the metadata. Use PLAIN, OAUTHBEARER or certificates`,
    );
  }
  if (config.originals.has('broker.id') && !config.originals.has('node.id')) {
    warnings.push('broker.id is deprecated: use node.id');
  }
  return [...warnings, ...clientAuthWarnings(config)];
}

/** As in Apache Kafka, an unprefixed `ssl.client.auth` does not make the clients of SASL_SSL present certificates. */
function clientAuthWarnings({ values, listeners, originals }: BrokerConfig): string[] {
  if (values.text('ssl.client.auth') === 'none') return [];
  return listeners.flatMap(({ listener, securityProtocol }) => {
    const key = `listener.name.${listener.toLowerCase()}.ssl.client.auth`;
    if (securityProtocol !== 'SASL_SSL' || originals.has(key)) return [];
    return `ssl.client.auth does not apply to the SASL_SSL listener ${listener}, so its clients need no certificate: set ${key}`;
  });
}

/**
 * The memory that the process needs without shards, and that each saturated shard adds, with a margin. More shards
 * than fit would get the node killed at its peak load, which is when the scaler starts them.
 */
const memoryBytesOf = { process: 256 * 1024 * 1024, shard: 192 * 1024 * 1024 };

/** An operator who asks for shards with `millrace.shards.min` accepts less margin, and gets them if each has this much. */
const memoryBytesPerRequiredShard = 128 * 1024 * 1024;

/** How many saturated shards fit into a node's memory. A node always has one. */
export function shardsThatFit(memoryBytes: number): number {
  return Math.max(1, Math.floor((memoryBytes - memoryBytesOf.process) / memoryBytesOf.shard));
}

/**
 * The number of shards. By default, one core is left for kernel networking, the coordinator, background threads and
 * local clients. num.io.threads is honoured up to the number of cores: nearly every server.properties sets it to 8, and
 * shards that share a core stall each other on every cross-shard batch. Low memory reduces the number.
 * `millrace.shards.max` caps it too, and together with num.io.threads it replaces the caps of cores and memory.
 */
export function shardCount(config: BrokerConfig, hostCores: number, memoryBytes = Number.POSITIVE_INFINITY): number {
  const { configuredShards, values } = config;
  const cores = coreCount(config, hostCores);
  const max = values.number('millrace.shards.max');
  if (configuredShards !== null && max > 0) return Math.min(configuredShards, max);
  const wanted = configuredShards === null ? Math.min(cores - 1, max || cores) : Math.min(configuredShards, cores);
  const required = Math.min(
    values.number('millrace.shards.min'),
    Math.floor(memoryBytes / memoryBytesPerRequiredShard),
  );
  return Math.max(1, Math.min(wanted, Math.max(required, shardsThatFit(memoryBytes))));
}

export function coreCount({ values }: BrokerConfig, hostCores: number): number {
  return values.number('millrace.cores') || hostCores;
}

/** The configuration for `npm start` without a file: one combined node that accepts only local connections. */
export function builtInProperties(): Map<string, string> {
  return new Map([
    ['process.roles', 'broker,controller'],
    ['node.id', '1'],
    ['listeners', 'PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093'],
    ['advertised.listeners', 'PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093'],
    ['controller.listener.names', 'CONTROLLER'],
    ['listener.security.protocol.map', 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT'],
    ['controller.quorum.bootstrap.servers', '127.0.0.1:9093'],
    ['log.dirs', './data'],
    ['group.initial.rebalance.delay.ms', '0'],
  ]);
}

/** A controller listener need not be advertised explicitly, but its wildcard address cannot be connected to. */
function advertisedController(
  name: string,
  advertised: readonly ConfiguredEndpoint[],
  listeners: readonly ConfiguredEndpoint[],
): readonly ConfiguredEndpoint[] {
  const found = advertised.filter(({ listener }) => listener === name);
  if (found.length > 0) return found;
  const own = listeners.filter(({ listener }) => listener === name);
  return own.map((one) => (one.host === '0.0.0.0' ? { ...one, host: '' } : one));
}

function withNodeIdSynonym(properties: ReadonlyMap<string, string>): Map<string, string> {
  const originals = new Map(properties);
  const nodeId = originals.get('node.id');
  const brokerId = originals.get('broker.id');
  if (nodeId !== undefined && brokerId === undefined) originals.set('broker.id', nodeId);
  if (brokerId !== undefined && nodeId === undefined) originals.set('node.id', brokerId);
  return originals;
}

function interBrokerListenerName(
  originals: ReadonlyMap<string, string>,
  values: ConfigValues,
  protocolMap: ProtocolMap,
): string {
  const name = values.textOrNull('inter.broker.listener.name');
  if (name === null) return values.text('security.inter.broker.protocol');
  if (originals.has('security.inter.broker.protocol')) {
    throw new ConfigError('Only one of inter.broker.listener.name and security.inter.broker.protocol should be set.');
  }
  const listener = name.toUpperCase();
  if (!protocolMap.has(listener)) {
    throw new ConfigError(
      `Listener with name ${listener} defined in inter.broker.listener.name not found in listener.security.protocol.map.`,
    );
  }
  return listener;
}

/** Reads host:count pairs. Throws ConfigError. */
export function parseConnectionOverrides(text: string): Map<string, number> {
  const overrides = new Map<string, number>();
  for (const pair of splitPairs(text)) {
    const at = pair.lastIndexOf(':');
    const count = pair.slice(at + 1).trim();
    if (at < 0 || !/^[+-]?[0-9]{1,10}$/.test(count)) {
      const why = `${pair} is not a host:count pair`;
      throw new ConfigError(`Error parsing configuration property 'max.connections.per.ip.overrides': ${why}`);
    }
    overrides.set(normalizeAddress(pair.slice(0, at).trim()), Number(count));
  }
  const invalid = [...overrides.keys()].filter((host) => !/^[0-9a-zA-Z\-%._:]*$/.test(host));
  if (invalid.length > 0) {
    throw new ConfigError(`max.connections.per.ip.overrides contains invalid addresses : ${invalid.join(',')}`);
  }
  return overrides;
}

/** Keys with these prefixes are defined by plugins and config providers. */
const foreignPrefixes = ['config.providers.', 'rsm.config.', 'rlmm.config.'];

const isForeign = (name: string) => foreignPrefixes.some((prefix) => name.startsWith(prefix));

function isUnknown(name: string): boolean {
  if (nodeKeys.has(name) || isForeign(name)) return false;
  const override = listenerOverride(name);
  return override === null || !brokerKeys.has(override.key);
}

function isInert(name: string): boolean {
  return (
    !isUnknown(name) && !isForeign(name) && !hasEffect(name) && !unnamedKeys.has(listenerOverride(name)?.key ?? name)
  );
}

/**
 * How a container is configured: the variables of the images apache/kafka, confluentinc/cp-kafka (`KAFKA_*`) and
 * bitnami/kafka (`KAFKA_CFG_*`), and a properties file that the user mounts.
 */
import { parseProperties } from '#engine/metadata/config/properties.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** `KAFKA_*` variables that are not broker configs: JVM and logging options, and variables read elsewhere. */
const noProperties: ReadonlySet<string> = new Set([
  'KAFKA_VERSION',
  'KAFKA_HEAP_OPTS',
  'KAFKA_LOG4J_OPTS',
  'KAFKA_OPTS',
  'KAFKA_JMX_OPTS',
  'KAFKA_JVM_PERFORMANCE_OPTS',
  'KAFKA_GC_LOG_OPTS',
  'KAFKA_LOG4J_ROOT_LOGLEVEL',
  'KAFKA_LOG4J_LOGGERS',
  'KAFKA_TOOLS_LOG4J_LOGLEVEL',
  'KAFKA_JMX_HOSTNAME',
  'KAFKA_KRAFT_CLUSTER_ID',
]);

/** The apache/kafka image's default, so that nodes without the variable form one cluster. */
export const defaultClusterId = '5L6g3nShT-eMCtK--X86sw';

const openGateway = 'millrace.http.allow.anonymous';
const ownController = 'CONTROLLER://127.0.0.1:0';

/** Defaults for a single-node cluster. */
const singleNodeDefaults = {
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'share.coordinator.state.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
  'group.initial.rebalance.delay.ms': '0',
} as const;

/** Undefined if no variable names the cluster. */
export function clusterIdOf(environment: Environment): string | undefined {
  return environment.CLUSTER_ID || environment.KAFKA_KRAFT_CLUSTER_ID || undefined;
}

/**
 * Builds the node's properties file from the mounted file, the environment overrides and defaults for the rest.
 *
 * @param mounted the text of the user's file, or empty if there is none.
 */
export function containerProperties(environment: Environment, mounted: string): string {
  const given = `${mounted}\n${linesOf(environment).join('\n')}\n`;
  const missing = missingProperties(parseProperties(given));
  return given + missing.map(([key, value]) => `${key}=${value}\n`).join('');
}

function linesOf(environment: Environment): string[] {
  const variables = Object.entries(environment).filter(
    ([name, value]) => name.startsWith('KAFKA_') && !noProperties.has(name) && value !== undefined,
  );
  const isAlias = ([name]: readonly [string, ...unknown[]]): boolean => name.startsWith('KAFKA_CFG_');
  // Later lines win, and a variable in its plain form wins over its alias.
  const ordered = [...variables.filter(isAlias), ...variables.filter((each) => !isAlias(each))];
  const properties = new Map(ordered.map(([name, value]) => [keyOf(name), value!]));
  const advertised = entriesOf(properties.get('advertised.listeners'));
  // Testcontainers for .NET leaves a comma at the end.
  if (advertised.length > 0) properties.set('advertised.listeners', advertised.join(','));
  else properties.delete('advertised.listeners');
  const isController = properties.get('process.roles') === 'controller';
  if (advertised.length > 0 && !isController && !properties.get('listeners')) {
    properties.set('listeners', advertised.map(onAllInterfaces).join(','));
  }
  return [...properties].map(([key, value]) => `${key}=${value}`);
}

/** `KAFKA_LOG_DIRS` is log.dirs: one underscore is a dot, two are an underscore, and three a dash. */
function keyOf(variable: string): string {
  const name = variable.replace(/^KAFKA_(CFG_)?/, '').toLowerCase();
  return name.replaceAll('_', '.').replaceAll('...', '-').replaceAll('..', '_');
}

function missingProperties(given: ReadonlyMap<string, string>): [string, string][] {
  const missing: [string, string][] = [];
  if (!given.has('log.dirs') && !given.has('log.dir')) missing.push(['log.dirs', '/var/lib/kafka/data']);
  // Loopback is unreachable from outside the container. The operator controls exposure by publishing ports.
  if (!given.has(openGateway)) missing.push([openGateway, 'true']);
  // Without roles, the variables describe a single node or a ZooKeeper broker, so run a single-node cluster.
  if (given.has('process.roles')) return missing;
  const id = given.get('node.id') ?? given.get('broker.id') ?? '1';
  const listeners = given.get('listeners');
  const protocols = given.get('listener.security.protocol.map');
  missing.push(
    ['process.roles', 'broker,controller'],
    ['node.id', id],
    ['controller.listener.names', 'CONTROLLER'],
    ['controller.quorum.voters', `${id}@127.0.0.1:0`],
    ['listeners', `${listeners ?? 'PLAINTEXT://:9092'},${ownController}`],
  );
  if (listeners === undefined) missing.push(['advertised.listeners', 'PLAINTEXT://localhost:9092']);
  if (protocols !== undefined) missing.push(['listener.security.protocol.map', `${protocols},CONTROLLER:PLAINTEXT`]);
  missing.push(...Object.entries(singleNodeDefaults).filter(([key]) => !given.has(key)));
  return missing;
}

function entriesOf(list = ''): string[] {
  return list
    .split(',')
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '');
}

function onAllInterfaces(endpoint: string): string {
  return endpoint.replace(/:\/\/(\[[^\]]*\]|[^:]*):/, '://0.0.0.0:');
}

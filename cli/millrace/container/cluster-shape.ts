/** The roles and the quorum, where the variables leave them open. */
import { CommandError } from '#features/common/command-error.ts';
import {
  type ConfigureStep,
  type Container,
  controllersOf,
  type Entries,
  entriesOf,
  type GivenProperties,
  isForBitnami,
  listenerProtocols,
  unlessGiven,
} from './container.ts';
import { topicsOfVariables } from './topic-list.ts';

const replicaKeys = [
  'default.replication.factor',
  'offsets.topic.replication.factor',
  'transaction.state.log.replication.factor',
  'min.insync.replicas',
];

const singleNodeDefaults: Entries = [['group.initial.rebalance.delay.ms', '0']];

/** Static voters decide the kind of quorum, whatever the variables for the other kind say. */
function checkQuorumKind(given: GivenProperties, { environment, warn }: Container): void {
  const { KAFKA_INITIAL_CONTROLLERS: initial, KAFKA_KRAFT_VERSION: version } = environment;
  const isStatic = entriesOf(given.get('controller.quorum.voters')).length > 0;
  if (isStatic && initial) warn('KAFKA_INITIAL_CONTROLLERS is ignored: remove controller.quorum.voters to use it');
  if (version && version !== (isStatic ? '0' : '1'))
    warn('KAFKA_KRAFT_VERSION is ignored: it is 0 with controller.quorum.voters, and 1 without');
}

export const quorumDefaults: ConfigureStep = (given, container) => {
  checkQuorumKind(given, container);
  if (given.has('process.roles')) {
    const isOpen = controllersOf(given).length === 0 && isForBitnami(container.environment);
    return isOpen ? [['controller.quorum.bootstrap.servers', 'localhost:9093']] : [];
  }
  // ZooKeeper generated an ID in the place of -1.
  const id = (given.get('node.id') ?? given.get('broker.id') ?? '1').trim().replace(/^-1$/, '1');
  const identity: Entries = [
    ['process.roles', 'broker,controller'],
    ['node.id', id],
    ...(given.has('broker.id') ? [['broker.id', id] as const] : []),
  ];
  const name = entriesOf(given.get('controller.listener.names'))[0] ?? 'CONTROLLER';
  const controller = entriesOf(given.get('listeners')).find((listener) => listener.startsWith(`${name}:`));
  if (controller === undefined) return [...identity, ...singleNode(id, given, container)];
  if (given.has('zookeeper.connect') && controllersOf(given).length === 0) checkZooKeeperBroker(given, container);
  // Some releases of bitnami/kafka had both roles by default.
  const voters: Entries = [['controller.quorum.voters', `${id}@localhost:${controller.split(':').at(-1)}`]];
  return [...identity, ['controller.listener.names', name], ...(controllersOf(given).length === 0 ? voters : [])];
};

/** Without roles and a controller listener, the variables describe a single node or a broker for ZooKeeper. */
function singleNode(id: string, given: GivenProperties, container: Container): Entries {
  if (given.has('zookeeper.connect')) checkZooKeeperBroker(given, container);
  if (controllersOf(given).length > 0) {
    container.warn(
      'the configured controllers are ignored, and this node is alone: set KAFKA_PROCESS_ROLES to join them',
    );
  }
  // Kubernetes sets KAFKA_PORT to a URL if there is a service called kafka.
  const port = /^\d+$/.exec(given.get('port') ?? '')?.[0] ?? '9092';
  const listeners = given.get('listeners') ?? `PLAINTEXT://:${port}`;
  const ofNames = [...listenerProtocols(new Map([['listeners', listeners]]))].map((pair) => pair.join(':'));
  const protocols = given.get('listener.security.protocol.map');
  const isMapped = protocols !== undefined || ofNames.some((pair) => /^(SSL|SASL_)/.test(pair));
  const advertised = `${given.get('advertised.host.name') || 'localhost'}:${given.get('advertised.port') || port}`;
  const ofFile = entriesOf(given.get('advertised.listeners')).find((listener) => listener.startsWith('PLAINTEXT://'));
  return [
    ['controller.listener.names', 'CONTROLLER'],
    ['controller.quorum.voters', `${id}@127.0.0.1:0`],
    ['listeners', `${listeners},CONTROLLER://127.0.0.1:0`],
    ...(given.has('listeners') ? [] : [['advertised.listeners', ofFile ?? `PLAINTEXT://${advertised}`] as const]),
    ...(isMapped ? [['listener.security.protocol.map', `${protocols ?? ofNames},CONTROLLER:PLAINTEXT`] as const] : []),
    ...unlessGiven(given, singleNodeDefaults),
  ];
}

function checkZooKeeperBroker(given: GivenProperties, { environment, warn }: Container): void {
  const inKraft =
    'set KAFKA_PROCESS_ROLES=broker,controller, KAFKA_NODE_ID, KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER and ' +
    'KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafka1:9093,2@kafka2:9093,3@kafka3:9093 on each broker, and add ' +
    'CONTROLLER://:9093 to KAFKA_LISTENERS and CONTROLLER:PLAINTEXT to KAFKA_LISTENER_SECURITY_PROTOCOL_MAP';
  const isReplicated = topicsOfVariables(environment).topics.some(({ replicationFactor = 1 }) => replicationFactor > 1);
  const wishes = [
    ...replicaKeys.filter((key) => Number(given.get(key)) > 1),
    ...(isReplicated ? ['KAFKA_CREATE_TOPICS'] : []),
  ];
  if (wishes.length > 0) {
    throw new CommandError(
      `Millrace does not use ZooKeeper, so this broker would be alone, but there are several replicas in ${wishes.join(' and ')}. For a single node, use one replica. For a cluster, remove ZooKeeper, ${inKraft}.`,
    );
  }
  warn(`Millrace does not use ZooKeeper, so this node forms a cluster of its own. To join several brokers, ${inKraft}`);
}

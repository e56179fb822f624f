/**
 * Runs Apache Kafka in ZooKeeper mode for the duration of a test, with one ZooKeeper server and one or more brokers.
 */
import { readdirSync } from 'node:fs';
import { connect as connectSocket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { freePort, freePorts } from '../nodes/free-port.ts';
import type { Skippable } from '../nodes/skip.ts';
import { makeTempDir, removeTempDir } from '../nodes/temp-dir.ts';
import { eventually } from '../nodes/until.ts';
import type { ApacheKafka } from './apache-broker.ts';
import { type JavaServer, startJavaServer, writeProperties } from './java-server.ts';
import { requireJars } from './maven-jars.ts';
import { smallGroups } from './plain-node.ts';

/** The last release line with ZooKeeper, and the oldest one that our client supports. */
const releases = {
  '3.9': {
    artifacts: ['org.apache.kafka:kafka_2.13:3.9.2'],
    authorizer: 'kafka.security.authorizer.AclAuthorizer',
  },
  '2.1': {
    // Kafka 2.1 shipped with ZooKeeper 3.4, whose client cannot resolve addresses on Java 14 and later.
    artifacts: ['org.apache.kafka:kafka_2.12:2.1.1', 'org.apache.zookeeper:zookeeper:3.5.10'],
    authorizer: 'kafka.security.auth.SimpleAclAuthorizer',
  },
} as const;
export type ZooKeeperRelease = keyof typeof releases;

type Properties = Readonly<Record<string, string>>;

interface BrokerPorts {
  /** IDs start at 1. */
  readonly id: number;
  /** The port of the PLAINTEXT listener, for clients. */
  readonly port: number;
  /** The port of the INTERNAL listener, for the controller and other brokers. It must stay unauthenticated. */
  readonly controllerPort: number;
}

export interface ZooKeeperKafkaOptions {
  /** Defaults to 3.9. */
  readonly release?: ZooKeeperRelease;
  /** Defaults to 1. */
  readonly brokers?: number;
  /** Extends and overrides each broker's properties. */
  readonly properties?: Properties | ((broker: BrokerPorts) => Properties);
  /** Enables the release's authorizer, with `User:ANONYMOUS` as a super user. */
  readonly hasAuthorizer?: boolean;
  readonly heapMb?: number;
}

export interface ZooKeeperBroker extends ApacheKafka, BrokerPorts {
  /** Sends SIGTERM and waits for the process to exit. The log directory is kept. */
  stop(): Promise<void>;
  /** Kills the broker if needed, and restarts it with the same ports and data once its ZooKeeper session expires. */
  restart(): Promise<void>;
}

/** The ports, directory and pid are those of the first broker. `kill` and `restart` apply to all, but not to ZooKeeper. */
export interface ZooKeeperKafka extends ApacheKafka, AsyncDisposable {
  readonly brokers: readonly ZooKeeperBroker[];
  /** The value of `zookeeper.connect`. */
  readonly zooKeeper: string;
  /** Kills the brokers and ZooKeeper, and removes their directories. */
  stop(): Promise<void>;
  restart(): Promise<void>;
}

const quietLog = {
  'log4j.rootLogger': 'WARN, out',
  'log4j.appender.out': 'org.apache.log4j.ConsoleAppender',
  'log4j.appender.out.layout': 'org.apache.log4j.PatternLayout',
  'log4j.appender.out.layout.ConversionPattern': '[%d] %p %m (%c)%n',
};

const dumpTimeoutMs = 5000;

const classpaths = new Map<ZooKeeperRelease, string>();

/** Installs the jars if needed, or skips the test. Returns whether the test can continue. */
export function requireZooKeeperKafka(t: Skippable, release: ZooKeeperRelease = '3.9'): boolean {
  const artifacts = [...releases[release].artifacts, 'org.slf4j:slf4j-reload4j:1.7.36'];
  const classpath = requireJars(t, `zookeeper-kafka-${release}`, artifacts);
  if (classpath !== null) classpaths.set(release, classpath);
  return classpath !== null;
}

/** Resolves when every broker knows all the others. Call it only after `requireZooKeeperKafka`. */
export async function startZooKeeperKafka(options: ZooKeeperKafkaOptions = {}): Promise<ZooKeeperKafka> {
  const home = makeTempDir('millrace-zookeeper-');
  writeProperties(join(home, 'log4j.properties'), quietLog);
  const zooKeeperPort = await freePort();
  const zooKeeper = await startZooKeeper(options, home, zooKeeperPort);
  const brokers: Broker[] = [];
  const onAll = async (run: (broker: Broker) => Promise<void>): Promise<void> => {
    await Promise.all(brokers.map(run));
  };
  const kill = () => onAll((broker) => broker.kill());
  const stop = async (): Promise<void> => {
    await kill();
    await zooKeeper.end('SIGKILL');
    removeTempDir(home);
  };
  const restart = async (): Promise<void> => {
    // Wait for all brokers even if one fails, because a broker that is still starting cannot be killed.
    const results = await Promise.allSettled(brokers.map((broker) => broker.restart()));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    await onAll((broker) => broker.untilBrokersKnown(brokers));
  };
  for (let id = 1; id <= (options.brokers ?? 1); id++) {
    const [port, controllerPort] = await freePorts(2);
    brokers.push(new Broker({ id, port: port!, controllerPort: controllerPort! }, options, home, zooKeeperPort));
  }
  try {
    await restart();
  } catch (error) {
    await stop();
    throw error;
  }
  const first = brokers[0]!;
  return {
    brokers,
    zooKeeper: `127.0.0.1:${zooKeeperPort}`,
    bootstrap: brokers.map(({ bootstrap }) => bootstrap).join(','),
    port: first.port,
    controllerPort: first.controllerPort,
    logDirectory: first.logDirectory,
    get pid() {
      return first.pid;
    },
    output: () => [zooKeeper, ...brokers].map((server) => server.output()).join(''),
    kill,
    restart,
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

function javaArguments(home: string, release: ZooKeeperRelease = '3.9', heapMb = 320): string[] {
  const classpath = classpaths.get(release);
  if (classpath === undefined) throw new Error(`Apache Kafka ${release} is not at hand: call requireZooKeeperKafka`);
  return [
    `-Xmx${heapMb}m`,
    '-XX:+UseSerialGC',
    '-XX:TieredStopAtLevel=1',
    `-Dlog4j.configuration=${pathToFileURL(join(home, 'log4j.properties'))}`,
    '-cp',
    classpath,
  ];
}

function startZooKeeper({ release }: ZooKeeperKafkaOptions, home: string, port: number): Promise<JavaServer> {
  const file = join(home, 'zookeeper.properties');
  writeProperties(file, {
    dataDir: join(home, 'zookeeper'),
    clientPortAddress: '127.0.0.1',
    clientPort: String(port),
    // Sessions only expire on a tick.
    tickTime: '200',
    maxSessionTimeout: '600000',
    forceSync: 'no',
    preAllocSize: '1024',
    'admin.enableServer': 'false',
    '4lw.commands.whitelist': 'dump',
  });
  const main = 'org.apache.zookeeper.server.ZooKeeperServerMain';
  return startJavaServer('ZooKeeper', [...javaArguments(home, release, 96), main, file], port);
}

class Broker implements ZooKeeperBroker {
  readonly id: number;
  readonly port: number;
  readonly controllerPort: number;
  readonly bootstrap: string;
  readonly logDirectory: string;
  private readonly zooKeeperPort: number;
  private readonly args: readonly string[];
  private server: JavaServer | undefined;

  constructor(ports: BrokerPorts, options: ZooKeeperKafkaOptions, home: string, zooKeeperPort: number) {
    const { release = '3.9', properties } = options;
    this.id = ports.id;
    this.port = ports.port;
    this.controllerPort = ports.controllerPort;
    this.bootstrap = `127.0.0.1:${this.port}`;
    this.logDirectory = join(home, `data-${this.id}`);
    this.zooKeeperPort = zooKeeperPort;
    const file = join(home, `server-${this.id}.properties`);
    const authorizer = { 'authorizer.class.name': releases[release].authorizer, 'super.users': 'User:ANONYMOUS' };
    const replicas = String(Math.min(3, options.brokers ?? 1));
    writeProperties(file, {
      'broker.id': String(this.id),
      'zookeeper.connect': `127.0.0.1:${zooKeeperPort}`,
      // A killed broker keeps its partitions and its id for this long.
      'zookeeper.session.timeout.ms': '6000',
      'zookeeper.connection.timeout.ms': '120000',
      listeners: `PLAINTEXT://${this.bootstrap},INTERNAL://127.0.0.1:${this.controllerPort}`,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT',
      'inter.broker.listener.name': 'INTERNAL',
      'log.dirs': this.logDirectory,
      'num.network.threads': '1',
      'num.io.threads': '2',
      'log.cleaner.dedupe.buffer.size': '2097152',
      ...smallGroups,
      'offsets.topic.replication.factor': replicas,
      'transaction.state.log.replication.factor': replicas,
      ...(options.hasAuthorizer === true && authorizer),
      ...(typeof properties === 'function' ? properties(ports) : properties),
    });
    this.args = [...javaArguments(home, release, options.heapMb), 'kafka.Kafka', file];
  }

  get pid(): number {
    return this.server?.pid ?? -1;
  }

  output(): string {
    return this.server?.output() ?? '';
  }

  async stop(): Promise<void> {
    await this.server?.end('SIGTERM');
  }

  async kill(): Promise<void> {
    await this.server?.end('SIGKILL');
  }

  async restart(): Promise<void> {
    await this.kill();
    // A broker exits if its id is still registered.
    await eventually(() => this.isUnregistered(), `the session of broker ${this.id} expires`);
    this.server = await startJavaServer('Apache Kafka', this.args, this.port);
    await this.untilBrokersKnown([this]);
  }

  /** A broker starts listening before it has received the other brokers and its topics from the controller. */
  async untilBrokersKnown(brokers: readonly BrokerPorts[]): Promise<void> {
    const knowsAll = async (): Promise<boolean> => {
      await using client = await connect({ bootstrap: `127.0.0.1:${this.controllerPort}` });
      if (!(await client.admin.nodes()).includes(this.id)) return false;
      const known = await client.call(apiKey.Metadata, { topics: null }, { node: this.id });
      const stored = readdirSync(this.logDirectory).flatMap((name) => /^(.+)-\d+$/.exec(name)?.[1] ?? []);
      const topics = new Set(known.topics.map(({ name }) => name));
      const knowsBrokers = brokers.every(({ id }) => known.brokers.some(({ nodeId }) => nodeId === id));
      return known.controllerId >= 0 && knowsBrokers && stored.every((name) => topics.has(name));
    };
    await eventually(knowsAll, `broker ${this.id} gets its metadata`).catch((cause: Error) => {
      throw new Error(`${cause.message}\n${this.output()}`, { cause });
    });
  }

  /** ZooKeeper listens before it serves, and may never respond to an early connection. That counts as not yet. */
  private async isUnregistered(): Promise<boolean> {
    const socket = connectSocket(this.zooKeeperPort, '127.0.0.1');
    socket.write('dump');
    const silence = new Promise<null>((resolve) => socket.setTimeout(dumpTimeoutMs, () => resolve(null)));
    const dump = await Promise.race([text(socket), silence]).finally(() => socket.destroy());
    return dump !== null && !dump.includes(`/brokers/ids/${this.id}\n`);
  }
}

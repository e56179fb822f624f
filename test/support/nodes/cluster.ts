/** A test cluster with one process per node. It can run Millrace, Apache Kafka, or a mix of both. */

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseStorageArguments } from '#cli/kit/storage-arguments.ts';
import { formatNode } from '#features/common/storage/format-node.ts';
import { type ApacheKafka, startApacheKafka } from '../apache/apache-broker.ts';
import type { KafkaRelease } from '../apache/apache-kafka.ts';
import { informed } from '../clients/quorum-calls.ts';
import { freePorts } from './free-port.ts';
import { Millrace, propertiesText, plainProperties as singleNodeProperties } from './millrace.ts';
import { makeTempDir, removeTempDir } from './temp-dir.ts';
import { eventually } from './until.ts';

export const clusterId = 'bWlsbHJhY2UtcXVvcnVtMQ';

type Properties = Readonly<Record<string, string>>;

interface CleanupScope {
  after(run: () => Promise<void>): void;
}

/** A node's ID and ports. */
export interface Place {
  readonly id: number;
  readonly port: number;
  readonly controllerPort: number;
}

export interface NodeOptions {
  /** The implementation to run. Defaults to Millrace. */
  readonly of?: 'millrace' | 'apache' | undefined;
  /** Defaults to both roles. */
  readonly roles?: 'broker' | 'controller' | 'broker,controller';
  /** Whether the voter set is stored in the log rather than configured. */
  readonly hasVotersInLog?: boolean;
  readonly properties?: Properties;
  /** Millrace only: the node's properties apart from `log.dirs`, in place of the usual ones for tests. */
  readonly wholeFile?: Properties;
  /** The Apache Kafka release. Defaults to the newest. */
  readonly release?: KafkaRelease;
  /** Millrace only: a program to run instead of `bin/millrace.js`. */
  readonly program?: string;
  /** Millrace only: a wrapper command that execs the node. */
  readonly behind?: readonly string[];
}

/** @param firstId the first of the consecutive node IDs. */
export async function freeNodePorts(count: number, firstId = 1): Promise<Place[]> {
  const ports = await freePorts(2 * count);
  return Array.from({ length: count }, (_, at) => ({
    id: firstId + at,
    port: ports[2 * at],
    controllerPort: ports[2 * at + 1],
  }));
}

function plainProperties(
  { id, port, controllerPort }: Place,
  voters: readonly Place[],
  directory: string,
  { of, roles = 'broker,controller', hasVotersInLog = false }: NodeOptions,
): Record<string, string> {
  const broker = `PLAINTEXT://127.0.0.1:${port}`;
  const controller = `CONTROLLER://127.0.0.1:${controllerPort}`;
  const listeners = { broker, controller, 'broker,controller': `${broker},${controller}` }[roles];
  const addresses = voters.map((voter) => `127.0.0.1:${voter.controllerPort}`);
  return {
    'process.roles': roles,
    'node.id': String(id),
    ...(hasVotersInLog
      ? { 'controller.quorum.bootstrap.servers': addresses.join(',') }
      : { 'controller.quorum.voters': addresses.map((address, at) => `${voters[at].id}@${address}`).join(',') }),
    listeners,
    'advertised.listeners': listeners,
    'controller.listener.names': 'CONTROLLER',
    'log.dirs': directory,
    // Every cluster has nodes with one shard and with two.
    'num.io.threads': id % 2 === 0 ? '2' : '1',
    // Other nodes can be slow to start when they all start at once.
    'initial.broker.registration.timeout.ms': '600000',
    // With these, both implementations place topics alike, and no topic grows by itself.
    'default.replication.factor': '1',
    'offsets.topic.replication.factor': '1',
    ...(of === 'apache'
      ? {}
      : {
          'millrace.http.listeners': '',
          'millrace.metrics.listener': '',
          'millrace.shards.max': '8',
          'millrace.shards.min': '8',
        }),
  };
}

/** One node, which can be started, killed and restarted. */
export class ClusterNode {
  readonly place: Place;
  readonly home = makeTempDir('millrace-member-');
  readonly properties: Properties;
  /** The properties file, for commands that operate on the node. */
  readonly file = join(this.home, 'node.properties');
  private readonly options: NodeOptions;
  private ours: Millrace | undefined;
  private theirs: ApacheKafka | undefined;

  constructor(place: Place, voters: readonly Place[], options: NodeOptions = {}) {
    const directory = join(this.home, 'data');
    mkdirSync(directory);
    this.place = place;
    this.options = options;
    this.properties = options.wholeFile
      ? { ...options.wholeFile, 'log.dirs': directory }
      : { ...plainProperties(place, voters, directory, options), ...options.properties };
    writeFileSync(this.file, propertiesText(this.properties));
  }

  /** The first of `log.dirs`. */
  get directory(): string {
    return this.properties['log.dirs'].split(',')[0];
  }

  /** The directory ID assigned at format time. */
  get directoryId(): string {
    return /directory\.id=(.*)/.exec(readFileSync(join(this.directory, 'meta.properties'), 'utf8'))![1];
  }

  get isRunning(): boolean {
    return this.theirs !== undefined || this.ours?.isRunning === true;
  }

  /** The Millrace process. Throws if the node is not Millrace or was never started. */
  get running(): Millrace {
    if (this.ours === undefined) throw new Error(`node ${this.place.id} is none of ours, or was not started`);
    return this.ours;
  }

  get pid(): number {
    return (this.theirs ?? this.running).pid;
  }

  /** Both standard streams of either implementation so far. */
  output(): string {
    return (this.theirs ?? this.running).output();
  }

  /** Formats the node like our `kafka-storage.sh format`, and takes the same flags. */
  async format(flags: readonly string[] = []): Promise<void> {
    await formatNode(
      this.file,
      clusterId,
      parseStorageArguments(['format', '-t', clusterId, '-c', this.file, ...flags]),
    );
  }

  /** Wipes and reformats the log directory. The node must be stopped. */
  async replaceDisk(flags: readonly string[] = []): Promise<void> {
    rmSync(this.directory, { recursive: true });
    mkdirSync(this.directory);
    await this.format(flags);
  }

  /** Spawns a Millrace process. Use `serving()` to wait until it is ready. */
  begin(): Millrace {
    const { port, controllerPort } = this.place;
    const { program, behind = [] } = this.options;
    const { properties } = this;
    // Omit the single-node defaults, which would list only this node as a bootstrap server.
    const omitted = this.options.wholeFile
      ? Object.keys(singleNodeProperties(port, controllerPort, this.directory))
      : ['controller.quorum.bootstrap.servers'];
    const without = omitted.filter((key) => !(key in properties));
    const options = { properties, without, behind, ...(program === undefined ? {} : { program }) };
    this.ours = new Millrace(options, [port, controllerPort], this.home);
    return this.ours;
  }

  /** Starts or restarts the node, and waits until it is ready. If needed, its own implementation formats it first. */
  async start(): Promise<void> {
    const isFormatted = existsSync(join(this.directory, 'meta.properties'));
    if (this.options.of === 'apache') {
      await this.startApache(isFormatted);
      return;
    }
    if (!isFormatted) await this.format();
    if (this.ours === undefined) await this.begin().serving();
    else await this.ours.restart();
  }

  private async startApache(isFormatted: boolean): Promise<void> {
    const { port, controllerPort } = this.place;
    const { release = 'newest', roles, hasVotersInLog = false } = this.options;
    this.theirs = await startApacheKafka({
      release,
      ports: [port, controllerPort],
      logDirectory: this.directory,
      properties: this.properties,
      without: hasVotersInLog ? [] : ['controller.quorum.bootstrap.servers'],
      format: !isFormatted,
      formatFlags: [],
      clusterId,
      heapMb: 256,
      listensOn: roles === 'controller' ? controllerPort : port,
    });
  }

  /** Sends SIGKILL to either implementation. */
  async kill(): Promise<void> {
    await (this.theirs ?? this.running).kill();
    this.theirs = undefined;
  }

  /** Shuts the node down cleanly. */
  async stop(): Promise<void> {
    await (this.theirs ?? this.running).stop();
    this.theirs = undefined;
  }

  async end(): Promise<void> {
    if (this.isRunning) await this.kill();
    removeTempDir(this.home);
  }
}

/**
 * Starts the nodes and waits until they are ready. They are stopped when the test ends.
 *
 * @param formatFlags if given, our `kafka-storage.sh format` formats all nodes with these flags. Otherwise, each
 * implementation formats its own nodes.
 */
export async function startAll(
  t: CleanupScope,
  nodes: readonly ClusterNode[],
  formatFlags?: readonly string[],
): Promise<void> {
  t.after(async () => {
    await Promise.all(nodes.map((node) => node.end()));
  });
  if (formatFlags !== undefined) for (const node of nodes) await node.format(formatFlags);
  await Promise.all(nodes.map((node) => node.start()));
}

/** Starts Millrace nodes with both roles, and waits until they are ready. */
export async function startQuorum(t: CleanupScope, count: number, properties: Properties = {}): Promise<ClusterNode[]> {
  const places = await freeNodePorts(count);
  const nodes = places.map((place) => new ClusterNode(place, places, { properties }));
  await startAll(t, nodes);
  return nodes;
}

/**
 * Waits until a controller has connected to a broker `times` times, once per registration. From then on, it notices
 * immediately when the broker's process dies.
 */
export function reached(controller: ClusterNode, { place }: ClusterNode, times = 1): Promise<true> {
  const isAbout = (line: string) => line.includes('a broker is reachable:') && line.includes(`"brokerId":${place.id},`);
  return eventually(
    () => controller.running.lines.filter(isAbout).length >= times,
    `${controller.place.id} has reached ${place.id}`,
  );
}

export interface Member extends NodeOptions {
  readonly id: number;
}

const votersFlag = '--initial-controllers';
/** Minimal group coordinator settings. */
const smallGroups = {
  'offsets.topic.num.partitions': '3',
  'offsets.topic.replication.factor': '3',
  'group.initial.rebalance.delay.ms': '0',
};

/** A cluster whose node IDs are chosen by the test. */
export class TestCluster {
  readonly nodes: readonly ClusterNode[];

  private constructor(nodes: readonly ClusterNode[]) {
    this.nodes = nodes;
  }

  /**
   * Formats the directories and starts all nodes at once. They are stopped when the test ends.
   *
   * @param formatFlags flags for `kafka-storage.sh format`. The voters are added after `--initial-controllers`, and are
   * then stored in the log rather than configured.
   */
  static async start(
    members: readonly Member[],
    t: CleanupScope,
    formatFlags: readonly string[] = [],
  ): Promise<TestCluster> {
    const places = (await freeNodePorts(members.length)).map((place, at) => ({ ...place, id: members[at].id }));
    const voters = places.filter((_, at) => members[at].roles !== 'broker');
    const hasVotersInLog = formatFlags.includes(votersFlag);
    const nodes = members.map((member, at) => {
      const properties = { ...smallGroups, ...member.properties };
      return new ClusterNode(places[at], voters, { ...member, hasVotersInLog, properties });
    });
    const directoryId = (id: number): string => `DirectoryOfNode${String(id).padStart(6, '0')}A`;
    const first = voters.map(({ id, controllerPort }) => `${id}@127.0.0.1:${controllerPort}:${directoryId(id)}`);
    await startAll(
      t,
      nodes,
      formatFlags.flatMap((flag) => (flag === votersFlag ? [flag, first.join(',')] : [flag])),
    );
    return new TestCluster(nodes);
  }

  node(id: number): ClusterNode {
    const node = this.nodes.find(({ place }) => place.id === id);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  portOf(id: number): number {
    return this.node(id).place.port;
  }

  /** The address of one broker, or of all. */
  bootstrap(id?: number): string {
    const brokers = id === undefined ? this.brokers() : [this.node(id)];
    return brokers.map(({ place }) => `127.0.0.1:${place.port}`).join(',');
  }

  /** Waits until every running broker has caught up with the controller, and returns that metadata offset. */
  informed(): Promise<number> {
    const running = this.brokers().filter(({ isRunning }) => isRunning);
    return informed(running.map(({ place }) => place.port));
  }

  private brokers(): ClusterNode[] {
    return this.nodes.filter(({ properties }) => properties['process.roles'] !== 'controller');
  }
}

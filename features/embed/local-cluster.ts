import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { checkNames, checkOptions, checkTopics, groupOptionNames, readOptionNames } from './check-options.ts';
import { ClusterFaults } from './cluster-faults.ts';
import { FaultDirectory } from './faults/fault-directory.ts';
import { guardHome, newHome, removeHome } from './home.ts';
import { Member } from './member.ts';
import { RefusedStart } from './node-process.ts';
import {
  directoryOf,
  embeddedProperties,
  givenProperties,
  type NodeLayout,
  temporaryProperties,
} from './properties.ts';
import { createTopics, groupIsStable, produce, readTopic, waitForMetadataPropagation } from './talk.ts';
import type { Broker, ClusterOptions, GroupOptions, NewRecord, ReadOptions, StoredRecord, Topics } from './types.ts';

const maxNodes = 16;
/** Node before 24.19 cannot reserve a port, so another process may take it before it is used. */
const portTries = 5;

/** The nodes of `startBroker` and `startCluster`. */
export class EmbeddedCluster implements Broker {
  readonly nodes: readonly Member[];
  readonly faults: ClusterFaults;
  private readonly faultDirectory: FaultDirectory;
  /** The temporary data directory, or null if the data is persistent. */
  private readonly home: string | null;

  private constructor(nodes: readonly Member[], home: string | null, faultDirectory: FaultDirectory) {
    this.nodes = nodes;
    this.faults = new ClusterFaults(nodes, faultDirectory);
    this.faultDirectory = faultDirectory;
    this.home = home;
  }

  static async start(options: ClusterOptions): Promise<EmbeddedCluster> {
    checkOptions(options);
    const { nodes = 3, port, topics = {} } = options;
    if (!Number.isInteger(nodes) || nodes < 1 || nodes > maxNodes) {
      throw new RangeError(`nodes: a number from 1 to ${maxNodes} is expected, not ${nodes}`);
    }
    const home = options.directory === undefined ? newHome() : null;
    const faults = new FaultDirectory(join(tmpdir(), `millrace-faults-${randomBytes(12).toString('hex')}`));
    for (let tries = 1; ; tries++) {
      const cluster = new EmbeddedCluster(members(options, nodes, home, faults.path), home, faults);
      try {
        // A single node does not need its controller port in advance.
        if (nodes > 1) await Promise.all(cluster.nodes.map((node) => node.holdControllerPort()));
        await Promise.all(cluster.nodes.map((node) => node.start()));
        await waitForMetadataPropagation(cluster.nodes, []);
        // A persistent directory may already contain the topics.
        await createTopics(cluster.nodes, topics, home === null);
        return cluster;
      } catch (error) {
        await cluster.stop();
        const isChance = error instanceof RefusedStart && error.isPortTaken && port === undefined;
        if (!isChance || tries === portTries) throw error;
      }
    }
  }

  get node(): Member {
    return this.nodes[0]!;
  }

  get clock(): ClusterFaults {
    return this.faults;
  }

  /** An isolated node has stale metadata, so helpers use it only if there is no other. */
  private get bootstrap(): string {
    return this.faults.reachable.map(({ address }) => address).join(',') || this.address;
  }

  get port(): number {
    return this.node.port;
  }

  get address(): string {
    return this.nodes.map(({ address }) => address).join(',');
  }

  get clusterId(): string {
    return this.node.clusterId;
  }

  async createTopics(topics: Topics): Promise<void> {
    checkTopics(topics);
    return createTopics(this.faults.reachable, topics);
  }

  produce(topic: string, records: readonly (NewRecord | string)[]): Promise<void> {
    return produce(this.bootstrap, topic, records, this.clock.now());
  }

  read(topic: string, options?: ReadOptions & { readonly as?: 'text' }): Promise<StoredRecord[]>;
  read(topic: string, options: ReadOptions & { readonly as: 'bytes' }): Promise<StoredRecord<Uint8Array>[]>;
  async read(
    topic: string,
    options: ReadOptions & { readonly as?: 'text' | 'bytes' } = {},
  ): Promise<StoredRecord<never>[]> {
    checkNames(options, readOptionNames, 'read');
    return readTopic(this.bootstrap, topic, options) as Promise<StoredRecord<never>[]>;
  }

  async groupIsStable(group: string, options: GroupOptions = {}): Promise<void> {
    checkNames(options, groupOptionNames, 'groupIsStable');
    return groupIsStable(this.bootstrap, group, options);
  }

  async stop(): Promise<void> {
    this.faults.close();
    await Promise.all(this.nodes.map((node) => node.leave()));
    await removeHome(this.faultDirectory.path);
    if (this.home !== null) await removeHome(this.home);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  [Symbol.dispose](): void {
    void this.stop();
  }
}

function members(options: ClusterOptions, count: number, home: string | null, faults: string): Member[] {
  const { port, logLevel = 'warn' } = options;
  const given = { ...(home !== null && temporaryProperties), ...givenProperties(options.properties ?? {}) };
  const root = home ?? resolve(options.directory!);
  const newClusterId = count === 1 ? null : clusterIdIn(root, home === null);
  const places: NodeLayout[] = Array.from({ length: count }, (_, index) => {
    const id = index + 1;
    return { id, controllerPort: 0, directory: directoryOf(root, id, count) };
  });
  const nodes: Member[] = places.map(
    (place, index) =>
      new Member({
        place,
        port: port === undefined ? 0 : port + index,
        propertiesOn: (own) => ({ ...embeddedProperties(place, places, own), ...given }),
        newClusterId,
        logLevel,
        home,
        faults,
        changed: () => {
          const isGuarded = nodes.some(({ isRunning }) => isRunning);
          guardHome(faults, isGuarded);
          if (home !== null) guardHome(home, isGuarded);
        },
      }),
  );
  return nodes;
}

/** Stores the cluster ID with persistent data, so that nodes added later are formatted with the same one. */
function clusterIdIn(directory: string, stays: boolean): string {
  const path = join(directory, 'cluster.id');
  if (stays && existsSync(path)) return readFileSync(path, 'utf8').trim();
  // Apache Kafka's ids are 16 bytes too, and do not begin with a dash.
  const id = `M${randomBytes(16).toString('base64url').slice(1)}`;
  if (stays) {
    mkdirSync(directory, { recursive: true });
    writeFileSync(path, `${id}\n`);
  }
  return id;
}

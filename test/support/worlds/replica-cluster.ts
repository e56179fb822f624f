import assert from 'node:assert/strict';
import type { StandardAcl } from '#engine/metadata/acls.ts';
import type { ClusterView } from '#engine/metadata/delta.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import { encodeFetchRequest } from '#engine/protocol/generated/fetch-request.js';
import { decodeFetchResponse, type PartitionData } from '#engine/protocol/generated/fetch-response.js';
import { encodeListOffsetsRequest } from '#engine/protocol/generated/list-offsets-request.js';
import { decodeListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import { encodeProduceRequest } from '#engine/protocol/generated/produce-request.js';
import { decodeProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { directoryId } from '#engine/protocol/uuid.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { LastStop } from '#engine/replica/common/broker-restart.ts';
import { RpcClient } from '#engine/rpc/rpc-client.ts';
import { SeededRandom } from '../samples/seeded-random.ts';
import { FakeNetwork } from './fake-network.ts';
import { MemoryLogger } from './memory-logger.ts';
import { ReplicaController } from './replica-controller.ts';
import { ReplicaNode } from './replica-node.ts';
import { ScopedDisk } from './scoped-disk.ts';
import { type DiskOperation, SimulatedDisk, type SimulatedDiskOptions } from './simulated-disk.ts';
import type { Crash } from './simulated-store.ts';
import { SteppedClock } from './stepped-clock.ts';

export interface ReplicaClusterOptions {
  readonly seed?: number;
  readonly nodes?: number;
  readonly shards?: number;
  readonly partitions?: number;
  /** The initial leader of all partitions. By default, leaders are assigned round-robin. */
  readonly leader?: number;
  /** ACLs only take effect with the `withAcls` properties. */
  readonly acls?: readonly StandardAcl[];
  /** Whether each Fetch response is compared with a full scan of its session, as it is by default. */
  readonly checksFetches?: boolean;
  /** Closed logs have summaries, which every start trusts as it does after a kill. */
  readonly keepsSummaries?: boolean;
  readonly topicConfigs?: ReadonlyMap<string, string>;
  readonly properties?: ReadonlyMap<string, string>;
  /** Cluster-wide dynamic configs. */
  readonly brokerConfigs?: ReadonlyMap<string, string>;
  /** The number of log directories per node. */
  readonly directories?: number;
  /**
   * The maximum latency of a disk operation, except that one in 20 takes up to 20 times as long. Other events can run
   * between any two operations. With 0, operations are synchronous.
   */
  readonly diskMs?: number;
}

export interface Produced {
  readonly errorCode: number;
  readonly baseOffset: number;
}

export interface ProduceOptions {
  readonly acks?: number;
  readonly timeoutMs?: number;
  readonly client?: RpcClient;
}

export const withAcls = new Map([['authorizer.class.name', 'org.apache.kafka.metadata.authorizer.StandardAuthorizer']]);

/** An ACL that allows every user the operation on every resource of the type. */
export function allowAll(resourceType: number, operation: number): StandardAcl {
  const everyone = { principal: 'User:*', host: '*', permissionType: 3 };
  return {
    id: `${resourceType}/${operation}`,
    resourceType,
    resourceName: '*',
    patternType: 3,
    operation,
    ...everyone,
  };
}

export const clusterTopic = 'orders';
const produceVersion = 9;
const fetchVersion = 12;
const listOffsetsVersion = 9;

/** Several nodes in one thread, with a simulated network, disks and clock, and a model of the controller. */
export class ReplicaCluster {
  readonly clock = new SteppedClock();
  readonly logger = new MemoryLogger();
  readonly controller = new ReplicaController();
  readonly random: SeededRandom;
  /** A separate generator, so that the disks' draws do not affect other components. */
  readonly #diskRandom: SeededRandom;
  readonly network: FakeNetwork;
  readonly nodes = new Map<number, ReplicaNode>();
  readonly disks = new Map<number, SimulatedDisk>();
  /** The log directories of nodes with several. */
  readonly #scoped = new Map<number, readonly ScopedDisk[]>();
  readonly failures: unknown[] = [];
  /** The free space of every disk. */
  usableBytes = 2 ** 40;
  features: ClusterView['features'] = [];
  /** What the nodes that start from now on know about their last crash. */
  lastCrash: 'process' | 'system' | undefined;
  /** While this is an array, it collects the AlterPartition requests, each as a function that delivers it. */
  heldRequests: (() => void)[] | null = null;
  /** These brokers do not announce that they count flushes. */
  readonly olderBrokers = new Set<number>();
  readonly #options: Required<ReplicaClusterOptions>;
  readonly #clients = new Map<number, RpcClient>();
  #deferred: (() => void)[] = [];

  private constructor(options: ReplicaClusterOptions) {
    const none: ReadonlyMap<string, string> = new Map();
    const plain = {
      topicConfigs: none,
      properties: none,
      brokerConfigs: none,
      leader: 0,
      acls: [],
      checksFetches: true,
      keepsSummaries: false,
    };
    this.#options = { seed: 1, nodes: 3, shards: 2, partitions: 2, directories: 1, diskMs: 0, ...plain, ...options };
    this.random = new SeededRandom(this.#options.seed);
    this.#diskRandom = new SeededRandom(~this.#options.seed);
    this.network = new FakeNetwork(this.clock, () => this.random.below(3) * 0.5);
  }

  static async start(options: ReplicaClusterOptions = {}): Promise<ReplicaCluster> {
    const cluster = new ReplicaCluster(options);
    const { nodes, partitions, leader } = cluster.#options;
    const ids = Array.from({ length: nodes }, (_, index) => index + 1);
    for (const id of ids) {
      cluster.controller.register(id);
      cluster.controller.brokers.get(id)!.fenced = false;
      const files = { root: `/node-${id}`, directories: cluster.directoryNames };
      cluster.#attach(id, (options) => new SimulatedDisk({ ...files, ...options }));
    }
    const states = Array.from({ length: partitions }, (_, index): PartitionState => {
      const replicas = ids.map((_id, at) => ids[((leader > 0 ? leader - 1 : index) + at) % nodes]!);
      return {
        leader: replicas[0]!,
        leaderEpoch: 0,
        partitionEpoch: 0,
        leaderRecoveryState: 0,
        replicas,
        isr: replicas,
        elr: [],
        lastKnownElr: [],
        removingReplicas: [],
        addingReplicas: [],
        directories: replicas.map(() => directoryId.migrating),
      };
    });
    cluster.controller.topics.push({ name: clusterTopic, id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: states });
    for (const id of ids) await cluster.startNode(id);
    await cluster.settle();
    return cluster;
  }

  /** The names of a node's log directories on its disk. Empty if the disk's root is the only one. */
  get directoryNames(): string[] {
    const { directories } = this.#options;
    return directories === 1 ? [] : Array.from({ length: directories }, (_, index) => `d${index}`);
  }

  /** Attaches a disk to one incarnation of a node. Operations in flight when the node dies are dropped. */
  #attach(id: number, make: (options: SimulatedDiskOptions) => SimulatedDisk): void {
    const defer = (_: DiskOperation, run: () => void): void => {
      this.clock.schedule(this.#operationMs(), () => {
        if (this.disks.get(id) === disk) run();
      });
    };
    const disk = make(this.#options.diskMs === 0 ? {} : { defer });
    this.disks.set(id, disk);
  }

  /** No flush of a segment begins on the node until the returned function is called. Writes go on meanwhile. */
  holdFlushes(id: number): () => void {
    const disk = this.disks.get(id)!;
    const { sync } = disk;
    const held: Parameters<typeof sync>[] = [];
    disk.sync = (...call) => void held.push(call);
    return () => {
      disk.sync = sync;
      for (const call of held) disk.sync(...call);
    };
  }

  #operationMs(): number {
    const { diskMs } = this.#options;
    return (this.#diskRandom.below(1000) / 1000) * diskMs * (this.#diskRandom.oneIn(20) ? 20 : 1);
  }

  async startNode(id: number, predecessor?: ReplicaNode, lastStop?: LastStop): Promise<ReplicaNode> {
    const { shards, topicConfigs, properties, brokerConfigs, acls, checksFetches, keepsSummaries } = this.#options;
    const disk = this.disks.get(id)!;
    const scoped = this.directoryNames.map((name, at) => new ScopedDisk(disk, name, () => this.#loseDirectory(id, at)));
    this.#scoped.set(id, scoped);
    const starting = ReplicaNode.start({
      id,
      shards,
      topicConfigs,
      properties,
      clock: this.clock,
      network: this.network,
      logger: this.logger,
      disks: scoped.length === 0 ? [disk] : scoped,
      brokerConfigs,
      acls,
      checksFetches,
      keepsSummaries,
      predecessor,
      lastStop,
      crash: this.lastCrash,
      // Take a snapshot, because the controller keeps making changes while the node starts.
      topics: this.controller.topics.map((topic) => ({ ...topic, partitions: [...topic.partitions] })),
      cluster: this.view(),
      logLost: (partition, isUnusable) => this.#loseReplica(id, partition, isUnusable),
      usableBytes: () => this.usableBytes,
      defer: (run) => this.#deferred.push(run),
      failed: (error) => this.failures.push(error),
      askController: (body, onResponse) => {
        const deliver = (): void => {
          const response = this.controller.alterPartition(body);
          // The response may be lost even though the change was applied.
          this.clock.schedule(1, () => onResponse(this.random.below(10) === 0 ? null : response));
          this.publish();
        };
        if (this.heldRequests === null) this.clock.schedule(1 + this.random.below(3), deliver);
        else this.heldRequests.push(deliver);
      },
    });
    const node = await this.finish(starting);
    this.nodes.set(id, node);
    return node;
  }

  view(): ClusterView {
    const brokers = [...this.controller.brokers].map(([id, { epoch, fenced }]) => ({
      id,
      epoch,
      fenced,
      rack: `rack-${id}`,
      inControlledShutdown: false,
      countsFlushes: !this.olderBrokers.has(id),
      logDirs: [],
      endpoints: [{ listener: 'PLAINTEXT', host: String(id), port: 9092, securityProtocol: 0 }],
    }));
    return { clusterId: 'test', brokers, features: this.features, featuresEpoch: this.controller.offset };
  }

  /** Publishes the metadata to each node after a random delay. */
  publish(): void {
    for (const node of this.nodes.values()) {
      this.clock.schedule(this.random.below(8), () => {
        if (this.nodes.get(node.id) === node) node.publish(this.controller.topics, this.view());
      });
    }
  }

  /** Simulates SIGKILL. The controller only notices later. With `crash`, the power fails. */
  kill(id: number, crash?: Crash): void {
    const node = this.nodes.get(id);
    assert.notEqual(node, undefined);
    this.nodes.delete(id);
    node!.kill();
    const before = this.disks.get(id)!;
    this.#attach(id, (options) => (crash === undefined ? before.copy(options) : before.crash(crash, options)));
  }

  /** Fails all operations in one of a node's directories until the node restarts. */
  breakDirectory(id: number, directory: number): void {
    this.#scoped.get(id)![directory]!.isBroken = true;
  }

  /** Flips a bit in a file without the node's knowledge. */
  flipBit(id: number, path: string, positionBytes: number, bit = 0): void {
    const disk = this.disks.get(id)!;
    const file = disk.file(path);
    const byte = Uint8Array.of(disk.contents()[path]![positionBytes]! ^ (1 << bit));
    disk.write(file, positionBytes, [byte], (error) => disk.close(file, () => assert.ifError(error)));
  }

  /** Reports a failed directory to the controller. */
  #loseDirectory(id: number, directory: number): void {
    const node = this.nodes.get(id);
    this.clock.schedule(1 + this.random.below(5), () => {
      if (node === undefined || this.nodes.get(id) !== node) return;
      this.controller.loseReplicas(id, node.partitionsIn(clusterTopic, directory));
      this.publish();
    });
  }

  /** With `features`, the node assigns a damaged replica to the lost directory until it has a new log (KIP-858). */
  #loseReplica(id: number, partition: number, isUnusable: () => boolean): void {
    if (this.features.length === 0) return;
    const assign = (directory: string): void => {
      this.controller.assignDirectory(id, partition, directory);
      this.publish();
    };
    const awaitNewLog = (): void => {
      this.clock.schedule(5, () => (isUnusable() ? awaitNewLog() : assign(directoryId.migrating)));
    };
    this.clock.schedule(2, () => {
      assign(directoryId.lost);
      awaitNewLog();
    });
  }

  fence(id: number): void {
    this.controller.fence(id);
    this.publish();
  }

  async restart(id: number): Promise<void> {
    this.controller.register(id);
    await this.startNode(id);
    this.controller.unfence(id);
    this.publish();
  }

  /** Replaces all shards of a node, as after their crash. The broker keeps its epoch and its view of the metadata. */
  restartShards(id: number, lastStop?: LastStop): Promise<ReplicaNode> {
    const predecessor = this.nodes.get(id);
    this.kill(id);
    this.#clients.delete(id);
    return this.startNode(id, predecessor, lastStop);
  }

  /** Runs deferred work and wake-ups until nothing is left to do at the current time. */
  async settle(): Promise<void> {
    for (let idle = 0; idle < 2; idle++) {
      // Limit the turns, because a spinning shard may be waiting for another one that only wakes between rounds.
      for (let turns = 0; turns < 100; turns++) {
        const runs = this.#deferred;
        if (runs.length === 0) break;
        this.#deferred = [];
        for (const run of runs) run();
        idle = 0;
      }
      await new Promise((resolve) => setImmediate(resolve));
    }
    assert.deepEqual(this.failures, []);
  }

  /** Advances time in small steps. */
  async run(ms: number, stepMs = 1): Promise<void> {
    for (let left = ms; left > 0; left -= stepMs) {
      this.clock.advance(stepMs);
      await this.settle();
      if (Math.floor(this.clock.monotonicMs()) % 250 === 0) for (const node of this.nodes.values()) node.tick();
    }
  }

  /** Runs until the condition holds. Fails after `limitMs` of simulated time. */
  async until(check: () => boolean, what: string, limitMs = 20_000): Promise<void> {
    const endMs = this.clock.monotonicMs() + limitMs;
    while (!check()) {
      assert.ok(this.clock.monotonicMs() < endMs, `in vain: ${what}`);
      await this.run(1);
    }
  }

  /** Advances time until a promise that depends on the cluster has settled. */
  async finish<T>(task: Promise<T>): Promise<T> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    task.then(settled, settled);
    await this.settle();
    await this.until(() => isSettled, 'a promise is settled');
    return task;
  }

  client(id: number): RpcClient {
    const client = this.#clients.get(id) ?? this.newClient(id);
    this.#clients.set(id, client);
    return client;
  }

  /** Creates a client with its own connection. */
  newClient(id: number): RpcClient {
    return new RpcClient({
      connect: (events, connected) => this.network.connect('client', String(id), events, connected),
      clock: this.clock,
      clientId: 'test',
      maxResponseBytes: 64 << 20,
    });
  }

  /** `onResponse` receives null if there was no response. */
  produce(
    to: number,
    partition: number,
    records: Uint8Array,
    onResponse: (produced: Produced | null) => void,
    choices: ProduceOptions = {},
  ): void {
    const { acks = -1, timeoutMs = 5000, client = this.client(to) } = choices;
    const writer = new Writer();
    const topicData = [{ name: clusterTopic, partitionData: [{ index: partition, records }] }];
    encodeProduceRequest(writer, { acks, timeoutMs, topicData }, produceVersion);
    client.send(0, produceVersion, writer.toBytes(), timeoutMs + 5000, (reply) => {
      if (reply === null) {
        onResponse(null);
        return;
      }
      const response = decodeProduceResponse(new Reader(reply), produceVersion);
      const result = response.responses[0]!.partitionResponses[0]!;
      onResponse({ errorCode: result.errorCode, baseOffset: Number(result.baseOffset) });
    });
  }

  /** Like `produce`, but waits for the outcome. */
  async produceAndWait(
    to: number,
    partition: number,
    records: Uint8Array,
    choices: ProduceOptions = {},
  ): Promise<Produced | null> {
    let outcome: Produced | null | undefined;
    this.produce(to, partition, records, (produced) => void (outcome = produced), choices);
    await this.until(() => outcome !== undefined, 'a produce completes');
    return outcome as Produced | null;
  }

  /** Has a node move a log to another of its directories, and returns the error code. */
  async moveLog(id: number, topic: string, partition: number, directory: number): Promise<number> {
    let code: number | undefined;
    this.nodes
      .get(id)!
      .move(topic, partition, directory)
      .then(
        (response) => {
          code = response;
        },
        (error: unknown) => this.failures.push(error),
      );
    await this.until(() => code !== undefined, 'a move completes');
    return code!;
  }

  /** Fetches one partition as a consumer, in a version that supports fetching from followers. */
  async fetchAndWait(
    from: number,
    partition: number,
    offset: number,
    rackId: string,
    maxWaitMs = 100,
  ): Promise<PartitionData> {
    const writer = new Writer();
    const topics = [
      { topic: clusterTopic, partitions: [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes: 1 << 20 }] },
    ];
    encodeFetchRequest(writer, { maxWaitMs, minBytes: 1, maxBytes: 1 << 20, topics, rackId }, fetchVersion);
    let data: PartitionData | undefined;
    this.client(from).send(1, fetchVersion, writer.toBytes(), 5000, (response) => {
      if (response !== null) data = decodeFetchResponse(new Reader(response), fetchVersion).responses[0]!.partitions[0];
    });
    await this.until(() => data !== undefined, 'a fetch completes');
    return data!;
  }

  /** Returns the end offset as seen by `replicaId`, or a negated error code. */
  async endOffsetAt(id: number, partition: number, replicaId: number): Promise<number> {
    const writer = new Writer();
    const topics = [{ name: clusterTopic, partitions: [{ partitionIndex: partition, timestamp: -1n }] }];
    encodeListOffsetsRequest(writer, { replicaId, isolationLevel: 0, topics }, listOffsetsVersion);
    let found: { readonly errorCode: number; readonly offset: bigint } | undefined;
    this.client(id).send(2, listOffsetsVersion, writer.toBytes(), 5000, (result) => {
      if (result === null) return;
      const response = decodeListOffsetsResponse(new Reader(result), listOffsetsVersion);
      found = response.topics[0]!.partitions[0];
    });
    await this.until(() => found !== undefined, 'an offset is returned');
    return found!.errorCode === 0 ? Number(found!.offset) : -found!.errorCode;
  }

  state(partition: number): PartitionState {
    return this.controller.topics[0]!.partitions[partition]!;
  }
}

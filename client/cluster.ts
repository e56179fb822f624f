import { zeroUuid } from '#engine/base/brands.ts';
import { canonicalNamesOf } from '#engine/io/host-names.ts';
import type { TlsClient } from '#engine/io/net/tls-client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { DescribeClusterResponse } from '#engine/protocol/generated/describe-cluster-response.js';
import type { MetadataResponse, MetadataResponseTopic } from '#engine/protocol/generated/metadata-response.js';
import type { SaslClients } from '#engine/security/sasl/sasl-clients.ts';
import { type Address, addressText, type NodeAddress, parseAddresses } from './addresses.ts';
import { Attempts } from './attempts.ts';
import type { KnownBroker } from './broker.ts';
import { ClientConnections } from './connections.ts';
import { KafkaError, NoResponse, throwIfError } from './errors.ts';
import { renewingTls } from './renewing-tls.ts';
import { type ClientSettings, type ConnectSettings, defaultSettings } from './settings.ts';
import { monotonicMs } from './timers.ts';

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

export interface KnownPartition {
  readonly partition: number;
  /** Node id; -1 where the partition has no leader. */
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly inSyncReplicas: readonly number[];
}

export interface KnownTopic {
  readonly name: string;
  /** The zero UUID if the brokers predate topic IDs. */
  readonly id: string;
  readonly isInternal: boolean;
  /** Sorted by partition number. */
  readonly partitions: readonly KnownPartition[];
}

export type CoordinatorKind = 'group' | 'transaction';
const coordinatorKeyType = { group: 0, transaction: 1 } as const;
/** The DescribeCluster endpoint type for controllers (KIP-919). */
const controllerEndpoints = 2;

interface CachedTopic {
  readonly topic: KnownTopic;
  /** A `monotonicMs` time, or -Infinity once the entry is invalidated. */
  readAtMs: number;
}

/** A pending Metadata request, and its response's error codes by topic. */
interface LookUp {
  readonly names: Set<string>;
  readonly errors: Promise<ReadonlyMap<string, number>>;
}

/** The client's metadata cache: node addresses, partition leaders and coordinators. */
export class KnownCluster implements AsyncDisposable {
  readonly settings: ClientSettings;
  /** For metadata and calls. */
  readonly connections: ClientConnections;
  /** Whether the client bootstraps from controllers, which serve no topic metadata. */
  readonly usesBootstrapControllers: boolean;
  private readonly bootstrap: readonly Address[];
  private readonly tls: (() => Promise<TlsClient>) | undefined;
  private readonly authenticate: SaslClients | undefined;
  private readonly abort = new AbortController();
  private readonly nodes = new Map<number, NodeAddress>();
  private readonly topics = new Map<string, CachedTopic>();
  /** For each topic, the address of the broker that last reported it. */
  private readonly reporters = new Map<string, string>();
  private readonly coordinators = new Map<string, number>();
  private clusterId: string | null = null;
  private controllerId = -1;
  private readonly lookUps = new Map<boolean | string, LookUp>();
  private canonicalBootstrap: readonly Address[] | undefined;
  private turn = 0;

  /** Throws RangeError for invalid settings. */
  constructor({ bootstrap, bootstrapControllers, tls, authenticate, ...settings }: ConnectSettings) {
    if ((bootstrap === undefined) === (bootstrapControllers === undefined)) {
      throw new RangeError('either bootstrap or bootstrapControllers is needed');
    }
    const given = Object.entries(settings).filter(([, value]) => value !== undefined);
    this.settings = { ...defaultSettings, ...Object.fromEntries(given) };
    this.usesBootstrapControllers = bootstrapControllers !== undefined;
    this.authenticate = authenticate;
    this.tls = tls && renewingTls(tls);
    this.bootstrap = parseAddresses(bootstrap ?? bootstrapControllers ?? '');
    this.connections = this.openConnections();
  }

  /** Aborted when the client is closed. */
  get signal(): AbortSignal {
    return this.abort.signal;
  }

  /** Opens a separate connection pool, which the caller must close. */
  openConnections({ reusesMemory = false } = {}): ClientConnections {
    return new ClientConnections({ ...this.settings, reusesMemory, tls: this.tls, authenticate: this.authenticate });
  }

  attempts(timeoutMs?: number): Attempts {
    return new Attempts(this.settings, this.signal, timeoutMs);
  }

  async close(): Promise<void> {
    this.abort.abort();
    await this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Forgets the cluster, and starts again from the bootstrap addresses, which have led to another one. */
  async rebootstrap(): Promise<void> {
    await this.connections.disconnect('the address belongs to another cluster');
    for (const cache of [this.nodes, this.topics, this.reporters, this.coordinators]) cache.clear();
    this.canonicalBootstrap = undefined;
  }

  /** Connects to any available node, rotating through the known nodes and falling back to the bootstrap list. */
  async anyNode(): Promise<KnownBroker> {
    const known = this.settings.localNode < 0 ? [...this.nodes.values()] : [];
    if (this.settings.canonicalizesBootstrap) this.canonicalBootstrap ??= await canonicalized(this.bootstrap);
    const start = this.turn++ % Math.max(1, known.length);
    const candidates = [
      ...known.slice(start),
      ...known.slice(0, start),
      ...(this.canonicalBootstrap ?? []),
      ...this.bootstrap,
    ];
    let failure: unknown;
    for (const address of new Map(candidates.map((each) => [addressText(each), each])).values()) {
      try {
        return await this.connections.to(address);
      } catch (error) {
        if (this.signal.aborted) throw error;
        // A host that is down or was removed must not hide that the others reject the client's settings.
        if (!isSecurityFailure(failure)) failure = error;
      }
    }
    if (this.bootstrap.length === 1 || !(failure instanceof NoResponse) || failure.reason !== 'unreachable')
      throw failure;
    // The last failure alone would suggest that only one broker is down.
    const text = `${failure.message} (none of the ${this.bootstrap.length} bootstrap servers responds)`;
    throw new NoResponse('unreachable', text, { cause: failure.cause });
  }

  /** Throws KafkaError (BROKER_NOT_AVAILABLE) for an unknown node. */
  async addressOf(nodeId: number): Promise<NodeAddress> {
    if (!this.nodes.has(nodeId)) await this.readNodes();
    const address = nodeId >= 0 && nodeId === this.settings.localNode ? this.bootstrap[0] : this.nodes.get(nodeId);
    if (address === undefined) {
      throw new KafkaError(errorCode.BROKER_NOT_AVAILABLE, `node ${nodeId}`, 'the cluster has no such node at present');
    }
    return address;
  }

  /** The broker IDs, or the controller IDs if the client bootstraps from controllers. */
  async readNodes(): Promise<readonly number[]> {
    if (this.usesBootstrapControllers) this.updateControllers(await this.describeControllers());
    else this.updateBrokers(await this.readMetadata([]));
    return [...this.nodes.keys()];
  }

  /** The node to send controller requests to. Brokers forward them to the active controller. */
  async controller(): Promise<number> {
    if (!this.nodes.has(this.controllerId)) await this.readNodes();
    if (this.controllerId >= 0) return this.controllerId;
    throw new KafkaError(errorCode.NOT_CONTROLLER, 'the cluster', 'no controller is active at present');
  }

  invalidateController(): void {
    this.controllerId = -1;
  }

  /**
   * Sends a Metadata request to any broker and caches the response. Null requests all topics. `creates` allows topic
   * auto-creation.
   */
  async readMetadata(names: readonly string[] | null, creates = false): Promise<MetadataResponse> {
    return this.readMetadataFrom(await this.anyNode(), names, creates);
  }

  private async readMetadataFrom(
    broker: KnownBroker,
    names: readonly string[] | null,
    creates: boolean,
  ): Promise<MetadataResponse> {
    const topics = names === null ? null : names.map((name) => ({ name, topicId: zeroUuid }));
    const response = await broker.call(apiKey.Metadata, { topics, allowAutoTopicCreation: creates });
    throwIfError(response.errorCode, 'Metadata');
    this.updateBrokers(response);
    for (const topic of response.topics) this.updateTopic(topic, broker.connection.peer);
    return response;
  }

  /** Returns a topic's cached metadata, or fetches it (see `readMetadata`). Throws KafkaError. */
  async topic(name: string, creates = false): Promise<KnownTopic> {
    const isFresh = (cached: CachedTopic | undefined): cached is CachedTopic =>
      cached !== undefined && monotonicMs() - cached.readAtMs < this.settings.metadataMaxAgeMs;
    const cached = this.topics.get(name);
    if (isFresh(cached)) return cached.topic;
    let code = (await this.batchLookup(name, creates)).get(name);
    if (code === errorCode.UNKNOWN_TOPIC_OR_PARTITION) code = (await this.askReporter(name)) ?? code;
    const read = this.topics.get(name);
    // Another caller may have invalidated the entry since the response, which is still recent enough for this one.
    if (read !== undefined && (code === errorCode.NONE || isFresh(read))) return read.topic;
    throw new KafkaError(code ?? errorCode.UNKNOWN_TOPIC_OR_PARTITION, `topic ${name}`);
  }

  /**
   * A broker may not have learned of a new topic yet, so the broker that has reported the topic is asked again. Returns
   * its error code, or undefined if it is fenced or unreachable.
   */
  private async askReporter(name: string): Promise<number | undefined> {
    const reporter = this.reporters.get(name);
    if (reporter === undefined) return undefined;
    const address = [...this.nodes.values()].find((each) => addressText(each) === reporter);
    try {
      if (address !== undefined) return (await this.batchLookup(name, false, address)).get(name);
    } catch (error) {
      if (!(error instanceof NoResponse && error.isDisconnected)) throw error;
    }
    this.reporters.delete(name);
    return undefined;
  }

  /** A topic's cached metadata, however stale, or null. */
  lastKnown(name: string): KnownTopic | null {
    return this.topics.get(name)?.topic ?? null;
  }

  /** Invalidates the topic's cached metadata. */
  forgetTopic(name: string): void {
    const cached = this.topics.get(name);
    if (cached !== undefined) cached.readAtMs = Number.NEGATIVE_INFINITY;
  }

  /** Like `forgetTopic`, but the next broker that does not know the topic is believed. */
  onTopicDeleted(name: string): void {
    this.forgetTopic(name);
    this.reporters.delete(name);
  }

  /** Returns the leader's node ID. Throws KafkaError, including if the partition has no leader. */
  async leaderOf({ topic, partition }: TopicPartition): Promise<number> {
    const { partitions } = await this.topic(topic);
    const isWanted = (each?: KnownPartition): boolean => each?.partition === partition;
    // Try the index first, because a linear search for each of 100,000 partitions would take minutes.
    const known = isWanted(partitions[partition]) ? partitions[partition] : partitions.find(isWanted);
    const about = `partition ${topic}-${partition}`;
    if (known === undefined) throw new KafkaError(errorCode.UNKNOWN_TOPIC_OR_PARTITION, about);
    if (known.leader >= 0) return known.leader;
    this.forgetTopic(topic);
    throw new KafkaError(errorCode.LEADER_NOT_AVAILABLE, about);
  }

  /** Node id of the coordinator. Throws KafkaError. */
  async coordinatorOf(kind: CoordinatorKind, key: string): Promise<number> {
    const known = this.coordinators.get(`${kind} ${key}`);
    if (known !== undefined) return known;
    if (this.settings.identityCheck !== 'none' && this.nodes.size === 0) await this.readNodes();
    const broker = await this.anyNode();
    const request = { keyType: coordinatorKeyType[kind], coordinatorKeys: [key] };
    const [found] = (await broker.call(apiKey.FindCoordinator, request)).coordinators;
    if (found === undefined) throw new KafkaError(errorCode.COORDINATOR_NOT_AVAILABLE, `${kind} ${key}`);
    throwIfError(found.errorCode, `${kind} ${key}`, found.errorMessage);
    this.addBroker(found);
    this.coordinators.set(`${kind} ${key}`, found.nodeId);
    return found.nodeId;
  }

  invalidateCoordinator(kind: CoordinatorKind, key: string): void {
    this.coordinators.delete(`${kind} ${key}`);
  }

  /** Batches concurrent topic lookups into one request, to any broker unless one is given. */
  private batchLookup(name: string, creates: boolean, address?: Address): Promise<ReadonlyMap<string, number>> {
    const key = address === undefined ? creates : addressText(address);
    let lookUp = this.lookUps.get(key);
    if (lookUp === undefined) {
      const names = new Set<string>();
      const errors = Promise.resolve().then(async () => {
        this.lookUps.delete(key);
        const broker = await (address === undefined ? this.anyNode() : this.connections.to(address));
        const { topics } = await this.readMetadataFrom(broker, [...names], creates);
        return new Map(topics.map((topic) => [topic.name ?? '', topic.errorCode]));
      });
      lookUp = { names, errors };
      this.lookUps.set(key, lookUp);
    }
    lookUp.names.add(name);
    return lookUp.errors;
  }

  private updateBrokers({ brokers, controllerId, clusterId }: MetadataResponse): void {
    this.nodes.clear();
    this.clusterId = clusterId;
    for (const broker of brokers) this.addBroker(broker);
    this.controllerId = controllerId;
  }

  private addBroker({ nodeId, host, port }: Address & { readonly nodeId: number }): void {
    const { clusterId } = this;
    const isChecked = this.settings.identityCheck !== 'none' && clusterId !== null;
    this.nodes.set(nodeId, isChecked ? { host, port, identity: { clusterId, nodeId } } : { host, port });
  }

  private updateControllers({ brokers, controllerId }: DescribeClusterResponse): void {
    this.nodes.clear();
    for (const { brokerId, host, port } of brokers) this.nodes.set(brokerId, { host, port });
    this.controllerId = controllerId;
  }

  private async describeControllers(): Promise<DescribeClusterResponse> {
    const controller = await this.anyNode();
    const response = await controller.call(apiKey.DescribeCluster, { endpointType: controllerEndpoints });
    throwIfError(response.errorCode, 'DescribeCluster', response.errorMessage);
    return response;
  }

  /** A lagging broker may report a stale leader, so the higher leader epoch wins. */
  private updateTopic(reported: MetadataResponseTopic, reporter: string): void {
    const { errorCode: code, name, topicId, isInternal, partitions } = reported;
    if (name === null) return;
    if (code !== errorCode.NONE) {
      this.topics.delete(name);
      if (this.reporters.get(name) === reporter) this.reporters.delete(name);
      return;
    }
    this.reporters.set(name, reporter);
    const before = this.topics.get(name)?.topic;
    // Without ids, a lower epoch may also belong to a new topic of the same name.
    const isSameTopic = before?.id === topicId && topicId !== zeroUuid;
    const known = new Map(isSameTopic ? before.partitions.map((each) => [each.partition, each]) : []);
    const now = partitions.map((each): KnownPartition => {
      const older = known.get(each.partitionIndex);
      if (older !== undefined && older.leaderEpoch > each.leaderEpoch) return older;
      const { partitionIndex: partition, leaderId: leader, leaderEpoch, replicaNodes, isrNodes } = each;
      return { partition, leader, leaderEpoch, replicas: replicaNodes, inSyncReplicas: isrNodes };
    });
    now.sort((a, b) => a.partition - b.partition);
    const topic = { name, id: topicId, isInternal, partitions: now };
    this.topics.set(name, { topic, readAtMs: monotonicMs() });
  }
}

async function canonicalized(addresses: readonly Address[]): Promise<Address[]> {
  const resolved = addresses.map(async ({ host, port }) =>
    (await canonicalNamesOf(host)).map((name) => ({ host: name, port })),
  );
  return (await Promise.all(resolved)).flat();
}

function isSecurityFailure(error: unknown): boolean {
  if (error instanceof NoResponse) return error.reason === 'insecure';
  return error instanceof KafkaError && error.code === errorCode.SASL_AUTHENTICATION_FAILED;
}

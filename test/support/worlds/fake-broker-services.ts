/** Runs a shard's handlers without a shard. Metadata tables and configuration are real, and the test stubs the rest. */

import { randomBytes } from 'node:crypto';
import type { ThreadIndex } from '#engine/base/brands.ts';
import { LogLevels } from '#engine/base/log-levels.ts';
import { noPatterns } from '#engine/base/patterns.ts';
import type { Releases, Sendable } from '#engine/base/transport.ts';
import type { ApiHandler } from '#engine/broker/api.ts';
import { FetchSessionCache } from '#engine/broker/fetch-sessions.ts';
import type { GroupRequest, GroupResponse } from '#engine/broker/group-requests.ts';
import { brokerHandlers } from '#engine/broker/handlers/table.ts';
import { LongResponses } from '#engine/broker/long-responses.ts';
import type { PartitionRequest } from '#engine/broker/partition-requests.ts';
import type { FetchCall, ProduceCall } from '#engine/broker/ports.ts';
import { ProducerIds } from '#engine/broker/producer-ids.ts';
import { type ExchangePort, type Peer, Request } from '#engine/broker/request.ts';
import type { BrokerServices, InternalTopic, LogDirectoryView } from '#engine/broker/services.ts';
import { ShareSessions } from '#engine/broker/share/share-sessions.ts';
import { TrafficSample } from '#engine/broker/traffic-sample.ts';
import type { TransactionRequest, TransactionResponse } from '#engine/broker/transaction-requests.ts';
import { RequiredCapacity } from '#engine/metadata/columns/required-capacity.ts';
import { SharedMetadata, SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import type { BrokerView, ClusterView } from '#engine/metadata/delta.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { mirroredLogError } from '#engine/protocol/mirror-actions.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { Authorizer } from '#engine/security/authorizer.ts';
import { ownIdentity } from '#engine/security/identity.ts';
import { QuotaCells } from '#engine/security/quota-cells.ts';
import { Quotas } from '#engine/security/quotas.ts';
import { testAuthentication } from '../clients/test-authentication.ts';
import { SeededRandom } from '../samples/seeded-random.ts';
import { MemoryLogger } from './memory-logger.ts';
import { noShareState } from './no-share-state.ts';
import { partitionState } from './partition-state.ts';
import { SteppedClock } from './stepped-clock.ts';

export interface FakeBrokerOptions {
  readonly shards?: number;
  readonly properties?: Readonly<Record<string, string>>;
  readonly brokers?: readonly BrokerView[];
  /** The levels of features other than `metadata.version`. */
  readonly features?: Readonly<Record<string, number>>;
  /** Stubs the responses of partition owners. By default, every item succeeds. */
  readonly respond?: (owner: ThreadIndex, request: PartitionRequest) => unknown;
  /** Stubs the group coordinators' responses. 'wait' leaves the call pending until the test responds. */
  readonly groups?: (owner: ThreadIndex, request: GroupRequest) => GroupResponse | 'wait' | undefined;
  /** Decides what clients may do. Without it, everything is allowed. */
  readonly authorizer?: Authorizer;
  /** Stubs the transaction coordinators' responses. */
  readonly transactions?: (owner: ThreadIndex, request: TransactionRequest) => TransactionResponse | undefined;
}

export interface FakeTopic {
  readonly partitions?: number;
  readonly overrides?: Readonly<Record<string, string>>;
  readonly isInternal?: boolean;
  readonly state?: Partial<PartitionState>;
}

export function brokerView(id: number, overrides: Partial<BrokerView> = {}): BrokerView {
  const endpoint = { listener: 'PLAINTEXT', host: `host${id}`, port: 9000 + id, securityProtocol: 0 };
  return {
    id,
    epoch: 10 + id,
    rack: null,
    fenced: false,
    inControlledShutdown: false,
    countsFlushes: true,
    logDirs: [],
    endpoints: [endpoint],
    ...overrides,
  };
}

/** The outcome of a request: its response frame, with size and header, or the reason its connection was closed. */
export class FakeExchange implements ExchangePort {
  readonly bytes: Uint8Array;
  readonly chunk = -1;
  readonly start: number;
  readonly end: number;
  readonly receivedAtMs = 0;
  isFromReplica = false;
  prioritize(): void {}
  readonly supportsSendfile = false;
  isGone = false;
  overlapsKey = -1;
  isReleased = false;
  reply: Uint8Array | undefined;
  abortReason: string | undefined;
  dropReason: string | undefined;
  readonly finished: Promise<void>;
  private finish!: () => void;

  constructor(frame: Uint8Array) {
    this.bytes = frame;
    this.start = 0;
    this.end = frame.length;
    this.finished = new Promise((resolve) => {
      this.finish = resolve;
    });
  }

  respond(parts: readonly Sendable[], releases?: Releases): void {
    this.reply = Buffer.concat(
      parts.map((part) => (part instanceof Uint8Array ? part : new Uint8Array(part.lengthBytes))),
    );
    for (const release of releases ?? []) release?.();
    this.finish();
  }

  drop(reason: string): void {
    this.dropReason = reason;
    this.finish();
  }

  abort(reason: string): void {
    this.abortReason = reason;
    this.finish();
  }

  releaseRequest(): void {
    this.isReleased = true;
  }
}

export class Aborted extends Error {
  override readonly name = 'Aborted';
}

function completeAll(call: ProduceCall): void {
  for (let i = 0; i < call.count; i++) call.completed(i, 0, 100 + i, -1, undefined, false);
}

const uncounted: BrokerServices['metrics'] = {
  add: () => {},
  countProduce: () => {},
  countFetch: () => {},
  countError: () => {},
  countErrorsIn: () => {},
};

export class FakeBroker {
  readonly clock = new SteppedClock();
  readonly logger = new MemoryLogger();
  readonly logLevels = LogLevels.allocate('INFO');
  readonly requests: { owner: ThreadIndex; request: PartitionRequest }[] = [];
  readonly produceCalls: ProduceCall[] = [];
  readonly fetchCalls: FetchCall[] = [];
  readonly created: string[] = [];
  readonly internalTopics: InternalTopic[] = [];
  /** Pending group calls, oldest first. */
  readonly waitingCalls: { readonly request: GroupRequest; respond(response: GroupResponse | undefined): void }[] = [];
  cancelledCalls = 0;
  readonly forwarded: Request[] = [];
  /** Stubs the controller's response to a forwarded request body. */
  onForward: (body: Uint8Array) => Uint8Array | null = () => new Uint8Array(0);
  readonly metadata: SharedMetadata;
  readonly services: BrokerServices;
  readonly rows: readonly ApiHandler[];
  readonly peer: Peer;
  directories: readonly LogDirectoryView[] = [{ path: '/data', isOnline: true, totalBytes: 1000, usableBytes: 400 }];
  /** Partitions whose local replica is in an offline directory. */
  readonly offlineRows = new Set<number>();
  cluster: ClusterView;
  resourceConfigs = new Map<number, Map<string, Map<string, string>>>();
  nextProducerId = 0n;
  /** Stubs the result of auto-creating topics. */
  onCreate: (names: readonly string[]) => ReadonlyMap<string, number> = () => new Map();
  /** Stubs the result of creating an internal topic. */
  onCreateInternal: (topic: InternalTopic) => number = () => 0;
  /** Set to hold fetches and produces back until a test finishes them. */
  holdsCalls = false;
  private readonly writer: SharedMetadataWriter;
  private readonly overrides = new Map<string, ReadonlyMap<string, string>>();
  private readonly options: FakeBrokerOptions;

  constructor(options: FakeBrokerOptions = {}) {
    this.options = options;
    this.writer = new SharedMetadataWriter(
      { rowsPerSegment: 64, bytesSegmentBytes: 4096, topicBuckets: 16 },
      options.shards ?? 2,
    );
    this.peer = {
      id: 0,
      identity: { ...ownIdentity, listenerName: 'PLAINTEXT' },
      isAuthenticated: true,
      authorizer: options.authorizer,
      clientSoftwareName: 'unknown',
      clientSoftwareVersion: 'unknown',
      onClose: undefined,
    };
    this.metadata = new SharedMetadata(this.writer.describe());
    this.cluster = {
      clusterId: 'cluster-cluster-cluster',
      brokers: options.brokers ?? [brokerView(1)],
      features: Object.entries({ 'metadata.version': 30, ...options.features }).map(([name, level]) => ({
        name,
        level,
      })),
      featuresEpoch: 7,
    };
    this.services = this.createServices();
    this.rows = brokerHandlers(this.services);
  }

  /** Adds a topic, led by this node unless `state` says otherwise; returns its id. */
  addTopic(name: string, topic: FakeTopic = {}): string {
    const id = randomBytes(16).toString('base64url');
    const states = Array.from({ length: topic.partitions ?? 1 }, () => ({ ...ledHere, ...topic.state }));
    const made = { id, name, isInternal: topic.isInternal ?? false, config: new Uint8Array(0) };
    const needs = new RequiredCapacity();
    needs.addTopic(made, states);
    for (const segment of this.writer.reserve(needs)) this.metadata.addSegment(segment);
    this.writer.createTopic(made, states);
    this.overrides.set(name, new Map(Object.entries(topic.overrides ?? {})));
    return id;
  }

  /** Updates the state of an existing partition. */
  write(topic: string, partition: number, state: Partial<PartitionState>): void {
    this.writer.updatePartition(this.rowOf(topic, partition), { ...ledHere, ...state }, 0);
  }

  /** The row of a partition that was added. */
  rowOf(topic: string, partition: number): number {
    const { topics } = this.metadata;
    return topics.partitionRow(topics.findByNameString(topic), partition);
  }

  /** Sends a request to the API's handler and decodes the response. Throws Aborted if the connection was closed. */
  async call(key: number, version: number, message: object): Promise<object> {
    const exchange = await this.send(key, version, message);
    // A large response is built over several turns.
    while (this.clock.fireDue());
    await exchange.finished;
    return this.decode(key, version, exchange);
  }

  async decode(key: number, version: number, exchange: FakeExchange): Promise<object> {
    if (exchange.abortReason !== undefined) throw new Aborted(exchange.abortReason);
    const api = apiRow(key)!;
    const reader = new Reader(exchange.reply!.subarray(8));
    if (api.responseHeaderVersion(version) === 1) reader.skipTags();
    return (await api.loadResponse()).decode(reader, version);
  }

  /** Starts a request. The returned exchange reports when it has finished. */
  async send(key: number, version: number, message: object): Promise<FakeExchange> {
    const api = apiRow(key)!;
    const writer = new Writer();
    (await api.loadRequest()).encode(writer, message, version);
    return this.sendRaw(key, version, writer.toBytes());
  }

  async sendRaw(key: number, version: number, body: Uint8Array): Promise<FakeExchange> {
    const handler = this.rows.find(({ api }) => api.key === key);
    if (handler === undefined) throw new Error(`there is no handler of api ${key}`);
    const exchange = new FakeExchange(body);
    const request = new Request(exchange, this.peer, handler.api, version, 99, 'fake', 0);
    for (;;) {
      let resumed: () => void = () => {};
      const whenResumed = new Promise<void>((resolve) => {
        resumed = resolve;
      });
      if (handler.start(request, resumed)) return exchange;
      await whenResumed;
    }
  }

  private askGroups(
    owner: ThreadIndex,
    request: GroupRequest,
    onResponse: (response: GroupResponse | undefined) => void,
  ): { cancel(): void } {
    const response = this.options.groups?.(owner, request);
    if (response === 'wait') this.waitingCalls.push({ request, respond: onResponse });
    else onResponse(response);
    return {
      cancel: () => {
        this.cancelledCalls += 1;
      },
    };
  }

  private transactionServices() {
    const { clock, options } = this;
    return {
      askTransactions: (owner, request, onResponse) => onResponse(options.transactions?.(owner, request)),
      writeMarkers: (_owner, items, onResponse) => onResponse(items.map(() => 0)),
      callBroker: (_node, _codecs, _request, onResponse) => onResponse(null),
      shareState: noShareState,
      patterns: noPatterns,
      sharedMs: () => clock.monotonicMs(),
    } satisfies Partial<BrokerServices>;
  }

  private recordServices(): Pick<BrokerServices, 'produce' | 'fetch'> {
    return {
      produce: {
        start: (call) => {
          // A completed call is reused for the next request, so it is recorded as a copy.
          this.produceCalls.push(this.holdsCalls ? call : Object.assign(Object.create(call), call));
          if (!this.holdsCalls) completeAll(call);
          return true;
        },
      },
      fetch: {
        start: (call) => {
          this.fetchCalls.push(call);
          if (!this.holdsCalls) call.done();
          return { cancel: () => call.done() };
        },
      },
    };
  }

  private createServices(): BrokerServices {
    const { clock, logger, metadata, options } = this;
    const shards = metadata.placement.homeShards;
    const properties = new Map(Object.entries({ ...plainProperties, ...options.properties }));
    const config = resolveBroker(parseBrokerConfig(properties), noDynamicConfigs);
    return {
      ...testAuthentication(config.fixed, clock, logger),
      nodeId: 1,
      shard: 0,
      shards,
      placement: metadata.placement,
      trafficSample: new TrafficSample(),
      clock,
      random: new SeededRandom(2),
      logger,
      logLevels: this.logLevels,
      topics: metadata.topics,
      partitions: metadata.partitions,
      runtime: metadata.runtime,
      ...this.recordServices(),
      fetchSessions: new FetchSessionCache(sessionLimits, new SeededRandom(1), 0, shards),
      shares: { sessions: new ShareSessions(), ask: () => {}, countEviction: () => {}, lockMsOf: () => 30_000 },
      later: (next) => clock.schedule(0, next),
      longResponses: new LongResponses((next) => clock.schedule(0, next)),
      metrics: uncounted,
      cluster: () => this.cluster,
      config: () => config,
      topicOverrides: (row) => this.overrides.get(metadata.topics.nameOf(row)) ?? new Map(),
      forward: (request, onResponse, body) => {
        this.forwarded.push(request);
        const { exchange, bodyStart } = request;
        onResponse(this.onForward(body ?? exchange.bytes.subarray(bodyStart, exchange.end)));
      },
      createTopics: (names, _request, created) => {
        this.created.push(...names);
        created(this.onCreate(names));
      },
      createTopicsAs: (_request, topics) => this.internalTopics.push(...topics),
      createInternalTopic: (topic, _request, created) => {
        this.internalTopics.push(topic);
        created(this.onCreateInternal(topic));
      },
      askGroups: (owner, request, onResponse) => this.askGroups(owner, request, onResponse),
      ...this.transactionServices(),
      logDirectories: (onResponse) => onResponse(this.directories),
      isOffline: (row) => this.offlineRows.has(row),
      resourceConfigs: (type) => this.resourceConfigs.get(type) ?? new Map(),
      authorizer: options.authorizer,
      quotas: new Quotas(new QuotaCells(QuotaCells.allocate(), () => clock.monotonicMs(), 10_000)),
      producerIds: new ProducerIds((onResponse) => {
        onResponse({ errorCode: 0, firstId: this.nextProducerId, count: 1000 });
        this.nextProducerId += 1000n;
      }, clock),
      fail: (request, error) => {
        logger.error({ err: error }, 'a request failed');
        request.exchange.abort(String(error));
      },
      askScrubber: (_, onResponse) => onResponse(null),
      describeStrayLogs: (_, onResponse) => onResponse(null),
      askStrayLogs: (_, onResponse) => onResponse(undefined),
      askWakeList: () => ({ cancel: () => {} }),
      askPartition: (owner, request, onResponse) => {
        this.requests.push({ owner, request });
        onResponse((options.respond ?? succeed)(owner, request) as never);
      },
    };
  }
}

const sessionLimits = { slots: 10, bytes: 100_000, evictionMs: 120_000 };

const ledHere = partitionState();

const plainProperties = {
  'process.roles': 'broker,controller',
  'node.id': '1',
  listeners: 'PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093',
  'controller.listener.names': 'CONTROLLER',
  'controller.quorum.bootstrap.servers': '127.0.0.1:9093',
};

function succeed(_owner: ThreadIndex, request: PartitionRequest): unknown {
  switch (request.kind) {
    case 'listOffsets':
      return request.items.map(({ row }) => ({ errorCode: 0, offset: 1000 + row, timestampMs: -1, leaderEpoch: 3 }));
    case 'epochEnds':
      return request.items.map(({ leaderEpoch }) => ({ errorCode: 0, leaderEpoch, endOffset: 50 }));
    case 'deleteRecords':
      return request.items.map(({ offset }) => ({ errorCode: 0, lowWatermark: Math.max(offset, 0) }));
    case 'restore':
      return request.items.map(() => ({ errorCode: 0, errorMessage: null, endOffset: 0, isReplicated: true }));
    case 'mirror':
      return request.items.map(() => mirroredLogError(0));
    case 'producers':
      return request.items.map(() => ({ errorCode: 0, producers: [] }));
    case 'logSizes':
      return request.items.map(() => ({ errorCode: 0, sizeBytes: 0, logDirectory: 0 }));
    case 'alterLogDirs':
      return request.items.map(() => ({ errorCode: 0 }));
    case 'joins':
      return request.items.map(() => true);
    case 'summaries':
      return request.items.map(({ logEndOffset }) => Number(logEndOffset > 0));
  }
}

import type { DirectoryId, NodeId, PartitionRow, ThreadIndex, TopicRow } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { LogLevels } from '../base/log-levels.ts';
import type { Logger } from '../base/logger.ts';
import type { Patterns } from '../base/patterns.ts';
import type { Random } from '../base/random.ts';
import type { PartitionRuntime } from '../metadata/columns/partition-runtime.ts';
import type { PartitionTable } from '../metadata/columns/partition-table.ts';
import type { ShardPlacement } from '../metadata/columns/shard-placement.ts';
import type { TopicDirectory } from '../metadata/columns/topic-directory.ts';
import type { EffectiveBrokerConfig } from '../metadata/config/resolve.ts';
import type { ClusterView } from '../metadata/delta.ts';
import type { CreatableTopicResult } from '../protocol/generated/create-topics-response.js';
import type { DirectoryFlushes } from '../protocol/generated/describe-log-dirs-response.js';
import type { FetchStrayRequest } from '../protocol/generated/offset-for-leader-epoch-request.js';
import type { FetchStrayResponse } from '../protocol/generated/offset-for-leader-epoch-response.js';
import type { MirrorThreadCalls } from '../protocol/mirror-report.ts';
import type { Reader } from '../protocol/reader.ts';
import type { AlterScrubRequest, ScrubStatus } from '../protocol/scrub-report.ts';
import type { ShareStateService } from '../protocol/share-state.ts';
import type { StrayLogQuery, StrayLogReport } from '../protocol/stray-report.ts';
import type { Init } from '../protocol/types.ts';
import type { Writer } from '../protocol/writer.ts';
import type { Authorizer } from '../security/authorizer.ts';
import type { EventLog } from '../security/event-log.ts';
import type { Quotas } from '../security/quotas.ts';
import type { TokenServices } from './authentication.ts';
import type { FetchSessionCache } from './fetch-sessions.ts';
import type { GroupRequest, GroupResponse } from './group-requests.ts';
import type { LongResponses } from './long-responses.ts';
import type { LostClients } from './lost-clients.ts';
import type { MonitoringServices } from './monitoring-services.ts';
import type { PartitionRequest, PartitionResponse, WakeListQuery, WakeListResult } from './partition-requests.ts';
import type { FetchPort, ProducePort } from './ports.ts';
import type { ProducerIds } from './producer-ids.ts';
import type { Request } from './request.ts';
import type { AuthenticationServices } from './sasl-authentication.ts';
import type { ShareServices } from './share/share-services.ts';
import type { TrafficSample } from './traffic-sample.ts';
import type { MarkerItem, TransactionRequest, TransactionResponse } from './transaction-requests.ts';

/** Loads the key stores and trust stores affected by a change to `keys`. Returns an error if they are unusable. */
export type CheckStores = (wanted: EffectiveBrokerConfig, keys: readonly string[]) => Promise<string | null>;

/** The services available to a shard's handlers. */
export interface BrokerServices {
  readonly nodeId: NodeId;
  readonly shard: number;
  /** The maximum number of shards of the node. */
  readonly shards: number;
  readonly placement: ShardPlacement;
  readonly trafficSample: TrafficSample;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly logLevels: LogLevels;
  readonly events?: EventLog | undefined;
  readonly topics: TopicDirectory;
  readonly partitions: PartitionTable;
  readonly runtime: PartitionRuntime;
  readonly produce: ProducePort;
  readonly fetch: FetchPort;
  readonly fetchSessions: FetchSessionCache;
  readonly shares: ShareServices;
  readonly longResponses: LongResponses;
  /** Calls `next` in a later turn. */
  later(next: () => void): void;
  readonly lostClients?: LostClients;
  readonly monitoring?: MonitoringServices;
  readonly mirrorThread?: MirrorThreadCalls | undefined;
  cluster(): ClusterView;
  config(): EffectiveBrokerConfig;
  /** A topic's own configuration, without inherited values. */
  topicOverrides(row: TopicRow): ReadonlyMap<string, string>;
  /**
   * Forwards a request to the controller, with `body` instead of its own if given. `onResponse` gets the response's
   * body in the request's version.
   */
  forward(request: Request, onResponse: (body: Uint8Array | null) => void, body?: Uint8Array): void;
  /** Creates topics with the broker's defaults for a client. Calls back with the error code of each that failed. */
  createTopics(
    names: readonly string[],
    request: Request,
    created: (errors: ReadonlyMap<string, number>) => void,
  ): void;
  /** Creates topics with the permissions of the request's sender. A topic without a result may not exist. */
  createTopicsAs(
    request: Request,
    topics: readonly InternalTopic[],
    created: (results: readonly CreatableTopicResult[]) => void,
  ): void;
  /** Sends an infrequent request to the owner of a partition. Undefined: the owner died before it could respond. */
  askPartition(
    owner: ThreadIndex,
    request: PartitionRequest,
    onResponse: (response: PartitionResponse<PartitionRequest> | undefined) => void,
  ): void;
  /** Asks a shard for its wake list. Undefined: it died before it could respond. */
  askWakeList(
    shard: ThreadIndex,
    request: WakeListQuery,
    onResponse: (response: WakeListResult) => void,
  ): { cancel(): void };
  /** There is no status if the scrubber, or the log that the request names, is not available. */
  askScrubber(request: AlterScrubRequest, onResponse: (status: ScrubStatus | null | undefined) => void): void;
  /** There is no report while the broker is starting. */
  describeStrayLogs(query: StrayLogQuery, onResponse: (report: StrayLogReport | null | undefined) => void): void;
  askStrayLogs(request: FetchStrayRequest, onResponse: (response: FetchStrayResponse | undefined) => void): void;
  /** Creates an internal topic. Calls back with the error code, which is 0 if the topic already exists. */
  createInternalTopic(topic: InternalTopic, request: Request, created: (errorCode: number) => void): void;
  /**
   * Calls one partition's group coordinator. The response is undefined if its thread died. A cancelled call gets no
   * response.
   */
  askGroups(
    owner: ThreadIndex,
    request: GroupRequest,
    onResponse: (response: GroupResponse | undefined) => void,
  ): { cancel(): void };
  /** Calls one partition's transaction coordinator. The response is undefined if its thread died. */
  askTransactions(
    owner: ThreadIndex,
    request: TransactionRequest,
    onResponse: (response: TransactionResponse | undefined) => void,
  ): void;
  /** Writes transaction markers to partitions of one shard: one code for each, when all are committed or have failed. */
  writeMarkers(owner: ThreadIndex, items: readonly MarkerItem[], onResponse: (codes: readonly number[]) => void): void;
  /** The share coordinators, of this node and of others. */
  readonly shareState: ShareStateService;
  /** Sends a request to another broker, in the newest version that both know. Null: there was no response. */
  callBroker<Req, Res>(
    node: NodeId,
    codecs: CallCodecs<Req, Res>,
    request: Init<Req>,
    onResponse: (response: Res | null) => void,
  ): void;
  readonly patterns: Patterns;
  readonly checkStores?: CheckStores | undefined;
  /** Monotonic, and the same for all threads. */
  sharedMs(): number;
  /** The node's log directories, in the order of `log.dirs`. */
  logDirectories(onResponse: (directories: readonly LogDirectoryView[]) => void): void;
  /** Whether this node's replica of a partition lies in an offline log directory, or cannot be opened. */
  isOffline(row: PartitionRow): boolean;
  /** The configs of all groups (type 32) or client metrics subscriptions (16) that have any, by name. */
  resourceConfigs(type: number): ReadonlyMap<string, ReadonlyMap<string, string>>;
  /** Absent if authorization is disabled. */
  readonly authorizer: Authorizer | undefined;
  readonly quotas: Quotas;
  /** Ids for idempotent producers. */
  readonly producerIds: ProducerIds;
  /** A request failed because of an error in the broker. */
  fail(request: Request, error: unknown): void;
  readonly metrics: ServedCounters;
  readonly logins: AuthenticationServices;
  readonly tokens: TokenServices;
}

/** The generated codecs of one API. */
export interface CallCodecs<Req, Res> {
  readonly apiKey: number;
  readonly lowestVersion: number;
  readonly highestVersion: number;
  encode(writer: Writer, request: Init<Req>, version: number): void;
  decode(reader: Reader, version: number): Res;
}

/** The metrics that handlers record. `generation` is the generation of the topic's row. */
export interface ServedCounters {
  add(name: 'copiedFetchBytes' | 'replicatedBytes', amount: number): void;
  /** Counts one partition of a Produce or of a Fetch. */
  countProduce(topicRow: TopicRow, generation: number, hasFailed: boolean): void;
  countFetch(topicRow: TopicRow, generation: number, bytes: number, hasFailed: boolean): void;
  /** Counts an error code in a response, 0 included. */
  countError(apiKey: number, code: number): void;
  countErrorsIn(apiKey: number, response: object): void;
}

export interface LogDirectoryView {
  /** Undefined if unknown. */
  readonly id?: DirectoryId | undefined;
  /** An absolute path. */
  readonly path: string;
  readonly isOnline: boolean;
  /** The size of the volume; -1 if it could not be read. */
  readonly totalBytes: number;
  readonly usableBytes: number;
  /** Absent unless the directory is full or hung. */
  readonly health?: { readonly condition: number; readonly reserveBytes: number };
  readonly flushes?: Omit<Init<DirectoryFlushes>, 'logDir'>;
}

/** A topic that the broker creates for itself. */
export interface InternalTopic {
  readonly name: string;
  readonly numPartitions: number;
  readonly replicationFactor: number;
  readonly configs: readonly { readonly name: string; readonly value: string }[];
}

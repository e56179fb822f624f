import type { DirectoryId } from '../base/brands.ts';
import { loggerOf } from '../base/logger.ts';
import { noPatterns } from '../base/patterns.ts';
import { authentication } from '../broker/authentication.ts';
import type { FetchSessionCache } from '../broker/fetch-sessions.ts';
import { LongResponses } from '../broker/long-responses.ts';
import { LostClients } from '../broker/lost-clients.ts';
import type { MonitoringServices } from '../broker/monitoring-services.ts';
import type { ProducePort } from '../broker/ports.ts';
import { ProducerIds } from '../broker/producer-ids.ts';
import type { Request } from '../broker/request.ts';
import type { BrokerServices } from '../broker/services.ts';
import type { ShareServices } from '../broker/share/share-services.ts';
import type { TrafficSample } from '../broker/traffic-sample.ts';
import type { SharedMetadata } from '../metadata/columns/shared-metadata.ts';
import type { ClusterView } from '../metadata/delta.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { errorCode } from '../protocol/errors.ts';
import { lostDirectory } from '../replica/common/log-directory.ts';
import type { CredentialTable } from '../security/sasl/credential-table.ts';
import type { BrokerCalls } from './broker-calls.ts';
import type { Forwarder } from './controller/forwarder.ts';
import { requestProducerIdBlock } from './controller/producer-id-blocks.ts';
import { createInternalTopic, createTopicsAs, createTopicsFor } from './controller/topic-creation.ts';
import type { DelayedFetches } from './fetch/delayed-fetches.ts';
import type { ShardRequests } from './partitions/cross-shard-requests.ts';
import { viewLogDirectories } from './partitions/log-directory-views.ts';
import type { ResourceConfigTable } from './resource-configs.ts';
import type { ShardAccess } from './shard-access.ts';
import type { ShardConfig } from './shard-config.ts';
import { scrubberShard } from './shard-scrubbing.ts';
import type { ShardEnvironment, ShardStart } from './shard-start.ts';

/** The parts of a shard that serve its handlers. */
export interface ServiceParts {
  readonly shard: number;
  readonly later: BrokerServices['later'];
  readonly start: ShardStart;
  readonly environment: ShardEnvironment;
  readonly metadata: SharedMetadata;
  readonly config: ShardConfig;
  readonly produce: ProducePort;
  readonly trafficSample: TrafficSample;
  readonly fetch: DelayedFetches;
  readonly fetchSessions: FetchSessionCache;
  readonly shares: ShareServices;
  readonly metrics: Metrics;
  readonly requests: ShardRequests;
  readonly forwarder: Forwarder;
  readonly resourceConfigs: ResourceConfigTable;
  readonly access: ShardAccess;
  readonly calls: BrokerCalls | undefined;
  readonly writeMarkers: BrokerServices['writeMarkers'];
  readonly shareState: BrokerServices['shareState'];
  readonly credentials: CredentialTable;
  readonly monitoring: MonitoringServices;
  cluster(): ClusterView;
  /** The ids of the log directories, by index; undefined if one is not known. */
  directoryIds(): readonly (DirectoryId | undefined)[];
}

/** Builds the request handlers' services from a shard's parts. */
export function shardServices(parts: ServiceParts): BrokerServices {
  const { environment, metadata, config } = parts;
  const { directories, volumeSpace, logLevels } = environment;
  const logger = loggerOf(environment.clientLog, 'kafka.server.KafkaApis');
  const { nodeId, shards } = parts.start;
  const fail = (request: Request, error: unknown): void => {
    logger.error({ err: error, api: request.api.name }, 'a request failed unexpectedly');
    request.exchange.abort('a request failed unexpectedly');
  };
  return {
    nodeId,
    shard: parts.shard,
    shards,
    placement: metadata.placement,
    trafficSample: parts.trafficSample,
    clock: environment.clock,
    random: environment.random,
    logger,
    logLevels,
    events: environment.events,
    topics: metadata.topics,
    partitions: metadata.partitions,
    runtime: metadata.runtime,
    produce: parts.produce,
    fetch: parts.fetch,
    fetchSessions: parts.fetchSessions,
    shares: parts.shares,
    later: parts.later,
    longResponses: new LongResponses(parts.later),
    lostClients: new LostClients(parts.start.knownClients),
    metrics: parts.metrics,
    monitoring: parts.monitoring,
    mirrorThread: environment.mirrorThread,
    cluster: () => parts.cluster(),
    config: () => config.effective,
    topicOverrides: (row) => environment.decodeOverrides(metadata.topics.configOf(row)),
    ...controllerCalls(parts, fail),
    ...requestsToOwners(parts),
    logDirectories: (onResponse) => viewLogDirectories(directories, parts.directoryIds(), volumeSpace, onResponse),
    isOffline: (row) => {
      const index = metadata.runtime.logDirectory(row);
      const isLost = index === lostDirectory || metadata.runtime.isUnusable(row);
      return isLost || directories[index]?.disk.isOnline() === false;
    },
    resourceConfigs: (type) => parts.resourceConfigs.ofType(type),
    authorizer: parts.access.authorizer,
    quotas: parts.access.quotas,
    producerIds: createProducerIds(parts),
    fail,
    writeMarkers: parts.writeMarkers,
    shareState: parts.shareState,
    callBroker: (node, codecs, request, onResponse) => {
      if (parts.calls === undefined) onResponse(null);
      else parts.calls.call(node, codecs, request, onResponse);
    },
    sharedMs: environment.sharedMs,
    patterns: environment.patterns ?? noPatterns,
    checkStores: environment.checkStores,
    ...authentication({
      clock: environment.clock,
      logger,
      digests: environment.digests,
      tokenChecker: environment.tokenChecker,
      kerberos: environment.kerberos,
      credentials: parts.credentials,
      config: () => config.effective,
      count: (result) => parts.metrics.add(result, 1),
    }),
  };
}

function controllerCalls(
  { environment, config, forwarder }: ServiceParts,
  fail: BrokerServices['fail'],
): Pick<BrokerServices, 'forward' | 'createTopics' | 'createTopicsAs' | 'createInternalTopic'> {
  return {
    forward: (request, onResponse, body) => forwarder.forward(request, onResponse, body),
    createTopics: (names, request, created) => {
      const { fixed } = config.effective;
      createTopicsFor(names, request, fixed, forwarder).then(created, (error: unknown) => fail(request, error));
    },
    createTopicsAs: (request, topics, created) => {
      const failed = (err: unknown) => {
        environment.logger.error({ err }, 'topics could not be created');
        return { topics: [] };
      };
      createTopicsAs(request, topics, forwarder)
        .catch(failed)
        .then((response) => created(response.topics));
    },
    createInternalTopic: (topic, request, created) => {
      createInternalTopic(topic, forwarder).then(created, (error: unknown) => fail(request, error));
    },
  };
}

function requestsToOwners({
  requests,
}: ServiceParts): Pick<
  BrokerServices,
  | 'askPartition'
  | 'askWakeList'
  | 'askScrubber'
  | 'askStrayLogs'
  | 'describeStrayLogs'
  | 'askGroups'
  | 'askTransactions'
> {
  return {
    askPartition: (owner, request, onResponse) => {
      requests.ask(owner, request, onResponse);
    },
    askWakeList: (shard, request, onResponse) => requests.ask(shard, request, onResponse),
    askScrubber: (request, onResponse) => void requests.ask(scrubberShard, { ...request, kind: 'scrub' }, onResponse),
    describeStrayLogs: (query, onResponse) =>
      void requests.ask(scrubberShard, { ...query, kind: 'describeStrays' }, onResponse),
    askStrayLogs: (request, onResponse) =>
      void requests.ask(scrubberShard, { ...request, kind: 'readStray' }, onResponse),
    askGroups: (owner, request, onResponse) => requests.ask(owner, request, onResponse),
    askTransactions: (owner, request, onResponse) => {
      requests.ask(owner, request, onResponse);
    },
  };
}

function createProducerIds({ start, environment, forwarder, cluster }: ServiceParts): ProducerIds {
  const { clock, clientLog: logger } = environment;
  return new ProducerIds((onResponse) => {
    requestProducerIdBlock(start.nodeId, cluster(), forwarder).then(onResponse, (error: unknown) => {
      logger.error({ err: error }, 'no block of producer ids was received');
      onResponse({ errorCode: errorCode.UNKNOWN_SERVER_ERROR, firstId: 0n, count: 0 });
    });
  }, clock);
}

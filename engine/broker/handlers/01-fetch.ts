import { limits } from '../../base/limits.ts';
import type { ApiRow } from '../../protocol/api-table.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { FetchReader } from '../../protocol/fetch-reader.ts';
import { clusterName } from '../../security/acl-codes.ts';
import type { ApiHandler, ListenerContext } from '../api.ts';
import { notLeaderError } from '../ask-owners.ts';
import type { FetchPartition, FetchTopic } from '../fetch-partition.ts';
import type { FetchSession } from '../fetch-session.ts';
import type { FetchCall } from '../ports.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { type FetchContext, openContext, view } from './fetch-context.ts';
import { isFromBroker } from './fetch-from-broker.ts';
import { sendErrorResponse, sendResponse } from './fetch-response.ts';

const topicRefused = errorCode.TOPIC_AUTHORIZATION_FAILED;

/**
 * Fetch, versions 4 to 18. Sessions (KIP-227) from 7, leader epochs (KIP-320) from 9 and 12, topic ids (KIP-516) from
 * 13. Followers fetch up to the log's end, and name their broker epoch from 15 on (KIP-903). Consumers fetch up to the
 * high watermark, from version 11 on also from a follower (KIP-392). Tools that compare replicas (replica id -2) fetch
 * from any replica up to its end.
 *
 * The owners of the ready partitions report how much is available. When that reaches min_bytes, or there is an error,
 * or the wait ends, max_bytes is divided in order. The records are then read into memory that is sent as it is,
 * or they stay in their files and are sent with sendfile.
 */
export function fetchHandler(api: ApiRow, { services }: ListenerContext<BrokerServices>): ApiHandler {
  return {
    api,
    overlaps: false,
    start(request, resume) {
      const { exchange, version } = request;
      view.open(exchange.bytes, request.bodyStart, exchange.end, version);
      exchange.isFromReplica = view.replicaId >= 0;
      const namedCount = Math.max(view.partitionCount, view.topicCount, view.forgottenTopicCount);
      if (namedCount > limits.partitionsPerFetch + 2 * services.partitions.rowCount) {
        exchange.abort(`a Fetch names ${namedCount} topics or partitions, far more than the cluster has`);
        return true;
      }
      const isolationIsKnown = view.isolationLevel === 0 || view.isolationLevel === 1;
      const context = isolationIsKnown ? openContext(request, services) : errorCode.UNKNOWN_SERVER_ERROR;
      if (typeof context === 'number') {
        services.metrics.countError(api.key, context);
        sendErrorResponse(request, context);
        return true;
      }
      return serve(
        request,
        services,
        context,
        // Followers limit their fetches by their own configuration.
        Math.min(exchange.isFromReplica ? view.maxBytes : maxBytes(request, services), limits.oversizeBytes),
        resume,
      );
    },
  };
}

/** The maximum response size for a consumer. A quota lowers it to the consumer's burst allowance. */
function maxBytes(request: Request, { config, quotas }: BrokerServices): number {
  const { values } = config();
  const bytes = Math.min(view.maxBytes, values.number('fetch.max.bytes'));
  return quotas.has('consumer_byte_rate')
    ? Math.min(bytes, quotas.burst('consumer_byte_rate', request.quotaClient))
    : bytes;
}

/** One Fetch request, from the moment its session is up to date until the response. */
class ServedFetch implements FetchCall {
  readonly session: FetchSession;
  readonly reader: FetchReader;
  readonly minBytes: number;
  readonly maxBytes: number;
  maxWaitMs: number;
  readonly supportsSendfile: boolean;
  isDone = false;
  private readonly request: Request;
  private readonly services: BrokerServices;
  private readonly context: FetchContext;

  constructor(request: Request, services: BrokerServices, context: FetchContext, maxBytes: number) {
    this.request = request;
    this.services = services;
    this.context = context;
    this.session = context.session;
    this.reader = context.reader;
    this.minBytes = Math.min(view.minBytes, maxBytes);
    this.maxBytes = maxBytes;
    this.maxWaitMs = Math.max(view.maxWaitMs, 0);
    this.supportsSendfile = request.exchange.supportsSendfile;
  }

  done(): void {
    const { request, services, context, session } = this;
    request.peer.onClose = undefined;
    request.peer.completeEarly = undefined;
    // After 2^31 - 1 requests the epochs start again at 1, because 0 and -1 have other meanings.
    if (context.allPartitions === undefined) session.nextEpoch = (session.nextEpoch % 0x7fffffff) + 1;
    services.fetchSessions.release(session, request.exchange.isGone);
    this.isDone = true;
    try {
      sendResponse(request, services, context);
    } catch (error) {
      // Records that were read but not sent must be released here.
      for (const partition of session.ready()) partition.resetResult(0);
      services.fail(request, error);
    }
  }
}

function serve(
  request: Request,
  services: BrokerServices,
  context: FetchContext,
  maxBytes: number,
  resume: () => void,
): boolean {
  const { session } = context;
  const { peer, exchange } = request;
  const sessions = services.fetchSessions;
  const fetch = new ServedFetch(request, services, context, maxBytes);
  const failedCount = resolveReady(request, services, context, fetch);
  sessions.acquire(session, services.clock.monotonicMs());
  // A fetch with no partitions to read, such as one that closes a session, completes immediately.
  if (failedCount === session.size) {
    fetch.done();
    return true;
  }
  const started = services.fetch.start(fetch, resume);
  if (started === false) {
    sessions.release(session);
    // The request will be restarted unchanged, and would otherwise create a second session.
    if (context.allPartitions !== undefined) sessions.remove(context.sessionId);
    return false;
  }
  exchange.releaseRequest();
  if (!fetch.isDone) peer.onClose = started.cancel;
  if (!fetch.isDone) peer.completeEarly = started.completeEarly;
  return true;
}

/**
 * As in Apache Kafka, a consumer's fetch still waits for its other partitions after these errors. The consumer would
 * only repeat it at once. It does not wait if its previous fetch found the partition, as when the topic has been deleted
 * since. A follower backs off instead, and should learn early that it has to.
 */
const lastingErrors: ReadonlySet<number> = new Set([
  topicRefused,
  errorCode.UNKNOWN_TOPIC_ID,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);

/** Authorizes the ready partitions and finds their owners. Returns how many failed. */
function resolveReady(request: Request, services: BrokerServices, context: FetchContext, fetch: ServedFetch): number {
  const { session, reader, allPartitions } = context;
  const { access, exchange, peer } = request;
  session.useAs(reader, access, peer.authorizer?.version ?? 0);
  if (allPartitions !== undefined && services.placement.runningShards > 1) {
    // A full response must show every acknowledged record, even if the wake-up from another shard is still in its ring.
    for (const partition of allPartitions) {
      if (partition.needsVisit || partition.shard === services.shard) continue;
      if (services.runtime.highWatermark(partition.row) !== partition.highWatermark) session.markChanged(partition);
    }
  }
  const mayFetch = !exchange.isFromReplica || access.allows('ClusterAction', 'Cluster', clusterName);
  // A follower replicates the records of all producers, so it would fall behind with only one connection's time slice.
  if (exchange.isFromReplica && mayFetch) exchange.prioritize?.();
  const isReplica = isFromBroker(request, reader);
  let failedCount = 0;
  for (const partition of session.ready()) {
    const wasFound = partition.row >= 0;
    const code = mayFetch
      ? resolveTopic(request, services, partition.sessionTopic, session.usesTopicIds, isReplica) ||
        resolve(services, partition, reader)
      : topicRefused;
    partition.resetResult(code);
    if (code === 0) continue;
    partition.row = -1;
    failedCount += 1;
    if (exchange.isFromReplica || wasFound || !lastingErrors.has(code)) fetch.maxWaitMs = 0;
  }
  return failedCount;
}

/** Returns 0 or an error code. The session caches a successful lookup until the topic is deleted or the ACLs change. */
function resolveTopic(
  request: Request,
  { topics }: BrokerServices,
  topic: FetchTopic,
  byId: boolean,
  isReplica: boolean,
): number {
  if (topic.row >= 0 && topics.isLive(topic.row) && topics.generationOf(topic.row) === topic.generation) return 0;
  const row = byId ? topics.findById(topic.bytes, 0) : topics.findByNameString(topic.key);
  const { access } = request;
  if (!access.isFree && !isReplica && !(byId && row < 0)) {
    if (!access.allows('Read', 'Topic', byId ? topics.nameOf(row) : topic.key)) return topicRefused;
  }
  if (row < 0) return byId ? errorCode.UNKNOWN_TOPIC_ID : errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  topic.row = row;
  topic.generation = topics.generationOf(row);
  return 0;
}

/** Finds the row and the owner of a partition whose topic is resolved. Returns 0 or an error code. */
function resolve(services: BrokerServices, partition: FetchPartition, reader: FetchReader): number {
  const { topics, partitions, nodeId } = services;
  const topic = partition.sessionTopic;
  if (partition.row < 0 || partition.topicRow !== topic.row || partition.topicGeneration !== topic.generation) {
    partition.row = topics.partitionRow(topic.row, partition.partition);
    if (partition.row < 0) return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
    partition.topicRow = topic.row;
    partition.topicGeneration = topic.generation;
    partition.shard = services.placement.shardOf(topics.nameHashOf(topic.row), partition.partition);
  }
  const { row } = partition;
  const mayServe = partitions.leader(row) === nodeId || (!reader.requiresLeader && partitions.hasReplica(row, nodeId));
  if (!mayServe) return notLeaderError(services, row, partition.currentLeaderEpoch);
  partition.readOffset = partition.fetchOffset;
  return 0;
}

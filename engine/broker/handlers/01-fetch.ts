import type { FetchReader } from '../../base/fetch-reader.ts';
import type { ApiRow } from '../../protocol/api-table.ts';
import { errorCode } from '../../protocol/errors.ts';
import { clusterName } from '../../security/acl-codes.ts';
import type { ApiHandler, ListenerContext } from '../api.ts';
import { notLeaderError } from '../ask-owners.ts';
import type { FetchPartition } from '../fetch-sessions.ts';
import { FetchTarget } from '../ports.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { type FetchContext, openContext, topicIdsSince, useSession, view } from './fetch-context.ts';
import { sendErrorResponse, sendResponse } from './fetch-response.ts';

const topicRefused = errorCode.TOPIC_AUTHORIZATION_FAILED;

/**
 * Fetch, versions 4 to 18. Sessions (KIP-227) from 7, leader epochs (KIP-320) from 9 and 12, topic ids (KIP-516) from
 * 13. Followers fetch up to the log's end, and name their broker epoch from 15 on (KIP-903). Consumers fetch up to the
 * high watermark, from version 11 on also from a follower (KIP-392). Tools that compare replicas (replica id -2) fetch
 * from any replica up to its end.
 *
 * The partitions' owners report how much is available. When that reaches min_bytes, or there is an error, or the wait
 * ends, max_bytes is divided in the order of the request. The records are then read into memory that is sent as it is,
 * or they stay in their files and are sent with sendfile.
 */
export function fetchHandler(api: ApiRow, { services }: ListenerContext<BrokerServices>): ApiHandler {
  return {
    api,
    overlaps: false,
    start(request, resume) {
      const { exchange, version } = request;
      view.open(exchange.bytes, request.bodyStart, exchange.end, version);
      exchange.isOfReplica = view.replicaId >= 0;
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
        exchange.isOfReplica ? view.maxBytes : maxBytes(request, services),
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

function serve(
  request: Request,
  services: BrokerServices,
  context: FetchContext,
  maxBytes: number,
  resume: () => void,
): boolean {
  const targets: (FetchTarget | undefined)[] = [];
  const known: FetchTarget[] = [];
  const errors: number[] = [];
  const { access } = request;
  const mayFetch = !request.exchange.isOfReplica || access.allows('ClusterAction', 'Cluster', clusterName);
  for (const partition of context.partitions) {
    const target = mayFetch ? targetOf(request, services, partition, context.reader) : topicRefused;
    errors.push(typeof target === 'number' ? target : 0);
    targets.push(typeof target === 'number' ? undefined : target);
    if (typeof target !== 'number') known.push(target);
  }
  let isDone = false;
  const finish = (): void => {
    isDone = true;
    request.peer.onClose = undefined;
    request.peer.hurry = undefined;
    try {
      sendResponse(request, services, context, targets, errors);
    } catch (error) {
      // Records that were read but not sent must be released here.
      for (const target of known) target.records?.release();
      services.fail(request, error);
    }
  };
  const failed = errors.some((code) => code !== 0);
  // If no partition has to be asked, there is nothing to wait for. One example is the request that closes a session.
  if (known.length === 0) {
    useSession(services, context);
    finish();
    return true;
  }
  const started = services.fetch.start(
    {
      targets: known,
      reader: context.reader,
      minBytes: failed ? 0 : Math.min(view.minBytes, maxBytes),
      maxBytes,
      maxWaitMs: failed ? 0 : Math.max(view.maxWaitMs, 0),
      takesFiles: request.exchange.takesFiles,
      done: finish,
    },
    resume,
  );
  if (started === false) {
    // The request will be started again unchanged: a session made for it now would be made twice.
    if (context.session !== undefined && !context.isIncremental) services.fetchSessions.remove(context.session.id);
    return false;
  }
  useSession(services, context);
  request.exchange.releaseRequest();
  // Do not create a closure here: V8 would keep each one, with everything that the request references, until the next
  // major GC, and every minor GC would copy them.
  if (!isDone) request.peer.onClose = started.cancel;
  if (!isDone) request.peer.hurry = started.hurry;
  return true;
}

/** The partition's owner and the request for it, or an error code. */
function targetOf(
  request: Request,
  services: BrokerServices,
  partition: FetchPartition,
  reader: FetchReader,
): FetchTarget | number {
  const { topics, partitions } = services;
  const byId = request.version >= topicIdsSince;
  const topicRow = byId ? topics.findById(partition.topicBytes, 0) : topics.findByNameString(partition.topic);
  const { access } = request;
  if (!access.isFree && !request.exchange.isOfReplica && !(byId && topicRow < 0)) {
    const name = byId ? topics.nameOf(topicRow) : partition.topic;
    if (!access.allows('Read', 'Topic', name)) return topicRefused;
  }
  if (topicRow < 0) return byId ? errorCode.UNKNOWN_TOPIC_ID : errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const row = topics.partitionRow(topicRow, partition.partition);
  if (row < 0) return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const mayServe =
    partitions.leader(row) === services.nodeId ||
    (!reader.onlyOfLeaders && partitions.replicas(row).includes(services.nodeId));
  if (!mayServe) return notLeaderError(services, row, partition.currentLeaderEpoch);
  const target = new FetchTarget(
    services.placement.shardOf(topics.nameHashOf(topicRow), partition.partition),
    row,
    topics.generationOf(topicRow),
    partition.currentLeaderEpoch,
    partition.lastFetchedEpoch,
    partition.fetchOffset,
    Math.max(partition.maxBytes, 0),
  );
  target.topicRow = topicRow;
  target.followerLogStartOffset = partition.logStartOffset;
  return target;
}

import { type FetchReader, readerId } from '../../base/fetch-reader.ts';
import { partitionKey } from '../../base/partition-key.ts';
import type { Releases, Sendable } from '../../base/transport.ts';
import { rackHash } from '../../metadata/queries/rack-hash.ts';
import type { ApiRow } from '../../protocol/api-table.ts';
import { errorCode } from '../../protocol/errors.ts';
import { decodeUtf8 } from '../../protocol/utf8.ts';
import { uuidFromBytes } from '../../protocol/uuid.ts';
import { FetchRequestView } from '../../protocol/views/fetch-request-view.ts';
import { FetchResponseWriter } from '../../protocol/views/fetch-response-writer.ts';
import { splicedFromBytes, Writer } from '../../protocol/writer.ts';
import { clusterName } from '../../security/acl-codes.ts';
import type { ApiHandler, ListenerContext } from '../api.ts';
import { whyNotLed } from '../ask-owners.ts';
import { FetchPartition, type FetchSession, sessionEpoch } from '../fetch-sessions.ts';
import { LeaderHints } from '../leader-hints.ts';
import { FetchTarget } from '../ports.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { throttle } from '../throttle.ts';

/**
 * Fetch, versions 4 to 18. Sessions (KIP-227) from 7, epochs of readers (KIP-320) from 9 and 12, topic ids (KIP-516)
 * from 13. Followers fetch up to the log's end, and name the epoch of their registration from 15 on (KIP-903).
 * Consumers fetch up to the high watermark, from version 11 on also from a follower (KIP-392). Tools that compare
 * replicas (replica id -2) fetch from any replica up to its end.
 *
 * The partitions' owners tell what there is to read. When that reaches min_bytes, or there is an error, or the wait
 * ends, max_bytes is divided in the order of the request. The records are then read into memory that is sent as it is,
 * or they stay in their files and the kernel sends them from there.
 */
const sessionsSince = 7;
const topicIdsSince = 13;
/** From this version on, answers name the current leader (KIP-951). */
const leadersSince = 16;
/** From this version on, consumers can read from followers. */
const followersSince = 11;

/** What one request fetches, and its session. */
interface FetchContext {
  readonly partitions: readonly FetchPartition[];
  readonly session: FetchSession | undefined;
  /** An incremental answer leaves out partitions that have not changed. */
  readonly isIncremental: boolean;
  readonly reader: FetchReader;
}

const topicRefused = errorCode.TOPIC_AUTHORIZATION_FAILED;
const view = new FetchRequestView();
const responseWriter = new FetchResponseWriter();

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
        answerError(request, context);
        return true;
      }
      return serve(
        request,
        services,
        context,
        // Followers limit their fetches by their own configuration.
        exchange.isOfReplica ? view.maxBytes : mostBytes(request, services),
        resume,
      );
    },
  };
}

/** The limit of an answer for a consumer. A quota lowers it to what the consumer may use at once. */
function mostBytes(request: Request, { config, quotas }: BrokerServices): number {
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
      answer(request, services, context, targets, errors);
    } catch (error) {
      // Records that were read but not sent must be given back here.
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
  // Not a function made here: V8 would keep each one, with all that the request refers to, until it collects the whole
  // heap, and each small collection would copy them.
  if (!isDone) request.peer.onClose = started.cancel;
  if (!isDone) request.peer.hurry = started.hurry;
  return true;
}

function useSession(services: BrokerServices, { session, isIncremental }: FetchContext): void {
  if (session === undefined) return;
  services.fetchSessions.touch(session, services.clock.monotonicMs());
  // After 2^31 - 1 requests the epochs start again at 1, because 0 and -1 have other meanings.
  if (isIncremental) session.nextEpoch = session.nextEpoch === 0x7fffffff ? 1 : session.nextEpoch + 1;
}

/** The partition's owner and the question for it, or an error code. */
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
  if (!mayServe) return whyNotLed(services, row, partition.currentLeaderEpoch);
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

/** The only replica selector that Millrace has; others are Java classes. */
const rackAwareSelector = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';

/** A replica that moves between directories (-3) reads as consumers do. */
const futureReplicaId = -3;

function replicaIdOf(named: number): number {
  if (named >= 0) return named;
  return named === readerId.consumer || named === futureReplicaId ? readerId.consumer : readerId.comparer;
}

/** Neither client names its software. kafka-python 2.0 sends version 4, and the Reader of kafka-go version 10. */
function mayExposeControlRecords({ version, clientId }: Request): boolean {
  return version === 4 || (version <= 10 && clientId?.includes('kafka-go') === true);
}

function readerOf(request: Request, services: BrokerServices): FetchReader {
  const replicaId = replicaIdOf(view.replicaId);
  const isConsumer = replicaId === readerId.consumer;
  const { bytes } = request.exchange;
  const hasRack = isConsumer && request.version >= followersSince && view.rackIdBytes > 0;
  const isAware = hasRack && services.config().values.textOrNull('replica.selector.class') === rackAwareSelector;
  return {
    readCommitted: isConsumer && view.isolationLevel === 1,
    replicaId,
    brokerEpoch: view.replicaEpoch,
    onlyOfLeaders: replicaId >= 0 || (isConsumer && request.version < followersSince),
    exposesControlRecords: mayExposeControlRecords(request),
    rack: isAware ? rackHash(decodeUtf8(bytes, view.rackIdStart, view.rackIdStart + view.rackIdBytes)) : 0,
  };
}

/** Finds or makes the session. Returns what to fetch, or an error code for the whole request. */
function openContext(request: Request, services: BrokerServices): FetchContext | number {
  const sessions = services.fetchSessions;
  const { sessionId, sessionEpoch: epoch } = view;
  const reader = readerOf(request, services);
  if (request.version < sessionsSince) {
    return { partitions: requestedPartitions(request), session: undefined, isIncremental: false, reader };
  }
  if (epoch === sessionEpoch.final || epoch === sessionEpoch.initial) {
    if (sessionId !== 0) sessions.remove(sessionId);
    const partitions = requestedPartitions(request);
    const wantsSession = epoch === sessionEpoch.initial;
    const usesTopicIds = request.version >= topicIdsSince;
    const nowMs = services.clock.monotonicMs();
    const session = wantsSession ? sessions.create(usesTopicIds, view.replicaId >= 0, nowMs, partitions) : undefined;
    return { partitions, session, isIncremental: false, reader };
  }
  const session = sessions.get(sessionId);
  if (session === undefined) return errorCode.FETCH_SESSION_ID_NOT_FOUND;
  if (session.nextEpoch !== epoch) return errorCode.INVALID_FETCH_SESSION_EPOCH;
  if (session.usesTopicIds !== request.version >= topicIdsSince) return errorCode.FETCH_SESSION_TOPIC_ID_ERROR;
  const bytesBefore = session.bytes;
  updateSession(request, session);
  const partitions = [...session.partitions.values()];
  if (partitions.length === 0 || (session.bytes > bytesBefore && sessions.isOverfull)) {
    // Nothing is left to fetch, or there is no room for more: the session ends, and its id is no longer accepted.
    sessions.remove(sessionId);
    return { partitions, session: undefined, isIncremental: false, reader };
  }
  return { partitions, session, isIncremental: true, reader };
}

function updateSession(request: Request, session: FetchSession): void {
  for (const partition of requestedPartitions(request)) {
    const key = partitionKey(partition.topic, partition.partition);
    const known = session.partitions.get(key);
    if (known === undefined) {
      session.add(partition);
      continue;
    }
    known.maxBytes = partition.maxBytes;
    known.fetchOffset = partition.fetchOffset;
    known.currentLeaderEpoch = partition.currentLeaderEpoch;
    known.lastFetchedEpoch = partition.lastFetchedEpoch;
    known.logStartOffset = partition.logStartOffset;
  }
  view.beginForgotten();
  while (view.nextForgottenTopic()) {
    const topic = currentTopic(request);
    while (view.nextForgottenPartition()) session.forget(topic, view.partition);
  }
}

/** The partitions in the request, each once. If one is named twice, the last entry counts. */
function requestedPartitions(request: Request): FetchPartition[] {
  const partitions: FetchPartition[] = [];
  const seen = new Map<string, number>();
  view.rewind();
  while (view.nextTopic()) {
    const topic = currentTopic(request);
    const topicBytes = currentTopicBytes(request);
    while (view.nextPartition()) {
      const partition = new FetchPartition(topic, topicBytes, view.partition);
      partition.maxBytes = view.partitionMaxBytes;
      partition.fetchOffset = view.fetchOffset;
      partition.currentLeaderEpoch = view.currentLeaderEpoch;
      partition.lastFetchedEpoch = view.lastFetchedEpoch;
      partition.logStartOffset = view.logStartOffset;
      if (view.partitionCount === 1) return [partition];
      const key = partitionKey(topic, view.partition);
      const before = seen.get(key);
      if (before !== undefined) {
        partitions[before] = partition;
        continue;
      }
      seen.set(key, partitions.length);
      partitions.push(partition);
    }
  }
  return partitions;
}

function currentTopic(request: Request): string {
  const { bytes } = request.exchange;
  if (request.version >= topicIdsSince) return uuidFromBytes(bytes, view.topicIdStart);
  return decodeUtf8(bytes, view.topicNameStart, view.topicNameStart + view.topicNameBytes);
}

/** A copy of the topic's name or id in the form for answers. */
function currentTopicBytes(request: Request): Uint8Array {
  const byId = request.version >= topicIdsSince;
  const start = byId ? view.topicIdStart : view.topicNameStart;
  return request.exchange.bytes.slice(start, start + (byId ? 16 : view.topicNameBytes));
}

function answerError(request: Request, code: number): void {
  request.answerEncoded((writer) => {
    responseWriter.begin(writer, request.version, 0, code, 0, 0);
    responseWriter.end([]);
  });
}

function answer(
  request: Request,
  services: BrokerServices,
  context: FetchContext,
  targets: readonly (FetchTarget | undefined)[],
  errors: readonly number[],
): void {
  const included: number[] = [];
  context.partitions.forEach((partition, index) => {
    const target = targets[index];
    if (noteAnswer(context, partition, target, target?.errorCode ?? errors[index]!)) included.push(index);
  });
  const writer = new Writer();
  const throttleMs = request.exchange.isOfReplica
    ? 0
    : throttle(services.quotas, request, 'consumer_byte_rate', bytesOf(targets));
  const topicCount = countTopics(context, included);
  responseWriter.begin(writer, request.version, throttleMs, 0, context.session?.id ?? 0, topicCount);
  const hints = request.version >= leadersSince ? new LeaderHints(services, request.identity.listenerName) : undefined;
  for (let from = 0; from < included.length; ) {
    const { topic, topicBytes } = context.partitions[included[from]!]!;
    let end = from;
    while (end < included.length && context.partitions[included[end]!]!.topic === topic) end += 1;
    responseWriter.topic(topicBytes, 0, topicBytes.length, end - from);
    for (; from < end; from++) {
      const index = included[from]!;
      writePartition(context, context.partitions[index]!, targets[index], errors[index]!, hints);
      services.metrics.countError(request.api.key, targets[index]?.errorCode ?? errors[index]!);
    }
  }
  responseWriter.end(hints?.endpoints ?? []);
  services.metrics.countError(request.api.key, 0);
  for (const target of targets) if (target !== undefined) count(services, target, context.reader);
  services.watch?.traffic?.countFetch(request, targets);
  noteHome(request, context, targets);
  if (services.trafficSample.isRecording) services.trafficSample.noteFetch(request.peer.id, targets);
  const fetched = targets.filter((target): target is FetchTarget => target?.records !== undefined);
  for (const target of fetched) {
    const { lengthBytes, lent } = target.records!;
    if (lengthBytes < splicedFromBytes) services.metrics.add('copiedFetchBytes', lengthBytes);
    lent?.whenCut(() => request.exchange.abort('the records that it was being sent were cut away'));
  }
  const parts = responseWriter.parts();
  request.answerBody(parts, releasesOf(parts, fetched));
}

function bytesOf(targets: readonly (FetchTarget | undefined)[]): number {
  let bytes = 0;
  for (const target of targets) bytes += target?.records?.lengthBytes ?? 0;
  return bytes;
}

/** Each partition's records are given back when they are sent; small ones were copied, and are given back at once. */
function releasesOf(parts: readonly Sendable[], fetched: readonly FetchTarget[]): Releases | undefined {
  let releases: Releases[number][] | undefined;
  let next = 0;
  for (const target of fetched) {
    const { lengthBytes, where, release } = target.records!;
    const at = lengthBytes < splicedFromBytes ? -1 : parts.indexOf(where, next);
    if (at === -1) {
      target.records = undefined;
      release();
      continue;
    }
    releases ??= new Array(parts.length).fill(undefined);
    releases[at] = release;
    next = at + 1;
  }
  return releases;
}

/** Refusals that Apache Kafka does not count as failures of the broker. */
const expectedRefusals: ReadonlySet<number> = new Set([
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.FENCED_LEADER_EPOCH,
  errorCode.UNKNOWN_LEADER_EPOCH,
  errorCode.REPLICA_NOT_AVAILABLE,
  errorCode.KAFKA_STORAGE_ERROR,
  errorCode.OFFSET_OUT_OF_RANGE,
  errorCode.INCONSISTENT_TOPIC_ID,
]);

function count({ metrics }: BrokerServices, target: FetchTarget, { replicaId }: FetchReader): void {
  const { topicRow, topicGeneration, errorCode: code, records } = target;
  const hasFailed = code !== 0 && !expectedRefusals.has(code);
  const bytes = records?.lengthBytes ?? 0;
  if (replicaId >= 0) metrics.add('replicatedBytes', bytes);
  metrics.countFetch(topicRow, topicGeneration, replicaId >= 0 ? 0 : bytes, hasFailed);
}

function noteHome(request: Request, { session }: FetchContext, targets: readonly (FetchTarget | undefined)[]): void {
  const { home } = request.peer;
  if (home === undefined) return;
  if (session !== undefined) session.peerId = request.peer.id;
  for (const target of targets) if (target?.records !== undefined) home.note(target.shard, target.records.lengthBytes);
}

/**
 * The number of topics in the answer. It lists partitions in the session's order, so a topic may occur more than once.
 */
function countTopics(context: FetchContext, included: readonly number[]): number {
  let count = 0;
  let last: string | undefined;
  for (const index of included) {
    const { topic } = context.partitions[index]!;
    if (topic !== last) count += 1;
    last = topic;
  }
  return count;
}

function writePartition(
  context: FetchContext,
  partition: FetchPartition,
  target: FetchTarget | undefined,
  error: number,
  hints: LeaderHints | undefined,
): void {
  const code = target?.errorCode ?? error;
  const records = code === 0 ? target?.records : undefined;
  responseWriter.partition(
    partition.partition,
    code,
    target?.highWatermark ?? -1,
    target?.lastStableOffset ?? -1,
    target?.logStartOffset ?? -1,
    context.reader.readCommitted ? (target?.abortedTransactions ?? []) : null,
    code === 0 ? (target?.preferredReplica ?? -1) : -1,
    records?.lengthBytes ?? 0,
  );
  if (target !== undefined && target.divergingEpoch !== -1) {
    responseWriter.divergingEpoch(target.divergingEpoch, target.divergingEndOffset);
  }
  if (code === errorCode.NOT_LEADER_OR_FOLLOWER || code === errorCode.FENCED_LEADER_EPOCH) {
    const leader = hints?.leaderOfId(partition.topic, partition.partition);
    if (leader !== undefined) responseWriter.currentLeader(leader.id, leader.epoch);
  }
  if (records !== undefined) responseWriter.records(records.where);
}

/** Whether the partition belongs in the answer. The session remembers what it was told. */
function noteAnswer(
  context: FetchContext,
  partition: FetchPartition,
  target: FetchTarget | undefined,
  code: number,
): boolean {
  const highWatermark = target?.highWatermark ?? -1;
  const logStartOffset = target?.logStartOffset ?? -1;
  const hasRecords = target?.records !== undefined;
  const isDiverging = target !== undefined && target.divergingEpoch !== -1;
  const changed =
    hasRecords ||
    code !== 0 ||
    isDiverging ||
    (target?.preferredReplica ?? -1) !== -1 ||
    highWatermark !== partition.answeredHighWatermark ||
    logStartOffset !== partition.answeredLogStartOffset;
  // A follower that must cut its log ignores the rest of the answer, so it is told again.
  partition.answeredHighWatermark = isDiverging ? -2 : highWatermark;
  partition.answeredLogStartOffset = logStartOffset;
  if (hasRecords && context.session !== undefined) context.session.moveToEnd(partition);
  return changed || !context.isIncremental;
}

/** Encodes a Fetch response and records its metrics. */
import type { FetchReader } from '../../base/fetch-reader.ts';
import { type Releases, type Sendable, sendableBytes } from '../../base/transport.ts';
import { errorCode } from '../../protocol/errors.ts';
import { FetchResponseWriter } from '../../protocol/views/fetch-response-writer.ts';
import { splicedFromBytes, Writer } from '../../protocol/writer.ts';
import type { FetchPartition } from '../fetch-partition.ts';
import { LeaderHints } from '../leader-hints.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { throttle } from '../throttle.ts';
import type { FetchContext } from './fetch-context.ts';

/** From this version on, responses name the current leader (KIP-951). */
const leadersSince = 16;

const responseWriter = new FetchResponseWriter();
/** All of a thread's responses share this writer's buffer. */
const responses = new Writer();

export function sendErrorResponse(request: Request, code: number): void {
  request.respondEncoded((writer) => {
    responseWriter.begin(writer, request.version, 0, code, 0, 0);
    responseWriter.end([]);
  });
}

export function sendResponse(request: Request, services: BrokerServices, context: FetchContext): void {
  const { session, reader, allPartitions } = context;
  const ready = session.ready();
  const fetched = ready.filter(hasRecords);
  const parts = writeResponse(request, services, context, allPartitions ?? ready.filter(mustBeSent), bytesOf(fetched));
  for (const partition of allPartitions ?? ready) if (partition.row >= 0) count(services, partition, reader);
  services.monitoring?.traffic?.countFetch(request, fetched);
  if (services.trafficSample.isRecording) services.trafficSample.recordFetch(request.peer.id, fetched);
  session.peerId = request.peer.id;
  for (const { records, shard } of fetched) {
    const { lengthBytes, fileRegion } = records!;
    request.peer.home?.note(shard, lengthBytes);
    if (lengthBytes < splicedFromBytes) services.metrics.add('copiedFetchBytes', lengthBytes);
    fileRegion?.whenTruncated(() => request.exchange.abort('the log was truncated while its records were being sent'));
  }
  const releases = releasesOf(parts, fetched);
  session.markSent();
  request.exchange.respond(parts, releases);
}

const hasRecords = (partition: FetchPartition): boolean => partition.records !== undefined;
const mustBeSent = (partition: FetchPartition): boolean => partition.mustBeSent;

function writeResponse(
  request: Request,
  services: BrokerServices,
  { sessionId, reader }: FetchContext,
  included: readonly FetchPartition[],
  recordBytes: number,
): readonly Sendable[] {
  const { version, exchange, replyHeaderBytes } = request;
  const throttleMs = exchange.isFromReplica ? 0 : throttle(services.quotas, request, 'consumer_byte_rate', recordBytes);
  const writer = responses.next();
  writer.skip(replyHeaderBytes);
  responseWriter.begin(writer, version, throttleMs, 0, sessionId, countTopics(included));
  let hints: LeaderHints | undefined;
  for (let from = 0; from < included.length; ) {
    const topic = included[from].sessionTopic;
    let end = from;
    while (end < included.length && included[end].sessionTopic === topic) end += 1;
    responseWriter.topic(topic.bytes, 0, topic.bytes.length, end - from);
    for (; from < end; from++) {
      const partition = included[from];
      if (partition.errorCode !== 0 && version >= leadersSince) {
        hints ??= new LeaderHints(services, request.identity.listenerName);
      }
      writePartition(partition, reader, hints);
      services.metrics.countError(request.api.key, partition.errorCode);
    }
  }
  responseWriter.end(hints?.endpoints ?? []);
  services.metrics.countError(request.api.key, 0);
  const parts = responseWriter.parts();
  let bodyBytes = -replyHeaderBytes;
  for (const part of parts) bodyBytes += sendableBytes(part);
  request.writeReplyHeader(parts[0] as Uint8Array, bodyBytes);
  return parts;
}

function bytesOf(fetched: readonly FetchPartition[]): number {
  let bytes = 0;
  for (const { records } of fetched) bytes += records!.lengthBytes;
  return bytes;
}

/** Each partition's records are released when they have been sent; small ones were copied, and are released at once. */
function releasesOf(parts: readonly Sendable[], fetched: readonly FetchPartition[]): Releases | undefined {
  let releases: Releases[number][] | undefined;
  let next = 0;
  for (const { records } of fetched) {
    const { lengthBytes, where, release } = records!;
    const at = lengthBytes < splicedFromBytes ? -1 : parts.indexOf(where, next);
    if (at === -1) {
      release();
      continue;
    }
    releases ??= new Array(parts.length).fill(undefined);
    releases[at] = release;
    next = at + 1;
  }
  return releases;
}

/** Errors that Apache Kafka does not count as failed requests. */
const expectedErrors: ReadonlySet<number> = new Set([
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.FENCED_LEADER_EPOCH,
  errorCode.UNKNOWN_LEADER_EPOCH,
  errorCode.REPLICA_NOT_AVAILABLE,
  errorCode.KAFKA_STORAGE_ERROR,
  errorCode.OFFSET_OUT_OF_RANGE,
  errorCode.INCONSISTENT_TOPIC_ID,
]);

function count({ metrics }: BrokerServices, target: FetchPartition, { replicaId }: FetchReader): void {
  const { topicRow, topicGeneration, errorCode: code, records } = target;
  const hasFailed = code !== 0 && !expectedErrors.has(code);
  const bytes = records?.lengthBytes ?? 0;
  if (replicaId >= 0) metrics.add('replicatedBytes', bytes);
  metrics.countFetch(topicRow, topicGeneration, replicaId >= 0 ? 0 : bytes, hasFailed);
}

/**
 * The number of topics in the response. It lists partitions in the session's order, so a topic may occur more than
 * once.
 */
function countTopics(included: readonly FetchPartition[]): number {
  let count = 0;
  for (let index = 0; index < included.length; index++) {
    if (index === 0 || included[index].sessionTopic !== included[index - 1].sessionTopic) count += 1;
  }
  return count;
}

function writePartition(partition: FetchPartition, reader: FetchReader, hints: LeaderHints | undefined): void {
  const code = partition.errorCode;
  const records = code === 0 ? partition.records : undefined;
  responseWriter.partition(
    partition.partition,
    code,
    partition.highWatermark,
    partition.lastStableOffset,
    partition.logStartOffset,
    reader.readCommitted ? partition.abortedTransactions : null,
    code === 0 ? partition.preferredReplica : -1,
    records?.lengthBytes ?? 0,
  );
  if (partition.divergingEpoch !== -1)
    responseWriter.divergingEpoch(partition.divergingEpoch, partition.divergingEndOffset);
  if (code === errorCode.NOT_LEADER_OR_FOLLOWER || code === errorCode.FENCED_LEADER_EPOCH) {
    const leader = hints?.leaderOfId(partition.topic, partition.partition);
    if (leader !== undefined) responseWriter.currentLeader(leader.id, leader.epoch);
  }
  if (records !== undefined) responseWriter.records(records.where);
}

/** Encodes a Fetch response and records its metrics. */

import { logLimits } from '../../base/limits.ts';
import type { Releases } from '../../base/transport.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { FetchReader } from '../../protocol/fetch-reader.ts';
import { FetchResponseWriter } from '../../protocol/views/fetch-response-writer.ts';
import type { Writer } from '../../protocol/writer.ts';
import type { FetchedRecords, FetchPartition } from '../fetch-partition.ts';
import { LeaderHints } from '../leader-hints.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { isOverFetchQuota, throttle } from '../throttle.ts';
import type { FetchContext } from './fetch-context.ts';
import { isFromBroker } from './fetch-from-broker.ts';

/** From this version on, responses name the current leader (KIP-951). */
const leadersSince = 16;

const responseWriter = new FetchResponseWriter();
/** The usual size of the fields of a partition and its topic, and of those of the response itself. */
const overheadBytes = 48;
type Partitions = readonly FetchPartition[];
const noEndpoints: readonly never[] = [];

export function sendErrorResponse(request: Request, code: number): void {
  request.respondEncoded((writer) => {
    responseWriter.begin(writer, request.version, 0, code, 0, 0);
    responseWriter.end([]);
  });
}

export function sendResponse(request: Request, services: BrokerServices, context: FetchContext): void {
  const { session, allPartitions, reader } = context;
  const ready = session.ready();
  // This is decided last, because other connections may have used up the quota while this fetch waited.
  if (!isFromBroker(request, reader) && isOverFetchQuota(services.quotas, request)) {
    for (const partition of ready) partition.withholdRecords();
  }
  const included = allPartitions ?? ready.filter((partition) => partition.mustBeSent);
  if (allPartitions === undefined) {
    for (const partition of ready) if (!partition.mustBeSent && partition.row >= 0) count(services, partition, reader);
  }
  const recordBytes = countIncluded(request, services, reader, included);
  const writer = request.beginResponse(expectedBytes(included));
  const releases = writeResponse(request, services, context, included, writer, recordBytes);
  for (const { records } of included) if (records !== undefined && isCopied(records)) records.release();
  session.peerId = request.peer.id;
  session.markSent();
  request.sendResponse(responseWriter.parts(), releases);
}

/** A copy is cheaper than one more part of a vectored write, and frees the memory of the records at once. */
function isCopied({ lengthBytes, fileRegion }: FetchedRecords): boolean {
  return lengthBytes < logLimits.sentInPlaceBytes && fileRegion === undefined;
}

/** Records the metrics of the included partitions, and returns the size of their records. */
function countIncluded(request: Request, services: BrokerServices, reader: FetchReader, included: Partitions): number {
  let bytes = 0;
  let copiedBytes = 0;
  for (const partition of included) {
    const { records } = partition;
    if (partition.row >= 0) count(services, partition, reader);
    services.metrics.countError(request.api.key, partition.errorCode);
    if (records === undefined) continue;
    bytes += records.lengthBytes;
    request.peer.home?.note(partition.shard, records.lengthBytes);
    if (isCopied(records)) copiedBytes += records.lengthBytes;
  }
  if (bytes > 0) request.peer.coordinator?.stopFollowing();
  services.metrics.add('copiedFetchBytes', copiedBytes);
  if (reader.replicaId >= 0) services.metrics.add('replicatedBytes', bytes);
  services.metrics.countError(request.api.key, 0);
  services.monitoring?.traffic?.countFetch(request, included);
  if (services.trafficSample.isRecording) services.trafficSample.recordFetch(request.peer.id, included);
  return bytes;
}

/** The usual size of what is written into the response's own memory. */
function expectedBytes(included: Partitions): number {
  let bytes = overheadBytes;
  for (const { sessionTopic, records } of included) {
    bytes += overheadBytes + sessionTopic.bytes.length;
    if (records !== undefined && isCopied(records)) bytes += records.lengthBytes;
  }
  return bytes;
}

/** Returns the callbacks that release the records that were not copied, when they have been sent. */
function writeResponse(
  request: Request,
  services: BrokerServices,
  { sessionId, reader }: FetchContext,
  included: Partitions,
  writer: Writer,
  recordBytes: number,
): Releases | undefined {
  const { version } = request;
  const throttleMs = isFromBroker(request, reader)
    ? 0
    : throttle(services.quotas, request, 'consumer_byte_rate', recordBytes);
  responseWriter.begin(writer, version, throttleMs, 0, sessionId, countTopics(included));
  let hints: LeaderHints | undefined;
  let releases: Releases[number][] | undefined;
  for (let from = 0; from < included.length; ) {
    const topic = included[from].sessionTopic;
    const end = endOfTopic(included, from);
    responseWriter.topic(topic.bytes, 0, topic.bytes.length, end - from);
    for (; from < end; from++) {
      const partition = included[from];
      if (partition.errorCode !== 0 && version >= leadersSince) {
        hints ??= new LeaderHints(services, request.identity.listenerName);
      }
      writePartition(partition, reader, hints);
      const { records } = partition;
      if (records === undefined) continue;
      if (isCopied(records)) responseWriter.copyRecords(records.bytes, records.start, records.lengthBytes);
      else referTo(records, request, reader.replicaId >= 0, (releases ??= []));
    }
  }
  responseWriter.end(hints?.endpoints ?? noEndpoints);
  return releases;
}

function referTo(
  records: FetchedRecords,
  { exchange }: Request,
  isFollower: boolean,
  releases: Releases[number][],
): void {
  const { bytes, start, lengthBytes, fileRegion } = records;
  fileRegion?.whenTruncated(() => {
    const reason = 'the log was truncated while its records were being sent';
    // A follower gets uncommitted records, which any failover may truncate.
    if (isFollower && exchange.drop !== undefined) exchange.drop(reason);
    else exchange.abort(reason);
  });
  releases[responseWriter.referToRecords(fileRegion ?? bytes.subarray(start, start + lengthBytes))] = records.release;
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
  metrics.countFetch(topicRow, topicGeneration, replicaId >= 0 ? 0 : bytes, hasFailed);
}

/**
 * The number of topics in the response. It lists partitions in the session's order, so a topic may occur more than
 * once.
 */
function countTopics(included: Partitions): number {
  let count = 0;
  for (let from = 0; from < included.length; from = endOfTopic(included, from)) count += 1;
  return count;
}

function endOfTopic(included: Partitions, from: number): number {
  let end = from + 1;
  while (end < included.length && included[end].sessionTopic === included[from].sessionTopic) end += 1;
  return end;
}

function writePartition(partition: FetchPartition, reader: FetchReader, hints: LeaderHints | undefined): void {
  const code = partition.errorCode;
  responseWriter.partition(
    partition.partition,
    code,
    partition.highWatermark,
    partition.lastStableOffset,
    partition.logStartOffset,
    reader.readCommitted ? partition.abortedTransactions : null,
    code === 0 ? partition.preferredReplica : -1,
    partition.records?.lengthBytes ?? 0,
  );
  if (partition.divergingEpoch !== -1)
    responseWriter.divergingEpoch(partition.divergingEpoch, partition.divergingEndOffset);
  if (code === 0 && partition.compaction !== undefined) responseWriter.compaction(partition.compaction);
  if (code === errorCode.NOT_LEADER_OR_FOLLOWER || code === errorCode.FENCED_LEADER_EPOCH) {
    const leader = hints?.leaderOfId(partition.topic, partition.partition);
    if (leader !== undefined) responseWriter.currentLeader(leader.id, leader.epoch);
  }
}

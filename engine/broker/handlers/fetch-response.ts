/** Writes the response to a Fetch, and counts what it contains. */
import type { FetchReader } from '../../base/fetch-reader.ts';
import type { Releases, Sendable } from '../../base/transport.ts';
import { errorCode } from '../../protocol/errors.ts';
import { FetchResponseWriter } from '../../protocol/views/fetch-response-writer.ts';
import { splicedFromBytes, Writer } from '../../protocol/writer.ts';
import type { FetchPartition } from '../fetch-sessions.ts';
import { LeaderHints } from '../leader-hints.ts';
import type { FetchTarget } from '../ports.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { throttle } from '../throttle.ts';
import type { FetchContext } from './fetch-context.ts';

/** From this version on, responses name the current leader (KIP-951). */
const leadersSince = 16;

const responseWriter = new FetchResponseWriter();

export function sendErrorResponse(request: Request, code: number): void {
  request.respondEncoded((writer) => {
    responseWriter.begin(writer, request.version, 0, code, 0, 0);
    responseWriter.end([]);
  });
}

export function sendResponse(
  request: Request,
  services: BrokerServices,
  context: FetchContext,
  targets: readonly (FetchTarget | undefined)[],
  errors: readonly number[],
): void {
  const included: number[] = [];
  context.partitions.forEach((partition, index) => {
    const target = targets[index];
    if (noteResponse(context, partition, target, target?.errorCode ?? errors[index]!)) included.push(index);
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
  services.monitoring?.traffic?.countFetch(request, targets);
  noteHome(request, context, targets);
  if (services.trafficSample.isRecording) services.trafficSample.noteFetch(request.peer.id, targets);
  const fetched = targets.filter((target): target is FetchTarget => target?.records !== undefined);
  for (const target of fetched) {
    const { lengthBytes, fileRegion } = target.records!;
    if (lengthBytes < splicedFromBytes) services.metrics.add('copiedFetchBytes', lengthBytes);
    fileRegion?.whenTruncated(() => request.exchange.abort('the log was truncated while its records were being sent'));
  }
  const parts = responseWriter.parts();
  request.respondToBody(parts, releasesOf(parts, fetched));
}

function bytesOf(targets: readonly (FetchTarget | undefined)[]): number {
  let bytes = 0;
  for (const target of targets) bytes += target?.records?.lengthBytes ?? 0;
  return bytes;
}

/** Each partition's records are released when they have been sent; small ones were copied, and are released at once. */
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

function count({ metrics }: BrokerServices, target: FetchTarget, { replicaId }: FetchReader): void {
  const { topicRow, topicGeneration, errorCode: code, records } = target;
  const hasFailed = code !== 0 && !expectedErrors.has(code);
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
 * The number of topics in the response. It lists partitions in the session's order, so a topic may occur more than
 * once.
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

/** Whether the partition belongs in the response. The session remembers what was sent. */
function noteResponse(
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
    highWatermark !== partition.sentHighWatermark ||
    logStartOffset !== partition.sentLogStartOffset;
  // A follower that must truncate its log ignores the rest of the response, so the values are sent again.
  partition.sentHighWatermark = isDiverging ? -2 : highWatermark;
  partition.sentLogStartOffset = logStartOffset;
  if (hasRecords && context.session !== undefined) context.session.moveToEnd(partition);
  return changed || !context.isIncremental;
}

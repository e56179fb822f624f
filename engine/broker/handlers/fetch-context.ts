/** Reads a Fetch request into the partitions to fetch, and maintains its fetch session (KIP-227). */

import { rackHash } from '../../metadata/queries/rack-hash.ts';
import { errorCode } from '../../protocol/errors.ts';
import { type FetchReader, readerId } from '../../protocol/fetch-reader.ts';
import { decodeInterned } from '../../protocol/utf8.ts';
import { uuidFromBytes } from '../../protocol/uuid.ts';
import { FetchRequestView } from '../../protocol/views/fetch-request-view.ts';
import type { FetchPartition } from '../fetch-partition.ts';
import { type FetchSession, sessionEpoch } from '../fetch-session.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

const topicIdsSince = 13;
/** From this version on, consumers can read from followers. */
const followersSince = 11;

/** What one request fetches, and its session. */
export interface FetchContext {
  readonly session: FetchSession;
  /** The ID for the response; 0 if the client has no session. */
  readonly sessionId: number;
  /** The partitions of a full response. An incremental one has only those that have changed. */
  readonly allPartitions: readonly FetchPartition[] | undefined;
  readonly reader: FetchReader;
}

/** The request that is being started. All requests of a thread share it. */
export const view = new FetchRequestView();

/** Finds or creates the session. Returns the fetch context, or a top-level error code. */
export function openContext(request: Request, services: BrokerServices): FetchContext | number {
  const sessions = services.fetchSessions;
  const { sessionId, sessionEpoch: epoch } = view;
  const reader = readerOf(request, services);
  const usesTopicIds = request.version >= topicIdsSince;
  if (epoch === sessionEpoch.final || epoch === sessionEpoch.initial) {
    if (sessionId !== 0) sessions.remove(sessionId);
    const session = sessions.ofConnection(request.peer.id, usesTopicIds);
    session.beginFullRequest();
    readPartitions(request, session, true);
    session.endFullRequest();
    if (epoch === sessionEpoch.initial) sessions.register(session, view.replicaId >= 0, services.clock.monotonicMs());
    return { session, sessionId: session.id, allPartitions: session.requested, reader };
  }
  const session = sessions.get(sessionId);
  if (session === undefined) return errorCode.FETCH_SESSION_ID_NOT_FOUND;
  // A client learns the next epoch only from a response, so it cannot use it while the previous fetch waits.
  if (session.nextEpoch !== epoch || session.isFetching) return errorCode.INVALID_FETCH_SESSION_EPOCH;
  if (session.usesTopicIds !== usesTopicIds) return errorCode.FETCH_SESSION_TOPIC_ID_ERROR;
  const bytesBefore = session.bytes;
  readPartitions(request, session, false);
  if (view.forgottenPartitionCount > 0) forgetPartitions(request, session);
  if (session.size === 0 || (session.bytes > bytesBefore && sessions.isOverCapacity)) {
    // Nothing is left to fetch, or there is no room for more: the session ends, and its id is no longer accepted.
    sessions.remove(sessionId);
    return { session, sessionId: 0, allPartitions: session.partitions, reader };
  }
  return { session, sessionId, allPartitions: undefined, reader };
}

function readPartitions(request: Request, session: FetchSession, isFull: boolean): void {
  while (view.nextTopic()) {
    if (view.topicPartitionCount === 0) continue;
    const key = currentTopic(request);
    const topic = session.topic(key) ?? session.addTopic(key, currentTopicBytes(request));
    while (view.nextPartition()) {
      if (isFull) session.request(topic, view.partition, view);
      else session.update(topic, view.partition, view);
    }
  }
}

function forgetPartitions(request: Request, session: FetchSession): void {
  view.beginForgottenTopics();
  while (view.nextForgottenTopic()) {
    const topic = session.topic(currentTopic(request));
    while (view.nextForgottenPartition()) {
      const partition = topic?.partitions.get(view.partition);
      if (partition !== undefined) session.forget(partition);
    }
  }
}

function currentTopic(request: Request): string {
  const { bytes } = request.exchange;
  if (request.version >= topicIdsSince) return uuidFromBytes(bytes, view.topicIdStart);
  return decodeInterned(bytes, view.topicNameStart, view.topicNameStart + view.topicNameBytes);
}

/** A copy of the topic's name or id as encoded in responses. */
function currentTopicBytes(request: Request): Uint8Array {
  const byId = request.version >= topicIdsSince;
  const start = byId ? view.topicIdStart : view.topicNameStart;
  return request.exchange.bytes.slice(start, start + (byId ? 16 : view.topicNameBytes));
}

/** The only replica selector that Millrace has; others are Java classes. */
const rackAwareSelector = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';

/** A replica that moves between directories (-3) reads as consumers do. */
const futureReplicaId = -3;

function replicaIdOf(named: number): number {
  if (named >= 0) return named;
  const isConsumer = named === readerId.consumer || named === futureReplicaId || named === readerId.mirror;
  return isConsumer ? readerId.consumer : readerId.comparer;
}

/** Neither client reports its software name. kafka-python 2.0 sends version 4, and kafka-go's Reader version 10. */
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
    requiresLeader: replicaId >= 0 || (isConsumer && request.version < followersSince),
    exposesControlRecords: mayExposeControlRecords(request),
    isMirror: view.replicaId === readerId.mirror,
    detectsOverwrites: replicaId >= 0 && view.detectsOverwrites,
    rack: isAware ? rackHash(decodeInterned(bytes, view.rackIdStart, view.rackIdStart + view.rackIdBytes)) : 0,
  };
}

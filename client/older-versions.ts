/**
 * Some requests got new fields in place of old ones. Callers always use the new fields, and this file translates them
 * for older brokers: FindCoordinator (KIP-699) and OffsetFetch (KIP-709) take a single key before Kafka 3.0,
 * DeleteTopics takes plain names before 2.8 (KIP-516), and LeaveGroup takes a single member before 2.4 (KIP-345).
 */
import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ApiKey, RequestOf, ResponseOf } from './api.ts';

type Send<Key extends ApiKey> = (request: RequestOf<Key>) => Promise<ResponseOf<Key>>;
type FindCoordinator = typeof apiKey.FindCoordinator;
type DeleteTopics = typeof apiKey.DeleteTopics;
type LeaveGroup = typeof apiKey.LeaveGroup;
type OffsetFetch = typeof apiKey.OffsetFetch;

const firstBatchedFindCoordinator = 4;
const firstBatchedOffsetFetch = 8;
const firstWithRequireStable = 7;
const firstDeleteTopicsWithIds = 6;
const firstBatchedLeaveGroup = 3;

/** Sends a request as it is, unless `version` needs the old fields. */
export function sendInVersion<Key extends ApiKey>(
  key: Key,
  version: number,
  request: RequestOf<Key>,
  send: Send<Key>,
): Promise<ResponseOf<Key>> {
  // TypeScript does not narrow a type parameter.
  if (key === apiKey.FindCoordinator && version < firstBatchedFindCoordinator) {
    return findCoordinators(request as never, send as never) as never;
  }
  if (key === apiKey.OffsetFetch && version < firstBatchedOffsetFetch) {
    return fetchOffsets(version, request as never, send as never) as never;
  }
  if (key === apiKey.DeleteTopics && version < firstDeleteTopicsWithIds) {
    return send(withTopicNames(request as never) as never);
  }
  if (key === apiKey.LeaveGroup && version < firstBatchedLeaveGroup) {
    return send(withMemberId(request as never) as never);
  }
  return send(request);
}

/** A request for several members or a static one stays as it is, and the codec rejects it. */
function withMemberId(request: RequestOf<LeaveGroup>): RequestOf<LeaveGroup> {
  const { members = [], ...rest } = request;
  const { memberId = '', groupInstanceId = null } = members[0] ?? {};
  return members.length === 1 && groupInstanceId === null ? { ...rest, memberId } : request;
}

/** A request with ids stays as it is, and the codec rejects it. */
function withTopicNames(request: RequestOf<DeleteTopics>): RequestOf<DeleteTopics> {
  const { topics = [], ...rest } = request;
  const topicNames = topics.flatMap(({ name }) => name ?? []);
  return topics.length > 0 && topicNames.length === topics.length ? { ...rest, topicNames } : request;
}

async function findCoordinators(
  request: RequestOf<FindCoordinator>,
  send: Send<FindCoordinator>,
): Promise<ResponseOf<FindCoordinator>> {
  const { coordinatorKeys = [], ...common } = request;
  if (coordinatorKeys.length === 0) return send(request);
  const responses = await Promise.all(coordinatorKeys.map((key) => send({ ...common, key })));
  const coordinators = responses.map(({ nodeId, host, port, errorCode, errorMessage, unknownTaggedFields }, index) => {
    return { key: coordinatorKeys[index]!, nodeId, host, port, errorCode, errorMessage, unknownTaggedFields };
  });
  return { ...responses[0]!, errorCode: 0, errorMessage: null, coordinators };
}

async function fetchOffsets(
  version: number,
  request: RequestOf<OffsetFetch>,
  send: Send<OffsetFetch>,
): Promise<ResponseOf<OffsetFetch>> {
  const { groups: wanted = [] } = request;
  if (wanted.length === 0) return send(request);
  // As in Java's client: a broker before 2.5 cannot wait for pending transactional offsets.
  const requireStable = request.requireStable === true && version >= firstWithRequireStable;
  const responses = await Promise.all(
    wanted.map(({ groupId = '', topics = [] }) => send({ groupId, topics, requireStable })),
  );
  const groups = responses.map(({ topics, errorCode, unknownTaggedFields }, index) => ({
    groupId: wanted[index]!.groupId ?? '',
    topics: topics.map((topic) => ({ ...topic, topicId: zeroUuid })),
    errorCode,
    unknownTaggedFields,
  }));
  return { ...responses[0]!, errorCode: 0, topics: [], groups };
}

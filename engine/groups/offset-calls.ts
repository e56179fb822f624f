import { zeroUuid } from '../base/brands.ts';
import { appendErrorOf } from '../protocol/append-errors.ts';
import { errorCode } from '../protocol/errors.ts';
import type { OffsetCommitRequest, OffsetCommitRequestPartition } from '../protocol/generated/offset-commit-request.js';
import type { OffsetCommitResponseTopic } from '../protocol/generated/offset-commit-response.js';
import type { OffsetDeleteRequest } from '../protocol/generated/offset-delete-request.js';
import type { OffsetFetchRequestGroup } from '../protocol/generated/offset-fetch-request.js';
import type {
  OffsetFetchResponseGroup,
  OffsetFetchResponsePartitions,
  OffsetFetchResponseTopics,
} from '../protocol/generated/offset-fetch-response.js';
import type { GroupCall } from '../protocol/group-calls.ts';
import type { Waiter } from '../protocol/topic-machine.ts';
import type { Init } from '../protocol/types.ts';
import { isWritable } from '../protocol/utf8.ts';
import type { OffsetCommitCall } from './batched-group.ts';
import type { ClassicGroup } from './classic-group.ts';
import type { GroupTopics } from './consumer/group-topics.ts';
import type { GroupRecord, RecordedOffset } from './group-records.ts';
import { hasRoomForGroup } from './join.ts';
import { PartitionMap, type StoredOffset } from './offset-store.ts';
import { renewSession } from './rebalance.ts';
import { appendInBatches } from './tombstones.ts';
import type { GroupContext } from './types.ts';

/** From these versions on clients know the error for a missing group. Version 10 stands for TxnOffsetCommit 6. */
const missingGroupSince = 9;
const missingGroupSinceInTransactions = 10;

export function offsetCommit(context: GroupContext, call: OffsetCommitCall, waiter: Waiter): void {
  const { request, producer } = call;
  const { groupId, memberId } = request;
  const served = context.batched.get(groupId);
  const group = served === undefined ? context.groups.get(groupId) : undefined;
  const refused = served === undefined ? commitError(context, group, call) : served.commitError(call);
  if (refused !== 0) {
    context.respond(waiter, 'offsetCommit', { topics: resultForAllPartitions(request, refused) });
    return;
  }
  const member = memberId === '' ? undefined : group?.members.get(memberId);
  if (member !== undefined && group?.state !== 'CompletingRebalance') renewSession(context, member);
  const records: GroupRecord[] = [];
  const { offsetMetadataMaxLength } = context.config();
  const topics = request.topics.map((topic): Init<OffsetCommitResponseTopic> => {
    const { name, topicId } = topic;
    const partitions = topic.partitions.map((partition) => {
      const { partitionIndex, committedMetadata } = partition;
      const metadata = committedMetadata ?? '';
      if (metadata.length > offsetMetadataMaxLength || !isWritable(metadata)) {
        return { partitionIndex, errorCode: errorCode.OFFSET_METADATA_TOO_LARGE };
      }
      const value = committedOffset(context, request, partition, topicId);
      records.push({ kind: 'offset', groupId, topic: name, partition: partitionIndex, value });
      return { partitionIndex, errorCode: 0 };
    });
    return { name, topicId, partitions };
  });
  if (records.length === 0) {
    context.respond(waiter, 'offsetCommit', { topics });
    return;
  }
  const outcome = {
    committed: (): void => {
      context.count('committedOffsets', records.length);
      context.respond(waiter, 'offsetCommit', { topics });
    },
    failed: (code: number): void => {
      context.respond(waiter, 'offsetCommit', { topics: resultForAllPartitions(request, appendErrorOf(code)) });
    },
  };
  context.append(records, outcome, producer);
}

function committedOffset(
  context: GroupContext,
  { retentionTimeMs }: OffsetCommitRequest,
  partition: OffsetCommitRequestPartition,
  topicId: string,
): RecordedOffset {
  const { wallMs } = context.now;
  return {
    offset: partition.committedOffset,
    leaderEpoch: partition.committedLeaderEpoch,
    metadata: partition.committedMetadata ?? '',
    commitTimestampMs: wallMs,
    expireTimestampMs: retentionTimeMs === -1n ? -1 : wallMs + Number(retentionTimeMs),
    topicId,
  };
}

function resultForAllPartitions(request: OffsetCommitRequest, code: number): Init<OffsetCommitResponseTopic>[] {
  return request.topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: code })),
  }));
}

/**
 * A client that commits without a generation only stores offsets. That creates a simple group, and also works for
 * groups without members. Old transactional producers name no generation, and commit for groups with members too.
 */
function commitError(
  context: GroupContext,
  group: ClassicGroup | undefined,
  { request, version, producer }: OffsetCommitCall,
): number {
  const { memberId, groupInstanceId, generationIdOrMemberEpoch: generationId } = request;
  const isTransactional = producer !== undefined;
  if (group === undefined) {
    if (!hasRoomForGroup(context)) return errorCode.COORDINATOR_NOT_AVAILABLE;
    if (!isWritable(request.groupId)) return errorCode.INVALID_GROUP_ID;
    if (generationId < 0) return 0;
    const knowsMissing = version >= (isTransactional ? missingGroupSinceInTransactions : missingGroupSince);
    return knowsMissing ? errorCode.GROUP_ID_NOT_FOUND : errorCode.ILLEGAL_GENERATION;
  }
  if (group.state === 'Dead') return errorCode.COORDINATOR_NOT_AVAILABLE;
  if (generationId < 0 && group.state === 'Empty') return 0;
  if (generationId < 0 && memberId === '' && groupInstanceId === null) {
    return isTransactional ? 0 : errorCode.UNKNOWN_MEMBER_ID;
  }
  const refused = group.validateMember(memberId, groupInstanceId);
  if (refused !== 0) return refused;
  if (generationId !== group.generationId) return errorCode.ILLEGAL_GENERATION;
  return !isTransactional && group.state === 'CompletingRebalance' ? errorCode.REBALANCE_IN_PROGRESS : 0;
}

type OffsetFetchCall = Extract<GroupCall, { api: 'offsetFetch' }>;

/**
 * Returns the committed offsets, to members and other clients alike. A client that asks for stable offsets waits for
 * commits that are in flight: it may be about to take over partitions from the members that commit.
 */
export function offsetFetch(context: GroupContext, call: OffsetFetchCall, waiter: Waiter): void {
  const { requests, requireStable } = call;
  if (!requireStable || !requests.some(({ groupId }) => context.offsets.isBeingWritten(groupId))) {
    respondWithOffsets(context, call, waiter);
    return;
  }
  context.whenDecided((code) => {
    if (code === 0) respondWithOffsets(context, call, waiter);
    else {
      const refused = requests.map(({ groupId }) => ({ groupId, errorCode: errorCode.NOT_COORDINATOR }));
      context.respond(waiter, 'offsetFetch', refused);
    }
  });
}

/** Duplicate partitions in a request are repeated in the response, up to a limit. */
function respondWithOffsets(
  context: GroupContext,
  { requests, requireStable, repeatedBytes }: OffsetFetchCall,
  waiter: Waiter,
): void {
  const told = new FetchedOffsets(repeatedBytes);
  const responses = requests.map((request): Init<OffsetFetchResponseGroup> => {
    const { groupId } = request;
    const served = context.batched.get(groupId);
    const refused = served === undefined ? 0 : served.fetchError(request);
    if (refused !== 0) return { groupId, errorCode: refused };
    const topics = told.isOverLimit ? [] : offsetsOf(context, request, requireStable, told);
    return told.isOverLimit ? { groupId, errorCode: errorCode.INVALID_REQUEST } : { groupId, topics };
  });
  context.respond(waiter, 'offsetFetch', responses);
}

/** Collects the offsets of a response. */
class FetchedOffsets {
  readonly #returned = new Set<StoredOffset>();
  #bytesLeft: number;

  constructor(repeatedBytes: number) {
    this.#bytesLeft = repeatedBytes;
  }

  get isOverLimit(): boolean {
    return this.#bytesLeft < 0;
  }

  add(topic: string, offset: StoredOffset): void {
    if (this.#returned.has(offset)) this.#bytesLeft -= topic.length + offset.metadata.length;
    else this.#returned.add(offset);
  }
}

function offsetsOf(
  context: GroupContext,
  { groupId, topics }: OffsetFetchRequestGroup,
  requireStable: boolean,
  told: FetchedOffsets,
): Init<OffsetFetchResponseTopics>[] {
  const { offsets } = context;
  const isThere = context.groups.has(groupId) || context.batched.has(groupId);
  const tell = (topic: string, topicId: string, partition: number): Init<OffsetFetchResponsePartitions> => {
    const found = isThere ? offsets.get(groupId, topic, partition) : undefined;
    if (found !== undefined) told.add(topic, found);
    if (requireStable && offsets.isUnstable(groupId, topic, partition)) {
      return { ...noOffset(partition), errorCode: errorCode.UNSTABLE_OFFSET_COMMIT };
    }
    return found === undefined || hasTopicIdMismatch(found, topicId)
      ? noOffset(partition)
      : fetchedOffset(partition, found);
  };
  if (topics !== null) {
    return topics.map(({ name, topicId, partitionIndexes }) => {
      return { name, topicId, partitions: partitionIndexes.map((partition) => tell(name, topicId, partition)) };
    });
  }
  const known = isThere ? [...offsets.ofGroup(groupId)] : [];
  return known.flatMap(([name, stored]) => {
    const current = [...stored].filter(([, offset]) => !isOfEarlierTopic(offset, name, context.topics));
    const partitions = current.map(([partition]) => tell(name, zeroUuid, partition));
    return partitions.length === 0 ? [] : { name, partitions };
  });
}

/** Whether the topic of an offset is gone, and another one has its name. */
export function isOfEarlierTopic({ topicId }: StoredOffset, name: string, topics: GroupTopics): boolean {
  return topicId !== zeroUuid && topics.nameOf(topicId) === null && topics.find(name) !== null;
}

/** A deleted topic of the same name has left its offsets here if the coordinator has not seen the deletion. */
function hasTopicIdMismatch({ topicId }: StoredOffset, asked: string): boolean {
  return topicId !== zeroUuid && asked !== zeroUuid && topicId !== asked;
}

function noOffset(partitionIndex: number): Init<OffsetFetchResponsePartitions> {
  return { partitionIndex, committedOffset: -1n, metadata: '' };
}

function fetchedOffset(partitionIndex: number, found: StoredOffset): Init<OffsetFetchResponsePartitions> {
  const { offset, leaderEpoch, metadata } = found;
  return { partitionIndex, committedOffset: offset, committedLeaderEpoch: leaderEpoch, metadata };
}

/** Deletes offsets of topics that no member is subscribed to. */
export function offsetDelete(context: GroupContext, request: OffsetDeleteRequest, waiter: Waiter): void {
  const { groupId } = request;
  const served = context.batched.get(groupId);
  const classic = context.groups.get(groupId);
  const group = served?.group ?? classic;
  const refused =
    served === undefined ? deletionError(classic, groupId) : served.hasOffsets ? 0 : errorCode.GROUP_ID_NOT_FOUND;
  if (group === undefined || refused !== 0) {
    context.respond(waiter, 'offsetDelete', { errorCode: refused });
    return;
  }
  const records: GroupRecord[] = [];
  const deleted = new PartitionMap<true>();
  const topics = request.topics.map(({ name, partitions }) => {
    const code = group.isSubscribedTo(name) ? errorCode.GROUP_SUBSCRIBED_TO_TOPIC : 0;
    for (const { partitionIndex } of partitions) {
      if (code !== 0 || !context.offsets.hasWritten(groupId, name, partitionIndex)) continue;
      if (deleted.get(groupId, name, partitionIndex)) continue;
      deleted.set(groupId, name, partitionIndex, true);
      records.push({ kind: 'offset', groupId, topic: name, partition: partitionIndex, value: null });
    }
    return { name, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: code })) };
  });
  appendInBatches(context, records, {
    committed: () => {
      context.count('deletedOffsets', records.length);
      context.respond(waiter, 'offsetDelete', { topics });
    },
    failed: (code) => context.respond(waiter, 'offsetDelete', { errorCode: appendErrorOf(code) }),
  });
}

function deletionError(group: ClassicGroup | undefined, groupId: string): number {
  if (groupId === '') return errorCode.INVALID_GROUP_ID;
  if (group === undefined || group.state === 'Dead') return errorCode.GROUP_ID_NOT_FOUND;
  if (group.state !== 'Empty' && !group.usesConsumerProtocol) return errorCode.NON_EMPTY_GROUP;
  return 0;
}

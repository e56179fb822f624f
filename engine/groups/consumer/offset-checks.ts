import { errorCode } from '../../protocol/errors.ts';
import type { OffsetCommitRequest } from '../../protocol/generated/offset-commit-request.js';
import type { OffsetFetchRequestGroup } from '../../protocol/generated/offset-fetch-request.js';
import type { ConsumerMember } from './member.ts';
import type { ServedGroup } from './served-group.ts';

/** The first OffsetCommit version that supports member epochs and STALE_MEMBER_EPOCH. */
export const minMemberEpochVersion = 9;
/** Transactional commits get STALE_MEMBER_EPOCH only from the first version with topic IDs. */
export const minTxnMemberEpochVersion = 10;

interface Commit {
  readonly request: OffsetCommitRequest;
  readonly version: number;
  readonly producer?: object;
}

/** Validates an offset commit, and returns 0 or an error code. */
export function consumerCommitError({ group }: ServedGroup, { request, version, producer }: Commit): number {
  const { generationIdOrMemberEpoch: epoch, memberId, groupInstanceId } = request;
  if (epoch < 0 && group.members.size === 0) return 0;
  if (producer !== undefined && epoch < 0 && memberId === '' && groupInstanceId === null) return 0;
  const member = group.members.get(memberId);
  if (member === undefined) return errorCode.UNKNOWN_MEMBER_ID;
  const isClassic = member.classic !== null;
  if (!isClassic && producer === undefined && version < minMemberEpochVersion) return errorCode.UNSUPPORTED_VERSION;
  if (epoch === member.epoch || ownedAllAtEpoch(member, request)) return 0;
  const isKnown = !isClassic && (producer === undefined || version >= minTxnMemberEpochVersion);
  return isKnown ? errorCode.STALE_MEMBER_EPOCH : errorCode.ILLEGAL_GENERATION;
}

/**
 * A member that has not heard of its new epoch yet may still commit for the partitions that it had in the old one
 * (KIP-1251).
 */
function ownedAllAtEpoch(
  member: ConsumerMember,
  { generationIdOrMemberEpoch: epoch, topics }: OffsetCommitRequest,
): boolean {
  if (epoch > member.epoch) return false;
  return topics.every(({ topicId, partitions }) => {
    const [assigned, revoking] = [member.assigned.get(topicId), member.revoking.get(topicId)];
    return partitions.every(({ partitionIndex }) => {
      const since = assigned?.get(partitionIndex) ?? revoking?.get(partitionIndex);
      return since !== undefined && since <= epoch;
    });
  });
}

/** Validates an offset fetch, and returns 0 or an error code. Clients outside the group send no member ID. */
export function consumerFetchError({ group }: ServedGroup, request: OffsetFetchRequestGroup): number {
  const { memberId, memberEpoch } = request;
  if (memberId === null && memberEpoch < 0) return 0;
  const member = group.members.get(memberId ?? '');
  if (member === undefined) return errorCode.UNKNOWN_MEMBER_ID;
  if (memberEpoch === member.epoch) return 0;
  return member.classic === null ? errorCode.STALE_MEMBER_EPOCH : errorCode.ILLEGAL_GENERATION;
}

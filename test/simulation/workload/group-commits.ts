import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { OffsetCommitResponse } from '#engine/protocol/generated/offset-commit-response.js';
import type { CommitOutcome, GroupCommit, GroupMember } from '../checkers/group-events.ts';
import type { GroupClient } from './group-client.ts';
import type { ProcessOptions } from './member-process.ts';
import { dataTopic } from './records.ts';

export const fencingOfCommits: readonly (number | null)[] = [
  errorCode.ILLEGAL_GENERATION,
  errorCode.UNKNOWN_MEMBER_ID,
  errorCode.FENCED_INSTANCE_ID,
  errorCode.FENCED_MEMBER_EPOCH,
  errorCode.STALE_MEMBER_EPOCH,
];

const errors: readonly (number | null)[] = [
  ...fencingOfCommits,
  errorCode.REBALANCE_IN_PROGRESS,
  errorCode.COORDINATOR_LOAD_IN_PROGRESS,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
];

function outcomeOf(code: number | null): CommitOutcome {
  if (code === 0) return 'acknowledged';
  return errors.includes(code) ? 'refused' : 'maybe';
}

/**
 * Commits a new, unique offset for each of the partitions. @returns the error code of the response, null for no
 * response.
 */
export async function commitOffsets(
  { cluster, group }: ProcessOptions,
  client: GroupClient,
  member: GroupMember,
  partitionIndexes: readonly number[],
): Promise<number | null> {
  const { checkers, coverage, scheduler } = cluster.world;
  const offsets = new Map(partitionIndexes.map((partition) => [partition, group.next()]));
  const commit: GroupCommit = { member, offsets, sentMs: scheduler.nowMs };
  const partitions = [...offsets].map(([partitionIndex, offset]) => ({
    partitionIndex,
    committedOffset: BigInt(offset),
  }));
  const { groupId, memberId, instanceId: groupInstanceId, generation: generationIdOrMemberEpoch } = member;
  const message = {
    groupId,
    memberId,
    groupInstanceId,
    generationIdOrMemberEpoch,
    topics: [{ name: dataTopic, partitions }],
  };
  checkers.tell((checker) => checker.commitSent?.(commit));
  const { response } = await client.ask<OffsetCommitResponse>(apiKey.OffsetCommit, 9, message);
  const code = response?.topics[0]?.partitions[0]?.errorCode ?? null;
  checkers.tell((checker) => checker.onCommitResponse?.(commit, outcomeOf(code), scheduler.nowMs));
  if (code === 0) group.commits++;
  if (code === 0) coverage.count('offsets are committed');
  if (fencingOfCommits.includes(code)) coverage.count('a commit is refused as fenced');
  return code;
}

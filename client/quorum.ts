import { zeroUuid } from '../engine/base/brands.ts';
import { metadataLogLimits } from '../engine/base/metadata-limits.ts';
import { apiKey } from '../engine/protocol/api-table.ts';
import type { ResponseOf } from './api.ts';
import { throwIfError } from './errors.ts';

type Response = ResponseOf<typeof apiKey.DescribeQuorum>;

export interface QuorumMember {
  readonly id: number;
  /** Null if the voters are configured. */
  readonly directoryId: string | null;
  /** `silent`: it has a vote, but the active controller does not hear from it. */
  readonly role: 'active' | 'standby' | 'silent' | 'observer';
  /** Committed records that it lacks. */
  readonly lag: number;
  /** When it last asked the active controller for records, on that node's clock; -1: not yet, or not known. */
  readonly lastFetchMs: number;
}

export const quorumRequest = {
  topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
};

/** Voters, then observers, which include all nodes that are only brokers. Throws KafkaError. */
export async function describeMembers(
  ask: (key: typeof apiKey.DescribeQuorum, request: typeof quorumRequest) => Promise<Response>,
): Promise<QuorumMember[]> {
  const response = await ask(apiKey.DescribeQuorum, quorumRequest);
  throwIfError(response.errorCode, 'DescribeQuorum', response.errorMessage);
  const partition = response.topics[0]!.partitions[0]!;
  throwIfError(partition.errorCode, 'DescribeQuorum', partition.errorMessage);
  const { leaderId, highWatermark, currentVoters, observers } = partition;
  // On the clock of the active controller. Version 0 has no times.
  const now = currentVoters.find(({ replicaId }) => replicaId === leaderId)?.lastFetchTimestamp ?? -1n;
  type Replica = (typeof currentVoters)[number];
  const roleOf = ({ replicaId, lastFetchTimestamp }: Replica): QuorumMember['role'] => {
    if (replicaId === leaderId) return 'active';
    return now - lastFetchTimestamp > metadataLogLimits.silentVoterMs ? 'silent' : 'standby';
  };
  const described = (each: Replica, role: QuorumMember['role']): QuorumMember => ({
    id: each.replicaId,
    directoryId: each.replicaDirectoryId === zeroUuid ? null : each.replicaDirectoryId,
    role,
    lag: Math.max(0, Number(highWatermark - each.logEndOffset)),
    lastFetchMs: Number(each.lastFetchTimestamp),
  });
  return [
    ...currentVoters.map((each) => described(each, roleOf(each))),
    ...observers.map((each) => described(each, 'observer')),
  ];
}

/** A voter that does not respond, and still counts when the others need a majority. */
export interface LostVoter {
  readonly id: number;
  readonly directoryId: string | null;
  /** The node runs, but its directory is another one now, which has no vote. */
  readonly isReplaced: boolean;
}

export function lostVoters(members: readonly QuorumMember[]): LostVoter[] {
  const observers = members.filter(({ role }) => role === 'observer');
  // A voter that was voted out is an observer for some minutes, so the latest of a node's replicas is the present one.
  const isReplaced = (voter: QuorumMember): boolean =>
    voter.directoryId !== null &&
    observers.some(({ id, lastFetchMs }) => id === voter.id && lastFetchMs > voter.lastFetchMs);
  return members
    .filter((each) => each.role !== 'observer' && (each.role === 'silent' || isReplaced(each)))
    .map((each) => ({ id: each.id, directoryId: each.directoryId, isReplaced: isReplaced(each) }));
}

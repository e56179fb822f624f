import { zeroUuid } from '#engine/base/brands.ts';
import { metadataLogLimits } from '#engine/base/metadata-limits.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ResponseOf } from './api.ts';
import { throwIfError } from './errors.ts';

type Response = ResponseOf<typeof apiKey.DescribeQuorum>;

export interface QuorumMember {
  readonly id: number;
  /** Null in a static quorum. */
  readonly directoryId: string | null;
  /** `silent` is a voter that is not fetching from the active controller. */
  readonly role: 'active' | 'standby' | 'silent' | 'observer';
  /** The number of committed records that the replica has not fetched. */
  readonly lag: number;
  /** The last fetch time, on the active controller's clock; -1 if none or unknown. */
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

/** An unresponsive voter, which still counts toward the quorum size. */
export interface LostVoter {
  readonly id: number;
  readonly directoryId: string | null;
  /** The node is running with a new directory ID, which is not a voter. */
  readonly isReplaced: boolean;
}

export function lostVoters(members: readonly QuorumMember[]): LostVoter[] {
  const observers = members.filter(({ role }) => role === 'observer');
  // A removed voter is listed as an observer for some minutes, so a node's current replica is the one that fetched
  // last.
  const isReplaced = (voter: QuorumMember): boolean =>
    voter.directoryId !== null &&
    observers.some(({ id, lastFetchMs }) => id === voter.id && lastFetchMs > voter.lastFetchMs);
  return members
    .filter((each) => each.role !== 'observer' && (each.role === 'silent' || isReplaced(each)))
    .map((each) => ({ id: each.id, directoryId: each.directoryId, isReplaced: isReplaced(each) }));
}

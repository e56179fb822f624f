import { membersOf, type QuorumMember } from '#engine/metadata/quorum-members.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ControllerProperty } from '#engine/protocol/generated/describe-quorum-response.js';
import type { ResponseOf } from './api.ts';
import type { Client } from './client.ts';
import { throwIfError } from './errors.ts';

type Response = ResponseOf<typeof apiKey.DescribeQuorum>;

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
  const replicaOf = (each: (typeof currentVoters)[number]) => ({
    id: each.replicaId,
    directoryId: each.replicaDirectoryId,
    logEndOffset: Number(each.logEndOffset),
    lastFetchTimestampMs: Number(each.lastFetchTimestamp),
  });
  return membersOf({
    leaderId,
    highWatermark: Number(highWatermark),
    voters: currentVoters.map(replicaOf),
    observers: observers.map(replicaOf),
  });
}

/** The properties that the controllers have registered. Other active controllers than Millrace's know none. */
export async function describeControllerProperties(
  client: Pick<Client, 'call'>,
): Promise<readonly ControllerProperty[]> {
  const response = await client.call(apiKey.DescribeQuorum, { ...quorumRequest, includeProperties: true });
  throwIfError(response.errorCode, 'DescribeQuorum', response.errorMessage);
  return response.properties ?? [];
}

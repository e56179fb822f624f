import { apiKey } from '#engine/protocol/api-table.ts';
import { errorMessage } from '#engine/protocol/errors.ts';
import { byTopic, partitionName } from './call-leaders.ts';
import type { Client } from './client.ts';
import type { TopicPartition } from './cluster.ts';
import { throwIfError } from './errors.ts';

/** How long the controller may take. */
const waitMs = 30_000;

/** The replicas of a partition that is being moved. */
export interface OngoingReassignment extends TopicPartition {
  /** The union of the old and new replicas. */
  readonly replicas: readonly number[];
  readonly adding: readonly number[];
  readonly removing: readonly number[];
}

/** Ongoing reassignments by `topic-partition`. Throws KafkaError. */
export async function listReassignments(
  client: Client,
  options: { readonly timeoutMs?: number } = {},
): Promise<Map<string, OngoingReassignment>> {
  const response = await client.call(apiKey.ListPartitionReassignments, {}, { ...options, controller: true });
  throwIfError(response.errorCode, 'ListPartitionReassignments', response.errorMessage);
  const all = response.topics.flatMap(({ name: topic, partitions }) =>
    partitions.map((each) => {
      const { partitionIndex: partition, replicas, addingReplicas: adding, removingReplicas: removing } = each;
      return { topic, partition, replicas, adding, removing };
    }),
  );
  return new Map(all.map((each) => [partitionName(each), each]));
}

export interface RejectedReassignment extends TopicPartition {
  readonly text: string;
}

/** Starts reassignments, or cancels them if `replicas` is null. Returns the rejected ones. Throws KafkaError. */
export async function alterReassignments(
  client: Client,
  partitions: readonly (TopicPartition & { readonly replicas: readonly number[] | null })[],
  allowsOtherFactor: boolean,
): Promise<RejectedReassignment[]> {
  const topics = [...byTopic(partitions)].map(([name, own]) => {
    const places = own.map(({ partition, replicas }) => ({
      partitionIndex: partition,
      replicas: replicas === null ? null : [...replicas],
    }));
    return { name, partitions: places };
  });
  const request = { topics, timeoutMs: waitMs, allowReplicationFactorChange: allowsOtherFactor };
  const response = await client.call(apiKey.AlterPartitionReassignments, request, { controller: true });
  throwIfError(response.errorCode, 'AlterPartitionReassignments', response.errorMessage);
  return response.responses.flatMap(({ name: topic, partitions: own }) =>
    own.flatMap(({ partitionIndex: partition, errorCode: code, errorMessage: text }) =>
      code === 0 ? [] : { topic, partition, text: text ?? errorMessage(code) },
    ),
  );
}

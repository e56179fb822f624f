import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { byTopic } from './call-leaders.ts';
import type { Client } from './client.ts';
import type { TopicPartition } from './cluster.ts';
import { KafkaError, throwIfError } from './errors.ts';

export const electionTypes = { PREFERRED: 0, UNCLEAN: 1 } as const;
export type ElectionType = keyof typeof electionTypes;
/** How long the controller may take. */
const waitMs = 30_000;
/** A controller rejects a request that would elect more leaders than this. */
const electionsPerRequest = 10_000;

interface ElectionOutcome extends TopicPartition {
  readonly code: number;
  readonly text: string | null;
}

/** Null selects all partitions. The outcomes are sorted by name. Throws KafkaError. */
export async function electLeaders(
  client: Client,
  type: ElectionType,
  partitions: readonly TopicPartition[] | null,
): Promise<ElectionOutcome[]> {
  const outcomes = await (partitions === null ? electAll(client, type) : electInBatches(client, type, partitions));
  return outcomes.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
}

async function electAll(client: Client, type: ElectionType): Promise<ElectionOutcome[]> {
  try {
    return await elect(client, type, null);
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== errorCode.POLICY_VIOLATION) throw error;
  }
  const { topics } = await client.call(apiKey.Metadata, { topics: null });
  const due = topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ leaderId, replicaNodes }) => (type === 'UNCLEAN' ? leaderId < 0 : leaderId !== replicaNodes[0]))
      .map(({ partitionIndex }) => ({ topic: name ?? '', partition: partitionIndex })),
  );
  const elected = (await electInBatches(client, type, due)).filter(({ code }) => code === errorCode.NONE);
  // The last request covers the topics that ACLs hide, and reports every partition that is left.
  return elected.concat(await elect(client, type, null));
}

async function electInBatches(
  client: Client,
  type: ElectionType,
  partitions: readonly TopicPartition[],
): Promise<ElectionOutcome[]> {
  const batches: ElectionOutcome[][] = [];
  for (let from = 0; from < partitions.length; from += electionsPerRequest) {
    batches.push(await elect(client, type, partitions.slice(from, from + electionsPerRequest)));
  }
  return batches.flat();
}

async function elect(
  client: Client,
  type: ElectionType,
  partitions: readonly TopicPartition[] | null,
): Promise<ElectionOutcome[]> {
  const topicPartitions =
    partitions === null
      ? null
      : [...byTopic(partitions)].map(([topic, own]) => ({ topic, partitions: own.map(({ partition }) => partition) }));
  const request = { electionType: electionTypes[type], topicPartitions, timeoutMs: waitMs };
  const response = await client.call(apiKey.ElectLeaders, request, { controller: true });
  throwIfError(response.errorCode, 'ElectLeaders');
  return response.replicaElectionResults.flatMap(({ topic, partitionResult }) =>
    partitionResult.map((each) => {
      return { topic, partition: each.partitionId, code: each.errorCode, text: each.errorMessage };
    }),
  );
}

import { apiKey } from '#engine/protocol/api-table.ts';
import type {
  DescribeProducersResponse,
  ProducerState,
} from '#engine/protocol/generated/describe-producers-response.js';
import type { KnownBroker } from './broker.ts';
import { byTopic, callLeaders, type Outcome, type PartitionResult } from './call-leaders.ts';
import type { Client } from './client.ts';
import type { KnownCluster, TopicPartition } from './cluster.ts';
import { KafkaError } from './errors.ts';

export interface DescribedProducers extends TopicPartition {
  readonly producers: readonly ProducerState[];
}

/** Describes the active producers on the partition leaders. */
export function describeProducers(
  cluster: KnownCluster,
  partitions: readonly TopicPartition[],
): Promise<Outcome<DescribedProducers>[]> {
  const ask = async (leader: KnownBroker, own: typeof partitions, timeoutMs: number) =>
    toDescribedProducers(await leader.call(apiKey.DescribeProducers, requestFor(own), { timeoutMs }));
  return callLeaders(cluster, partitions, ask, true);
}

/** Describes the active producers on one node's replicas. Throws KafkaError. */
export async function describeProducersOn(
  client: Client,
  node: number,
  partitions: readonly TopicPartition[],
): Promise<DescribedProducers[]> {
  const responses = toDescribedProducers(await client.call(apiKey.DescribeProducers, requestFor(partitions), { node }));
  for (const { topic, partition, errorCode, errorMessage } of responses) {
    if (errorCode !== 0) throw new KafkaError(errorCode, `partition ${topic}-${partition}`, errorMessage);
  }
  return responses;
}

function requestFor(partitions: readonly TopicPartition[]) {
  const topics = [...byTopic(partitions)].map(([name, own]) => {
    return { name, partitionIndexes: own.map(({ partition }) => partition) };
  });
  return { topics };
}

function toDescribedProducers({ topics }: DescribeProducersResponse) {
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(
      ({
        partitionIndex: partition,
        errorCode,
        errorMessage,
        activeProducers: producers,
      }): PartitionResult & DescribedProducers & { readonly errorMessage: string | null } => {
        return { topic, partition, errorCode, errorMessage, producers };
      },
    ),
  );
}

import { apiKey } from '#engine/protocol/api-table.ts';
import type { KnownBroker } from './broker.ts';
import { byTopic, callLeaders, type Outcome } from './call-leaders.ts';
import type { KnownCluster, TopicPartition } from './cluster.ts';

export interface PartitionOffset extends TopicPartition {
  readonly offset: number;
}

export interface DeletedRecords extends TopicPartition {
  /** The new log start offset across the ISR. */
  readonly lowWatermark: number;
}

/** Deletes the records before the given offsets; -1 means the high watermark. */
export function deleteRecords(
  cluster: KnownCluster,
  before: readonly PartitionOffset[],
  endsWithError: boolean,
): Promise<Outcome<DeletedRecords>[]> {
  const ask = async (leader: KnownBroker, own: typeof before, timeoutMs: number) => {
    const topics = [...byTopic(own)].map(([name, partitions]) => ({
      name,
      partitions: partitions.map(({ partition, offset }) => ({ partitionIndex: partition, offset: BigInt(offset) })),
    }));
    const response = await leader.call(apiKey.DeleteRecords, { topics, timeoutMs }, { timeoutMs });
    return response.topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partitionIndex: partition, errorCode, lowWatermark }) => {
        return { topic, partition, errorCode, lowWatermark: Number(lowWatermark) };
      }),
    );
  };
  return callLeaders(cluster, before, ask, endsWithError);
}

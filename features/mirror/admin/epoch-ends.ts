import { byTopic, isError, type Outcome, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { KafkaError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';

/**
 * The end offset of one leader epoch in each partition of the topics, by partition name; -1 if the leader does not know
 * the epoch. `epochOf` selects it, and returns undefined to omit a partition.
 */
export async function readEpochEnds(
  client: Client,
  names: readonly string[],
  epochOf: (partition: TopicPartition, currentEpoch: number) => number | undefined,
): Promise<Map<string, Outcome<number>>> {
  const request = { topics: names.map((name) => ({ name })), allowAutoTopicCreation: false };
  const all = (await client.call(apiKey.Metadata, request)).topics.flatMap(({ name, partitions }) =>
    partitions.flatMap(({ partitionIndex: partition, leaderId, leaderEpoch: currentEpoch }) => {
      const leaderEpoch = epochOf({ topic: name!, partition }, currentEpoch);
      return leaderEpoch === undefined ? [] : { topic: name!, partition, leaderId, leaderEpoch };
    }),
  );
  const offsets = new Map<string, Outcome<number>>();
  for (const [node, led] of Map.groupBy(all, ({ leaderId }) => leaderId)) {
    try {
      if (node < 0) throw new KafkaError(errorCode.LEADER_NOT_AVAILABLE, 'no leader');
      const topics = Array.from(byTopic(led), ([topic, partitions]) => ({ topic, partitions }));
      const response = await client.call(
        apiKey.OffsetForLeaderEpoch,
        { replicaId: readerId.consumer, topics },
        { node },
      );
      for (const { topic, partitions } of response.topics) {
        for (const { partition, errorCode: code, endOffset } of partitions) {
          const name = partitionName({ topic, partition });
          offsets.set(name, code === errorCode.NONE ? Number(endOffset) : new KafkaError(code, name));
        }
      }
    } catch (error) {
      if (!isError(error)) throw error;
      for (const each of led) offsets.set(partitionName(each), error);
    }
  }
  return offsets;
}

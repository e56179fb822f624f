import { byTopic, isError, type Outcome, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { readerId } from '#engine/base/fetch-reader.ts';
import { markerEpochOf } from '#engine/base/mirror.ts';
import { restoreEpochStep } from '#engine/base/restore.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';

/** For each promoted topic in which the source has records beyond the cutover: where they begin, or why that is unknown. */
export async function recordsAfterCutover(
  local: Client,
  source: Client,
  topics: readonly { readonly name: string; readonly partitionCount: number }[],
): Promise<Map<string, Outcome<string>>> {
  const found = new Map<string, Outcome<string>>();
  if (topics.length === 0) return found;
  const requests = topics.flatMap(({ name: topic, partitionCount }) =>
    Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition, at: 'latest' as const })),
  );
  const cutovers = await cutoverOffsets(
    local,
    topics.map(({ name }) => name),
  );
  const ends = await source.admin.tryOffsets(requests);
  for (const [index, request] of requests.entries()) {
    const [cutover, end] = [cutovers.get(partitionName(request)) ?? 0, ends[index]!];
    if (found.has(request.topic)) continue;
    if (isError(cutover) || isError(end)) found.set(request.topic, [cutover, end].find(isError)!);
    else if (end.offset > cutover) found.set(request.topic, `${partitionName(request)} from offset ${cutover}`);
  }
  return found;
}

/**
 * Where the mirrored records of promoted topics end, by partition name. Their leader epochs are far below those of the
 * markers and records that were written here. Once retention has deleted them all, this is the log start offset.
 */
async function cutoverOffsets(client: Client, names: readonly string[]): Promise<Map<string, Outcome<number>>> {
  const request = { topics: names.map((name) => ({ name })), allowAutoTopicCreation: false };
  const all = (await client.call(apiKey.Metadata, request)).topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex: partition, leaderId, leaderEpoch }) => {
      return {
        topic: name!,
        partition,
        leaderId,
        leaderEpoch: Math.max(0, markerEpochOf(leaderEpoch) - restoreEpochStep / 2),
      };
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
          offsets.set(name, code === errorCode.NONE ? Math.max(0, Number(endOffset)) : new KafkaError(code, name));
        }
      }
    } catch (error) {
      if (!isError(error)) throw error;
      for (const each of led) offsets.set(partitionName(each), error);
    }
  }
  return offsets;
}

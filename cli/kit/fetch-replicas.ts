/** Reads followers as well as leaders, for `kafka-replica-verification.sh` and `millrace scrub run --compare-replicas`. */
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import { emptyBytes } from '#engine/protocol/types.ts';

interface FetchPosition extends TopicPartition {
  readonly topicId: string;
  readonly offset: number;
}

/** One replica's response. */
export interface FetchedReplica {
  readonly replica: number;
  readonly errorCode: number;
  readonly highWatermark: number;
  readonly records: Uint8Array;
}

export interface ReplicaFetchSettings {
  readonly maxWaitMs: number;
  /** The fetch size limit per partition. */
  readonly maxBytes: number;
}

/** Fetches from a broker's replicas. A throttled response omits partitions. Throws KafkaError or NoResponse. */
export async function fetchReplicas<Position extends FetchPosition>(
  client: Client,
  node: number,
  partitions: readonly Position[],
  { maxWaitMs, maxBytes }: ReplicaFetchSettings,
): Promise<ReadonlyMap<Position, FetchedReplica>> {
  const request = {
    replicaState: { replicaId: readerId.comparer },
    maxWaitMs,
    minBytes: 1,
    topics: [...Map.groupBy(partitions, ({ topicId }) => topicId)].map(([topicId, own]) => ({
      topic: own[0]!.topic,
      topicId,
      partitions: own.map(({ partition, offset }) => ({
        partition,
        fetchOffset: BigInt(offset),
        logStartOffset: 0n,
        partitionMaxBytes: maxBytes,
      })),
    })),
  };
  const response = await client.call(apiKey.Fetch, request, { node, timeoutMs: maxWaitMs + 30_000 });
  throwIfError(response.errorCode, `broker ${node}`);
  // Depending on its version, a response has the topic's name or its ID.
  const asked = new Map(
    partitions.flatMap((each) => [each.topic, each.topicId].map((key) => [`${key} ${each.partition}`, each] as const)),
  );
  const found = new Map<Position, FetchedReplica>();
  for (const { topic, topicId, partitions: responded } of response.responses) {
    for (const { partitionIndex, errorCode, highWatermark, records } of responded) {
      const position = asked.get(`${topic || topicId} ${partitionIndex}`);
      if (position === undefined) continue;
      found.set(position, {
        replica: node,
        errorCode,
        highWatermark: Number(highWatermark),
        records: records ?? emptyBytes,
      });
    }
  }
  return found;
}

import type { Client } from '#client/client.ts';
import { NoResponse, throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { FetchedReplica, PartitionReplicas } from './partition-replicas.ts';

/** This replica ID may fetch from any replica without being treated as a follower. */
const debuggingReplica = -2;

export interface ReplicaFetchSettings {
  readonly maxWaitMs: number;
  /** The fetch size limit per partition. */
  readonly maxBytes: number;
}

/**
 * Fetches from a broker's replicas, by partition. The result is empty if the broker does not respond. Throws
 * KafkaError.
 */
export async function fetchReplicas(
  client: Client,
  node: number,
  partitions: readonly PartitionReplicas[],
  { maxWaitMs, maxBytes }: ReplicaFetchSettings,
): Promise<ReadonlyMap<PartitionReplicas, FetchedReplica>> {
  const request = {
    replicaState: { replicaId: debuggingReplica },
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
  const timeoutMs = maxWaitMs + 30_000;
  const response = await client.call(apiKey.Fetch, request, { node, timeoutMs }).catch((error: unknown) => {
    if (error instanceof NoResponse) return null;
    throw error;
  });
  const found = new Map<PartitionReplicas, FetchedReplica>();
  if (response === null) return found;
  throwIfError(response.errorCode, `broker ${node}`);
  for (const { topic, topicId, partitions: responded } of response.responses) {
    for (const { partitionIndex, errorCode, highWatermark, records } of responded) {
      const asked = partitions.find(
        (each) => each.partition === partitionIndex && (each.topicId === topicId || each.topic === topic),
      );
      if (asked === undefined) continue;
      throwIfError(errorCode, `replica ${node} of partition ${asked.name} at offset ${asked.offset}`);
      found.set(asked, { replica: node, highWatermark: Number(highWatermark), records: records ?? new Uint8Array(0) });
    }
  }
  return found;
}

import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { KnownBroker } from './broker.ts';
import { byTopic, callLeaders, type Outcome } from './call-leaders.ts';
import type { KnownCluster, TopicPartition } from './cluster.ts';
import { KafkaError } from './errors.ts';

/**
 * A position in a partition: its start, its end, the record with the highest timestamp, a tiered storage boundary, or
 * the first record at or after a timestamp in milliseconds.
 */
export type OffsetSpec =
  | 'earliest'
  | 'latest'
  | 'max-timestamp'
  | 'earliest-local'
  | 'latest-tiered'
  | 'earliest-pending-upload'
  | { readonly timestampMs: number };

export type IsolationLevel = 'read_uncommitted' | 'read_committed';
export const isolationLevels = { read_uncommitted: 0, read_committed: 1 } as const;

export interface OffsetRequest extends TopicPartition {
  readonly at: OffsetSpec;
}

export interface FoundOffset extends TopicPartition {
  /** -1 if no record is that recent. */
  readonly offset: number;
  /** The record's timestamp for a lookup by time; otherwise -1. */
  readonly timestampMs: number;
}

/** The special timestamps of ListOffsets. */
export const specialTimestamps = {
  earliest: -2,
  latest: -1,
  'max-timestamp': -3,
  'earliest-local': -4,
  'latest-tiered': -5,
  'earliest-pending-upload': -6,
} as const;

/** An older broker would treat these as ordinary timestamps, and return the first record. */
const firstVersionWith: Readonly<Partial<Record<keyof typeof specialTimestamps, number>>> = {
  'max-timestamp': 7,
  'earliest-local': 8,
  'latest-tiered': 9,
  'earliest-pending-upload': 11,
};

function requireSupportedSpecs(leader: KnownBroker, requests: readonly OffsetRequest[]): void {
  const version = leader.versionOf(apiKey.ListOffsets);
  for (const { at } of requests) {
    if (typeof at !== 'string' || version >= (firstVersionWith[at] ?? 0)) continue;
    const text = `${leader.connection.peer} is too old to look up the offset "${at}"`;
    throw new KafkaError(errorCode.UNSUPPORTED_VERSION, 'ListOffsets', text);
  }
}

/** With `read_committed`, the end offset is the last stable offset. */
export async function listOffsets(
  cluster: KnownCluster,
  requests: readonly OffsetRequest[],
  isolation: IsolationLevel,
  endsWithError: boolean,
): Promise<Outcome<FoundOffset>[]> {
  const ask = async (leader: KnownBroker, own: typeof requests, timeoutMs: number) => {
    requireSupportedSpecs(leader, own);
    const topics = [...byTopic(own)].map(([name, partitions]) => ({
      name,
      partitions: partitions.map(({ partition, at }) => ({
        partitionIndex: partition,
        timestamp: BigInt(typeof at === 'string' ? specialTimestamps[at] : at.timestampMs),
      })),
    }));
    const request = { replicaId: -1, isolationLevel: isolationLevels[isolation], topics, timeoutMs };
    const response = await leader.call(apiKey.ListOffsets, request, { timeoutMs });
    return response.topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partitionIndex: partition, errorCode, offset, timestamp }) => {
        return { topic, partition, errorCode, offset: Number(offset), timestampMs: Number(timestamp) };
      }),
    );
  };
  return callLeaders(cluster, requests, ask, endsWithError);
}

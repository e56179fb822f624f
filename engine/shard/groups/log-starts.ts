import type { NodeId } from '../../base/brands.ts';
import type { FindLogStarts, LogStarts } from '../../groups/kept-offsets.ts';
import { lookupTimestamp } from '../../log/read/offset-lookup.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { readerId } from '../../protocol/fetch-reader.ts';
import { apiKey, encode, highestVersion, lowestVersion } from '../../protocol/generated/list-offsets-request.js';
import { decode, type ListOffsetsResponse } from '../../protocol/generated/list-offsets-response.js';
import type { BrokerCalls } from '../broker-calls.ts';

interface LogStartSources {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly calls: Pick<BrokerCalls, 'call'> | undefined;
}

const codecs = { apiKey, lowestVersion, highestVersion, encode, decode };
const timestamp = BigInt(lookupTimestamp.earliest);

/**
 * Finds log start offsets at the partitions' leaders. It asks other brokers as a comparer of replicas, which needs only
 * ClusterAction, and for which they open no idle log.
 */
export async function findLogStarts(
  { nodeId, metadata: { topics, partitions, runtime }, calls }: LogStartSources,
  wanted: FindLogStarts['partitions'],
): Promise<LogStarts> {
  const starts = new Map(wanted.keys().map((name) => [name, new Map<number, number>()]));
  const elsewhere: { leader: NodeId; name: string; partitionIndex: number }[] = [];
  for (const [name, indexes] of wanted) {
    const topicRow = topics.findByNameString(name);
    for (const partitionIndex of topicRow < 0 ? [] : indexes) {
      const row = topics.partitionRow(topicRow, partitionIndex);
      const leader = row < 0 ? -1 : partitions.leader(row);
      const start = leader === nodeId ? runtime.knownLogStartOffset(row) : null;
      if (start !== null) starts.get(name)!.set(partitionIndex, start);
      else if (leader >= 0 && leader !== nodeId) elsewhere.push({ leader, name, partitionIndex });
    }
  }
  if (calls === undefined) return starts;
  const responses = Array.from(
    Map.groupBy(elsewhere, ({ leader }) => leader),
    ([leader, led]) => {
      const asked = Array.from(
        Map.groupBy(led, ({ name }) => name),
        ([name, some]) => ({
          name,
          partitions: some.map(({ partitionIndex }) => ({ partitionIndex, timestamp })),
        }),
      );
      return new Promise<ListOffsetsResponse | null>((resolve) =>
        calls.call(leader, codecs, { replicaId: readerId.comparer, topics: asked }, resolve),
      );
    },
  );
  for (const topic of (await Promise.all(responses)).flatMap((response) => response?.topics ?? [])) {
    for (const { partitionIndex, errorCode, offset } of topic.partitions) {
      if (errorCode === 0) starts.get(topic.name)?.set(partitionIndex, Number(offset));
    }
  }
  return starts;
}

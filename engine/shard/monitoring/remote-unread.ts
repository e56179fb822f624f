import type { NodeId } from '../../base/brands.ts';
import type { CallCodecs } from '../../broker/services.ts';
import { lookupTimestamp } from '../../log/read/offset-lookup.ts';
import { apiKey } from '../../protocol/api-table.ts';
import { errorCode } from '../../protocol/errors.ts';
import { readerId } from '../../protocol/fetch-reader.ts';
import { encodeListOffsetsRequest, type ListOffsetsRequest } from '../../protocol/generated/list-offsets-request.js';
import { decodeListOffsetsResponse, type ListOffsetsResponse } from '../../protocol/generated/list-offsets-response.js';
import { type ReadPosition, unreadTime } from '../../protocol/unread-times.ts';
import type { BrokerCalls } from '../broker-calls.ts';
import type { UnreadResponse } from './local-unread.ts';

/** Version 6 is the first with tagged fields. */
const codecs: CallCodecs<ListOffsetsRequest, ListOffsetsResponse> = {
  apiKey: apiKey.ListOffsets,
  lowestVersion: 6,
  highestVersion: 9,
  encode: encodeListOffsetsRequest,
  decode: decodeListOffsetsResponse,
};

/** Asks another broker about partitions that it leads. Apache Kafka returns their end offsets, but no timestamps. */
export function askLeader(
  calls: Pick<BrokerCalls, 'call'>,
  node: NodeId,
  positions: readonly ReadPosition[],
  onResponse: (responses: readonly UnreadResponse[]) => void,
): void {
  const byTopic = Map.groupBy(positions.keys(), (index) => positions[index]!.topic);
  const asked = new Map(
    byTopic.entries().map(([topic, indexes]) => [topic, Map.groupBy(indexes, (index) => positions[index]!.partition)]),
  );
  const topics = [...asked].map(([name, partitions]) => ({
    name,
    partitions: [...partitions].map(([partitionIndex, indexes]) => ({
      partitionIndex,
      timestamp: BigInt(lookupTimestamp.latest),
      unreadOffsets: indexes.map((index) => BigInt(positions[index]!.offset)),
    })),
  }));
  calls.call(node, codecs, { replicaId: readerId.consumer, topics }, (response) => {
    const responses: UnreadResponse[] = positions.map(() => errorCode.NETWORK_EXCEPTION);
    for (const { name, partitions } of response?.topics ?? []) {
      for (const { partitionIndex, errorCode: code, offset, unreadTimestamps } of partitions) {
        for (const [at, index] of (asked.get(name)?.get(partitionIndex) ?? []).entries()) {
          responses[index] = code || {
            endOffset: Number(offset),
            timestampMs: Number(unreadTimestamps?.[at] ?? unreadTime.unknown),
          };
        }
      }
    }
    onResponse(responses);
  });
}

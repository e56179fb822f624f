import { errorCode } from '../../protocol/errors.ts';
import type { DeleteRecordsRequest } from '../../protocol/generated/delete-records-request.js';
import type { DeleteRecordsPartitionResult } from '../../protocol/generated/delete-records-response.js';
import type { Init } from '../../protocol/types.ts';
import { askOwners, locatePartition, type OwnerItem } from '../ask-owners.ts';
import type { HandlerOf } from '../handler.ts';
import type { DeleteRecordsItem, DeleteRecordsResult } from '../partition-requests.ts';
import type { BrokerServices } from '../services.ts';

/**
 * DeleteRecords, versions 0 to 2: advances the log start offset (KIP-107). -1 means the high watermark. A partition
 * that is named twice appears once in the response, for the last offset. Records of internal topics cannot be deleted
 * this way (INVALID_TOPIC_EXCEPTION), nor those of topics that are only compacted (POLICY_VIOLATION). The response
 * waits until the live followers have advanced their log start offsets too, but at most for `timeoutMs`. After that it
 * is REQUEST_TIMED_OUT, and records deleted here stay deleted.
 */
type PartitionResult = Init<DeleteRecordsPartitionResult>;
const noOffset = -1n;

export const handleDeleteRecords: HandlerOf<'DeleteRecords'> = (request, context, services, respond) => {
  const items: OwnerItem<DeleteRecordsItem, DeleteRecordsResult>[] = [];
  const responses = new Map<string, Map<number, PartitionResult>>();
  for (const [name, offsets] of lastOffsets(request)) {
    const responded = new Map<number, PartitionResult>();
    responses.set(name, responded);
    const topicRow = services.topics.findByNameString(name);
    for (const [partitionIndex, offset] of offsets) {
      const place = locatePartition(services, topicRow, partitionIndex);
      const code = typeof place === 'number' ? place : internalTopicError(services, topicRow);
      responded.set(partitionIndex, { partitionIndex, errorCode: code, lowWatermark: noOffset });
      if (typeof place === 'number' || code !== 0) continue;
      const { owner, row, topicGeneration } = place;
      items.push({
        owner,
        item: { row, topicGeneration, offset: Number(offset), timeoutMs: request.timeoutMs },
        onResponse: (response) => responded.set(partitionIndex, responseOf(partitionIndex, response)),
      });
    }
  }
  askOwners(services, context, {
    items,
    ask: (some) => ({ kind: 'deleteRecords', items: some }),
    done: () =>
      respond({ topics: [...responses].map(([name, responded]) => ({ name, partitions: [...responded.values()] })) }),
  });
};

function lastOffsets(request: DeleteRecordsRequest): Map<string, Map<number, bigint>> {
  const topics = new Map<string, Map<number, bigint>>();
  for (const { name, partitions } of request.topics) {
    if (partitions.length === 0) continue;
    const offsets = topics.get(name) ?? new Map<number, bigint>();
    topics.set(name, offsets);
    for (const { partitionIndex, offset } of partitions) offsets.set(partitionIndex, offset);
  }
  return topics;
}

function internalTopicError(services: BrokerServices, topicRow: number): number {
  return services.topics.isInternal(topicRow) ? errorCode.INVALID_TOPIC_EXCEPTION : 0;
}

/** It is unknown whether a shard that died had advanced the log start offset. */
function responseOf(partitionIndex: number, response: DeleteRecordsResult | undefined): PartitionResult {
  if (response === undefined) return { partitionIndex, errorCode: errorCode.REQUEST_TIMED_OUT, lowWatermark: noOffset };
  return { partitionIndex, errorCode: response.errorCode, lowWatermark: BigInt(response.lowWatermark) };
}

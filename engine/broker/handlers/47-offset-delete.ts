import { errorCode } from '../../protocol/errors.ts';
import type { OffsetDeleteResponsePartition } from '../../protocol/generated/offset-delete-response.js';
import type { Init } from '../../protocol/types.ts';
import { callGroup } from '../ask-groups.ts';
import type { HandlerOf } from '../handler.ts';

/** OffsetDelete, version 0 (KIP-496): deletes offsets of topics that no member of the group is subscribed to. */
type PartitionResult = Init<OffsetDeleteResponsePartition>;

export const handleOffsetDelete: HandlerOf<'OffsetDelete'> = (request, context, services, respond) => {
  const responses = new Map<string, PartitionResult[]>();
  const topics = request.topics.map((topic) => {
    const responded = responses.get(topic.name) ?? [];
    responses.set(topic.name, responded);
    const row = services.topics.findByNameString(topic.name);
    const exists = (index: number): boolean => row >= 0 && services.topics.partitionRow(row, index) >= 0;
    for (const { partitionIndex } of topic.partitions) {
      if (!exists(partitionIndex)) responded.push({ partitionIndex, errorCode: errorCode.UNKNOWN_TOPIC_OR_PARTITION });
    }
    return { ...topic, partitions: topic.partitions.filter(({ partitionIndex }) => exists(partitionIndex)) };
  });
  const known = topics.filter(({ partitions }) => partitions.length > 0);
  const call = { api: 'offsetDelete', request: { ...request, topics: known } } as const;
  callGroup(services, context, request.groupId, call, (code, reply) => {
    const failure = reply?.errorCode ?? code;
    if (failure !== 0) {
      respond({ errorCode: failure });
      return;
    }
    for (const { name = '', partitions = [] } of reply?.topics ?? []) {
      for (const partition of partitions) responses.get(name)?.push(partition);
    }
    respond({ topics: [...responses].map(([name, partitions]) => ({ name, partitions })) });
  });
};

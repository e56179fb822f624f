import { errorCode } from '../../protocol/errors.ts';
import type { EpochEndOffset } from '../../protocol/generated/offset-for-leader-epoch-response.js';
import type { Init } from '../../protocol/types.ts';
import { askOwners, locatePartition, type OwnerItem } from '../ask-owners.ts';
import type { HandlerOf } from '../handler.ts';
import type { EpochEndItem, EpochEndResponse } from '../partition-requests.ts';

/**
 * OffsetForLeaderEpoch, versions 2 to 4: returns the end offset of the largest epoch in the leader's log that does not
 * exceed the requested epoch (KIP-101, KIP-320). Epoch and offset are -1 if there is none. Partitions are returned in
 * request order, including duplicates.
 */
export const handleOffsetForLeaderEpoch: HandlerOf<'OffsetForLeaderEpoch'> = (request, context, services, respond) => {
  const items: OwnerItem<EpochEndItem, EpochEndResponse>[] = [];
  const topics = request.topics.map(({ topic, partitions: asked }) => {
    const topicRow = services.topics.findByNameString(topic);
    const partitions: Init<EpochEndOffset>[] = [];
    for (const { partition, currentLeaderEpoch, leaderEpoch } of asked) {
      const place = locatePartition(services, topicRow, partition, { currentLeaderEpoch });
      const at = partitions.length;
      partitions.push({ partition, errorCode: typeof place === 'number' ? place : 0 });
      if (typeof place === 'number') continue;
      const { owner, row, topicGeneration } = place;
      items.push({
        owner,
        item: { row, topicGeneration, currentLeaderEpoch, leaderEpoch },
        onResponse: (response) => {
          partitions[at] = responseOf(partition, response);
        },
      });
    }
    return { topic, partitions };
  });
  askOwners(services, context, {
    items,
    ask: (some) => ({ kind: 'epochEnds', items: some }),
    done: () => respond({ topics }),
  });
};

function responseOf(partition: number, response: EpochEndResponse | undefined): Init<EpochEndOffset> {
  if (response === undefined) return { partition, errorCode: errorCode.NOT_LEADER_OR_FOLLOWER };
  return {
    partition,
    errorCode: response.errorCode,
    leaderEpoch: response.leaderEpoch,
    endOffset: BigInt(response.endOffset),
  };
}

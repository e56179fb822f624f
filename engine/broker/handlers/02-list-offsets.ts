import { readerId } from '../../base/fetch-reader.ts';
import { turnLimits } from '../../base/turn-limits.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ListOffsetsPartition, ListOffsetsRequest } from '../../protocol/generated/list-offsets-request.js';
import type { ListOffsetsPartitionResponse } from '../../protocol/generated/list-offsets-response.js';
import { inParts } from '../../protocol/message-in-parts.ts';
import type { Init } from '../../protocol/types.ts';
import { askOwners, locatePartition, type OwnerItem } from '../ask-owners.ts';
import type { HandlerOf } from '../handler.ts';
import type { ListOffsetsItem, ListOffsetsResult } from '../partition-requests.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * ListOffsets, versions 1 to 11. Requests have a timestamp or a special value: latest (-1), earliest (-2), max
 * timestamp (-3, from version 7), earliest local (-4, from 8), latest in tiered storage (-5, from 9), earliest not yet
 * in tiered storage (-6, from 11). A special value that the version does not have gets UNSUPPORTED_VERSION for its
 * partition. A partition that is named twice appears once in the response, with INVALID_REQUEST.
 *
 * Followers get the end of the log, consumers the end of what is committed. While a new leader does not know that yet,
 * the error is OFFSET_NOT_AVAILABLE (LEADER_NOT_AVAILABLE before version 5). Replica id -2, of a tool that compares
 * replicas, gets the end of the log from any of them.
 *
 * `timeoutMs` (from 10) limits a lookup in tiered storage, which then ends with REQUEST_TIMED_OUT.
 */
const isolation = { readUncommitted: 0, readCommitted: 1 } as const;

/** The first version with each special value. */
const specialTimestampsSince: ReadonlyMap<bigint, number> = new Map([
  [-1n, 0],
  [-2n, 0],
  [-3n, 7],
  [-4n, 8],
  [-5n, 9],
  [-6n, 11],
]);

type PartitionResult = Init<ListOffsetsPartitionResponse>;

type Lookup = OwnerItem<ListOffsetsItem, ListOffsetsResult>;

interface TopicResult {
  readonly name: string;
  readonly partitions: PartitionResult[];
}

/** The lookups of a large request are spread over several turns. None of them waits for the results of earlier ones. */
export const handleListOffsets: HandlerOf<'ListOffsets'> = (request, context, services, respond) => {
  const { replicaId, timeoutMs } = request;
  const readCommitted = request.isolationLevel === isolation.readCommitted;
  const topics: TopicResult[] = [];
  const parts = inParts(lookupsOf(request, context, services, topics), turnLimits.lookedUpPartitions);
  let pendingParts = 1;
  const askPart = (): void => {
    const { done: isLast, value: items } = parts.next();
    if (isLast !== true) {
      pendingParts += 1;
      services.later(askPart);
    }
    askOwners(services, context, {
      items,
      ask: (some) => ({ kind: 'listOffsets', items: some, readCommitted, replicaId, timeoutMs }),
      done: () => {
        if (--pendingParts === 0) respond({ topics });
      },
    });
  };
  askPart();
};

/** Yields the partitions that have to be looked up, and fills `topics` in the order of the request. */
function* lookupsOf(
  request: ListOffsetsRequest,
  { version }: Request,
  services: BrokerServices,
  topics: TopicResult[],
): Generator<Lookup, void, undefined> {
  const { isolationLevel } = request;
  const onlyOfLeader = request.replicaId !== readerId.comparer;
  const isolationIsKnown = isolationLevel === isolation.readUncommitted || isolationLevel === isolation.readCommitted;
  for (const [name, requested] of deduplicate(request)) {
    const partitions: PartitionResult[] = [];
    topics.push({ name, partitions });
    let topicRow = services.topics.findByNameString(name);
    const generation = topicRow < 0 ? -1 : services.topics.generationOf(topicRow);
    for (const [index, asked] of requested) {
      // The topic may have been deleted since the last turn, and its row reused.
      if (topicRow >= 0 && services.topics.generationOf(topicRow) !== generation) topicRow = -1;
      const code = isolationIsKnown ? checkTimestamp(asked, version) : errorCode.UNKNOWN_SERVER_ERROR;
      const reader = { onlyOfLeader, currentLeaderEpoch: asked?.currentLeaderEpoch };
      const place = code === 0 ? locatePartition(services, topicRow, index, reader) : code;
      if (typeof place === 'number') {
        partitions.push({ partitionIndex: index, errorCode: place });
        continue;
      }
      const position = partitions.push({ partitionIndex: index }) - 1;
      const { owner, row, topicGeneration } = place;
      yield {
        owner,
        item: {
          row,
          topicGeneration,
          currentLeaderEpoch: asked!.currentLeaderEpoch,
          timestampMs: Number(asked!.timestamp),
        },
        onResponse: (response) => {
          partitions[position] = responseOf(index, response, version);
        },
      };
    }
  }
}

/** The requested partitions by topic, each once; null for one that was named more than once. */
function deduplicate(request: ListOffsetsRequest): Map<string, Map<number, ListOffsetsPartition | null>> {
  const topics = new Map<string, Map<number, ListOffsetsPartition | null>>();
  for (const { name, partitions } of request.topics) {
    if (partitions.length === 0) continue;
    const known = topics.get(name) ?? new Map<number, ListOffsetsPartition | null>();
    topics.set(name, known);
    for (const asked of partitions) known.set(asked.partitionIndex, known.has(asked.partitionIndex) ? null : asked);
  }
  return topics;
}

function checkTimestamp(asked: ListOffsetsPartition | null, version: number): number {
  if (asked === null) return errorCode.INVALID_REQUEST;
  if (asked.timestamp >= 0n) return 0;
  const since = specialTimestampsSince.get(asked.timestamp);
  return since !== undefined && version >= since ? 0 : errorCode.UNSUPPORTED_VERSION;
}

/**
 * Epochs were added in version 4. If a shard died, the partition may have another leader: the client asks for metadata
 * again.
 */
function responseOf(partitionIndex: number, response: ListOffsetsResult | undefined, version: number): PartitionResult {
  if (response === undefined) return { partitionIndex, errorCode: errorCode.NOT_LEADER_OR_FOLLOWER };
  const isUnavailable = response.errorCode === errorCode.OFFSET_NOT_AVAILABLE && version < 5;
  return {
    partitionIndex,
    errorCode: isUnavailable ? errorCode.LEADER_NOT_AVAILABLE : response.errorCode,
    timestamp: BigInt(response.timestampMs),
    offset: BigInt(response.offset),
    leaderEpoch: version >= 4 ? response.leaderEpoch : -1,
  };
}

import type { PartitionRow } from '../../base/brands.ts';
import { turnLimits } from '../../base/turn-limits.ts';
import type { ListedKind, ListedOffset } from '../../metadata/columns/listed-offsets.ts';
import { errorCode } from '../../protocol/errors.ts';
import { readerId } from '../../protocol/fetch-reader.ts';
import type { ListOffsetsPartition, ListOffsetsRequest } from '../../protocol/generated/list-offsets-request.js';
import { inParts } from '../../protocol/message-in-parts.ts';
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
 * replicas, gets the end of the log from any of them, and its start without a leader epoch.
 *
 * A consumer's earliest and latest offsets are read in place while the owner lists them (`ListedOffsets`).
 *
 * `timeoutMs` (from 10) limits a lookup in tiered storage, which then ends with REQUEST_TIMED_OUT.
 */
const isolation = { readUncommitted: 0, readCommitted: 1 } as const;
const [latest, earliest] = [-1, -2];
/** V8 negates a BigInt literal, and allocates the result, each time that it evaluates one. */
const minusOne = -1n;
const listed: ListedOffset = { offset: -1, leaderEpoch: -1 };

/** The first version with each special value. */
const specialTimestampsSince: ReadonlyMap<number, number> = new Map([
  [-1, 0],
  [-2, 0],
  [-3, 7],
  [-4, 8],
  [-5, 9],
  [-6, 11],
]);

interface PartitionResult {
  readonly partitionIndex: number;
  errorCode: number;
  timestamp: bigint;
  offset: bigint;
  leaderEpoch: number;
  uncleanEpochs?: ListOffsetsResult['uncleanEpochs'];
  hasLostRecords?: true | undefined;
}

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
      items: items.filter((item) => item !== undefined),
      ask: (some) => ({ kind: 'listOffsets', items: some, readCommitted, replicaId, timeoutMs }),
      done: () => {
        if (--pendingParts === 0) respond({ topics });
      },
    });
  };
  askPart();
};

/**
 * Fills `topics` in the order of the request. Yields the partitions that have to be looked up, and undefined for each one
 * that was read in place, so that those count towards the limit of a turn too.
 */
function* lookupsOf(
  request: ListOffsetsRequest,
  { version }: Request,
  services: BrokerServices,
  topics: TopicResult[],
): Generator<Lookup | undefined, void, undefined> {
  const { isolationLevel } = request;
  const onlyOfLeader = request.replicaId !== readerId.comparer;
  const isolationIsKnown = isolationLevel === isolation.readUncommitted || isolationLevel === isolation.readCommitted;
  for (const [name, entries] of Map.groupBy(request.topics, (topic) => topic.name)) {
    const requested = entries.length === 1 ? entries[0].partitions : entries.flatMap((topic) => topic.partitions);
    const { distinct, repeated } = deduplicate(requested);
    if (distinct.length === 0) continue;
    const partitions: PartitionResult[] = [];
    topics.push({ name, partitions });
    let topicRow = services.topics.findByNameString(name);
    const generation = topicRow < 0 ? -1 : services.topics.generationOf(topicRow);
    for (const { partitionIndex: index, currentLeaderEpoch, timestamp } of distinct) {
      // The topic may have been deleted since the last turn, and its row reused.
      if (topicRow >= 0 && services.topics.generationOf(topicRow) !== generation) topicRow = -1;
      const timestampMs = timestamp === minusOne ? -1 : Number(timestamp);
      const invalid = repeated?.has(index) ? errorCode.INVALID_REQUEST : checkTimestamp(timestampMs, version);
      const code = isolationIsKnown ? invalid : errorCode.UNKNOWN_SERVER_ERROR;
      const place = code || locatePartition(services, topicRow, index, { onlyOfLeader, currentLeaderEpoch });
      const result = emptyResult(index, typeof place === 'number' ? place : 0);
      partitions.push(result);
      if (typeof place === 'number') continue;
      const kind = listedKindOf(request, timestampMs);
      if (kind !== undefined && readListed(services, place.row, currentLeaderEpoch, kind)) {
        result.offset = BigInt(listed.offset);
        if (version >= 4) result.leaderEpoch = listed.leaderEpoch;
        yield undefined;
        continue;
      }
      yield {
        owner: place.owner,
        item: { row: place.row, topicGeneration: place.topicGeneration, currentLeaderEpoch, timestampMs },
        onResponse: (response) => {
          fill(result, response, version);
          if (request.describeUncleanEpochs !== true) return;
          result.uncleanEpochs = response?.uncleanEpochs;
          result.hasLostRecords = response?.hasLostRecords || undefined;
        },
      };
    }
  }
}

/** Undefined if only the owner can look the offset up. */
function listedKindOf({ replicaId, isolationLevel }: ListOffsetsRequest, timestampMs: number): ListedKind | undefined {
  if (replicaId !== readerId.consumer) return undefined;
  if (timestampMs === earliest) return 'logStartOffset';
  if (timestampMs !== latest) return undefined;
  return isolationLevel === isolation.readCommitted ? 'lastStableOffset' : 'highWatermark';
}

/** Reads into `listed`. All errors are left to the owner, whose leader epoch may lag behind the metadata. */
function readListed(services: BrokerServices, row: PartitionRow, expectedEpoch: number, kind: ListedKind): boolean {
  const leaderEpoch = services.partitions.leaderEpoch(row);
  if (leaderEpoch < 0 || (expectedEpoch !== -1 && expectedEpoch !== leaderEpoch)) return false;
  return !services.isOffline(row) && services.runtime.listed.read(row, leaderEpoch, kind, listed);
}

/** A topic's requested partitions, each once, and the indexes of those that were named more than once. */
function deduplicate(requested: readonly ListOffsetsPartition[]): {
  readonly distinct: readonly ListOffsetsPartition[];
  readonly repeated?: ReadonlySet<number>;
} {
  const isAscending = requested.every((each, at) => at === 0 || requested[at - 1].partitionIndex < each.partitionIndex);
  if (isAscending) return { distinct: requested };
  const [seen, repeated] = [new Set<number>(), new Set<number>()];
  const distinct = requested.filter(({ partitionIndex }) => {
    const isNew = !seen.has(partitionIndex);
    (isNew ? seen : repeated).add(partitionIndex);
    return isNew;
  });
  return { distinct, repeated };
}

function checkTimestamp(timestampMs: number, version: number): number {
  if (timestampMs >= 0) return 0;
  const since = specialTimestampsSince.get(timestampMs);
  return since !== undefined && version >= since ? 0 : errorCode.UNSUPPORTED_VERSION;
}

function emptyResult(partitionIndex: number, code: number): PartitionResult {
  return { partitionIndex, errorCode: code, timestamp: minusOne, offset: minusOne, leaderEpoch: -1 };
}

/**
 * Epochs were added in version 4. If a shard died, the partition may have another leader: the client asks for metadata
 * again.
 */
function fill(result: PartitionResult, response: ListOffsetsResult | undefined, version: number): void {
  if (response === undefined) {
    result.errorCode = errorCode.NOT_LEADER_OR_FOLLOWER;
    return;
  }
  const isUnavailable = response.errorCode === errorCode.OFFSET_NOT_AVAILABLE && version < 5;
  result.errorCode = isUnavailable ? errorCode.LEADER_NOT_AVAILABLE : response.errorCode;
  if (response.timestampMs !== -1) result.timestamp = BigInt(response.timestampMs);
  result.offset = BigInt(response.offset);
  if (version >= 4) result.leaderEpoch = response.leaderEpoch;
}

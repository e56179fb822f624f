import { type TopicId, zeroUuid } from '../../base/brands.ts';
import { messageLimits } from '../../base/limits.ts';
import { errorCode } from '../../protocol/errors.ts';
import type {
  OffsetFetchRequest,
  OffsetFetchRequestGroup,
  OffsetFetchRequestTopics,
} from '../../protocol/generated/offset-fetch-request.js';
import type {
  OffsetFetchResponse,
  OffsetFetchResponseGroup,
  OffsetFetchResponsePartitions,
  OffsetFetchResponseTopics,
} from '../../protocol/generated/offset-fetch-response.js';
import type { Init } from '../../protocol/types.ts';
import { callByPartition } from '../ask-groups.ts';
import type { HandlerOf } from '../handler.ts';
import type { BrokerServices } from '../services.ts';

/**
 * OffsetFetch, versions 1 to 10: offsets of some partitions, and from version 2 of all that have one; for several
 * groups from 8 (KIP-709), with topic ids from 10. With `requireStable` (from 7) a partition that an open transaction
 * may still change gets UNSTABLE_OFFSET_COMMIT. Members of the consumer protocol send their member id and epoch (from
 * 9), and get no offsets if these are stale.
 */
const groupErrorSince = 2;
const severalSince = 8;
const topicIdsSince = 10;

export const handleOffsetFetch: HandlerOf<'OffsetFetch'> = (request, context, services, respond) => {
  const { version } = context;
  const groups = version >= severalSince ? request.groups : [onlyGroup(request)];
  const responses: Init<OffsetFetchResponseGroup>[] = new Array(groups.length);
  const asked = groups.map((group) => resolveGroup(group, version, services));
  const byGroup = Map.groupBy(groups.keys(), (index) => groups[index]!.groupId);
  const indexesOf = (groupIds: readonly string[]): number[] => groupIds.flatMap((groupId) => byGroup.get(groupId)!);
  const { requireStable } = request;
  callByPartition(
    services,
    context,
    byGroup.keys(),
    (groupIds) => {
      const requests = indexesOf(groupIds).map((index) => asked[index]!.request);
      const repeatedBytes = (messageLimits.repeatedBytes * groupIds.length) / byGroup.size;
      return { api: 'offsetFetch', requests, requireStable, repeatedBytes } as const;
    },
    (groupIds, code, reply) => {
      indexesOf(groupIds).forEach((index, nth) => {
        const response = reply?.[nth] ?? { groupId: groups[index]!.groupId, errorCode: code };
        responses[index] = responseOf(response, asked[index]!, version, services);
      });
    },
    () =>
      respond(version >= severalSince ? { groups: responses } : toLegacyResponse(responses[0]!, groups[0]!, version)),
  );
};

function onlyGroup({ groupId, topics, unknownTaggedFields }: OffsetFetchRequest): OffsetFetchRequestGroup {
  const named = topics?.map((topic) => ({ ...topic, topicId: zeroUuid })) ?? null;
  return { groupId, memberId: null, memberEpoch: -1, topics: named, unknownTaggedFields };
}

/** The request for the group's coordinator, with topics by name, and the requested topics that do not exist. */
interface ResolvedGroup {
  readonly request: OffsetFetchRequestGroup;
  readonly unknown: readonly OffsetFetchRequestTopics[];
}

function resolveGroup(group: OffsetFetchRequestGroup, version: number, services: BrokerServices): ResolvedGroup {
  if (group.topics === null) return { request: group, unknown: [] };
  if (version < topicIdsSince) {
    // With the ID, the coordinator does not return the offsets of an earlier topic of this name.
    const identified = group.topics.map((topic) => ({ ...topic, topicId: idOf(topic.name, services) }));
    return { request: { ...group, topics: identified }, unknown: [] };
  }
  const { topics } = services;
  const known: OffsetFetchRequestTopics[] = [];
  const unknown: OffsetFetchRequestTopics[] = [];
  for (const topic of group.topics) {
    const row = topics.findByIdUuid(topic.topicId);
    if (row < 0) unknown.push(topic);
    else known.push({ ...topic, name: topics.nameOf(row) });
  }
  return { request: { ...group, topics: known }, unknown };
}

function responseOf(
  response: Init<OffsetFetchResponseGroup>,
  { unknown }: ResolvedGroup,
  version: number,
  services: BrokerServices,
): Init<OffsetFetchResponseGroup> {
  const { topics, errorCode: code = 0 } = response;
  if (code !== 0 || topics === undefined) return response;
  const told = version >= topicIdsSince ? withIds(topics, services) : withoutIds(topics);
  return { ...response, topics: [...told, ...unknown.map(unknownTopic)] };
}

/** Topics that were deleted meanwhile have no id for the response. */
function withIds(
  topics: readonly Init<OffsetFetchResponseTopics>[],
  services: BrokerServices,
): Init<OffsetFetchResponseTopics>[] {
  const named: Init<OffsetFetchResponseTopics>[] = [];
  for (const { name = '', topicId: asked = zeroUuid, partitions } of topics) {
    const topicId: TopicId = asked === zeroUuid ? idOf(name, services) : asked;
    if (topicId !== zeroUuid) named.push({ topicId, partitions });
  }
  return named;
}

function idOf(name: string, { topics }: BrokerServices): TopicId {
  const row = topics.findByNameString(name);
  return row < 0 ? zeroUuid : topics.idOf(row);
}

function withoutIds(topics: readonly Init<OffsetFetchResponseTopics>[]): Init<OffsetFetchResponseTopics>[] {
  return topics.map(({ name, partitions }) => ({ name, partitions }));
}

function unknownTopic({ topicId, partitionIndexes }: OffsetFetchRequestTopics): Init<OffsetFetchResponseTopics> {
  const partitions = partitionIndexes.map((index) => noOffset(index, errorCode.UNKNOWN_TOPIC_ID));
  return { topicId, partitions };
}

function noOffset(partitionIndex: number, code: number): Init<OffsetFetchResponsePartitions> {
  return { partitionIndex, committedOffset: -1n, metadata: '', errorCode: code };
}

/** Before version 2, a group-level error is repeated for each partition. */
function toLegacyResponse(
  response: Init<OffsetFetchResponseGroup>,
  group: OffsetFetchRequestGroup,
  version: number,
): Init<OffsetFetchResponse> {
  const { topics = [], errorCode: code = 0 } = response;
  if (code === 0) return { topics };
  if (version >= groupErrorSince) return { errorCode: code };
  const asked = group.topics ?? [];
  return {
    topics: asked.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((index) => noOffset(index, code)),
    })),
  };
}

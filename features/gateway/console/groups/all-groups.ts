import { streamsMembers } from '#client/any-group.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { assignedPartitions } from '#client/consumer-protocol.ts';
import { throwIfError } from '#client/errors.ts';
import type { CommittedOffset } from '#client/group-member.ts';
import { partitionsOf } from '#client/groups.ts';
import { type ShareOffset, shareOffsetsIn } from '#client/share-groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ListedGroup } from '#engine/protocol/generated/list-groups-response.js';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';

export interface KnownGroup {
  readonly name: string;
  readonly state: string;
  readonly type: string;
  readonly protocol: string;
  /** Each member's assignment, or null if the coordinator does not report it. */
  readonly members: readonly (readonly TopicPartition[])[] | null;
  readonly committed: readonly CommittedOffset[];
  /** Set if the offsets could not be fetched, so that an empty `committed` or `queued` means unknown. */
  readonly hasUnknownOffsets?: boolean;
  /** Only for share groups, which commit nothing. */
  readonly queued?: readonly ShareOffset[] | undefined;
}

/** Groups in one request. */
const groupsAtOnce = 500;
/** The last version that uses topic names instead of IDs. */
const offsetsByName = 9;
const memberless: ReadonlySet<string> = new Set(['Empty', 'Dead']);

/**
 * Describes all groups, batching the requests by coordinator. Throws KafkaError.
 *
 * @param withMembers whether to include the members' assignments.
 */
export async function allGroups(client: Client, withMembers = true): Promise<KnownGroup[]> {
  const nodes = await client.admin.nodes();
  return (await Promise.all(nodes.map((node) => groupsOn(client, node, withMembers)))).flat();
}

async function groupsOn(client: Client, node: number, withMembers: boolean): Promise<KnownGroup[]> {
  const { groups, errorCode } = await client.call(apiKey.ListGroups, {}, { node });
  throwIfError(errorCode, 'ListGroups');
  const byType = Map.groupBy(groups, typeOf);
  const ofType = (...types: ReturnType<typeof typeOf>[]) => types.flatMap((type) => byType.get(type) ?? []);
  const asked = (Object.keys(membersOf) as (keyof typeof membersOf)[]).map((type) => {
    const active = ofType(type).filter(({ groupState }) => withMembers && !memberless.has(groupState));
    return inBatches(active, (ids) => membersOf[type](client, node, ids));
  });
  const [committed, queued, ...found] = await Promise.all([
    inBatches(ofType('classic', 'consumer', 'streams'), (ids) => fetchCommittedOffsets(client, node, ids)),
    inBatches(ofType('share'), (ids) => fetchShareOffsets(client, node, ids)),
    ...asked,
  ]);
  const members = new Map(found.flatMap((each) => [...each]));
  const withoutOffsets = new Set(ofType('other').map(({ groupId }) => groupId));
  return groups.map(({ groupId: name, groupState: state, groupType, protocolType }) => ({
    name,
    state,
    type: groupType || 'classic',
    protocol: protocolType,
    members: memberless.has(state) ? [] : (members.get(name) ?? null),
    committed: committed.get(name) ?? [],
    hasUnknownOffsets: !committed.has(name) && !queued.has(name) && !withoutOffsets.has(name),
    queued: queued.get(name),
  }));
}

/** `other`: a classic group that reads no topics, such as that of Kafka Connect. */
function typeOf({ groupType, protocolType }: ListedGroup): keyof typeof membersOf | 'other' {
  const type = groupType.toLowerCase();
  if (type === 'consumer' || type === 'share' || type === 'streams') return type;
  return protocolType === 'consumer' || protocolType === '' ? 'classic' : 'other';
}

const membersOf = {
  classic: classicMembers,
  consumer: (client: Client, node: number, ids: string[]) =>
    consumerOrShareMembers(client, node, ids, apiKey.ConsumerGroupDescribe),
  share: (client: Client, node: number, ids: string[]) =>
    consumerOrShareMembers(client, node, ids, apiKey.ShareGroupDescribe),
  streams: streamsGroupMembers,
};

async function inBatches<Response>(
  groups: readonly ListedGroup[],
  ask: (ids: string[]) => Promise<readonly (readonly [string, Response])[]>,
): Promise<Map<string, Response>> {
  const responses = new Map<string, Response>();
  for (let start = 0; start < groups.length; start += groupsAtOnce) {
    const ids = groups.slice(start, start + groupsAtOnce).map(({ groupId }) => groupId);
    for (const [id, response] of await ask(ids)) responses.set(id, response);
  }
  return responses;
}

async function classicMembers(client: Client, node: number, groups: string[]) {
  const response = await client.call(apiKey.DescribeGroups, { groups }, { node });
  return response.groups
    .filter(({ errorCode }) => errorCode === 0)
    .map(({ groupId, members }) => [groupId, members.map((each) => assignedTo(each.memberAssignment))] as const);
}

/** Brokers do not validate the group leader's assignments, so they may be malformed. */
function assignedTo(bytes: Uint8Array): TopicPartition[] {
  try {
    return assignedPartitions(bytes);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return [];
  }
}

async function consumerOrShareMembers(
  client: Client,
  node: number,
  groupIds: string[],
  key: typeof apiKey.ConsumerGroupDescribe | typeof apiKey.ShareGroupDescribe,
) {
  const { groups } = await client.call(key, { groupIds }, { node });
  return groups.flatMap(({ errorCode, groupId, members }) =>
    errorCode === 0 ? [[groupId, members.map(({ assignment }) => partitionsOf(assignment))] as const] : [],
  );
}

async function streamsGroupMembers(client: Client, node: number, groupIds: string[]) {
  const { groups } = await client.call(apiKey.StreamsGroupDescribe, { groupIds }, { node });
  return groups
    .filter(({ errorCode }) => errorCode === 0)
    .map((group) => [group.groupId, streamsMembers(group).map(({ assignment }) => [...assignment])] as const);
}

async function fetchShareOffsets(client: Client, node: number, ids: string[]) {
  const request = { groups: ids.map((groupId) => ({ groupId, topics: null })) };
  const { groups } = await client.call(apiKey.DescribeShareGroupOffsets, request, { node });
  return groups
    .filter(({ errorCode }) => errorCode === 0)
    .map((group) => [group.groupId, shareOffsetsIn(group)] as const);
}

async function fetchCommittedOffsets(client: Client, node: number, ids: string[]) {
  const request = { groups: ids.map((groupId) => ({ groupId, topics: null })) };
  const { groups } = await client.call(apiKey.OffsetFetch, request, { node, newestVersion: offsetsByName });
  return groups
    .filter(({ errorCode }) => errorCode === 0)
    .map(({ groupId, topics }) => {
      const offsets = topics.flatMap(({ name: topic, partitions }) =>
        partitions
          .filter(({ committedOffset }) => committedOffset >= 0n)
          .map(({ partitionIndex, committedOffset }) => {
            return { topic, partition: partitionIndex, offset: Number(committedOffset) };
          }),
      );
      return [groupId, offsets] as const;
    });
}

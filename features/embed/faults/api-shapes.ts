/** What fault rules must know about the messages of each API. */
import type { apiKey } from '#engine/protocol/api-table.ts';

export type ApiName = keyof typeof apiKey;

/** A decoded request or response, or a part of one. */
export type Fields = Record<string, unknown>;

/** An API whose request is a list of items, each of which has its own error code in the response. */
export interface ItemizedShape {
  readonly of: 'topic' | 'group' | 'resource';
  /** The list's names in the request (they differ between versions) and in the response. */
  readonly request: readonly string[];
  readonly response: string;
  /** The names of a topic's partition lists, if errors are reported per partition. */
  readonly partitions?: { readonly request: string; readonly response: string };
}

const partitions = { request: 'partitions', response: 'partitions' };
const partitionedShape: ItemizedShape = { of: 'topic', request: ['topics'], response: 'topics', partitions };
const ofGroups: ItemizedShape = { of: 'group', request: ['groupIds'], response: 'groups' };
const resourceShape: ItemizedShape = { of: 'resource', request: ['resources'], response: 'responses' };

export const itemized: Readonly<Partial<Record<ApiName, ItemizedShape>>> = {
  Produce: {
    of: 'topic',
    request: ['topicData'],
    response: 'responses',
    partitions: { request: 'partitionData', response: 'partitionResponses' },
  },
  Fetch: { ...partitionedShape, response: 'responses' },
  ListOffsets: partitionedShape,
  OffsetForLeaderEpoch: partitionedShape,
  OffsetCommit: partitionedShape,
  TxnOffsetCommit: partitionedShape,
  DeleteRecords: partitionedShape,
  OffsetDelete: partitionedShape,
  AddPartitionsToTxn: {
    of: 'topic',
    request: ['v3AndBelowTopics'],
    response: 'resultsByTopicV3AndBelow',
    partitions: { request: 'partitions', response: 'resultsByPartition' },
  },
  CreateTopics: { of: 'topic', request: ['topics'], response: 'topics' },
  DeleteTopics: { of: 'topic', request: ['topics', 'topicNames'], response: 'responses' },
  CreatePartitions: { of: 'topic', request: ['topics'], response: 'results' },
  DescribeGroups: { ...ofGroups, request: ['groups'] },
  ConsumerGroupDescribe: ofGroups,
  ShareGroupDescribe: ofGroups,
  StreamsGroupDescribe: ofGroups,
  DeleteGroups: { of: 'group', request: ['groupsNames'], response: 'results' },
  DescribeConfigs: { ...resourceShape, response: 'results' },
  AlterConfigs: resourceShape,
  IncrementalAlterConfigs: resourceShape,
};

/** These requests are read-only and may cover everything, so they are served and the error is added to the response. */
const amended: readonly ApiName[] = ['Metadata', 'OffsetFetch', 'FindCoordinator'];

/** APIs whose responses have one error code for the whole request, in all versions. */
const topLevelErrorApis: readonly ApiName[] = [
  'ApiVersions',
  'SaslHandshake',
  'SaslAuthenticate',
  'JoinGroup',
  'SyncGroup',
  'Heartbeat',
  'LeaveGroup',
  'ListGroups',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'StreamsGroupHeartbeat',
  'ShareFetch',
  'ShareAcknowledge',
  'AlterShareGroupOffsets',
  'DeleteShareGroupOffsets',
  'InitProducerId',
  'AddOffsetsToTxn',
  'EndTxn',
  'ListTransactions',
  'DescribeCluster',
  'DescribeAcls',
  'DescribeClientQuotas',
  'AlterPartitionReassignments',
  'ListPartitionReassignments',
];

/** APIs whose requests are about the group in their field `groupId`. */
const withGroupId: readonly ApiName[] = [
  'OffsetCommit',
  'TxnOffsetCommit',
  'OffsetDelete',
  'JoinGroup',
  'SyncGroup',
  'Heartbeat',
  'LeaveGroup',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'StreamsGroupHeartbeat',
  'ShareFetch',
  'ShareAcknowledge',
  'AlterShareGroupOffsets',
  'DeleteShareGroupOffsets',
  'AddOffsetsToTxn',
];

const alsoWithPartitions: readonly ApiName[] = ['Metadata', 'OffsetFetch', 'ShareFetch', 'ShareAcknowledge'];

/** Whether a rule for this API can select requests by the field. */
export function canMatchBy(api: ApiName, field: 'topic' | 'partition' | 'group'): boolean {
  const shape = itemized[api];
  if (field === 'group')
    return shape?.of === 'group' || [...withGroupId, 'OffsetFetch', 'FindCoordinator'].includes(api);
  if (alsoWithPartitions.includes(api)) return true;
  return field === 'topic' ? shape !== undefined && shape.of !== 'group' : shape?.partitions !== undefined;
}

export function canFail(api: ApiName): boolean {
  return itemized[api] !== undefined || amended.includes(api) || topLevelErrorApis.includes(api);
}

/** The list in a field; empty if the field is absent or null. */
export function listIn<T = Fields>(fields: Fields, name: string): T[] {
  return (fields[name] ?? []) as T[];
}

/** The partition index has four different representations across the APIs. */
export function indexOf(partition: Fields | number): number {
  return typeof partition === 'number'
    ? partition
    : ((partition.partitionIndex ?? partition.index ?? partition.partition) as number);
}

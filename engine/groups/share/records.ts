import {
  decodeShareGroupCurrentMemberAssignmentValue,
  encodeShareGroupCurrentMemberAssignmentValue,
} from '../../protocol/generated/share-group-current-member-assignment-value.js';
import {
  decodeShareGroupMemberMetadataValue,
  encodeShareGroupMemberMetadataValue,
} from '../../protocol/generated/share-group-member-metadata-value.js';
import {
  decodeShareGroupMetadataValue,
  encodeShareGroupMetadataValue,
} from '../../protocol/generated/share-group-metadata-value.js';
import {
  decodeShareGroupStatePartitionMetadataValue,
  encodeShareGroupStatePartitionMetadataValue,
  type TopicPartitionsInfo,
} from '../../protocol/generated/share-group-state-partition-metadata-value.js';
import {
  decodeShareGroupTargetAssignmentMemberValue,
  encodeShareGroupTargetAssignmentMemberValue,
} from '../../protocol/generated/share-group-target-assignment-member-value.js';
import {
  decodeShareGroupTargetAssignmentMetadataValue,
  encodeShareGroupTargetAssignmentMetadataValue,
} from '../../protocol/generated/share-group-target-assignment-metadata-value.js';
import { requireWritableStrings } from '../../protocol/require-writable-strings.ts';
import type { AssignedPartitions } from '../consumer/assign/types.ts';
import type { TopicPartitions } from '../consumer/partition-sets.ts';
import type { KindRecord, PartCodec } from '../group-kind.ts';
import { type TargetEpoch, targetEpochCodec } from '../target-epoch.ts';
import type { StatePartitions, TopicSets } from './state-partitions.ts';

/** The data that a member sends about itself. */
export interface ShareMetadata {
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  /** Topic names, sorted and deduplicated. */
  readonly topics: readonly string[];
}

export interface ShareAssignment {
  readonly epoch: number;
  readonly previousEpoch: number;
  readonly assigned: AssignedPartitions;
}

interface ValueByPart {
  readonly member: ShareMetadata;
  readonly groupEpoch: { readonly epoch: number; readonly metadataHash: bigint };
  readonly targetEpoch: TargetEpoch;
  readonly target: AssignedPartitions;
  readonly current: ShareAssignment;
  readonly partitions: StatePartitions;
}

export type ShareRecord = KindRecord<'share', ValueByPart>;

export const shareCodecs: { readonly [Part in keyof ValueByPart]: PartCodec<ValueByPart[Part]> } = {
  member: {
    keyType: 10,
    names: 'member',
    encode: (writer, member) => {
      encodeShareGroupMemberMetadataValue(writer, { ...member, subscribedTopicNames: member.topics }, 0);
    },
    decode: (reader) => {
      const { rackId, clientId, clientHost, subscribedTopicNames } = decodeShareGroupMemberMetadataValue(reader, 0);
      requireWritableStrings([rackId, clientId, clientHost, ...subscribedTopicNames]);
      return { rackId, clientId, clientHost, topics: [...new Set(subscribedTopicNames)].sort() };
    },
  },
  groupEpoch: {
    keyType: 11,
    names: 'group',
    encode: (writer, value) => encodeShareGroupMetadataValue(writer, value, 0),
    decode: (reader) => decodeShareGroupMetadataValue(reader, 0),
  },
  targetEpoch: targetEpochCodec(
    12,
    encodeShareGroupTargetAssignmentMetadataValue,
    decodeShareGroupTargetAssignmentMetadataValue,
  ),
  target: {
    keyType: 13,
    names: 'member',
    encode: (writer, target) =>
      encodeShareGroupTargetAssignmentMemberValue(writer, { topicPartitions: listOf(target) }, 0),
    decode: (reader) => mapOf(decodeShareGroupTargetAssignmentMemberValue(reader, 0).topicPartitions),
  },
  current: {
    keyType: 14,
    names: 'member',
    // Members never wait for partitions, so their state is always 0.
    encode: (writer, { epoch, previousEpoch, assigned }) => {
      const value = { memberEpoch: epoch, previousMemberEpoch: previousEpoch, assignedPartitions: listOf(assigned) };
      encodeShareGroupCurrentMemberAssignmentValue(writer, value, 0);
    },
    decode: (reader) => {
      const value = decodeShareGroupCurrentMemberAssignmentValue(reader, 0);
      return {
        epoch: value.memberEpoch,
        previousEpoch: value.previousMemberEpoch,
        assigned: mapOf(value.assignedPartitions),
      };
    },
  },
  partitions: {
    keyType: 15,
    names: 'group',
    encode: (writer, { initializing, initialized, deleting }) => {
      const value = {
        initializingTopics: [...initializing.values()],
        initializedTopics: [...initialized.values()],
        deletingTopics: [...deleting.values()],
      };
      encodeShareGroupStatePartitionMetadataValue(writer, value, 0);
    },
    decode: (reader) => {
      const value = decodeShareGroupStatePartitionMetadataValue(reader, 0);
      return {
        initializing: setsOf(value.initializingTopics),
        initialized: setsOf(value.initializedTopics),
        deleting: setsOf(value.deletingTopics.map((topic) => ({ ...topic, partitions: [] }))),
      };
    },
  },
};

export function listOf(assigned: AssignedPartitions): TopicPartitions[] {
  return Array.from(assigned, ([topicId, partitions]) => ({ topicId, partitions }));
}

/** Apache Kafka also lists topics in which the member no longer has partitions. */
function mapOf(listed: readonly TopicPartitions[]): AssignedPartitions {
  return new Map(listed.flatMap(({ topicId, partitions }) => (partitions.length > 0 ? [[topicId, partitions]] : [])));
}

function setsOf(topics: readonly TopicPartitionsInfo[]): TopicSets {
  requireWritableStrings(topics.map(({ topicName }) => topicName));
  return new Map(topics.map(({ topicId, topicName, partitions }) => [topicId, { topicId, topicName, partitions }]));
}

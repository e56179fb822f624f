import {
  decodeConsumerProtocolAssignment,
  encodeConsumerProtocolAssignment,
} from '../../protocol/generated/consumer-protocol-assignment.js';
import { decodeConsumerProtocolSubscription } from '../../protocol/generated/consumer-protocol-subscription.js';
import { nullIfMalformed } from '../../protocol/null-if-malformed.ts';
import { Reader } from '../../protocol/reader.ts';
import { Writer } from '../../protocol/writer.ts';
import type { AssignedPartitions } from './assign/types.ts';
import type { GroupTopics } from './group-topics.ts';
import type { TopicPartitions } from './partition-sets.ts';

/** The newest known version of subscriptions and assignments. Later versions begin with the same fields. */
const newestVersion = 3;

export interface ClassicSubscription {
  readonly version: number;
  /** Sorted and deduplicated. */
  readonly topics: readonly string[];
  readonly rackId: string | null;
  readonly owned: readonly TopicPartitions[];
}

function versionOf(reader: Reader): number | null {
  const version = reader.int16();
  return version < 0 ? null : Math.min(version, newestVersion);
}

/** The subscription of a consumer of the classic protocol; null if it cannot be read. */
export function readSubscription(bytes: Uint8Array, topics: GroupTopics): ClassicSubscription | null {
  return nullIfMalformed(() => {
    const reader = new Reader(bytes);
    const version = versionOf(reader);
    if (version === null) return null;
    const subscription = decodeConsumerProtocolSubscription(reader, version);
    return {
      version,
      topics: [...new Set(subscription.topics)].sort(),
      rackId: subscription.rackId === '' ? null : subscription.rackId,
      owned: subscription.ownedPartitions.flatMap(({ topic, partitions }) => {
        const topicId = topics.find(topic)?.topicId;
        return topicId === undefined ? [] : [{ topicId, partitions }];
      }),
    };
  });
}

/** The partitions that a classic group's leader gave to a member; null if they cannot be read. */
export function readAssignment(bytes: Uint8Array, topics: GroupTopics): ClassicAssignment | null {
  if (bytes.length === 0) return { partitions: [], hasUserData: false };
  return nullIfMalformed(() => {
    const reader = new Reader(bytes);
    const version = versionOf(reader);
    if (version === null) return null;
    const { assignedPartitions, userData } = decodeConsumerProtocolAssignment(reader, version);
    const partitions = assignedPartitions.flatMap(({ topic, partitions: indexes }) => {
      const topicId = topics.find(topic)?.topicId;
      return topicId === undefined ? [] : [{ topicId, partitions: indexes }];
    });
    return { partitions, hasUserData: userData !== null && userData.length > 0 };
  });
}

export interface ClassicAssignment {
  readonly partitions: readonly TopicPartitions[];
  /** Whether the assignment has assignor-specific user data. */
  readonly hasUserData: boolean;
}

/** Writes a member's partitions as consumers of the classic protocol read them, without deleted topics. */
export function writeAssignment(assignment: AssignedPartitions, version: number, topics: GroupTopics): Uint8Array {
  const assignedPartitions = Array.from(assignment, ([topicId, partitions]) => {
    return { topic: topics.nameOf(topicId), partitions };
  }).flatMap(({ topic, partitions }) => (topic === null ? [] : [{ topic, partitions }]));
  const writer = new Writer();
  writer.int16(version);
  encodeConsumerProtocolAssignment(writer, { assignedPartitions, userData: null }, version);
  return writer.toBytes().slice();
}

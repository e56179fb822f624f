/** The consumer protocol payloads of JoinGroup and SyncGroup: a version followed by the message. */
import {
  decodeConsumerProtocolAssignment,
  encodeConsumerProtocolAssignment,
} from '#engine/protocol/generated/consumer-protocol-assignment.js';
import {
  decodeConsumerProtocolSubscription,
  encodeConsumerProtocolSubscription,
} from '#engine/protocol/generated/consumer-protocol-subscription.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { byTopic } from './call-leaders.ts';
import type { TopicPartition } from './cluster.ts';

/** Version 0 suffices for eager rebalancing. Later versions only append fields, so it can decode them too. */
const version = 0;

export function subscriptionBytes(topics: readonly string[]): Uint8Array {
  const writer = new Writer();
  writer.int16(version);
  encodeConsumerProtocolSubscription(writer, { topics: topics.toSorted() }, version);
  return writer.toBytes();
}

/** The topics that a member subscribes to. */
export function subscribedTopics(bytes: Uint8Array): readonly string[] {
  return decodeConsumerProtocolSubscription(afterVersion(bytes), version).topics;
}

export function assignmentBytes(partitions: readonly TopicPartition[]): Uint8Array {
  const writer = new Writer();
  writer.int16(version);
  const assignedPartitions = [...byTopic(partitions)].map(([topic, own]) => {
    return { topic, partitions: own.map(({ partition }) => partition) };
  });
  encodeConsumerProtocolAssignment(writer, { assignedPartitions }, version);
  return writer.toBytes();
}

export function assignedPartitions(bytes: Uint8Array): TopicPartition[] {
  if (bytes.length === 0) return [];
  const message = decodeConsumerProtocolAssignment(afterVersion(bytes), version);
  return message.assignedPartitions.flatMap(({ topic, partitions }) => {
    return partitions.map((partition) => ({ topic, partition }));
  });
}

function afterVersion(bytes: Uint8Array): Reader {
  const reader = new Reader(bytes);
  reader.int16();
  return reader;
}

import { zeroUuid } from '../../base/brands.ts';
import {
  decodeConsumerGroupCurrentMemberAssignmentValue,
  encodeConsumerGroupCurrentMemberAssignmentValue,
  type TopicPartitions as RecordedPartitions,
} from '../../protocol/generated/consumer-group-current-member-assignment-value.js';
import {
  decodeConsumerGroupMemberMetadataKey,
  encodeConsumerGroupMemberMetadataKey,
} from '../../protocol/generated/consumer-group-member-metadata-key.js';
import {
  decodeConsumerGroupMemberMetadataValue,
  encodeConsumerGroupMemberMetadataValue,
} from '../../protocol/generated/consumer-group-member-metadata-value.js';
import {
  decodeConsumerGroupMetadataKey,
  encodeConsumerGroupMetadataKey,
} from '../../protocol/generated/consumer-group-metadata-key.js';
import {
  decodeConsumerGroupMetadataValue,
  encodeConsumerGroupMetadataValue,
} from '../../protocol/generated/consumer-group-metadata-value.js';
import {
  decodeConsumerGroupRegularExpressionKey,
  encodeConsumerGroupRegularExpressionKey,
} from '../../protocol/generated/consumer-group-regular-expression-key.js';
import {
  decodeConsumerGroupRegularExpressionValue,
  encodeConsumerGroupRegularExpressionValue,
} from '../../protocol/generated/consumer-group-regular-expression-value.js';
import {
  decodeConsumerGroupTargetAssignmentMemberValue,
  encodeConsumerGroupTargetAssignmentMemberValue,
} from '../../protocol/generated/consumer-group-target-assignment-member-value.js';
import {
  decodeConsumerGroupTargetAssignmentMetadataValue,
  encodeConsumerGroupTargetAssignmentMetadataValue,
} from '../../protocol/generated/consumer-group-target-assignment-metadata-value.js';
import type { Reader } from '../../protocol/reader.ts';
import { requireWritableStrings } from '../../protocol/require-writable-strings.ts';
import type { Init } from '../../protocol/types.ts';
import type { Writer } from '../../protocol/writer.ts';
import { type TargetEpoch, targetEpochCodec } from '../target-epoch.ts';
import type { AssignedPartitions } from './assign/types.ts';
import { type MemberAssignment, type MemberMetadata, type MemberState, memberState } from './member.ts';
import type { OwnedPartitions } from './partition-sets.ts';

/** The topics that match a regular expression. */
export interface ResolvedPattern {
  readonly topics: ReadonlySet<string>;
  /** The version of the cluster's metadata in which they were found. */
  readonly version: number;
  readonly timestampMs: number;
}

/** A null value is a tombstone. */
interface ValueByKind {
  /** Begins an epoch of the group. Its tombstone deletes the group. */
  readonly groupEpoch: { readonly epoch: number; readonly metadataHash: bigint };
  /** The topic metadata record of Kafka releases before 4.1. It is never read, only deleted. */
  readonly oldTopics: 'unread';
  readonly member: MemberMetadata;
  readonly targetEpoch: TargetEpoch;
  readonly target: AssignedPartitions;
  readonly current: MemberAssignment;
  readonly pattern: ResolvedPattern;
}

type Kind = keyof ValueByKind;

/**
 * A record of a group of the consumer protocol. `of`: the member's id or the regular expression; empty for other kinds.
 */
export type ConsumerGroupRecord = {
  [K in Kind]: {
    readonly kind: K;
    readonly groupId: string;
    readonly of: string;
    readonly value: ValueByKind[K] | null;
  };
}[Kind];

interface Codec<Value> {
  readonly keyType: number;
  readonly names: 'group' | 'member' | 'pattern';
  encode(writer: Writer, value: Value): void;
  decode(reader: Reader): Value;
}

const codecs: { readonly [K in Kind]: Codec<ValueByKind[K]> } = {
  groupEpoch: {
    keyType: 3,
    names: 'group',
    encode: (writer, value) => encodeConsumerGroupMetadataValue(writer, value, 0),
    decode: (reader) => decodeConsumerGroupMetadataValue(reader, 0),
  },
  oldTopics: {
    keyType: 4,
    names: 'group',
    encode: () => {
      throw new Error('old topics are only deleted');
    },
    decode: () => 'unread',
  },
  member: { keyType: 5, names: 'member', encode: encodeMember, decode: decodeMember },
  targetEpoch: targetEpochCodec(
    6,
    encodeConsumerGroupTargetAssignmentMetadataValue,
    decodeConsumerGroupTargetAssignmentMetadataValue,
  ),
  target: {
    keyType: 7,
    names: 'member',
    encode: (writer, assignment) => {
      const topicPartitions = Array.from(assignment, ([topicId, partitions]) => ({ topicId, partitions }));
      encodeConsumerGroupTargetAssignmentMemberValue(writer, { topicPartitions }, 0);
    },
    decode: (reader) => {
      const { topicPartitions } = decodeConsumerGroupTargetAssignmentMemberValue(reader, 0);
      return new Map(topicPartitions.map(({ topicId, partitions }) => [topicId, partitions]));
    },
  },
  current: { keyType: 8, names: 'member', encode: encodeCurrent, decode: decodeCurrent },
  pattern: {
    keyType: 16,
    names: 'pattern',
    encode: (writer, { topics, version, timestampMs }) => {
      const value = { topics: [...topics].sort(), version: BigInt(version), timestamp: BigInt(timestampMs) };
      encodeConsumerGroupRegularExpressionValue(writer, value, 0);
    },
    decode: (reader) => {
      const { topics, version, timestamp } = decodeConsumerGroupRegularExpressionValue(reader, 0);
      return { topics: new Set(topics), version: Number(version), timestampMs: Number(timestamp) };
    },
  },
};

const kindOfKey = new Map(Object.entries(codecs).map(([kind, { keyType }]) => [keyType, kind as Kind]));

/** The number that the record's key begins with. */
export function keyTypeOf({ kind }: ConsumerGroupRecord): number {
  return codecs[kind].keyType;
}

export function encodeConsumerKey(writer: Writer, record: ConsumerGroupRecord): void {
  encodeKey(writer, codecs[record.kind].names, record);
}

/** The fields in a record's key. Share groups and streams groups use the same ones. */
type KeyNames = Codec<never>['names'];

interface Key {
  readonly groupId: string;
  readonly of: string;
}

export function encodeKey(writer: Writer, names: KeyNames, { groupId, of }: Key): void {
  if (names === 'group') encodeConsumerGroupMetadataKey(writer, { groupId }, 0);
  else if (names === 'member') encodeConsumerGroupMemberMetadataKey(writer, { groupId, memberId: of }, 0);
  else encodeConsumerGroupRegularExpressionKey(writer, { groupId, regularExpression: of }, 0);
}

/** All values have version 0, which the caller has already written. */
export function encodeConsumerValue<K extends Kind>(writer: Writer, kind: K, value: ValueByKind[K]): void {
  codecs[kind].encode(writer, value);
}

/** `value` starts after the version. Returns null for other record types. Throws ProtocolError. */
export function decodeConsumerRecord(keyType: number, key: Reader, value: Reader | null): ConsumerGroupRecord | null {
  const kind = kindOfKey.get(keyType);
  if (kind === undefined) return null;
  const { names, decode } = codecs[kind];
  const { groupId, of } = decodeKey(names, key);
  return { kind, groupId, of, value: value === null ? null : decode(value) } as ConsumerGroupRecord;
}

export function decodeKey(names: KeyNames, reader: Reader): Key {
  const key = readKey(names, reader);
  requireWritableStrings([key.groupId, key.of]);
  return key;
}

function readKey(names: KeyNames, key: Reader): Key {
  if (names === 'group') return { ...decodeConsumerGroupMetadataKey(key, 0), of: '' };
  if (names === 'member') {
    const { groupId, memberId } = decodeConsumerGroupMemberMetadataKey(key, 0);
    return { groupId, of: memberId };
  }
  const { groupId, regularExpression } = decodeConsumerGroupRegularExpressionKey(key, 0);
  return { groupId, of: regularExpression };
}

function encodeMember(writer: Writer, member: MemberMetadata): void {
  const { instanceId, rackId, clientId, clientHost, topics, pattern, rebalanceTimeoutMs, assignor, classic } = member;
  const value = {
    instanceId,
    rackId,
    clientId,
    clientHost,
    subscribedTopicNames: topics,
    subscribedTopicRegex: pattern,
    rebalanceTimeoutMs,
    serverAssignor: assignor,
    classicMemberMetadata: classic,
  };
  encodeConsumerGroupMemberMetadataValue(writer, value, 0);
}

function decodeMember(reader: Reader): MemberMetadata {
  const value = decodeConsumerGroupMemberMetadataValue(reader, 0);
  const { instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs, serverAssignor, classicMemberMetadata } = value;
  requireWritableStrings([instanceId, rackId, clientId, clientHost, value.subscribedTopicRegex, serverAssignor]);
  requireWritableStrings(value.subscribedTopicNames);
  const protocols = classicMemberMetadata?.supportedProtocols ?? [];
  requireWritableStrings(protocols.map(({ name }) => name));
  // These bytes are kept longer than the batch, so they are copied out of it.
  const supportedProtocols = protocols.map(({ name, metadata }) => ({ name, metadata: new Uint8Array(metadata) }));
  return {
    instanceId,
    rackId,
    clientId,
    clientHost,
    topics: [...new Set(value.subscribedTopicNames)].sort(),
    pattern: value.subscribedTopicRegex,
    rebalanceTimeoutMs,
    assignor: serverAssignor,
    classic:
      classicMemberMetadata === null
        ? null
        : { sessionTimeoutMs: classicMemberMetadata.sessionTimeoutMs, supportedProtocols },
  };
}

function encodeCurrent(writer: Writer, current: MemberAssignment): void {
  const value = {
    memberEpoch: current.epoch,
    previousMemberEpoch: current.previousEpoch,
    state: current.state,
    assignedPartitions: recorded(current.assigned),
    partitionsPendingRevocation: recorded(current.revoking),
  };
  encodeConsumerGroupCurrentMemberAssignmentValue(writer, value, 0);
}

function recorded(owned: OwnedPartitions): Init<RecordedPartitions>[] {
  return Array.from(owned, ([topicId, partitions]) => {
    const inOrder = [...partitions].sort(([one], [other]) => one - other);
    return {
      topicId,
      partitions: inOrder.map(([partition]) => partition),
      assignmentEpochs: inOrder.map(([, epoch]) => epoch),
    };
  });
}

function decodeCurrent(reader: Reader): MemberAssignment {
  const value = decodeConsumerGroupCurrentMemberAssignmentValue(reader, 0);
  const { memberEpoch: epoch, previousMemberEpoch: previousEpoch } = value;
  return {
    epoch,
    previousEpoch,
    state: stateOf(value.state),
    assigned: ownedOf(value.assignedPartitions, epoch),
    revoking: ownedOf(value.partitionsPendingRevocation, epoch),
  };
}

function stateOf(number: number): MemberState {
  return Object.values(memberState).find((state) => state === number) ?? memberState.unknown;
}

/** Releases before 4.3 recorded no assignment epochs, so the member epoch is used instead. */
function ownedOf(recordedPartitions: readonly RecordedPartitions[], memberEpoch: number): OwnedPartitions {
  const owned = new Map<string, Map<number, number>>();
  for (const { topicId = zeroUuid, partitions, assignmentEpochs } of recordedPartitions) {
    const epochs = partitions.map((partition, i) => [partition, assignmentEpochs?.[i] ?? memberEpoch] as const);
    owned.set(topicId, new Map(epochs));
  }
  return owned;
}

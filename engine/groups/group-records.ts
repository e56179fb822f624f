import type { TopicId } from '../base/brands.ts';
import { zeroUuid } from '../base/brands.ts';
import { decodeGroupMetadataKey, encodeGroupMetadataKey } from '../protocol/generated/group-metadata-key.js';
import {
  decodeGroupMetadataValue,
  encodeGroupMetadataValue,
  type GroupMetadataValue,
} from '../protocol/generated/group-metadata-value.js';
import { encodeOffsetCommitKey } from '../protocol/generated/offset-commit-key.js';
import { decodeOffsetCommitValue, encodeOffsetCommitValue } from '../protocol/generated/offset-commit-value.js';
import { ProtocolError } from '../protocol/protocol-error.ts';
import { Reader } from '../protocol/reader.ts';
import {
  type CoordinatorField,
  fieldReader,
  readCoordinatorPrefix,
  writeCoordinatorPrefix,
} from '../protocol/record-frame.ts';
import type { Init } from '../protocol/types.ts';
import { decodeInterned, isWritable } from '../protocol/utf8.ts';
import { Writer } from '../protocol/writer.ts';
import {
  type ConsumerGroupRecord,
  decodeConsumerRecord,
  encodeConsumerKey,
  encodeConsumerValue,
  keyTypeOf,
} from './consumer/records.ts';
import type { KindRecord } from './group-kind.ts';
import { codecOf, decodeKindRecord, encodeKindKey } from './kind-records.ts';

/** An offset that a group committed. Clients may commit any int64. */
export interface RecordedOffset {
  readonly offset: bigint;
  /** -1: not known. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  readonly commitTimestampMs: number;
  /** -1 means the broker's retention. Only old clients set an expiry time. */
  readonly expireTimestampMs: number;
  /** Zero if the commit did not name it, or was written by an older release. */
  readonly topicId: TopicId;
}

/** A record of `__consumer_offsets`; a null value is a tombstone. */
export type GroupRecord =
  | {
      readonly kind: 'offset';
      readonly groupId: string;
      readonly topic: string;
      readonly partition: number;
      readonly value: RecordedOffset | null;
    }
  | { readonly kind: 'group'; readonly groupId: string; readonly value: Init<GroupMetadataValue> | null }
  | ConsumerGroupRecord
  | KindRecord;

export function isKindRecord(record: GroupRecord): record is KindRecord {
  return 'part' in record;
}

export type OffsetRecord = Extract<GroupRecord, { kind: 'offset' }>;
export type GroupMetadataRecord = Extract<GroupRecord, { kind: 'group' }>;

/** Types of keys. */
const legacyOffsetKey = 0;
const offsetKey = 1;
const groupKey = 2;

/** Versions of values, as Apache Kafka 4.3 writes them. Only version 1 has an expiry time. */
const offsetVersion = 4;
const expiringOffsetVersion = 1;
const groupVersion = 3;
const batchedVersion = 0;

export interface EncodedGroupRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

const keyWriter = new Writer();
let valueWriter = new Writer();
/** The writer is replaced after a larger value, because its buffer never shrinks. */
const largestKeptBytes = 64 * 1024;

function beginRecord(writer: Writer, prefix: number): Writer {
  writer.reset();
  writeCoordinatorPrefix(writer, prefix);
  return writer;
}

/** The record's bytes, as views that the next call overwrites. */
export function encodeGroupRecord(record: GroupRecord): EncodedGroupRecord {
  const isNull = record.value === null;
  if (record.kind === 'group') {
    encodeGroupMetadataKey(beginRecord(keyWriter, groupKey), { group: record.groupId }, 0);
    if (!isNull) encodeGroupMetadataValue(beginRecord(valueWriter, groupVersion), record.value, groupVersion);
  } else if (record.kind === 'offset') {
    const { groupId, topic, partition } = record;
    encodeOffsetCommitKey(beginRecord(keyWriter, offsetKey), { group: groupId, topic, partition }, 0);
    if (!isNull) encodeOffset(record.value);
  } else if (isKindRecord(record)) {
    const codec = codecOf(record);
    encodeKindKey(beginRecord(keyWriter, codec.keyType), record);
    if (!isNull) codec.encode(beginRecord(valueWriter, batchedVersion), record.value);
  } else {
    encodeConsumerKey(beginRecord(keyWriter, keyTypeOf(record)), record);
    if (!isNull) encodeConsumerValue(beginRecord(valueWriter, batchedVersion), record.kind, record.value as never);
  }
  const value = isNull ? null : valueWriter.toBytes();
  if (value !== null && value.length > largestKeptBytes) valueWriter = new Writer();
  return { key: keyWriter.toBytes(), value };
}

function encodeOffset(value: RecordedOffset): void {
  const { offset, leaderEpoch, metadata, topicId } = value;
  const commitTimestamp = BigInt(value.commitTimestampMs);
  if (value.expireTimestampMs >= 0) {
    const expireTimestamp = BigInt(value.expireTimestampMs);
    const message = { offset, metadata, commitTimestamp, expireTimestamp };
    encodeOffsetCommitValue(beginRecord(valueWriter, expiringOffsetVersion), message, expiringOffsetVersion);
  } else {
    const message = { offset, leaderEpoch, metadata, commitTimestamp, topicId };
    encodeOffsetCommitValue(beginRecord(valueWriter, offsetVersion), message, offsetVersion);
  }
}

/**
 * Null: a record of a kind that is not served here. Throws ProtocolError, also for text that grew when it was decoded
 * and no longer fits in a record or a response.
 */
export function decodeGroupRecord(key: CoordinatorField, value: CoordinatorField | null): GroupRecord | null {
  const reader = fieldReader(key);
  const type = readCoordinatorPrefix(reader);
  if (type === legacyOffsetKey || type === offsetKey) {
    const group = readRepeatedName(reader);
    const topic = readRepeatedName(reader);
    const partition = reader.int32();
    const committed = value === null ? null : decodeOffset(fieldReader(value));
    requireWritable(group, topic, committed?.metadata);
    return { kind: 'offset', groupId: group, topic, partition, value: committed };
  }
  if (type !== groupKey) {
    const fields = value === null ? null : afterVersion(value);
    return decodeConsumerRecord(type, reader, fields) ?? decodeKindRecord(type, reader, fields);
  }
  const { group } = decodeGroupMetadataKey(reader, 0);
  requireWritable(group);
  return { kind: 'group', groupId: group, value: value === null ? null : decodeGroup(fieldReader(value)) };
}

/** Consecutive offsets usually have the same group and topic. */
function readRepeatedName(reader: Reader): string {
  const length = reader.skipString(false, false);
  return decodeInterned(reader.bytesRead, reader.position - length, reader.position);
}

/** Newer versions of these values begin with the same fields. */
function afterVersion(value: CoordinatorField): Reader {
  // The decoded record may keep views of these bytes, which must not retain the whole batch.
  const reader = new Reader(new Uint8Array(fieldReader(value).rest()));
  readCoordinatorPrefix(reader);
  return reader;
}

function requireWritable(...texts: (string | null | undefined)[]): void {
  for (const text of texts) {
    if (!isWritable(text ?? ''))
      throw new ProtocolError('bad-length', 'a string with invalid UTF-8 is too long after decoding');
  }
}

function decodeOffset(reader: Reader): RecordedOffset {
  const value = decodeOffsetCommitValue(reader, readCoordinatorPrefix(reader));
  return {
    offset: value.offset,
    leaderEpoch: value.leaderEpoch,
    metadata: value.metadata,
    commitTimestampMs: Number(value.commitTimestamp),
    expireTimestampMs: Number(value.expireTimestamp),
    topicId: value.topicId ?? zeroUuid,
  };
}

function decodeGroup(reader: Reader): GroupMetadataValue {
  const value = decodeGroupMetadataValue(reader, readCoordinatorPrefix(reader));
  requireWritable(value.protocolType, value.protocol, value.leader);
  for (const member of value.members) {
    requireWritable(member.memberId, member.groupInstanceId, member.clientId, member.clientHost);
    // Bytes that are kept longer than the batch are copied out of it.
    member.subscription = new Uint8Array(member.subscription);
    member.assignment = new Uint8Array(member.assignment);
  }
  return value;
}

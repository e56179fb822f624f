/**
 * The tagged fields of a restore, which only Millrace knows (docs/decisions/0047). Readers throw ProtocolError for
 * bytes that are no such field.
 */
import type { TopicId } from '../base/brands.ts';
import { type TaggedFields, taggedData } from './own-fields.ts';
import { Reader } from './reader.ts';
import { Writer } from './writer.ts';

const tag = 0x4d52;

/** In a topic of CreateTopics: what the topic takes over from the one in the backup. */
export interface RestoredTopic {
  /** The zero id: a new one. */
  readonly topicId: TopicId;
  /** The first leader epoch of all partitions. */
  readonly leaderEpoch: number;
  /** No lower producer id is given out from now on. */
  readonly nextProducerId: bigint;
}

/** In a WriteTxnMarkers request without markers: stored batches for one partition. */
export interface RestoreStep {
  readonly topic: string;
  readonly partition: number;
  /** The value that the topic's `restoreKey` must have. */
  readonly source: string;
  /** The log must end here, or nothing is done. -1 only asks for the end. */
  readonly afterOffset: number;
  /** A log without records that ends below this offset begins again there. */
  readonly beginOffset: number;
  /** Then the records before `beginOffset` are in tiered storage; null if there are none. */
  readonly tiered: TieredBeginning | null;
  /** How long to wait for the replicas in sync. */
  readonly timeoutMs: number;
  readonly batches: Uint8Array;
}

export interface TieredBeginning {
  readonly logStartOffset: number;
  readonly epochs: readonly { readonly epoch: number; readonly startOffset: number }[];
  /** A `.snapshot` file with the producers at `beginOffset`. */
  readonly producerSnapshot: Uint8Array;
}

/** In an upsertion of AlterUserScramCredentials, in place of its iterations and of the salted password, which no broker keeps. */
export interface RestoredKeys {
  readonly iterations: number;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
}

/** In the response to a step. */
export interface RestoreAnswer {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  /** The high watermark has come so far. -1 after an error. */
  readonly endOffset: number;
  /** False while a follower in sync has not yet begun its log where the leader has. */
  readonly isReplicated: boolean;
}

export function hasRestoreField(fields: TaggedFields = []): boolean {
  return taggedData(fields, tag) !== undefined;
}

function written(write: (writer: Writer) => void): TaggedFields {
  const writer = new Writer();
  write(writer);
  return [{ tag, data: writer.toBytes() }];
}

function read<Value>(fields: TaggedFields, take: (reader: Reader) => Value): Value | null {
  const data = taggedData(fields, tag);
  if (data === undefined) return null;
  const reader = new Reader(data);
  const value = take(reader);
  reader.expectEnd();
  return value;
}

export function restoredTopicField({ topicId, leaderEpoch, nextProducerId }: RestoredTopic): TaggedFields {
  return written((writer) => {
    writer.uuid(topicId);
    writer.int32(leaderEpoch);
    writer.int64(nextProducerId);
  });
}

export function readRestoredTopic(fields: TaggedFields = []): RestoredTopic | null {
  return read(fields, (reader) => ({
    topicId: reader.uuid(),
    leaderEpoch: reader.int32(),
    nextProducerId: reader.int64(),
  }));
}

export function restoreStepField(step: RestoreStep): TaggedFields {
  return written((writer) => {
    writer.string(step.topic, true);
    writer.int32(step.partition);
    writer.string(step.source, true);
    writer.int64Number(step.afterOffset);
    writer.int64Number(step.beginOffset);
    writeTiered(writer, step.tiered);
    writer.int32(step.timeoutMs);
    writer.bytes(step.batches, true);
  });
}

function writeTiered(writer: Writer, tiered: TieredBeginning | null): void {
  writer.bool(tiered !== null);
  if (tiered === null) return;
  writer.int64Number(tiered.logStartOffset);
  writer.count(tiered.epochs.length, true);
  for (const { epoch, startOffset } of tiered.epochs) {
    writer.int32(epoch);
    writer.int64Number(startOffset);
  }
  writer.bytes(tiered.producerSnapshot, true);
}

function readTiered(reader: Reader): TieredBeginning | null {
  if (!reader.bool()) return null;
  const logStartOffset = reader.int64Number();
  const length = reader.count(true, 12);
  const epochs = Array.from({ length }, () => ({ epoch: reader.int32(), startOffset: reader.int64Number() }));
  return { logStartOffset, epochs, producerSnapshot: new Uint8Array(reader.bytes(true)) };
}

/** Its bytes are copies. */
export function readRestoreStep(fields: TaggedFields = []): RestoreStep | null {
  return read(fields, (reader) => ({
    topic: reader.string(true),
    partition: reader.int32(),
    source: reader.string(true),
    afterOffset: reader.int64Number(),
    beginOffset: reader.int64Number(),
    tiered: readTiered(reader),
    timeoutMs: reader.int32(),
    batches: new Uint8Array(reader.bytes(true)),
  }));
}

export function restoreAnswerField({ errorCode, errorMessage, endOffset, isReplicated }: RestoreAnswer): TaggedFields {
  return written((writer) => {
    writer.int16(errorCode);
    writer.nullableString(errorMessage, true);
    writer.int64Number(endOffset);
    writer.bool(isReplicated);
  });
}

/** Null: the broker does not know the field. */
export function readRestoreAnswer(fields: TaggedFields): RestoreAnswer | null {
  return read(fields, (reader) => ({
    errorCode: reader.int16(),
    errorMessage: reader.nullableString(true),
    endOffset: reader.int64Number(),
    isReplicated: reader.bool(),
  }));
}

export function restoreRefusal(errorCode: number, errorMessage: string | null = null): RestoreAnswer {
  return { errorCode, errorMessage, endOffset: -1, isReplicated: false };
}

export function restoredKeysField({ iterations, storedKey, serverKey }: RestoredKeys): TaggedFields {
  return written((writer) => {
    writer.int32(iterations);
    writer.bytes(storedKey, true);
    writer.bytes(serverKey, true);
  });
}

export function readRestoredKeys(fields: TaggedFields = []): RestoredKeys | null {
  return read(fields, (reader) => ({
    iterations: reader.int32(),
    storedKey: new Uint8Array(reader.bytes(true)),
    serverKey: new Uint8Array(reader.bytes(true)),
  }));
}

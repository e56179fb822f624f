/**
 * What a follower and a leader say about sleeping partitions (docs/decisions/0048). It travels in a tagged field of an
 * OffsetForLeaderEpoch request without topics. A follower sends the field only after the leader has answered a request
 * without it with one. Readers throw ProtocolError for bytes that are no such field.
 */
import type { TopicId } from '../base/brands.ts';
import { Reader } from './reader.ts';
import type { UnknownTaggedField } from './types.ts';
import { Writer } from './writer.ts';

type Fields = readonly UnknownTaggedField[];

const tag = 0x4d57;

/** How far a follower has read the calls of one shard of the leader. */
export interface CallCursor {
  /** A list that was written anew has another edition. 0: none was read yet. */
  readonly edition: number;
  readonly position: number;
}

export const noCursor: CallCursor = { edition: 0, position: 0 };

export interface CalledPartition {
  readonly topicId: TopicId;
  readonly partition: number;
}

export interface Call extends CalledPartition {
  /** False: the leader no longer needs the follower's fetches. */
  readonly isWanted: boolean;
}

/** The calls that follow a cursor, and the next cursor. Calls of an earlier edition no longer hold. */
export interface CallPage extends CallCursor {
  readonly shard: number;
  readonly calls: readonly Call[];
}

/** A replica that has no log asks to join the ISR. */
export interface BlankJoin extends CalledPartition {
  readonly leaderEpoch: number;
}

/** With `joins` the request is answered at once, and without calls. */
export interface CallRequest {
  readonly brokerEpoch: number;
  readonly maxWaitMs: number;
  /** By the leader's shard. */
  readonly cursors: readonly CallCursor[];
  readonly joins: readonly BlankJoin[];
}

export interface CallAnswer {
  readonly errorCode: number;
  readonly pages: readonly CallPage[];
  /** The joins for which the follower has to fetch, because the leader has a log. */
  readonly refused: readonly CalledPartition[];
}

const nameBytes = 20;

export function callRequestField({ brokerEpoch, maxWaitMs, cursors, joins }: CallRequest): Fields {
  const writer = new Writer();
  writer.int64Number(brokerEpoch);
  writer.int32(maxWaitMs);
  writeList(writer, cursors, (cursor) => writeCursor(writer, cursor));
  writeList(writer, joins, (join) => {
    writeName(writer, join);
    writer.int32(join.leaderEpoch);
  });
  return [{ tag, data: writer.toBytes() }];
}

export function readCallRequest(fields: Fields = []): CallRequest | null {
  const reader = readerOf(fields);
  if (reader === null) return null;
  return {
    brokerEpoch: reader.int64Number(),
    maxWaitMs: reader.int32(),
    cursors: readList(reader, 8, () => readCursor(reader)),
    joins: readList(reader, nameBytes + 4, () => ({ ...readName(reader), leaderEpoch: reader.int32() })),
  };
}

export function callAnswerField({ errorCode, pages, refused }: CallAnswer): Fields {
  const writer = new Writer();
  writer.int16(errorCode);
  writeList(writer, pages, (page) => {
    writer.int32(page.shard);
    writeCursor(writer, page);
    writeList(writer, page.calls, (call) => {
      writeName(writer, call);
      writer.bool(call.isWanted);
    });
  });
  writeList(writer, refused, (name) => writeName(writer, name));
  return [{ tag, data: writer.toBytes() }];
}

/** Null: the leader does not know the field. */
export function readCallAnswer(fields: Fields = []): CallAnswer | null {
  const reader = readerOf(fields);
  if (reader === null) return null;
  const readCall = (): Call => ({ ...readName(reader), isWanted: reader.bool() });
  return {
    errorCode: reader.int16(),
    pages: readList(reader, 13, () => ({
      shard: reader.int32(),
      ...readCursor(reader),
      calls: readList(reader, nameBytes + 1, readCall),
    })),
    refused: readList(reader, nameBytes, () => readName(reader)),
  };
}

/** Bytes behind the known ones are ignored, so that a later release can add some. */
function readerOf(fields: Fields): Reader | null {
  const field = fields.find((each) => each.tag === tag);
  return field === undefined ? null : new Reader(field.data);
}

function writeList<Item>(writer: Writer, items: readonly Item[], write: (item: Item) => void): void {
  writer.count(items.length, true);
  for (const item of items) write(item);
}

function readList<Item>(reader: Reader, leastItemBytes: number, read: () => Item): Item[] {
  return Array.from({ length: reader.count(true, leastItemBytes) }, read);
}

function writeCursor(writer: Writer, { edition, position }: CallCursor): void {
  writer.int32(edition);
  writer.int32(position);
}

function readCursor(reader: Reader): CallCursor {
  return { edition: reader.int32(), position: reader.int32() };
}

function writeName(writer: Writer, { topicId, partition }: CalledPartition): void {
  writer.uuid(topicId);
  writer.int32(partition);
}

function readName(reader: Reader): CalledPartition {
  return { topicId: reader.uuid(), partition: reader.int32() };
}

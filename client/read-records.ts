import { CompressionError, compressionCodec } from '#engine/base/codec.ts';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { AbortedTransaction } from '#engine/protocol/generated/fetch-response.js';
import {
  batchBaseOffset,
  batchCodec,
  batchIsControl,
  batchIsLogAppendTime,
  batchIsTransactional,
  batchNextOffset,
  batchProducerId,
} from '#engine/protocol/records/batch-view.ts';
import { controlRecordType, readControlRecordType } from '#engine/protocol/records/control-records.ts';
import { isIntactStoredBatch, isLegacyBatch } from '#engine/protocol/records/old-batches.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { walkStored } from '#engine/protocol/records/split-batches.ts';
import { upgradeLegacyBatch } from '#engine/protocol/records/upgrade-legacy-batch.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { partitionName } from './call-leaders.ts';
import type { TopicPartition } from './cluster.ts';
import { KafkaError } from './errors.ts';

export interface NamedHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** As Apache Kafka names them. */
export type TimestampType = 'CreateTime' | 'LogAppendTime';

export interface ConsumerRecord extends TopicPartition {
  readonly offset: number;
  readonly timestampMs: number;
  /** Whether the producer or the broker set the timestamp. */
  readonly timestampType: TimestampType;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly NamedHeader[];
  readonly isTransactional?: boolean;
}

/** One decoded partition of a Fetch response. */
export interface DecodedRecords {
  readonly records: readonly ConsumerRecord[];
  /** The next fetch offset. It may skip past the last record, because transaction markers use offsets too. */
  readonly nextOffset: number;
}

/** The decompressed size limit of a batch. Batches are at most a few megabytes unless a topic allows more. */
const maxInflatedBytes = 256 * 1024 * 1024;
const noCompression = 0;

/**
 * Decodes a partition's batches from `fromOffset`, skipping aborted records and a truncated last batch. `aborted` is
 * null with read_uncommitted. Keys and values are views of `stored` or of the decompressed batch. Throws KafkaError
 * (CORRUPT_MESSAGE).
 */
export function readRecords(
  from: TopicPartition,
  stored: Uint8Array,
  fromOffset: number,
  aborted: readonly AbortedTransaction[] | null,
): DecodedRecords {
  const records: ConsumerRecord[] = [];
  const filter = new AbortedFilter(aborted ?? []);
  const walk = walkStored(stored);
  let nextOffset = fromOffset;
  while (walk.next()) {
    if (!isIntactStoredBatch(stored, walk.at, checksum))
      throw corruptionError(from, nextOffset, 'the checksum does not match');
    const isOld = isLegacyBatch(stored, walk.at);
    const bytes = isOld ? upgraded(from, stored, walk.at) : stored;
    const at = isOld ? 0 : walk.at;
    const sizeBytes = isOld ? bytes.length : walk.sizeBytes;
    nextOffset = Math.max(nextOffset, batchNextOffset(bytes, at));
    const cursor = openBatch(from, bytes, at, sizeBytes);
    if (batchIsControl(bytes, at)) filter.onMarker(bytes, at, cursor);
    else if (!filter.isAborted(bytes, at)) {
      const timestampType = batchIsLogAppendTime(bytes, at) ? 'LogAppendTime' : 'CreateTime';
      takeRecords(from, cursor, timestampType, batchIsTransactional(bytes, at), fromOffset, records);
    }
  }
  if (walk.stopped === 'corrupt') throw corruptionError(from, nextOffset, 'not a record batch');
  return { records, nextOffset };
}

function corruptionError(from: TopicPartition, offset: number, why: string): KafkaError {
  return new KafkaError(errorCode.CORRUPT_MESSAGE, `partition ${partitionName(from)} at offset ${offset}`, why);
}

/** Logs that Apache Kafka wrote, or that are mirrored from it, can have message formats 0 and 1. */
function upgraded(from: TopicPartition, bytes: Uint8Array, at: number): Uint8Array {
  try {
    return upgradeLegacyBatch(bytes, at, 0, checksum, compression, maxInflatedBytes);
  } catch (error) {
    if (!(error instanceof CompressionError)) throw error;
    throw corruptionError(from, batchBaseOffset(bytes, at), error.message);
  }
}

function openBatch(from: TopicPartition, bytes: Uint8Array, at: number, sizeBytes: number): RecordCursor {
  const cursor = new RecordCursor();
  const codec = batchCodec(bytes, at);
  if (codec === noCompression) {
    cursor.openBatch(bytes, at);
    return cursor;
  }
  if (codec > 4) throw corruptionError(from, batchBaseOffset(bytes, at), `there is no codec ${codec}`);
  try {
    const deflated = bytes.subarray(at + batchHeaderBytes, at + sizeBytes);
    const records = compression.decompress(codec as 1 | 2 | 3 | 4, deflated, maxInflatedBytes);
    // Programs rely on getting the values of the other codecs as Buffers, for example to call `toString`.
    const isPlain = codec === compressionCodec.lz4;
    cursor.openInflated(bytes, at, isPlain ? records : Buffer.from(records.buffer, records.byteOffset, records.length));
    return cursor;
  } catch (error) {
    if (!(error instanceof CompressionError)) throw error;
    throw corruptionError(from, batchBaseOffset(bytes, at), error.message);
  }
}

function takeRecords(
  from: TopicPartition,
  cursor: RecordCursor,
  timestampType: TimestampType,
  isTransactional: boolean,
  fromOffset: number,
  into: ConsumerRecord[],
): void {
  while (cursor.next()) {
    // Brokers return whole batches, which may start before the requested offset.
    if (cursor.offset < fromOffset) continue;
    into.push({
      topic: from.topic,
      partition: from.partition,
      offset: cursor.offset,
      timestampMs: cursor.timestampMs,
      timestampType,
      key: sliceOrNull(cursor, cursor.keyAt, cursor.keyLength),
      value: sliceOrNull(cursor, cursor.valueAt, cursor.valueLength),
      headers: headersOf(cursor),
      isTransactional,
    });
  }
  if (cursor.fault !== null) throw corruptionError(from, cursor.offset, cursor.fault);
}

function sliceOrNull(cursor: RecordCursor, at: number, length: number): Uint8Array | null {
  return length < 0 ? null : cursor.bytes.subarray(at, at + length);
}

const noHeaders: readonly NamedHeader[] = Object.freeze([]);
const text = new TextDecoder();

function headersOf(cursor: RecordCursor): readonly NamedHeader[] {
  if (cursor.headerCount === 0) return noHeaders;
  const headers: NamedHeader[] = [];
  while (cursor.nextHeader()) {
    const key = text.decode(sliceOrNull(cursor, cursor.headerKeyAt, cursor.headerKeyLength)!);
    headers.push({ key, value: sliceOrNull(cursor, cursor.headerValueAt, cursor.headerValueLength) });
  }
  return headers;
}

/** Tracks, batch by batch, which producers are inside an aborted transaction. */
class AbortedFilter {
  private readonly upcoming: AbortedTransaction[];
  private readonly abortedProducerIds = new Set<bigint>();

  constructor(aborted: readonly AbortedTransaction[]) {
    this.upcoming = aborted.toSorted((a, b) => Number(a.firstOffset - b.firstOffset));
  }

  isAborted(bytes: Uint8Array, at: number): boolean {
    this.advanceTo(bytes, at);
    return batchIsTransactional(bytes, at) && this.abortedProducerIds.has(batchProducerId(bytes, at));
  }

  private advanceTo(bytes: Uint8Array, at: number): void {
    const lastOffset = BigInt(batchNextOffset(bytes, at) - 1);
    while (this.upcoming.length > 0 && this.upcoming[0]!.firstOffset <= lastOffset) {
      this.abortedProducerIds.add(this.upcoming.shift()!.producerId);
    }
  }

  /** An abort marker ends the transaction: what the producer writes next belongs to another one. */
  onMarker(bytes: Uint8Array, at: number, marker: RecordCursor): void {
    // A fetch may begin at the marker, after all records of its transaction.
    this.advanceTo(bytes, at);
    if (!marker.next()) return;
    const type = readControlRecordType(marker.bytes, marker.keyAt, marker.keyLength);
    if (type === controlRecordType.abort) this.abortedProducerIds.delete(batchProducerId(bytes, at));
  }
}

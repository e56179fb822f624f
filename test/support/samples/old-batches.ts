/** Batches of magic 0 and 1, as Kafka's clients and brokers wrote them before 0.11. */
import { crc32 } from 'node:zlib';
import { type CompressionCodec, compressionCodec } from '#engine/base/codec.ts';
import { compression } from '#native/compression.ts';

export interface OldRecord {
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: string | Uint8Array | null;
  readonly value: string | Uint8Array | null;
}

/** Builds one uncompressed record. With magic 1, an `attributes` value of 8 means LogAppendTime. */
export function oldBatch(magic: 0 | 1, record: OldRecord, attributes = 0): Uint8Array {
  const key = record.key === null ? null : Buffer.from(record.key);
  const value = record.value === null ? null : Buffer.from(record.value);
  const headBytes = magic === 0 ? 18 : 26;
  const bytes = Buffer.alloc(headBytes + 8 + (key?.length ?? 0) + (value?.length ?? 0));
  bytes.writeBigInt64BE(BigInt(record.offset), 0);
  bytes.writeInt32BE(bytes.length - 12, 8);
  bytes[16] = magic;
  bytes[17] = attributes;
  if (magic === 1) bytes.writeBigInt64BE(BigInt(record.timestampMs), 18);
  let at = headBytes;
  for (const field of [key, value]) {
    bytes.writeInt32BE(field?.length ?? -1, at);
    if (field !== null) bytes.set(field, at + 4);
    at += 4 + (field?.length ?? 0);
  }
  bytes.writeUInt32BE(crc32(bytes.subarray(16)), 12);
  return Uint8Array.from(bytes);
}

/** Builds a compressed wrapper message, which has the offset of its last inner record. */
export async function oldWrapper(
  magic: 0 | 1,
  codec: CompressionCodec,
  records: readonly OldRecord[],
): Promise<Uint8Array> {
  const first = magic === 0 ? 0 : records[0]!.offset;
  const inner = records.map((record) => oldBatch(magic, { ...record, offset: record.offset - first }));
  const value = await compression.compress(codec, Buffer.concat(inner), undefined);
  const timestampMs = Math.max(...records.map((record) => record.timestampMs));
  return oldBatch(magic, { offset: records.at(-1)!.offset, timestampMs, key: null, value }, codec);
}

/** Builds records `from` to `to`, alternating between single messages and wrappers with the legacy codecs. */
export async function oldRecords(magic: 0 | 1, from: number, to: number, keys = 10): Promise<Uint8Array[]> {
  const { none, gzip, snappy, lz4 } = compressionCodec;
  const batches: Uint8Array[] = [];
  for (let offset = from, turn = 0; offset < to; turn++) {
    const codec = [none, gzip, snappy, lz4][turn % 4]!;
    const count = codec === none ? 1 : Math.min(3, to - offset);
    const records = Array.from({ length: count }, (_, index) => oldRecordAt(offset + index, keys));
    batches.push(codec === none ? oldBatch(magic, records[0]!) : await oldWrapper(magic, codec, records));
    offset += count;
  }
  return batches;
}

export function oldRecordAt(offset: number, keys = 10): OldRecord {
  return { offset, timestampMs: 1_000_000 + offset, key: `key ${offset % keys}`, value: `value ${offset}` };
}

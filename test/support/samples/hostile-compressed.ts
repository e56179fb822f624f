/** Compressed batches with malformed records or corrupt compressed data. */
import { gzipSync } from 'node:zlib';
import { batchAttributes, batchHeaderBytes, batchLayout, logOverheadBytes } from '#engine/protocol/batch-layout.ts';
import { writeInt16, writeInt32, writeInt64 } from '#engine/protocol/records/big-endian.ts';
import { xxhash32 } from '#native/xxhash32.ts';
import { batchOf, code, type HostileCase, onTopic, sealed } from './hostile-batches.ts';
import { firstRecord, keyLength, offsetDelta, oneByte, tinyBatch } from './hostile-records.ts';
import { plainRecords } from './record-samples.ts';

const gzip = 1;
const lz4 = 3;

/** Compresses the batch with gzip. `change` can modify the compressed bytes. */
function gzipped(batch: Uint8Array, change: (deflated: Uint8Array) => void = () => undefined): Uint8Array {
  const deflated = gzipSync(batch.subarray(batchHeaderBytes));
  change(deflated);
  const made = new Uint8Array(Buffer.concat([batch.subarray(0, batchHeaderBytes), deflated]));
  return sealed(made, (bytes) => {
    writeInt32(bytes, batchLayout.batchLength, bytes.length - logOverheadBytes);
    writeInt16(bytes, batchLayout.attributes, gzip);
  });
}

/** Wraps the records in an LZ4 frame of two uncompressed blocks, separated by the bytes in `between`. */
function lz4Framed(batch: Uint8Array, flags: number, between: readonly number[] = []): Uint8Array {
  const head = Buffer.from([0x04, 0x22, 0x4d, 0x18, flags, 0x40, 0]);
  head[6] = (xxhash32(head, 4, 6) >>> 8) & 0xff;
  const blockOf = (bytes: Uint8Array): Buffer => Buffer.concat([Buffer.from([bytes.length, 0, 0, 0x80]), bytes]);
  const records = batch.subarray(batchHeaderBytes);
  const blocks = [blockOf(records.subarray(0, 9)), Buffer.from(between), blockOf(records.subarray(9)), Buffer.alloc(4)];
  const made = new Uint8Array(Buffer.concat([batch.subarray(0, batchHeaderBytes), head, ...blocks]));
  return sealed(made, (bytes) => {
    writeInt32(bytes, batchLayout.batchLength, bytes.length - logOverheadBytes);
    writeInt16(bytes, batchLayout.attributes, lz4);
  });
}

export function compressedCases(nowMs: number): HostileCase[] {
  const whole = () => tinyBatch(nowMs);
  const put = (at: number, value: number) => sealed(whole(), (bytes) => (bytes[at] = oneByte(value)));
  const counted = (count: number) =>
    sealed(whole(), (bytes) => {
      writeInt32(bytes, batchLayout.recordCount, count);
      writeInt32(bytes, batchLayout.lastOffsetDelta, count - 1);
    });
  const headerCount = firstRecord + whole()[firstRecord] / 2;
  const keyless = batchOf(plainRecords(2, 10, nowMs).map((record) => ({ ...record, key: null })));
  const ahead = plainRecords(2, 10, nowMs).map((record) => ({ ...record, timestampMs: nowMs + 7_200_000 }));
  const maximum = sealed(whole(), (bytes) => writeInt64(bytes, batchLayout.maxTimestamp, 5));
  const appendTime = sealed(gzipped(whole()), (bytes) =>
    writeInt16(bytes, batchLayout.attributes, gzip | batchAttributes.logAppendTime),
  );
  return [
    ...onTopic('plain', [
      ['gzip', gzipped(whole()), code.OK],
      ['gzip, many', gzipped(batchOf(plainRecords(300, 500, nowMs))), code.OK],
      ['gzip, broken bytes', gzipped(whole(), (bytes) => bytes.fill(0xff, 10)), code.UNKNOWN, code.INVALID],
      ['gzip, no gzip', gzipped(whole(), (bytes) => (bytes[0] = 0)), code.UNKNOWN, code.INVALID],
      ['gzip, wrong sum', gzipped(whole(), (bytes) => (bytes[bytes.length - 8] ^= 1)), code.UNKNOWN, code.INVALID],
      ['gzip, first offset delta 1', gzipped(put(offsetDelta, 1)), code.UNKNOWN, code.INVALID],
      // Inside compressed batches Apache Kafka refuses a negative record length, and does not check the others.
      ['gzip, record length -1', gzipped(put(firstRecord, -1)), code.INVALID],
      ['gzip, record length 60', gzipped(put(firstRecord, 60)), code.OK, code.INVALID],
      ['gzip, key length 60', gzipped(put(keyLength, 60)), code.INVALID],
      ['gzip, key length -2', gzipped(put(keyLength, -2)), code.INVALID],
      ['gzip, header count 1', gzipped(put(headerCount, 1)), code.INVALID],
      ['gzip, header count -1', gzipped(put(headerCount, -1)), code.INVALID],
      ['gzip, one record more than counted', gzipped(counted(1)), code.INVALID],
      ['gzip, one record fewer than counted', gzipped(counted(3)), code.INVALID],
      ['gzip, two hours ahead', gzipped(batchOf(ahead)), code.TIMESTAMP, code.TIMESTAMP, [0, 1]],
      ['gzip, max timestamp too small', gzipped(maximum), code.OK],
      ['lz4', lz4Framed(whole(), 0x60), code.OK],
      ['lz4, blocks that depend on each other', lz4Framed(whole(), 0x40), code.UNKNOWN, code.INVALID],
      ['lz4, a block of no bytes', lz4Framed(whole(), 0x60, [0, 0, 0, 0x80]), code.INVALID],
    ]),
    ...onTopic('compacted', [['gzip, null keys', gzipped(keyless), code.INVALID, code.INVALID, [0, 1]]]),
    ...onTopic('append-time', [
      ['gzip', gzipped(whole()), code.OK],
      ['gzip, append time from the client', appendTime, code.TIMESTAMP, code.TIMESTAMP, [0, 1]],
    ]),
    ...onTopic('gzipped', [
      ['gzip', gzipped(whole()), code.OK],
      ['not compressed', whole(), code.OK],
      ['not compressed, many', batchOf(plainRecords(300, 500, nowMs)), code.OK],
      ['not compressed, header count 1', put(headerCount, 1), code.INVALID],
    ]),
    ...onTopic('uncompressed', [
      ['gzip', gzipped(whole()), code.OK],
      // Apache Kafka renumbers the offsets when it recompresses.
      ['gzip, first offset delta 1', gzipped(put(offsetDelta, 1)), code.OK, code.INVALID],
    ]),
    ...onTopic('small', [['gzip, large inside', gzipped(batchOf(plainRecords(1, 5000, nowMs))), code.OK]]),
  ];
}

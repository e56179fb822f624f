import { assert } from '../../base/assert.ts';
import type { Checksum } from '../../base/codec.ts';
import {
  readInt16,
  readInt32,
  readInt64,
  readUint32,
  writeInt16,
  writeInt32,
  writeInt64,
} from '../../protocol/records/big-endian.ts';
import { writeProducerKey } from './producer-key.ts';
import { rowBytes } from './producer-rows.ts';
import { floatField, intField, ProducerTable } from './producer-table.ts';

const version = 1;
const at = { version: 0, crc: 2, count: 6, entries: 10 } as const;
const entryBytes = 46;

/** Size of a snapshot of `count` producers. */
function producerSnapshotBytes(count: number): number {
  return at.entries + count * entryBytes;
}

/**
 * Encodes a table of producers in slices. The table must not change meanwhile.
 *
 * `.snapshot`: version (int16 = 1), crc-32c of everything after it (uint32), count (int32), and for each producer: id
 * int64, epoch int16, last sequence int32, last offset int64, offset delta int32, timestamp int64, coordinator epoch
 * int32, first offset of the open transaction int64.
 */
export class ProducerSnapshotEncoder {
  readonly #bytes: Uint8Array;
  readonly #producers: ProducerTable | null = null;
  #end: number = at.entries;

  /** A Uint8Array argument is a snapshot that another thread has already encoded. */
  constructor(producers: ProducerTable | Uint8Array) {
    if (!(producers instanceof ProducerTable)) {
      this.#bytes = producers;
      this.#end = producers.length;
      return;
    }
    this.#bytes = new Uint8Array(producerSnapshotBytes(producers.size));
    this.#producers = producers;
    writeInt16(this.#bytes, at.version, version);
    writeInt32(this.#bytes, at.count, producers.size);
  }

  /** Encodes at most `max` producers. True when all are encoded. */
  encode(max: number): boolean {
    for (let count = 0; count < max && this.#end < this.#bytes.length; count++) {
      this.#encodeNext(this.#producers!);
    }
    return this.#end === this.#bytes.length;
  }

  #encodeNext(producers: ProducerTable): void {
    const row = ((this.#end - at.entries) / entryBytes) * rowBytes;
    const entry = producers.entryAt(row);
    const bytes = this.#bytes;
    const start = this.#end;
    writeProducerKey(bytes, start, producers.keyAt(row));
    writeInt16(bytes, start + 8, entry.epoch);
    writeInt32(bytes, start + 10, entry.lastSequence);
    writeInt64(bytes, start + 14, entry.lastOffset);
    writeInt32(bytes, start + 22, entry.lastOffsetDelta);
    writeInt64(bytes, start + 26, entry.lastTimestampMs);
    writeInt32(bytes, start + 34, entry.coordinatorEpoch);
    writeInt64(bytes, start + 38, entry.currentTxnFirstOffset);
    this.#end += entryBytes;
  }

  /** The whole file, when all producers are encoded. */
  finish(checksum: Checksum): Uint8Array {
    assert(this.#end === this.#bytes.length, 'a snapshot is finished before all producers are encoded');
    writeInt32(this.#bytes, at.crc, checksum.crc32c(this.#bytes.subarray(at.count)));
    return this.#bytes;
  }
}

export function encodeProducerSnapshot(producers: ProducerTable, checksum: Checksum): Uint8Array {
  const encoder = new ProducerSnapshotEncoder(producers);
  encoder.encode(producers.size);
  return encoder.finish(checksum);
}

/** Null if the bytes are not a snapshot, or the checksum is wrong. */
export function decodeProducerSnapshot(bytes: Uint8Array, checksum: Checksum): ProducerTable | null {
  if (bytes.length < at.entries || readInt16(bytes, at.version) !== version) return null;
  const count = readInt32(bytes, at.count);
  if (count < 0 || producerSnapshotBytes(count) !== bytes.length) return null;
  if (checksum.crc32c(bytes.subarray(at.count)) !== readUint32(bytes, at.crc)) return null;
  const producers = new ProducerTable();
  producers.resize(count);
  for (let start = at.entries; start < bytes.length; start += entryBytes) {
    const row = producers.rowFor(bytes, start);
    producers.setEpoch(row, readInt16(bytes, start + 8));
    const lastSequence = readInt32(bytes, start + 10);
    const lastOffset = readInt64(bytes, start + 14);
    const timestampMs = readInt64(bytes, start + 26);
    if (lastOffset >= 0) producers.addBatch(row, lastSequence, readInt32(bytes, start + 22), lastOffset, timestampMs);
    producers.setFloat(row, floatField.lastTimestampMs, timestampMs);
    producers.setInt(row, intField.coordinatorEpoch, readInt32(bytes, start + 34));
    producers.setFloat(row, floatField.currentTxnFirstOffset, readInt64(bytes, start + 38));
  }
  return producers;
}

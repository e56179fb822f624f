import { assert } from '../base/assert.ts';
import type { Checksum } from '../base/codec.ts';
import {
  readInt16,
  readInt32,
  readInt64,
  readUint32,
  writeInt16,
  writeInt32,
  writeInt64,
} from '../protocol/records/big-endian.ts';
import { ProducerEntry } from './producer-entry.ts';
import { type ProducerKey, readProducerKey, writeProducerKey } from './producer-key.ts';

const version = 1;
const at = { version: 0, crc: 2, count: 6, entries: 10 } as const;
const entryBytes = 46;

/** Size of a snapshot of `count` producers. */
function producerSnapshotBytes(count: number): number {
  return at.entries + count * entryBytes;
}

/**
 * Encodes the producers as they are when this object is made. That happens in slices, while producers change: one that
 * is about to change is encoded first (`keep`).
 *
 * `.snapshot`: version (int16 = 1), crc-32c of everything after it (uint32), count (int32), and for each producer: id
 * int64, epoch int16, last sequence int32, last offset int64, offset delta int32, timestamp int64, coordinator epoch
 * int32, first offset of the open transaction int64.
 */
export class ProducerSnapshotEncoder {
  readonly #bytes: Uint8Array;
  readonly #producers: Iterator<[ProducerKey, ProducerEntry]>;
  #end: number = at.entries;

  /** `encoded`: a snapshot that another thread has finished, in place of the producers. */
  constructor(producers: ReadonlyMap<ProducerKey, ProducerEntry>, encoded?: Uint8Array) {
    this.#bytes = encoded ?? new Uint8Array(producerSnapshotBytes(producers.size));
    this.#producers = producers.entries();
    if (encoded !== undefined) {
      this.#end = encoded.length;
      return;
    }
    writeInt16(this.#bytes, at.version, version);
    writeInt32(this.#bytes, at.count, producers.size);
  }

  /** Encodes at most `max` producers. True when all are encoded. */
  encode(max: number): boolean {
    for (let count = 0; count < max && this.#end < this.#bytes.length; count++) {
      const next = this.#producers.next();
      assert(next.done !== true, 'a producer changed before it was encoded');
      this.keep(next.value[0], next.value[1]);
    }
    return this.#end === this.#bytes.length;
  }

  /** Encodes one producer, unless that was done already. */
  keep(producerId: ProducerKey, entry: ProducerEntry): void {
    if (entry.encodedBy === this || this.#end === this.#bytes.length) return;
    entry.encodedBy = this;
    const bytes = this.#bytes;
    const start = this.#end;
    writeProducerKey(bytes, start, producerId);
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

export function encodeProducerSnapshot(
  producers: ReadonlyMap<ProducerKey, ProducerEntry>,
  checksum: Checksum,
): Uint8Array {
  const encoder = new ProducerSnapshotEncoder(producers);
  encoder.encode(producers.size);
  return encoder.finish(checksum);
}

/** Null if the bytes are not a snapshot, or the checksum is wrong. */
export function decodeProducerSnapshot(bytes: Uint8Array, checksum: Checksum): Map<ProducerKey, ProducerEntry> | null {
  if (bytes.length < at.entries || readInt16(bytes, at.version) !== version) return null;
  const count = readInt32(bytes, at.count);
  if (count < 0 || producerSnapshotBytes(count) !== bytes.length) return null;
  if (checksum.crc32c(bytes.subarray(at.count)) !== readUint32(bytes, at.crc)) return null;
  const producers = new Map<ProducerKey, ProducerEntry>();
  for (let start = at.entries; start < bytes.length; start += entryBytes) {
    const entry = new ProducerEntry();
    const epoch = readInt16(bytes, start + 8);
    const lastSequence = readInt32(bytes, start + 10);
    const lastOffset = readInt64(bytes, start + 14);
    const timestampMs = readInt64(bytes, start + 26);
    if (lastOffset >= 0) entry.addBatch(epoch, lastSequence, lastOffset, readInt32(bytes, start + 22), timestampMs);
    entry.setEpoch(epoch);
    entry.lastTimestampMs = timestampMs;
    entry.coordinatorEpoch = readInt32(bytes, start + 34);
    entry.currentTxnFirstOffset = readInt64(bytes, start + 38);
    producers.set(readProducerKey(bytes, start), entry);
  }
  return producers;
}

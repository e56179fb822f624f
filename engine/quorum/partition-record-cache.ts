import type { PartitionChangeRecord } from '../protocol/generated/partition-change-record.js';
import type { PartitionRecord } from '../protocol/generated/partition-record.js';
import type { Reader } from '../protocol/reader.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import type { MessageCodec } from '../protocol/types.ts';
import type { Writer } from '../protocol/writer.ts';

/** A power of two. */
const slots = 1024;
/** Longer records are not cached. */
const longestBytes = 512;
/** The size of the partition ID, which is the first field. */
const numberBytes = 4;

type Message = Pick<PartitionRecord, 'partitionId' | 'unknownTaggedFields'>;

/** Describes a record type to the cache. */
export interface RecordKind<M extends Message> {
  readonly apiKey: number;
  hashOf(message: M): number;
  differsInNumberOnly(a: M, b: M): boolean;
}

export const partitionRecords: RecordKind<PartitionRecord> = {
  apiKey: 3,
  hashOf: ({ replicas, isr, leader }) => hashNodes(isr, hashNodes(replicas, leader)),
  differsInNumberOnly,
};

export const partitionChangeRecords: RecordKind<PartitionChangeRecord> = {
  apiKey: 5,
  hashOf: ({ isr, leader, lastKnownElr }) => hashNodes(lastKnownElr, hashNodes(isr, leader)),
  differsInNumberOnly: (a, b) =>
    a.topicId === b.topicId &&
    a.leader === b.leader &&
    a.leaderRecoveryState === b.leaderRecoveryState &&
    a.unknownTaggedFields === b.unknownTaggedFields &&
    hasSameLists(a, b),
};

interface Decoded<M> {
  readonly version: number;
  readonly message: M;
  readonly length: number;
  /** The encoded record without the partition ID, as `readWords` reads it. */
  readonly words: Int32Array;
}

interface Encoded<M> {
  readonly version: number;
  readonly message: M;
  /** The encoded record without the partition ID. */
  readonly rest: Uint8Array;
}

/**
 * Nearly all metadata records create or change a partition, and most differ from a recent record only in the partition
 * ID. This caches a few recent records of one type, both decoded and encoded. Decoded copies share their arrays, which
 * are never mutated.
 */
export class PartitionRecordCache<M extends Message> {
  readonly #codec: MessageCodec;
  readonly #kind: RecordKind<M>;
  readonly #decoded: (Decoded<M> | undefined)[] = new Array(slots).fill(undefined);
  readonly #words = new Int32Array(longestBytes / 4);
  readonly #encoded: (Encoded<M> | undefined)[] = new Array(slots).fill(undefined);

  constructor(codec: MessageCodec, kind: RecordKind<M>) {
    this.#codec = codec;
    this.#kind = kind;
  }

  decode(reader: Reader, version: number): object {
    const { view, position: at, remaining: length } = reader;
    if (length < 2 * numberBytes || length > longestBytes) return this.#codec.decode(reader, version);
    const restBytes = length - numberBytes;
    const slot = slotOf(readWords(view, at + numberBytes, restBytes, this.#words));
    const known = this.#decoded[slot];
    if (known?.version === version && known.length === length && startsWith(this.#words, known.words)) {
      const message = { ...known.message };
      message.partitionId = reader.int32();
      reader.skip(restBytes);
      return message;
    }
    const message = this.#codec.decode(reader, version) as M;
    // Unknown fields are views of the log's bytes, and would keep all of them in memory.
    const isPlain = message.unknownTaggedFields.length === 0;
    if (isPlain && reader.remaining === 0) {
      this.#decoded[slot] = { version, message, length, words: this.#words.slice(0, Math.ceil(restBytes / 4)) };
    }
    return message;
  }

  encode(writer: Writer, message: object, version: number): void {
    const record = message as M;
    const slot = slotOf(this.#kind.hashOf(record));
    const known = this.#encoded[slot];
    if (known?.version === version && this.#kind.differsInNumberOnly(known.message, record)) {
      writer.int32(record.partitionId);
      writer.raw(known.rest);
      return;
    }
    const at = writer.sizeBytes;
    this.#codec.encode(writer, message, version);
    const length = writer.sizeBytes - at;
    if (length > longestBytes) return;
    this.#encoded[slot] = { version, message: record, rest: writer.toBytes().slice(at + numberBytes) };
  }
}

/** The position of the partition ID in a framed record. The frame takes three bytes, because all versions are small. */
export const partitionNumberAt = 3;

/** The partition ID, if both are partition records that differ only in it; otherwise -1. */
export function partitionIdIfOtherwiseEqual(a: MetadataRecord, b: MetadataRecord): number {
  if (b.apiKey !== partitionRecords.apiKey || a.apiKey !== partitionRecords.apiKey || a.version !== b.version)
    return -1;
  const record = b.message as PartitionRecord;
  return differsInNumberOnly(a.message as PartitionRecord, record) ? record.partitionId : -1;
}

/** The top bits of a multiplicative hash. */
function slotOf(hash: number): number {
  return Math.imul(hash, 0x9e37_79b1) >>> Math.clz32(slots - 1);
}

function hashNodes(nodes: readonly number[] | null | undefined, seed: number): number {
  let hash = seed | 0;
  if (nodes != null) for (const node of nodes) hash = (Math.imul(hash, 131) + node) | 0;
  return hash;
}

/** Fills `words` from the `length` bytes at `at`, and returns their hash. The last word may overlap the one before. */
function readWords(view: DataView, at: number, length: number, words: Int32Array): number {
  let hash = 0;
  for (let i = 0; 4 * i < length; i++) {
    words[i] = view.getInt32(at + Math.min(4 * i, length - 4), true);
    hash = (Math.imul(hash ^ (hash >>> 15), 31) + words[i]) | 0;
  }
  return hash;
}

function startsWith(words: Int32Array, prefix: Int32Array): boolean {
  for (let i = 0; i < prefix.length; i++) if (words[i] !== prefix[i]) return false;
  return true;
}

function differsInNumberOnly(a: PartitionRecord, b: PartitionRecord): boolean {
  return (
    a.topicId === b.topicId &&
    a.leader === b.leader &&
    a.leaderEpoch === b.leaderEpoch &&
    a.partitionEpoch === b.partitionEpoch &&
    a.leaderRecoveryState === b.leaderRecoveryState &&
    a.unknownTaggedFields === b.unknownTaggedFields &&
    hasSameLists(a, b)
  );
}

function hasSameLists<M extends PartitionRecord | PartitionChangeRecord>(a: M, b: M): boolean {
  return (
    isSameList(a.replicas, b.replicas) &&
    isSameList(a.isr, b.isr) &&
    isSameList(a.removingReplicas, b.removingReplicas) &&
    isSameList(a.addingReplicas, b.addingReplicas) &&
    isSameList(a.directories, b.directories) &&
    isSameList(a.eligibleLeaderReplicas, b.eligibleLeaderReplicas) &&
    isSameList(a.lastKnownElr, b.lastKnownElr)
  );
}

/** A list may also be null, or left out. */
function isSameList<T>(a: readonly T[] | null | undefined, b: readonly T[] | null | undefined): boolean {
  if (a === b) return true;
  if (a === null || a === undefined || b === null || b === undefined || a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

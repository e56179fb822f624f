import { assert } from '../base/assert.ts';
import type { GroupRecord, OffsetRecord, RecordedOffset } from './group-records.ts';

/** A committed offset, and the log offset of its record. */
export interface StoredOffset extends RecordedOffset {
  readonly recordOffset: number;
}

/** A spread would be several times slower, and would store the added field outside the object. */
function storedOffset(value: RecordedOffset, recordOffset: number): StoredOffset {
  const { offset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs, topicId } = value;
  return { offset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs, topicId, recordOffset };
}

type ByTopic<V> = Map<string, Map<number, V>>;

/** Values by group, topic and partition; empty maps are dropped. */
export class PartitionMap<V> {
  readonly #groups = new Map<string, ByTopic<V>>();
  size = 0;

  get(groupId: string, topic: string, partition: number): V | undefined {
    return this.#groups.get(groupId)?.get(topic)?.get(partition);
  }

  set(groupId: string, topic: string, partition: number, value: V): void {
    let topics = this.#groups.get(groupId);
    if (topics === undefined) this.#groups.set(groupId, (topics = new Map()));
    let partitions = topics.get(topic);
    if (partitions === undefined) topics.set(topic, (partitions = new Map()));
    if (!partitions.has(partition)) this.size += 1;
    partitions.set(partition, value);
  }

  delete(groupId: string, topic: string, partition: number): void {
    const topics = this.#groups.get(groupId);
    const partitions = topics?.get(topic);
    if (topics === undefined || partitions === undefined) return;
    if (partitions.delete(partition)) this.size -= 1;
    if (partitions.size > 0) return;
    topics.delete(topic);
    if (topics.size === 0) this.#groups.delete(groupId);
  }

  ofGroup(groupId: string): ReadonlyMap<string, ReadonlyMap<number, V>> {
    return this.#groups.get(groupId) ?? nothing;
  }

  /** The group's entries for these topics, or for all topics if null. */
  *ofTopics(groupId: string, topics: ReadonlySet<string> | null): IterableIterator<[string, ReadonlyMap<number, V>]> {
    const known = this.ofGroup(groupId);
    for (const topic of topics ?? known.keys()) {
      const partitions = known.get(topic);
      if (partitions !== undefined) yield [topic, partitions];
    }
  }

  *groupsWith(topics: ReadonlySet<string>): IterableIterator<string> {
    for (const [groupId, known] of this.#groups) if (!topics.isDisjointFrom(known)) yield groupId;
  }

  *entries(): IterableIterator<[groupId: string, topic: string, partition: number, value: V]> {
    for (const [groupId, topics] of this.#groups) {
      for (const [topic, partitions] of topics) {
        for (const [partition, value] of partitions) yield [groupId, topic, partition, value];
      }
    }
  }
}

const nothing: ReadonlyMap<string, ReadonlyMap<number, never>> = new Map();

export type WrittenOffset = readonly [topic: string, partition: number, value: RecordedOffset];

interface Written {
  value: RecordedOffset | null;
  /** The number of this partition's records whose appends are in flight. */
  inFlight: number;
}

/**
 * The offsets of a coordinator partition's groups. Clients see only committed records, but decisions about tombstones
 * also see in-flight appends.
 */
export class OffsetStore {
  readonly #committed = new PartitionMap<StoredOffset>();
  readonly #written = new PartitionMap<Written>();
  /** Offsets in open transactions, by producer id. */
  readonly #pending = new Map<bigint, PartitionMap<StoredOffset>>();

  /** How many offsets are committed. */
  get size(): number {
    return this.#committed.size;
  }

  get(groupId: string, topic: string, partition: number): StoredOffset | undefined {
    return this.#committed.get(groupId, topic, partition);
  }

  ofGroup(groupId: string): ReadonlyMap<string, ReadonlyMap<number, StoredOffset>> {
    return this.#committed.ofGroup(groupId);
  }

  /** Whether an open transaction may still change the partition's offset. */
  isUnstable(groupId: string, topic: string, partition: number): boolean {
    for (const offsets of this.#pending.values()) if (offsets.get(groupId, topic, partition) !== undefined) return true;
    return false;
  }

  /**
   * The offsets that the group will have once all in-flight appends complete, optionally filtered by topic. Partitions
   * with only pending transactional offsets are included, possibly more than once.
   */
  written(groupId: string, topics: ReadonlySet<string> | null = null): WrittenOffset[] {
    const found: WrittenOffset[] = [];
    for (const [topic, partitions] of this.#committed.ofTopics(groupId, topics)) {
      for (const [partition, value] of partitions) {
        if (this.#written.get(groupId, topic, partition) === undefined) found.push([topic, partition, value]);
      }
    }
    for (const [topic, partitions] of this.#written.ofTopics(groupId, topics)) {
      for (const [partition, { value }] of partitions) if (value !== null) found.push([topic, partition, value]);
    }
    for (const offsets of this.#pending.values()) {
      for (const [topic, partitions] of offsets.ofTopics(groupId, topics)) {
        for (const [partition, value] of partitions) {
          if (!this.#isKnown(groupId, topic, partition)) found.push([topic, partition, value]);
        }
      }
    }
    return found;
  }

  /** Whether records of the group's offsets are being written to the log. */
  isBeingWritten(groupId: string): boolean {
    return this.#written.ofGroup(groupId).size > 0;
  }

  /** Whether a partition will have an offset once all in-flight appends complete. */
  hasWritten(groupId: string, topic: string, partition: number): boolean {
    const written = this.#written.get(groupId, topic, partition);
    if (written !== undefined) return written.value !== null;
    return this.#isKnown(groupId, topic, partition) || this.isUnstable(groupId, topic, partition);
  }

  /** Whether the partition has, or is about to have, an offset outside transactions. */
  #isKnown(groupId: string, topic: string, partition: number): boolean {
    return (
      this.#written.get(groupId, topic, partition) !== undefined ||
      this.#committed.get(groupId, topic, partition) !== undefined
    );
  }

  /** Groups that have, or are about to have, offsets of one of the topics. */
  groupsWith(topics: ReadonlySet<string>): Set<string> {
    const stores = [this.#committed, this.#written, ...this.#pending.values()];
    return new Set(stores.flatMap((offsets) => [...offsets.groupsWith(topics)]));
  }

  /** Tracks records whose append has started. */
  appendStarted(records: readonly GroupRecord[]): void {
    for (const record of records) {
      if (record.kind !== 'offset') continue;
      const { groupId, topic, partition, value } = record;
      const written = this.#written.get(groupId, topic, partition);
      if (written === undefined) this.#written.set(groupId, topic, partition, { value, inFlight: 1 });
      else {
        written.value = value;
        written.inFlight += 1;
      }
    }
  }

  /** The result of appending these records is known. */
  decided(records: readonly GroupRecord[]): void {
    for (const record of records) {
      if (record.kind !== 'offset') continue;
      const { groupId, topic, partition } = record;
      const written = this.#written.get(groupId, topic, partition);
      assert(written !== undefined, 'groups: a decided offset must have been handed to the log');
      written.inFlight -= 1;
      if (written.inFlight === 0) this.#written.delete(groupId, topic, partition);
    }
  }

  /** Applies a committed record. `producerId`: the record belongs to an open transaction. */
  replay({ groupId, topic, partition, value }: OffsetRecord, recordOffset: number, producerId: bigint | null): void {
    if (producerId !== null && value !== null) {
      let offsets = this.#pending.get(producerId);
      if (offsets === undefined) this.#pending.set(producerId, (offsets = new PartitionMap()));
      offsets.set(groupId, topic, partition, storedOffset(value, recordOffset));
    } else if (value === null) {
      this.#committed.delete(groupId, topic, partition);
      for (const offsets of this.#pending.values()) offsets.delete(groupId, topic, partition);
    } else {
      this.#committed.set(groupId, topic, partition, storedOffset(value, recordOffset));
    }
  }

  /**
   * Completes a transaction. If a partition has two offsets, the later record wins, even if its transaction ended
   * first.
   */
  endTransaction(producerId: bigint, isCommitted: boolean): void {
    const offsets = this.#pending.get(producerId);
    this.#pending.delete(producerId);
    if (offsets === undefined || !isCommitted) return;
    for (const [groupId, topic, partition, value] of offsets.entries()) {
      const known = this.#committed.get(groupId, topic, partition);
      if (known === undefined || known.recordOffset < value.recordOffset) {
        this.#committed.set(groupId, topic, partition, value);
      }
    }
  }
}

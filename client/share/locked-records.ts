/** The acquired records in one partition of a ShareFetch response. */
import type { PartitionData } from '#engine/protocol/generated/share-fetch-response.js';
import { partitionName } from '../call-leaders.ts';
import type { TopicPartition } from '../cluster.ts';
import { type ConsumerRecord, type NamedHeader, readRecords, type TimestampType } from '../read-records.ts';
import type { AcknowledgeOptions, AcknowledgeType } from './acknowledgements.ts';

/** The lock shared by a partition's records in one response. */
export interface RecordLock {
  /** When the fetch was sent, by `monotonicMs()`. */
  readonly requestedAtMs: number;
  readonly durationMs: number;
  /** False once the lock has expired or the session has ended. */
  isHeld(): boolean;
  acknowledge(offset: number, type: AcknowledgeType, options?: AcknowledgeOptions): void;
  acknowledgeRange(first: number, last: number, type: 'gap' | 'release'): void;
}

/** An acquired record, which no other member receives until it is released or its lock expires. */
export class LockedRecord implements ConsumerRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly timestampType: TimestampType;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly NamedHeader[];
  /** 1 at the first delivery. */
  readonly deliveryCount: number;
  /** Whether this is the last attempt and the previous one may have crashed its consumer. Set only for workers. */
  readonly isSuspect: boolean;
  /** Null once it is accepted, released or rejected. */
  private lock: RecordLock | null;

  constructor(record: ConsumerRecord, deliveryCount: number, lock: RecordLock, isSuspect: boolean) {
    this.topic = record.topic;
    this.partition = record.partition;
    this.offset = record.offset;
    this.timestampMs = record.timestampMs;
    this.timestampType = record.timestampType;
    this.key = record.key;
    this.value = record.value;
    this.headers = record.headers;
    this.deliveryCount = deliveryCount;
    this.isSuspect = isSuspect;
    this.lock = lock;
  }

  /** Marks the record as processed. */
  accept(): void {
    this.acknowledge('accept');
  }

  /** Makes the record available for redelivery, unless it has reached the delivery limit. */
  release(): void {
    this.acknowledge('release');
  }

  /** The record is never delivered again, and becomes a dead letter if the group has a topic for them. */
  reject(): void {
    this.acknowledge('reject');
  }

  /** Renews the acquisition lock (KIP-1222). */
  renew(): void {
    this.acknowledge('renew');
  }

  /** Throws RangeError for a second acknowledgement, which the broker would reject along with those sent with it. */
  private acknowledge(type: AcknowledgeType): void {
    const lock = this.lock;
    if (lock === null) throw new RangeError(`offset ${this.offset} of ${partitionName(this)} is already acknowledged`);
    if (type !== 'renew') this.lock = null;
    lock.acknowledge(this.offset, type);
  }
}

/**
 * Skips records in the returned batches that this member did not acquire. Acquired offsets without a record are
 * acknowledged as gaps. On corruption, releases all offsets and throws KafkaError (CORRUPT_MESSAGE).
 */
export function lockedRecords(
  from: TopicPartition,
  { records: bytes, acquiredRecords }: Pick<PartitionData, 'records' | 'acquiredRecords'>,
  lock: RecordLock,
): LockedRecord[] {
  const ranges = acquiredRecords
    .map(({ firstOffset, lastOffset, deliveryCount, isSuspect = false }) => {
      return { first: Number(firstOffset), last: Number(lastOffset), deliveryCount, isSuspect };
    })
    .sort((a, b) => a.first - b.first);
  if (ranges.length === 0) return [];
  let records: readonly ConsumerRecord[];
  try {
    records = bytes === null ? [] : readRecords(from, bytes, ranges[0]!.first, null).records;
  } catch (error) {
    for (const { first, last } of ranges) lock.acknowledgeRange(first, last, 'release');
    throw error;
  }
  const locked: LockedRecord[] = [];
  let at = 0;
  for (const { first, last, deliveryCount, isSuspect } of ranges) {
    let next = first;
    for (; at < records.length && records[at]!.offset <= last; at++) {
      const record = records[at]!;
      if (record.offset < next) continue;
      if (record.offset > next) lock.acknowledgeRange(next, record.offset - 1, 'gap');
      locked.push(new LockedRecord(record, deliveryCount, lock, isSuspect));
      next = record.offset + 1;
    }
    if (next <= last) lock.acknowledgeRange(next, last, 'gap');
  }
  return locked;
}

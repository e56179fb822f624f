/** Builds produce and fetch requests for tests, and extracts the records from responses. */
import { BatchBuilder, type BatchOptions } from '#engine/protocol/records/batch-builder.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { checksum } from '#native/checksum.ts';

export const versions = { produce: 12, fetch: 12, createTopics: 7, initProducerId: 4 } as const;

export function batchOf(values: readonly Uint8Array[], options: BatchOptions = {}): Uint8Array {
  const builder = new BatchBuilder(options);
  for (const value of values) builder.append(Date.now(), null, value);
  return builder.build(checksum);
}

export interface PartitionBatch {
  readonly topic: string;
  readonly partition: number;
  readonly records: Uint8Array;
}

export function produceMessage(batches: readonly PartitionBatch[], acks = -1): object {
  const topics = new Map<string, { index: number; records: Uint8Array }[]>();
  for (const { topic, partition, records } of batches) {
    const known = topics.get(topic) ?? [];
    known.push({ index: partition, records });
    topics.set(topic, known);
  }
  return {
    transactionalId: null,
    acks,
    timeoutMs: 30_000,
    topicData: [...topics].map(([name, partitionData]) => ({ name, partitionData })),
  };
}

export interface FetchOptions {
  readonly minBytes?: number;
  readonly maxWaitMs?: number;
  readonly maxBytes?: number;
  readonly partitionMaxBytes?: number;
}

/** @param offsets by partition */
export function fetchMessage(
  topic: string,
  offsets: ReadonlyMap<number, number>,
  { minBytes = 1, maxWaitMs = 500, maxBytes = 50 * 1024 * 1024, partitionMaxBytes = 1024 * 1024 }: FetchOptions = {},
): object {
  return {
    replicaId: -1,
    maxWaitMs,
    minBytes,
    maxBytes,
    isolationLevel: 0,
    sessionId: 0,
    sessionEpoch: -1,
    topics: [
      {
        topic,
        partitions: [...offsets].map(([partition, offset]) => ({
          partition,
          currentLeaderEpoch: -1,
          fetchOffset: BigInt(offset),
          lastFetchedEpoch: -1,
          logStartOffset: -1n,
          partitionMaxBytes,
        })),
      },
    ],
    forgottenTopicsData: [],
    rackId: '',
  };
}

export function recordsIn(bytes: Uint8Array): { offset: number; value: Buffer }[] {
  const records: { offset: number; value: Buffer }[] = [];
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let at = 0; at + 61 <= buffer.length; ) {
    const end = at + 12 + buffer.readInt32BE(at + 8);
    if (end > buffer.length) break;
    const baseOffset = Number(buffer.readBigInt64BE(at));
    const cursor = new RecordCursor();
    cursor.openBatch(bytes, at);
    while (cursor.next()) {
      records.push({
        offset: baseOffset + cursor.offsetDelta,
        value: Buffer.from(bytes.slice(cursor.valueAt, cursor.valueAt + cursor.valueLength)),
      });
    }
    at = end;
  }
  return records;
}

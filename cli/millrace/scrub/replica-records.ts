/** Finds the offsets at which the fetched batches of replicas are not the same. */
import type { TopicPartition } from '#client/cluster.ts';
import { type ConsumerRecord, readRecords } from '#client/read-records.ts';
import { batchLayout } from '#engine/protocol/batch-layout.ts';
import {
  batchBaseOffset,
  batchIsControl,
  batchIsTransactional,
  batchMaxTimestamp,
  batchNextOffset,
  batchPartitionLeaderEpoch,
  batchProducerId,
  noPartitionLeaderEpoch,
} from '#engine/protocol/records/batch-view.ts';
import { controlRecordType, readControlRecordType } from '#engine/protocol/records/control-records.ts';
import { isIntactStoredBatch, isLegacyBatch } from '#engine/protocol/records/old-batches.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { walkStored } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';

export interface ReplicaBatches {
  readonly broker: number;
  /** In order, by the part of their header that ends with the checksum. */
  readonly batches: ReadonlyMap<string, Uint8Array>;
  /** The offset after the last batch; -1 if there is none. */
  readonly nextOffset: number;
  /** Whether a corrupt batch follows. */
  readonly isCorrupt: boolean;
}

export interface ReplicaRecord {
  readonly broker: number;
  readonly offset: number;
  readonly leaderEpoch: number;
  /** Null outside a transaction. */
  readonly producerId: bigint | null;
  /** What is compared. Compaction changes the header of a batch, but none of this. */
  readonly content: Pick<ConsumerRecord, 'timestampMs' | 'key' | 'value' | 'headers'> & {
    readonly type: 'record' | 'commit marker' | 'abort marker';
  };
}

export function intactBatches(from: TopicPartition, broker: number, records: Uint8Array): ReplicaBatches {
  const batches = new Map<string, Uint8Array>();
  const walk = walkStored(records);
  let nextOffset = -1;
  while (walk.next() && isIntactStoredBatch(records, walk.at, checksum)) {
    const batch = Buffer.from(records.buffer, records.byteOffset + walk.at, walk.sizeBytes);
    batches.set(batch.toString('latin1', 0, batchLayout.attributes), batch);
    nextOffset = isLegacyBatch(batch, 0) ? readRecords(from, batch, 0, null).nextOffset : batchNextOffset(batch, 0);
  }
  return { broker, batches, nextOffset, isCorrupt: walk.stopped === null || walk.stopped === 'corrupt' };
}

/** Whether a batch that begins below `endOffset` is not the same on all replicas. */
export function hasUnsharedBatch(replicas: readonly ReplicaBatches[], endOffset: number): boolean {
  const isBelow = (batch: Uint8Array) => isLegacyBatch(batch, 0) || batchBaseOffset(batch, 0) < endOffset;
  return replicas.some(({ batches }) =>
    batches.entries().some(([header, batch]) => isBelow(batch) && !isShared(replicas, header)),
  );
}

function isShared(replicas: readonly ReplicaBatches[], header: string): boolean {
  return replicas.every((each) => each.batches.has(header));
}

/**
 * Yields the records that the replicas have at each offset below `endOffset`. Without `includesShared`, it omits the
 * batches that they all have. Only one batch of each replica is decoded at a time. Throws KafkaError.
 */
export function* recordsByOffset(
  from: TopicPartition,
  replicas: readonly ReplicaBatches[],
  endOffset: number,
  includesShared: boolean,
): Generator<ReplicaRecord[]> {
  const cursors = replicas.map(({ broker, batches }) => {
    const records = batches
      .entries()
      .filter(([header]) => includesShared || !isShared(replicas, header))
      .flatMap(([, batch]) => recordsOf(from, broker, batch));
    return { records, head: records.next().value };
  });
  for (;;) {
    const offset = Math.min(...cursors.map(({ head }) => head?.offset ?? endOffset));
    if (offset >= endOffset) return;
    const present = cursors.filter(({ head }) => head?.offset === offset);
    yield present.map(({ head }) => head!);
    for (const cursor of present) cursor.head = cursor.records.next().value;
  }
}

export function haveSameContent({ content: a }: ReplicaRecord, { content: b }: ReplicaRecord): boolean {
  const same = (x: Uint8Array | null, y: Uint8Array | null) =>
    x === null || y === null ? x === y : Buffer.compare(x, y) === 0;
  return (
    a.type === b.type &&
    a.timestampMs === b.timestampMs &&
    same(a.key, b.key) &&
    same(a.value, b.value) &&
    a.headers.length === b.headers.length &&
    a.headers.every(({ key, value }, at) => key === b.headers[at].key && same(value, b.headers[at].value))
  );
}

function recordsOf(from: TopicPartition, broker: number, batch: Uint8Array): ReplicaRecord[] {
  const isLegacy = isLegacyBatch(batch, 0);
  const leaderEpoch = isLegacy ? noPartitionLeaderEpoch : batchPartitionLeaderEpoch(batch, 0);
  const producerId = !isLegacy && batchIsTransactional(batch, 0) ? batchProducerId(batch, 0) : null;
  if (isLegacy || !batchIsControl(batch, 0)) {
    return readRecords(from, batch, 0, null).records.map((record) => ({
      broker,
      offset: record.offset,
      leaderEpoch,
      producerId,
      content: { ...record, type: 'record' },
    }));
  }
  const marker = new RecordCursor();
  marker.openBatch(batch, 0);
  // Compaction can leave a marker's batch empty.
  if (!marker.next()) return [];
  const isAbort = readControlRecordType(marker.bytes, marker.keyAt, marker.keyLength) === controlRecordType.abort;
  const type = isAbort ? 'abort marker' : 'commit marker';
  const content = { type, timestampMs: batchMaxTimestamp(batch, 0), key: null, value: null, headers: [] } as const;
  return [{ broker, offset: batchBaseOffset(batch, 0), leaderEpoch, producerId, content }];
}

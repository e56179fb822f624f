/** Reads back a backup segment and verifies it against the manifest. */
import { StoreError } from '#engine/base/object-store.ts';
import type { SegmentStore, StoredSegment } from '#engine/base/segment-store.ts';
import { OffsetIndex } from '#engine/log/indexes/offset-index.ts';
import { TimeIndex } from '#engine/log/indexes/time-index.ts';
import { TransactionIndex } from '#engine/log/indexes/transaction-index.ts';
import { decodeProducerSnapshot } from '#engine/log/producers/producer-snapshot.ts';
import { BatchStreamCheck } from '#engine/protocol/records/batch-stream-check.ts';
import { checksum } from '#native/checksum.ts';
import type { SegmentEntry } from './format/manifest.ts';
import { type Indexes, indexesChecksum } from './segment-builder.ts';

class Fault extends Error {}

/** Returns the segment's defect, or null. Throws StoreError if the store is unavailable. */
export async function checkSegment(
  store: SegmentStore,
  stored: StoredSegment,
  entry: SegmentEntry,
  progress: (bytes: number) => void,
): Promise<string | null> {
  try {
    checkIndexes(await readIndexes(store, stored), entry);
    const batches = new BatchStreamCheck(entry.startOffset, entry.endOffset + 1, checksum);
    const damaged = () => `the batch at offset ${batches.nextOffset} is damaged`;
    let [sizeBytes, crc] = [0, 0];
    for await (const piece of store.fetch(stored, { startBytes: 0 })) {
      if (!batches.take(piece)) return damaged();
      sizeBytes += piece.length;
      crc = checksum.crc32c(piece, crc);
      progress(piece.length);
    }
    if (sizeBytes !== entry.sizeBytes) return `it has ${sizeBytes} bytes instead of ${entry.sizeBytes}`;
    if (!batches.isAtBoundary) return damaged();
    if (entry.checksums !== null && entry.checksums.log !== crc) return 'the checksum of its log is wrong';
    return null;
  } catch (error) {
    const isOfObject = error instanceof StoreError && ['missing', 'damaged', 'refused'].includes(error.reason);
    if (error instanceof Fault || isOfObject) return (error as Error).message;
    throw error;
  }
}

async function readIndexes(store: SegmentStore, stored: StoredSegment): Promise<Indexes> {
  const read = async (kind: keyof Indexes) => (await store.fetchIndex(stored, kind)) ?? new Uint8Array(0);
  return {
    offset: await read('offset'),
    time: await read('time'),
    producerSnapshot: await read('producerSnapshot'),
    leaderEpoch: await read('leaderEpoch'),
    transaction: await read('transaction'),
  };
}

function checkIndexes(indexes: Indexes, { checksums, startOffset, sizeBytes }: SegmentEntry): void {
  if (checksums !== null && checksums.indexes !== indexesChecksum(indexes)) {
    throw new Fault('the checksum of its indexes is wrong');
  }
  const [offsets, times, aborts] = [new OffsetIndex(startOffset), new TimeIndex(startOffset), new TransactionIndex()];
  offsets.table.adopt(indexes.offset);
  times.table.adopt(indexes.time);
  aborts.table.adopt(indexes.transaction ?? new Uint8Array(0));
  if (!offsets.isSane(sizeBytes) || !times.isSane() || !aborts.isSane(startOffset)) {
    throw new Fault('an index is out of order');
  }
  if (decodeProducerSnapshot(indexes.producerSnapshot, checksum) === null) {
    throw new Fault('its producer snapshot is damaged');
  }
}

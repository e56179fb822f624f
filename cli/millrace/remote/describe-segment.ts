// Reconstructs a tiered segment's `__remote_log_metadata` entry from its objects.
import { joinedBytes } from '#engine/base/joined-bytes.ts';
import { readAll, StoreError } from '#engine/base/object-store.ts';
import type { SegmentName, SegmentStore, StoredSegment } from '#engine/base/segment-store.ts';
import { decodeManifestDescription } from '#engine/buckets/aiven/manifest.ts';
import { parseEpochs } from '#engine/log/epochs/epoch-checkpoint.ts';
import { batchLastOffset, batchMaxTimestamp, batchSizeBytes } from '#engine/protocol/records/batch-view.ts';
import { hasBatchHeader, minBatchBytes, StoredHeader } from '#engine/protocol/records/old-batches.ts';
import { epochsBetween } from '#engine/remote/lineage.ts';
import { type RemoteSegment, segmentState } from '#engine/remote/segment-metadata.ts';

type SegmentInfo = Pick<
  RemoteSegment,
  'endOffset' | 'maxTimestampMs' | 'sizeBytes' | 'epochs' | 'isTransactionIndexEmpty'
>;

const maxManifestBytes = 16 * 1024 * 1024;

/** Throws StoreError. */
export async function describeSegment(store: SegmentStore, name: SegmentName): Promise<RemoteSegment> {
  const stored = { ...name, customMetadata: null };
  const facts = store.layout === 'aiven' ? await fromManifest(store, stored) : await fromLog(store, stored);
  if (facts.epochs.length === 0 || facts.endOffset < name.startOffset)
    throw corruptionError(store, stored, 'has no records');
  return { ...stored, ...facts, state: segmentState.copyFinished, brokerId: -1, eventTimestampMs: Date.now() };
}

async function fromManifest(store: SegmentStore, segment: StoredSegment): Promise<SegmentInfo> {
  const key = store.keysOf(segment).at(-1)!;
  const what = store.objects.address + key;
  return decodeManifestDescription(await readAll(store.objects.get(key, null), maxManifestBytes, what), what);
}

async function fromLog(store: SegmentStore, segment: StoredSegment): Promise<SegmentInfo> {
  const header = new StoredHeader();
  let [endOffset, maxTimestampMs, sizeBytes] = [segment.startOffset - 1, -1, 0];
  // Only a partial header is carried over between pieces. `at` points past them while a batch is skipped.
  let rest: Uint8Array = new Uint8Array(0);
  let at = 0;
  for await (const piece of store.fetch(segment, { startBytes: 0 })) {
    sizeBytes += piece.length;
    const bytes = rest.length === 0 ? piece : joinedBytes([rest, piece]);
    while (at < bytes.length && hasBatchHeader(bytes, at, bytes.length)) {
      const batchBytes = batchSizeBytes(bytes, at);
      if (batchBytes < minBatchBytes(bytes, at)) throw corruptionError(store, segment, 'has a corrupt batch');
      header.open(bytes, at, endOffset + 1);
      endOffset = batchLastOffset(header.bytes, header.at);
      maxTimestampMs = Math.max(maxTimestampMs, batchMaxTimestamp(header.bytes, header.at));
      at += batchBytes;
    }
    rest = bytes.subarray(Math.min(at, bytes.length));
    at = Math.max(0, at - bytes.length);
  }
  if (at > 0 || rest.length > 0) throw corruptionError(store, segment, 'ends within a batch');
  const all = parseEpochs((await store.fetchIndex(segment, 'leaderEpoch'))!) ?? [];
  const isTransactionIndexEmpty = (await store.fetchIndex(segment, 'transaction')) === null;
  const epochs = epochsBetween(all, segment.startOffset, endOffset + 1);
  return { endOffset, maxTimestampMs, sizeBytes, epochs, isTransactionIndexEmpty };
}

function corruptionError(store: SegmentStore, segment: StoredSegment, problem: string): StoreError {
  return new StoreError('damaged', `${store.objects.address}${store.keysOf(segment)[0]} ${problem}`);
}

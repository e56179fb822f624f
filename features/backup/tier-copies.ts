/**
 * Copies tiered segments into the backup within the object store. The bytes bypass both the brokers and this command,
 * and the copies outlive the tier's own.
 */
import { extname } from 'node:path/posix';
import type { Client } from '#client/client.ts';
import { readCatalog } from '#client/remote-metadata.ts';
import { StoreError } from '#engine/base/object-store.ts';
import type { SegmentStore } from '#engine/base/segment-store.ts';
import { type RemoteSegment, segmentState } from '#engine/remote/segment-metadata.ts';
import type { TieredSegment } from './copy-partition.ts';
import type { SegmentEntry } from './format/manifest.ts';

export type TieredSegments = (topicId: string, partition: number) => TieredSegment[];

/** `tier` has Aiven's layout, without encryption. */
export async function tieredSegments(
  client: Client,
  tier: SegmentStore,
  backup: SegmentStore,
  signal: AbortSignal,
): Promise<TieredSegments> {
  const catalog = await readCatalog(client);
  const copy = async (segment: RemoteSegment): Promise<boolean> => {
    const sources = tier.keysOf(segment);
    try {
      for (const key of backup.keysOf({ ...segment, customMetadata: null })) {
        const source = sources.find((each) => extname(each) === extname(key));
        if (source === undefined) return false;
        await backup.objects.copyFrom(tier.objects, source, key, signal);
      }
      return true;
    } catch (error) {
      if (error instanceof StoreError && error.reason === 'missing') return false;
      throw error;
    }
  };
  return (topicId, partition) =>
    (catalog.of({ topicId, partition })?.segments ?? [])
      .filter((each) => each.state === segmentState.copyFinished && each.epochs[0]?.startOffset === each.startOffset)
      .filter((each) => each.sizeBytes > 0)
      .map((each) => ({ entry: entryOf(each), copy: () => copy(each) }));
}

function entryOf(segment: RemoteSegment): SegmentEntry {
  const { segmentId, startOffset, endOffset, sizeBytes, maxTimestampMs, epochs: leaderEpochs } = segment;
  const content = { hasAborts: !segment.isTransactionIndexEmpty, hasDelayMarks: false, checksums: null };
  return { segmentId, startOffset, endOffset, sizeBytes, maxTimestampMs, leaderEpochs, ...content };
}

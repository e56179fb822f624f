// `millrace remote rebuild`.

import type { Client } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { listingGaps } from '#client/listing.ts';
import { writeRemoteEvents } from '#client/remote-metadata.ts';
import { StoreError } from '#engine/base/object-store.ts';
import type { SegmentName, SegmentStore } from '#engine/base/segment-store.ts';
import { finishedEvents } from '#engine/remote/metadata-records.ts';
import { overlap } from '#engine/remote/missing-offsets.ts';
import { type RemoteSegment, segmentState, type TieredPartition } from '#engine/remote/segment-metadata.ts';
import { inChunks } from '#features/common/in-chunks.ts';
import type { Context } from '../context.ts';
import { isWrittenBy, type TierView } from './compare.ts';
import { describeSegment } from './describe-segment.ts';
import { findGaps, type Gap, gapText } from './gaps.ts';
import { type StoreOptions, viewOf, withStore } from './tier-view.ts';

export interface RebuildOptions extends StoreOptions {
  readonly dryRun?: true;
}

/** Registering a segment is idempotent, so concurrent runs are harmless. Sets the exit status to 1 if gaps remain. */
export function rebuild(client: Client, file: string, options: RebuildOptions, context: Context): Promise<void> {
  return withStore(file, options, async (store) => {
    const view = await viewOf(client);
    context.reportGaps(await listingGaps(client, 'Topic'));
    const partitions = await tieredPartitions(client, view);
    const gaps = await findGaps(client, partitions);
    if (gaps.length === 0) return context.say('Every tiered offset is listed.');
    const isOwn = (name: SegmentName) => options.claim?.includes(name.topicId) === true || isWrittenBy(view, name);
    for (const [name, own] of Map.groupBy(gaps, ({ topic, partition }) => `${topic}-${partition}`)) {
      const unlisted = await unlistedSegments(store, view, own[0]);
      const segments = await describeAll(store, unlisted.filter(isOwn), own, context);
      if (!options.dryRun) await writeRemoteEvents(client, segments.flatMap(finishedEvents));
      context.say(`${name}: ${segments.length} segments ${options.dryRun ? 'would be' : 'were'} listed again.`);
      if (unlisted.every(isOwn)) continue;
      context.say(
        `${name}: nothing proves that this cluster wrote the other segments; --claim ${own[0].topicId} includes them.`,
      );
    }
    const left = options.dryRun ? gaps : await findGaps(client, partitions);
    for (const gap of left) context.say(`${options.dryRun ? 'not listed' : 'still not listed'}: ${gapText(gap)}`);
    if (left.length > 0) context.status = 1;
  });
}

async function tieredPartitions(client: Client, { topics }: TierView): Promise<TieredPartition[]> {
  const partitions: TieredPartition[][] = [];
  for (const piece of inChunks([...topics])) {
    const configs = await describeConfigs(
      client,
      piece.map(([, { name }]) => ({ type: resourceType.topic, name })),
    );
    for (const [at, [topicId, { name: topic, leaderEpochs }]] of piece.entries()) {
      const isTiered = configs[at].some(({ name, value }) => name === 'remote.storage.enable' && value === 'true');
      if (isTiered) partitions.push(leaderEpochs.map((_, partition) => ({ topic, topicId, partition })));
    }
  }
  return partitions.flat();
}

/** Complete segments that are missing from the metadata, or recorded only as started. */
async function unlistedSegments(
  store: SegmentStore,
  view: TierView,
  partition: TieredPartition,
): Promise<SegmentName[]> {
  const keys = new Set<string>();
  const names = new Map<string, SegmentName>();
  for await (const { key, segment } of store.list(partition)) {
    keys.add(key);
    names.set(segment.segmentId, segment);
  }
  const listed = view.catalog.of(partition);
  return [...names.values()].filter((name) => {
    const state = listed?.get(name.segmentId)?.state ?? segmentState.copyStarted;
    const isWhole = store.keysOf({ ...name, customMetadata: null }).every((key) => keys.has(key));
    return state === segmentState.copyStarted && isWhole;
  });
}

/** One damaged segment does not keep the others from being listed. */
async function describeAll(store: SegmentStore, names: readonly SegmentName[], gaps: readonly Gap[], context: Context) {
  const segments: RemoteSegment[] = [];
  for (const name of names) {
    if (name.startOffset > gaps.at(-1)!.endOffset) continue;
    try {
      const segment = await describeSegment(store, name);
      if (gaps.some((gap) => overlap(gap, segment))) segments.push(segment);
    } catch (error) {
      if (!(error instanceof StoreError) || (error.reason !== 'damaged' && error.reason !== 'missing')) throw error;
      context.say(`skipped: ${error.message}`);
    }
  }
  return segments;
}

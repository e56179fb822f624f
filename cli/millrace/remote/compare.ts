// Compares remote log metadata with the bucket while the cluster keeps uploading and deleting.
import { listAll, type ObjectInfo, type UnfinishedUpload } from '#engine/base/object-store.ts';
import type { SegmentName, SegmentStore } from '#engine/base/segment-store.ts';
import type { Catalog } from '#engine/remote/catalog.ts';
import { hasSegmentMark } from '#engine/remote/segment-mark.ts';
import { type RemoteSegment, segmentState, tieredKey } from '#engine/remote/segment-metadata.ts';
import type { Gap } from './gaps.ts';

export interface TierView {
  readonly clusterId: string;
  /** By id; `leaderEpochs` by partition. */
  readonly topics: ReadonlyMap<string, { readonly name: string; readonly leaderEpochs: readonly number[] }>;
  readonly catalog: Catalog;
}

export interface CheckRules {
  /** Objects written after this time may belong to work in progress. */
  readonly quietSinceMs: number;
  /** Topics for which the operator asserts that no other cluster has objects here. */
  readonly claimedTopicIds: ReadonlySet<string>;
}

/**
 * - `orphan`: written by this cluster, but no longer in its metadata. Only orphans may be removed.
 * - `needed`: written by this cluster for a partition whose metadata has gaps.
 * - `recent`: too new to be declared an orphan.
 * - `foreign`: not provably written by this cluster.
 */
export type StrayStatus = 'orphan' | 'needed' | 'recent' | 'foreign';

/** An object or an unfinished upload of a segment that the cluster does not list. */
export interface Stray {
  readonly standing: StrayStatus;
  readonly segment: SegmentName;
  readonly key: string;
  readonly sizeBytes: number;
  readonly upload: UnfinishedUpload | null;
}

export interface Loss {
  readonly segment: RemoteSegment;
  readonly keys: readonly string[];
}

export interface Comparison {
  /** Finished segments that were checked, and the size of their logs. */
  readonly segmentCount: number;
  readonly sizeBytes: number;
  /** Segments that brokers are uploading or deleting. */
  readonly busyCount: number;
  readonly losses: readonly Loss[];
  readonly strays: readonly Stray[];
  readonly gaps: readonly Gap[];
  /** The cluster after the bucket was listed. */
  readonly view: TierView;
}

function* segmentsOf({ catalog }: TierView): Generator<RemoteSegment> {
  for (const partition of catalog.partitions()) yield* partition.segments;
}

function stateIn({ catalog }: TierView, segment: RemoteSegment): number | undefined {
  return catalog.of(segment)?.get(segment.segmentId)?.state;
}

/**
 * Reads the metadata before and after listing the bucket. A broker registers a segment before uploading it, and marks
 * it before deleting it. So an object in neither view has no active writer, and a segment that is finished in both
 * views should have had all its objects in between.
 */
export async function compare(
  store: SegmentStore,
  view: () => Promise<TierView>,
  rules: CheckRules,
): Promise<Comparison> {
  const before = await view();
  const listed = new Map<string, ObjectInfo>();
  for await (const object of listAll(store.objects, store.prefix)) {
    if (store.segmentOf(object.key) !== null) listed.set(object.key, object);
  }
  const finished = [...segmentsOf(before)].filter(({ state }) => state === segmentState.copyFinished);
  const lacking: Loss[] = [];
  for (const segment of finished) {
    const keys: string[] = [];
    for (const key of store.keysOf(segment)) {
      // Borrowed objects and objects under an earlier prefix are outside the listing.
      if (!listed.has(key) && (await store.objects.head(key)) === null) keys.push(key);
    }
    if (keys.length > 0) lacking.push({ segment, keys });
  }
  const uploads = await Array.fromAsync(store.objects.unfinishedUploads(store.prefix));
  const after = await view();
  return {
    segmentCount: finished.length,
    sizeBytes: finished.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    busyCount: [...segmentsOf(after)].filter(({ state }) => state !== segmentState.copyFinished).length,
    losses: lacking.filter(({ segment }) => stateIn(after, segment) === segmentState.copyFinished),
    strays: straysOf(store, listed.values(), uploads, [before, after], rules),
    gaps: [],
    view: after,
  };
}

function straysOf(
  store: SegmentStore,
  objects: Iterable<ObjectInfo>,
  uploads: readonly UnfinishedUpload[],
  views: readonly [TierView, TierView],
  rules: CheckRules,
): Stray[] {
  /** The segment IDs in use, and the subset that may still be uploading. */
  const used = new Set<string>();
  const written = new Set<string>();
  for (const segment of views.flatMap((view) => [...segmentsOf(view)])) {
    used.add(segment.segmentId);
    if (segment.state === segmentState.copyStarted) written.add(segment.segmentId);
    const lender = store.isBorrowed(segment) ? store.segmentOf(store.keysOf(segment)[0]) : null;
    if (lender !== null) used.add(lender.segmentId);
  }
  const standingOf = (segment: SegmentName, activeMs: number): StrayStatus => {
    if (!rules.claimedTopicIds.has(segment.topicId) && !isWrittenBy(views[1], segment)) return 'foreign';
    return activeMs > rules.quietSinceMs ? 'recent' : 'orphan';
  };
  const strays: Stray[] = [];
  for (const { key, sizeBytes, modifiedMs } of objects) {
    const segment = store.segmentOf(key)!;
    if (used.has(segment.segmentId)) continue;
    strays.push({ standing: standingOf(segment, modifiedMs), segment, key, sizeBytes, upload: null });
  }
  for (const upload of uploads) {
    const segment = store.segmentOf(upload.key);
    if (segment === null || written.has(segment.segmentId)) continue;
    strays.push({ standing: standingOf(segment, upload.activeMs), segment, key: upload.key, sizeBytes: 0, upload });
  }
  return strays;
}

/**
 * For a deleted topic, the cluster's mark alone proves nothing, because clusters created from one template share their
 * ID.
 */
export function isWrittenBy({ clusterId, topics }: TierView, segment: SegmentName): boolean {
  const topic = topics.get(segment.topicId);
  const leaderEpoch = topic?.name === segment.topic ? topic.leaderEpochs[segment.partition] : undefined;
  return leaderEpoch !== undefined && hasSegmentMark(segment.segmentId, clusterId, leaderEpoch);
}

/** An unlisted object is not an orphan while its partition's metadata has gaps. */
export function keepNeeded(comparison: Comparison, gaps: readonly Gap[]): Comparison {
  const incomplete = new Set(gaps.map(tieredKey));
  const strays = comparison.strays.map((stray): Stray => {
    const isNeeded = stray.standing !== 'foreign' && incomplete.has(tieredKey(stray.segment));
    return isNeeded ? { ...stray, standing: 'needed' } : stray;
  });
  return { ...comparison, strays, gaps };
}

/** Removes the orphans. */
export async function repair({ objects }: SegmentStore, { strays }: Comparison): Promise<void> {
  for (const { standing, key, upload } of strays) {
    if (standing === 'orphan') await (upload === null ? objects.delete(key) : objects.abortUpload(upload));
  }
}

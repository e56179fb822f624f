/**
 * A rebuilt cluster may reuse the lost cluster's ID, as it does with the Kubernetes manifests, but its topic IDs are
 * all new. A generation is a sequence of backups with the same cluster and selection that are linked by topic IDs.
 */
import { requestsAtOnce } from '../common/requests-at-once.ts';
import type { Manifest } from './format/manifest.ts';
import { isComplete } from './omissions.ts';

export interface BackupSummary extends Pick<Manifest, 'id' | 'clusterId' | 'selection' | 'takenAtMs'> {
  /** The id of the first backup of its generation. */
  readonly generation: string;
  readonly isComplete: boolean;
}

type Identity = Pick<Manifest, 'topics' | 'internalTopicIds'>;

function topicIdsOf({ topics, internalTopicIds = [] }: Identity): Set<string> {
  return new Set([...topics.map(({ id }) => id), ...internalTopicIds]);
}

export function sharesTopics(one: Identity, other: Identity): boolean {
  return !topicIdsOf(one).isDisjointFrom(topicIdsOf(other));
}

/** Whether `later` has none of the topics that `earlier` had, not even an internal one. */
export function isRebuilt(earlier: Identity, later: Identity): boolean {
  return earlier.topics.length > 0 && !sharesTopics(earlier, later);
}

/** `ids` are oldest first, and so is the result. A backup for which `read` returns null is left out. */
export async function summariesOf(ids: readonly string[], read: (id: string) => Promise<Manifest | null>) {
  const summaries: BackupSummary[] = [];
  const newest = new Map<string, { readonly manifest: Manifest; readonly generation: string }>();
  for (let from = 0; from < ids.length; from += requestsAtOnce) {
    for (const manifest of await Promise.all(ids.slice(from, from + requestsAtOnce).map(read))) {
      if (manifest === null) continue;
      const { id, clusterId, selection, takenAtMs } = manifest;
      const last = newest.get(`${clusterId} ${selection}`);
      const generation = last === undefined || isRebuilt(last.manifest, manifest) ? id : last.generation;
      newest.set(`${clusterId} ${selection}`, { manifest, generation });
      summaries.push({ id, clusterId, selection, takenAtMs, generation, isComplete: isComplete(manifest) });
    }
  }
  return summaries;
}

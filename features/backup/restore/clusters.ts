/**
 * A destination may hold backups of several clusters, because after a total loss the job keeps backing up the new,
 * empty one.
 */

import pMap from 'p-map';
import { restoreEpochStep } from '#engine/base/restore.ts';
import { CommandError } from '../../common/command-error.ts';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import { sizeText } from '../../common/text/size-text.ts';
import { timeText } from '../../common/text/time.ts';
import type { BackupDestination } from '../format/destination.ts';
import { DamagedBackup } from '../format/documents.ts';
import type { Manifest } from '../format/manifest.ts';
import { sharesTopics, summariesOf } from '../generations.ts';
import { topicPattern } from '../topic-patterns.ts';
import type { Choice } from './choose.ts';
import type { RestoreDifference } from './differences.ts';

/** Null if the manifest is damaged; that is reported if the restore needs it. */
async function unlessDamaged(place: BackupDestination, id: string): Promise<Manifest | null> {
  try {
    return await place.manifest(id);
  } catch (error) {
    if (error instanceof DamagedBackup) return null;
    throw error;
  }
}

async function clusterOf(place: BackupDestination, id: string): Promise<string | null> {
  return (await unlessDamaged(place, id))?.clusterId ?? null;
}

/**
 * Returns the cluster's backup IDs, oldest first, or all IDs if `clusterId` is null. Throws CommandError if the cluster
 * has no backup.
 */
export async function backupIdsOf(place: BackupDestination, clusterId: string | null): Promise<string[]> {
  const ids = await place.backupIds();
  if (clusterId === null) return ids;
  const clusters = new Map<string, string | null>();
  await pMap(ids, async (id) => void clusters.set(id, await clusterOf(place, id)), { concurrency: requestsAtOnce });
  if (![...clusters.values()].includes(clusterId)) {
    throw new CommandError(`No backup is from cluster ${clusterId}; \`millrace backup list\` shows what is available`);
  }
  return ids.filter((id) => (clusters.get(id) ?? clusterId) === clusterId);
}

/** Returns a warning if the oldest backup and the newest few come from different clusters. The others are not read. */
export async function mixedClusters(place: BackupDestination, ids: readonly string[]): Promise<string | null> {
  const found = await Promise.all([...new Set([ids[0]!, ...ids.slice(-4)])].map((id) => clusterOf(place, id)));
  const clusters = new Set(found.filter((each) => each !== null));
  if (clusters.size < 2) return null;
  const choice = 'The newest backups are used, whatever their cluster, unless --cluster names one';
  return `Warning: ${place.objects.address} has backups of the clusters ${[...clusters].join(', ')}. ${choice}.`;
}

/**
 * Detects that the chosen backup comes from a rebuilt cluster, and has less than half the data of the lost cluster's
 * last backup. Topics that were already restored do not count. `wanted` holds the names in `--topics`.
 */
export async function displacedBackup(
  place: BackupDestination,
  ids: readonly string[],
  { topics, whole }: Choice,
  wanted: readonly string[] | null,
): Promise<RestoreDifference[]> {
  const used = whole ?? topics.map(({ manifest }) => manifest).sort((a, b) => b.takenAtMs - a.takenAtMs)[0];
  if (used === undefined) return [];
  const isSameCluster = (other: Manifest | null) => other?.clusterId === used.clusterId && sharesTopics(other, used);
  if (isSameCluster(await unlessDamaged(place, ids[0]!))) return [];
  const all = await summariesOf(
    ids.filter((id) => id <= used.id),
    (id) => unlessDamaged(place, id),
  );
  const own = all.at(-1)!;
  const lastIds = new Map(all.map(({ generation, id }) => [generation, id]));
  lastIds.delete(own.generation);
  const sizeBytes = topics.reduce((sum, { entry }) => sum + entry.sizeBytes, 0);
  const patterns = wanted?.map(topicPattern);
  const chosen = new Map(topics.map(({ entry }) => [entry.name, entry]));
  for (const id of [...lastIds.values()].sort().reverse()) {
    const old = await place.manifest(id);
    if (isSameCluster(old)) continue;
    let oldBytes = 0;
    for (const each of old.topics.filter(({ name }) => patterns?.some((pattern) => pattern.test(name)) ?? true)) {
      const now = chosen.get(each.name);
      const isRestored = now !== undefined && (await place.partitions(now))[0]!.leaderEpoch >= restoreEpochStep;
      if (!isRestored) oldBytes += each.sizeBytes;
    }
    if (oldBytes <= 2 * sizeBytes) continue;
    const text =
      `Backup ${used.id} is of a cluster that was rebuilt, and has ${sizeText(sizeBytes)} of these topics. The last ` +
      `backup of the cluster before it has ${sizeText(oldBytes)} from ${timeText(old.takenAtMs)}; \`--backup ${id}\` restores that`;
    return [{ kind: 'other-cluster', topic: null, needsFlag: true, text }];
  }
  return [];
}

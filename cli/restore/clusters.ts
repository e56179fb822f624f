/** A place may have backups of several clusters: after a total loss, the job goes on to back up the new, empty one. */
import { DamagedBackup } from '../backup/documents.ts';
import { inParallel, requestsAtOnce } from '../backup/in-parallel.ts';
import type { BackupPlace } from '../backup/place.ts';
import { CommandError } from '../kit/command-error.ts';

/** Null if the manifest is damaged; that is reported if the restore needs it. */
async function clusterOf(place: BackupPlace, id: string): Promise<string | null> {
  try {
    return (await place.manifest(id)).clusterId;
  } catch (error) {
    if (error instanceof DamagedBackup) return null;
    throw error;
  }
}

/** Oldest first. `clusterId` null: those of all clusters. Throws CommandError if the cluster has none. */
export async function backupIdsOf(place: BackupPlace, clusterId: string | null): Promise<string[]> {
  const ids = await place.backupIds();
  if (clusterId === null) return ids;
  const clusters = new Map<string, string | null>();
  await inParallel(ids, requestsAtOnce, async (id) => void clusters.set(id, await clusterOf(place, id)));
  if (![...clusters.values()].includes(clusterId)) {
    throw new CommandError(`No backup is of cluster ${clusterId}; \`millrace backup list\` shows what there is`);
  }
  return ids.filter((id) => (clusters.get(id) ?? clusterId) === clusterId);
}

/** A sentence if the oldest backup and the newest few are not all of one cluster. The others are not read. */
export async function mixedClusters(place: BackupPlace, ids: readonly string[]): Promise<string | null> {
  const found = await Promise.all([...new Set([ids[0]!, ...ids.slice(-4)])].map((id) => clusterOf(place, id)));
  const clusters = new Set(found.filter((each) => each !== null));
  if (clusters.size < 2) return null;
  const choice = 'The newest backups are used, whatever their cluster, unless --cluster names one';
  return `Warning: ${place.objects.address} has backups of the clusters ${[...clusters].join(', ')}. ${choice}.`;
}

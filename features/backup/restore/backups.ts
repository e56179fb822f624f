/** The backups that a restore may use. Each manifest and each list of groups is read once. */

import type { BackupDestination } from '../format/destination.ts';
import type { GroupsPart, Manifest } from '../format/manifest.ts';
import type { Backups } from './choose.ts';
import { historyOf } from './history.ts';
import { BackedUpPartition } from './source.ts';

export interface CachedBackups extends Backups {
  groups(manifest: Manifest): Promise<GroupsPart>;
}

export function backupsOf(place: BackupDestination, ids: readonly string[]): CachedBackups {
  const manifests = new Map<string, Promise<Manifest>>();
  const groups = new Map<string, Promise<GroupsPart>>();
  return {
    ids,
    manifest(id) {
      if (!manifests.has(id)) manifests.set(id, place.manifest(id));
      return manifests.get(id)!;
    },
    groups(manifest) {
      if (!groups.has(manifest.id)) groups.set(manifest.id, place.groups(manifest));
      return groups.get(manifest.id)!;
    },
    async hadRecords({ entry }, timeMs) {
      for (const each of await place.partitions(entry)) {
        const source = new BackedUpPartition(place.segments, entry, each.partition, historyOf(each, false));
        if (await source.beginsBy(timeMs)) return true;
      }
      return false;
    },
    async isMissingEarliestRecords({ entry }) {
      return (await place.partitions(entry)).some(
        ({ startOffset, segments }) => startOffset > 0 || segments[0]?.hasGaps,
      );
    },
  };
}

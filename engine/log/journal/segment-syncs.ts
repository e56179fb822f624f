/** Syncs segments by their names, whichever thread has their logs open. */
import type { Disk, DiskError, Done } from '../../base/disk.ts';
import { journalLimits } from '../../base/io-limits.ts';
import { completed, promised } from '../../base/promised.ts';
import { eachConcurrently } from '../common/continuation.ts';

type Synced = (error: DiskError | null) => void;

/**
 * With `isNew`, its name is synced too. If it is gone, its deletion is synced instead, because a crash could otherwise
 * bring it back without its last records.
 */
export function syncSegment(disk: Disk, path: string, isNew: boolean, done: Synced): void {
  const syncNames = (directory: string): void =>
    disk.syncDirectory(
      directory,
      (error) => (error?.code === 'ENOENT' && directory !== '.' ? syncNames('.') : done(error)),
      true,
    );
  // On a busy shard each operation takes a turn, so a separate open and close would not keep up with the journal.
  disk.syncFile(path, (error) => {
    if (error === null ? isNew : error.code === 'ENOENT') syncNames(path.slice(0, path.indexOf('/')));
    else done(error);
  });
}

/** Whether `Disk.syncFiles` is worth trying. */
export function canSyncTogether(disk: Disk, segmentCount: number): boolean {
  return disk.syncFiles !== undefined && segmentCount >= journalLimits.minSharedSegments;
}

/** `segments` says for each path whether it is new. Throws DiskError. */
export async function syncSegments(disk: Disk, segments: ReadonlyMap<string, boolean>, dirtyBytes: number) {
  const syncAll = (done: Done<boolean>) => disk.syncFiles!([...segments.keys()], dirtyBytes, done);
  if (canSyncTogether(disk, segments.size) && (await promised(syncAll))) return;
  const sync = ([path, isNew]: [string, boolean], next: Synced) => syncSegment(disk, path, isNew, next);
  await completed((done) => eachConcurrently([...segments], journalLimits.syncsAtOnce, sync, done));
}

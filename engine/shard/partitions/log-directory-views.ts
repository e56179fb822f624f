import type { DirectoryId } from '../../base/brands.ts';
import { countdown } from '../../base/countdown.ts';
import { directoryCondition, isUnwritable } from '../../base/directory-health.ts';
import type { VolumeSpace } from '../../base/disk.ts';
import type { LogDirectoryView } from '../../broker/services.ts';
import { directoryWord, type LogDirectory } from '../../replica/common/log-directory.ts';

/** Asks for the size and free space of the volume that holds a path; undefined if that fails. */
export type GetVolumeSpace = (path: string, onResponse: (space: VolumeSpace | undefined) => void) => void;

/** The directory-level fields of a DescribeLogDirs response. */
export function viewLogDirectories(
  directories: readonly LogDirectory[],
  ids: readonly (DirectoryId | undefined)[],
  askSpace: GetVolumeSpace | undefined,
  onResponse: (directories: readonly LogDirectoryView[]) => void,
): void {
  const views: LogDirectoryView[] = new Array(directories.length);
  const oneDone = countdown(directories.length, () => onResponse(views));
  directories.forEach(({ disk, logs }, index) => {
    const { condition = directoryCondition.healthy, reserveBytes = 0, slowFlushMs = 0 } = disk.health ?? {};
    const trouble = isUnwritable(condition) && { health: { condition, reserveBytes } };
    const one = (space: VolumeSpace | undefined): void => {
      const { totalBytes = -1, usableBytes = -1 } = space ?? {};
      // A file system whose flushes no producer has waited for limits nobody.
      const system = disk.health?.hasFlushed === true && space?.system;
      views[index] = {
        id: ids[index],
        path: disk.root,
        isOnline: disk.isOnline(),
        totalBytes,
        usableBytes,
        flushes: { slowFlushMs, logCount: Atomics.load(logs, directoryWord.logs), ...system },
        ...trouble,
      };
      oneDone();
    };
    if (askSpace === undefined || !disk.isOnline() || condition === directoryCondition.hung) one(undefined);
    else askSpace(disk.root, one);
  });
}

import type { Disk, DiskError, Done } from './disk.ts';

/** `Disk.removeFiles` for a disk that has to remove one file at a time. */
export function removeEach(
  disk: Pick<Disk, 'remove'>,
  directory: string,
  names: readonly string[],
  done: Done<void>,
  inBackground?: boolean,
): void {
  const removeFrom = (index: number, failure: DiskError | null): void => {
    if (index === names.length) done(failure, undefined);
    else disk.remove(`${directory}/${names[index]}`, (error) => removeFrom(index + 1, failure ?? error), inBackground);
  };
  removeFrom(0, null);
}

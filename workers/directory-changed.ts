import { lstat } from 'node:fs/promises';
import type { ShardEnvironment } from '#engine/shard/shard-start.ts';

export const directoryChangedMs: NonNullable<ShardEnvironment['directoryChangedMs']> = (path) =>
  lstat(path).then(
    (found) => (found.isSymbolicLink() ? 'link' : Math.floor(found.ctimeMs)),
    // The caller has just listed the directory through its `Disk`, which reports a lasting failure.
    () => null,
  );

/** Disk operations as promises, for sequential code. They throw DiskError. */
import { type DirectoryEntry, type Disk, DiskError, type DiskFile } from '../../base/disk.ts';
import { completed, promised } from '../../base/promised.ts';
import { isUnusableFile } from '../common/log-error.ts';

/** -1 if there is no such file. */
export function sizeOf(disk: Disk, path: string): Promise<number> {
  return promised((done) => disk.size(path, done));
}

export async function hasFile(disk: Disk, path: string): Promise<boolean> {
  return (await sizeOf(disk, path)) >= 0;
}

export function entriesOf(disk: Disk, directory: string): Promise<readonly DirectoryEntry[]> {
  return promised((done) => disk.list(directory, done));
}

/** Null if the file is missing, too large or on a bad sector. */
export function readIfUsable(disk: Disk, path: string, maxBytes: number): Promise<Uint8Array | null> {
  return promised((done) =>
    disk.readFile(path, maxBytes, (error, bytes) =>
      error !== null && isUnusableFile(error) ? done(null, null) : done(error, bytes),
    ),
  );
}

export async function withFile<T>(disk: Disk, path: string, use: (file: DiskFile) => Promise<T>): Promise<T> {
  const file = disk.file(path);
  try {
    return await use(file);
  } finally {
    await completed((done) => disk.close(file, done));
  }
}

export function nullIfMissing<T>(operation: Promise<T>): Promise<T | null> {
  return operation.catch((error: unknown) => {
    if (error instanceof DiskError && error.code === 'ENOENT') return null;
    throw error;
  });
}

/**
 * When an fsync fails, Linux marks the unwritten pages as clean and keeps them. The next process would read records that
 * the disk does not have, and its own fsync would succeed. A start therefore evicts the pages that may be such.
 */
import { join } from 'node:path';
import { getSystemErrorName } from 'node:util';
import pMap from 'p-map';
import type { DirectoryEntry } from '../base/disk.ts';
import type { Logger } from '../base/logger.ts';
import { promised } from '../base/promised.ts';
import { evictFiles } from '../io/disk/durable-operations.ts';
import { cleanShutdownFileName } from '../log/files/checkpoints.ts';
import { parseDirectoryName } from '../log/files/file-names.ts';
import { metadataLogDirectory } from '../quorum/raft-startup.ts';
import { failDirectory, type NodeDirectory, type OpenedDirectories } from './log-directories.ts';
import { runningMarkerName } from './running-marker.ts';

const logsAtOnce = 8;

/** To be called before any log or journal is read. No marker vouches for the metadata log, which is small. */
export async function evictDoubtfulPages({ directories, metadata }: OpenedDirectories, logger: Logger): Promise<void> {
  await evict(join(metadata.path, metadataLogDirectory), logger);
  await Promise.all(
    directories.map((directory) => evictLogs(directory, logger).catch((error) => failDirectory(directory.disk, error))),
  );
}

/** A directory that has gone offline has neither marker. Throws DiskError. */
async function evictLogs({ disk, path }: NodeDirectory, logger: Logger): Promise<void> {
  for (const marker of [cleanShutdownFileName, runningMarkerName]) {
    if (!disk.isOnline() || (await promised<number>((done) => disk.size(marker, done))) >= 0) return;
  }
  const entries = await promised<readonly DirectoryEntry[]>((done) => disk.list('.', done));
  const logs = entries.filter(
    ({ name, isDirectory }) => isDirectory && ['partition', 'future'].includes(parseDirectoryName(name).kind),
  );
  await pMap([path, ...logs.map(({ name }) => join(path, name))], (each) => evict(each, logger), {
    concurrency: logsAtOnce,
  });
}

/** A file that cannot be opened takes only its own replica offline, when recovery reaches it. */
async function evict(directory: string, logger: Logger): Promise<void> {
  if (evictFiles === null) return;
  const errno = await evictFiles(directory);
  if (errno !== 0)
    logger.warn({ directory, reason: getSystemErrorName(-errno) }, 'a file could not be evicted from the page cache');
}

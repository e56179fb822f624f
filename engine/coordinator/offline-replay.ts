/** Replays the journals of a node that is not running, so that other brokers accept its directories. */
import { systemClock } from '../io/clock.ts';
import { openDirectories, readCleanShutdown } from './log-directories.ts';
import { type JournalsOptions, journalsOf } from './node-journals.ts';
import { evictDoubtfulPages } from './page-cache.ts';

export interface ReplayedDirectory {
  readonly path: string;
  /** False if a disk error, which was logged, has ended the replay. */
  readonly isOnline: boolean;
  /** How many journals may have had acknowledged records that were not found. */
  readonly lossCount: number;
}

/**
 * Takes the steps of a start up to the replay, which may be interrupted and repeated. It writes no clean shutdown marker,
 * so the next broker still recovers the logs. Throws DirectoryLockError if a directory is in use.
 */
export async function replayOffline(options: JournalsOptions): Promise<ReplayedDirectory[]> {
  const { config, logger } = options;
  const opened = await openDirectories(config, systemClock, logger);
  try {
    await Promise.all([evictDoubtfulPages(opened, logger), ...opened.directories.map(readCleanShutdown)]);
    return await Promise.all(
      opened.directories.map(async (directory) => {
        // The running marker must stay valid, or the next start would take a killed process for a power failure.
        const journals = journalsOf(directory, options, () => (directory.isClean ? -1 : directory.previousBrokerEpoch));
        await journals.recover();
        await journals.close(false);
        return { path: directory.path, isOnline: directory.disk.isOnline(), lossCount: journals.lossCount };
      }),
    );
  } finally {
    await Promise.all(opened.locks.map((lock) => lock.release()));
  }
}

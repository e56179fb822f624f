import { journalLimits } from '../base/io-limits.ts';
import { systemClock } from '../io/clock.ts';
import { volumeSpace } from '../io/disk/volume-space.ts';
import { SystemRandom } from '../io/random.ts';
import { DirectoryJournals } from './directory-journals.ts';
import type { NodeDirectory } from './log-directories.ts';
import type { NodeOptions } from './node-options.ts';
import { hostResources, plannedShards } from './planned-shards.ts';
import { markRunning } from './running-marker.ts';

export type JournalsOptions = Pick<NodeOptions, 'config' | 'logger' | 'checksum'>;

/**
 * The journals of a real log directory.
 *
 * @param markedEpoch returns the broker epoch of the directory's running marker, or -1 if it should have none.
 */
export function journalsOf(
  directory: NodeDirectory,
  { config, logger, checksum }: JournalsOptions,
  markedEpoch: () => number,
): DirectoryJournals {
  // A start reads one journal of each directory into memory at a time, and would never succeed if those did not fit.
  const replayableBytes = Math.max(journalLimits.usualBytes, hostResources().memoryBytes / 4 / config.logDirs.length);
  return new DirectoryJournals({
    directory,
    clock: systemClock,
    random: new SystemRandom(),
    checksum,
    logger,
    journalBytes: Math.min(config.values.number('millrace.journal.bytes'), replayableBytes),
    maxJournalCount: plannedShards(config),
    // All log directories may be on one volume.
    usableBytes: () =>
      new Promise((resolve) =>
        volumeSpace(directory.path, (space) => resolve(space && space.usableBytes / config.logDirs.length)),
      ),
    // The marker names the file meta.properties, which is now another one.
    rewritten: async () => (markedEpoch() < 0 ? undefined : markRunning(directory, markedEpoch())),
  });
}

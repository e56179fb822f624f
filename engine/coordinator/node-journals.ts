import { systemClock } from '../io/clock.ts';
import { volumeSpace } from '../io/disk/volume-space.ts';
import { SystemRandom } from '../io/random.ts';
import { DirectoryJournals } from './directory-journals.ts';
import type { NodeDirectory } from './log-directories.ts';
import type { NodeOptions } from './node-options.ts';
import { plannedShards } from './planned-shards.ts';
import { markRunning } from './running-marker.ts';

/**
 * The journals of a real log directory.
 *
 * @param markedEpoch returns the broker epoch of the directory's running marker, or -1 if it should have none.
 */
export function journalsOf(
  directory: NodeDirectory,
  { config, logger, checksum }: NodeOptions,
  markedEpoch: () => number,
): DirectoryJournals {
  return new DirectoryJournals({
    directory,
    clock: systemClock,
    random: new SystemRandom(),
    checksum,
    logger,
    journalBytes: config.values.number('millrace.journal.bytes'),
    maxJournalCount: plannedShards(config) * config.logDirs.length,
    usableBytes: () => new Promise((resolve) => volumeSpace(directory.path, (space) => resolve(space?.usableBytes))),
    // The marker names the file meta.properties, which is now another one.
    rewritten: async () => (markedEpoch() < 0 ? undefined : markRunning(directory, markedEpoch())),
  });
}

/** The one way in which a replica begins a new copy of its log, whether that log is open or cannot be opened. */
import { afterEmptying, isSameCompaction, neverCompacted } from '../../protocol/compaction-state.ts';
import { inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { randomDirectoryId, strayDirectoryName } from '../files/file-names.ts';
import type { OldCopy } from '../manifest/manifest.ts';
import { storeCompactionState } from '../state/compaction-history.ts';
import type { LogState } from '../state/log-state.ts';
import { StrayLog } from './stray-log.ts';
import { truncateWholeLog } from './truncation.ts';

const damagedMessage =
  'a damaged replica is being re-replicated from its leader; keep the stray log until the replica is in sync and no loss is reported';

/**
 * Moves all segments to a stray log. One write of the manifest records that first, so that the loader finishes it after a
 * crash. The empty log expects its offsets again, so that it does not lead without them.
 */
export function setAside(state: LogState, oldCopy: OldCopy, committedOffset: number, done: Finished): void {
  const { manifest, environment, topic, partition, disk } = state;
  const id = randomDirectoryId(environment.random);
  const stray = oldCopy.sizeBytes > 0 ? strayDirectoryName(topic, partition, id) : undefined;
  if (oldCopy.isDamaged)
    environment.logger.warn({ partition: state.directory, directory: disk.root, stray }, damagedMessage);
  manifest.beginSettingAside({ id, oldCopy }, committedOffset, (error) =>
    error === null ? finishSettingAside(state, done) : done(error),
  );
}

export function finishSettingAside(state: LogState, done: Finished): void {
  const { manifest, offsets } = state;
  const { value } = state.compaction;
  const stray = new StrayLog(state, () => 'oldCopy', manifest.strays.at(-1)!.id);
  inOrder(
    [
      (next) =>
        isSameCompaction(value, neverCompacted) ? next(null) : storeCompactionState(state, afterEmptying(value), next),
      (next) => truncateWholeLog(state, offsets.logStartOffset, next, stray),
      (next) => manifest.endSettingAside(next),
    ],
    done,
  );
}

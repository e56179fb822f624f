/** What compaction has removed from a log, according to all that the log knows. */
import {
  type CompactionState,
  isSameCompaction,
  truncatedEpoch,
  withoutHistoryFrom,
} from '../../protocol/compaction-state.ts';
import type { Finished } from '../common/log-error.ts';
import { compactionFileName } from '../files/file-names.ts';
import { parseCompactionCheckpoint } from './compaction-checkpoint.ts';
import type { LogState } from './log-state.ts';

const maxFileBytes = 1 << 20;

/** Call it once the leader epochs are known. A corrupt file may have named a purge anywhere in the clean section. */
export function loadCompactionCheckpoint(state: LogState, done: Finished): void {
  const { compaction, manifest, files, offsets } = state;
  const { checksum, logger } = state.environment;
  files.read(compactionFileName, maxFileBytes, done, (bytes) => {
    const found = bytes && parseCompactionCheckpoint(bytes, checksum);
    if (found === null) {
      logger.warn({ path: files.path(compactionFileName) }, 'rewriting a corrupt compaction-checkpoint');
      const purged = { purgedTombstoneOffset: offsets.cleanedOffset, purgedMarkerOffset: offsets.cleanedOffset };
      return compaction.store({ ...compactionOf(state), ...purged }, checksum, done);
    }
    compaction.adopt(found.state);
    if (found.strays.length === 0) return done(null);
    return manifest.addStrays(found.strays, found.isSettingAside, (error) =>
      error === null ? compaction.store(found.state, checksum, done) : done(error),
    );
  });
}

/** Writes the file unless it has this state already. Runs with `flushes` held. */
export function storeCompactionState(state: LogState, next: CompactionState, done: Finished) {
  const { compaction, environment, manifest } = state;
  if (isSameCompaction(next, compaction.value)) done(null);
  else manifest.makeDirectory((error) => (error ? done(error) : compaction.store(next, environment.checksum, done)));
}

/** The stored state, together with what the cleaner's checkpoint and the leader epochs show. */
export function compactionOf({ compaction, epochs, offsets }: LogState): CompactionState {
  const { cleanedOffset, logEndOffset } = offsets;
  let state = compaction.value;
  // A partial copy has won an unclean election, and its own epoch has begun before the records that it relied on.
  if (state.compactedEpoch >= 0 && epochs.latestEpoch > state.compactedEpoch) {
    const { endOffset } = epochs.endOffsetFor(state.compactedEpoch, logEndOffset);
    if (endOffset < state.compactedOffset)
      state = withoutHistoryFrom(state, endOffset, epochs.epochForOffset(endOffset));
  }
  if (cleanedOffset <= state.cleanOffset) return state;
  // Apache Kafka and releases up to 0.8.0 compact a log without storing its state.
  const compacted =
    cleanedOffset > state.compactedOffset
      ? { compactedOffset: cleanedOffset, compactedEpoch: epochs.epochForOffset(cleanedOffset - 1) }
      : null;
  return { ...state, cleanOffset: cleanedOffset, ...compacted };
}

/** Records that a truncation to `offset` removes records on which compaction has relied. Runs with `flushes` held. */
export function storeTruncation(state: LogState, offset: number, done: Finished): void {
  const current = compactionOf(state);
  if (offset >= current.compactedOffset) done(null);
  else storeCompactionState(state, withoutHistoryFrom(current, offset, truncatedEpoch), done);
}

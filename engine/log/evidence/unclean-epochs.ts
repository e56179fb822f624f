/**
 * The last leader epochs that may have begun without committed records (docs/internals/recovery.md). They show a
 * returning replica whether the records that its leader lacks can have been committed.
 */

import { type Finished, isUnusableFile } from '../common/log-error.ts';
import { uncleanEpochFileName } from '../files/file-names.ts';
import { replaceLogFile } from '../files/partition-metadata.ts';
import { encodeText, parseInteger, splitAsciiLines } from '../files/text-lines.ts';
import type { LogState } from '../state/log-state.ts';

/** In both epochs, the leader had not compared its log with every replica. -1 means that there was no such epoch. */
export interface UncleanEpochs {
  /** The leader was elected uncleanly, or may have lost records. */
  readonly unclean: number;
  /** Only the leader's process had died. That loses nothing, but hides a file that was cut at the same time. */
  readonly unverified: number;
}

export const noUncleanEpochs: UncleanEpochs = { unclean: -1, unverified: -1 };

const maxFileBytes = 256;
const maxEpoch = 2 ** 31 - 1;

/** A file that cannot be read or parsed may have named any epoch. */
export function loadUncleanEpochs(state: LogState, names: ReadonlySet<string>, done: Finished) {
  if (!names.has(uncleanEpochFileName)) return done(null);
  return state.disk.readFile(state.path(uncleanEpochFileName), maxFileBytes, (error, bytes) => {
    if (error !== null && !isUnusableFile(error)) return done(error);
    const lines = (error === null ? splitAsciiLines(bytes) : null) ?? [];
    const [unclean, unverified] = [1, 2].map((at) => parseInteger(lines[at] ?? '', -1, maxEpoch) ?? maxEpoch);
    state.uncleanEpochs = { unclean, unverified };
    return done(null);
  });
}

/** Makes the epochs in memory durable. Runs with `flushes` held. */
export function storeUncleanEpochs(state: LogState, done: Finished) {
  const { unclean, unverified } = state.uncleanEpochs;
  if (state.isClosed || (unclean < 0 && unverified < 0)) return done(null);
  const bytes = encodeText(`0\n${unclean}\n${unverified}\n`);
  return replaceLogFile(state, uncleanEpochFileName, bytes, done);
}

/**
 * For a log whose `leader-epoch-checkpoint` has vanished since a clean shutdown. Whoever deleted that file may have
 * deleted this one too, and a returning replica would then truncate the only copy of committed records.
 */
export function assumeUncleanEpochs(state: LogState, names: ReadonlySet<string>, done: Finished) {
  if (names.has(uncleanEpochFileName) || state.logEndOffset === state.logStartOffset) return done(null);
  state.uncleanEpochs = { unclean: maxEpoch, unverified: maxEpoch };
  return storeUncleanEpochs(state, done);
}

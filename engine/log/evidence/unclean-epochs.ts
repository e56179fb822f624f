/**
 * The last leader epochs that may have begun without committed records (docs/internals/recovery.md). They show a
 * returning replica whether the records that its leader lacks can have been committed.
 */

import type { Finished } from '../common/log-error.ts';
import { uncleanEpochFileName } from '../files/file-names.ts';
import { StateFile } from '../files/state-file.ts';
import { encodeText, parseInteger } from '../files/text-lines.ts';

/** In both epochs, the leader had not compared its log with every replica. -1 means that there was no such epoch. */
export interface UncleanEpochs {
  /** The leader was elected uncleanly, or may have lost records. */
  readonly unclean: number;
  /** Only the leader's process had died. That loses nothing, but hides a file that was cut at the same time. */
  readonly unverified: number;
}

export const noUncleanEpochs: UncleanEpochs = { unclean: -1, unverified: -1 };

const maxEpoch = 2 ** 31 - 1;

export class UncleanEpochFile extends StateFile<UncleanEpochs> {
  /** A file that cannot be read or parsed may have named any epoch. */
  load(done: Finished): void {
    const epochOf = (line = '') => parseInteger(line, -1, maxEpoch) ?? maxEpoch;
    this.loadLines(
      uncleanEpochFileName,
      (lines) => ({ unclean: epochOf(lines[1]), unverified: epochOf(lines[2]) }),
      done,
    );
  }

  /** Makes the epochs in memory durable. Runs with `flushes` held. */
  store(done: Finished) {
    const { unclean, unverified } = this.current;
    if (unclean < 0 && unverified < 0) return done(null);
    return this.files.replace(uncleanEpochFileName, encodeText(`0\n${unclean}\n${unverified}\n`), done);
  }

  /**
   * For a log whose `leader-epoch-checkpoint` has vanished since a clean shutdown. Whoever deleted that file may have
   * deleted this one too, and a returning replica would then truncate the only copy of committed records.
   */
  assumeAll(done: Finished): void {
    this.current = { unclean: maxEpoch, unverified: maxEpoch };
    this.store(done);
  }
}

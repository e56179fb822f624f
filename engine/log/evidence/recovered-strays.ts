/**
 * A power failure can leave a hole before intact batches, which recovery moves to a stray log. Other replicas nearly
 * always have those batches, so the verdict waits until this replica is in sync (../scrub/redundant-strays.ts). The
 * stray logs that wait for it are listed in a file, so that a restart forgets none.
 */

import type { Logger } from '../../base/logger.ts';
import type { Finished } from '../common/log-error.ts';
import { recoveredStraysFileName } from '../files/file-names.ts';
import { StateFile } from '../files/state-file.ts';
import { encodeText } from '../files/text-lines.ts';

export interface RecoveredStray {
  /** The random part of the directory's name. */
  readonly id: string;
  /** The last crash of this node has left it, and not an earlier one. */
  readonly isOfLastCrash: boolean;
}

/** Further stray logs are reported at once. */
export const maxRecoveredStrays = 8;

export class RecoveredStrayFile extends StateFile<readonly RecoveredStray[]> {
  protected override readonly maxFileBytes = 512;

  load(logger: Logger, done: Finished): void {
    const idsOf = (lines: readonly string[]) => lines.slice(1).filter((line) => /^[0-9a-f]{32}$/.test(line));
    const parse = (lines: readonly string[]) => idsOf(lines).map((id) => ({ id, isOfLastCrash: false }));
    this.loadLines(recoveredStraysFileName, parse, (error) => {
      if (error !== null || this.current.length > 0) return done(error);
      const path = this.files.path(recoveredStraysFileName);
      logger.warn({ path }, 'a list of stray logs is corrupt, so they are kept without a check');
      return this.store([], done);
    });
  }

  store(strays: readonly RecoveredStray[], done: Finished): void {
    this.current = strays;
    if (strays.length === 0) this.files.removeDurably(recoveredStraysFileName, done);
    else
      this.files.replace(recoveredStraysFileName, encodeText(`0\n${strays.map(({ id }) => `${id}\n`).join('')}`), done);
  }
}

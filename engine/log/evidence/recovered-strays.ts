/**
 * A power failure can leave a hole before intact batches, which recovery moves to a stray log. Other replicas nearly
 * always have those batches, so the verdict waits until this replica is in sync (./scrub/redundant-strays.ts). The
 * stray logs that wait for it are listed in a file, so that a restart forgets none.
 */
import { inOrder } from '../common/continuation.ts';
import { type Finished, isUnusableFile } from '../common/log-error.ts';
import { recoveredStraysFileName } from '../files/file-names.ts';
import { encodeText, splitAsciiLines } from '../files/text-lines.ts';
import type { LogState } from '../state/log-state.ts';

export interface RecoveredStray {
  /** The random part of the directory's name. */
  readonly id: string;
  /** The last crash of this node has left it, and not an earlier one. */
  readonly isOfLastCrash: boolean;
}

/** Further stray logs are reported at once. */
export const maxRecoveredStrays = 8;
const maxFileBytes = 512;

export function loadRecoveredStrays(state: LogState, names: ReadonlySet<string>, done: Finished) {
  if (!names.has(recoveredStraysFileName)) return done(null);
  const path = state.path(recoveredStraysFileName);
  return state.disk.readFile(path, maxFileBytes, (error, bytes) => {
    if (error !== null && !isUnusableFile(error)) return done(error);
    const lines = (error === null ? splitAsciiLines(bytes) : null) ?? [];
    const ids = lines.slice(1).filter((line) => /^[0-9a-f]{32}$/.test(line));
    if (ids.length === 0)
      state.environment.logger.warn({ path }, 'a list of stray logs is corrupt, so they are kept without a check');
    state.recoveredStrays = ids.map((id) => ({ id, isOfLastCrash: false }));
    return done(null);
  });
}

export function storeRecoveredStrays(state: LogState, strays: readonly RecoveredStray[], done: Finished): void {
  const { disk, directory } = state;
  const path = state.path(recoveredStraysFileName);
  state.recoveredStrays = strays;
  if (strays.length > 0) disk.replaceFile(path, encodeText(`0\n${strays.map(({ id }) => `${id}\n`).join('')}`), done);
  else inOrder([(next) => disk.remove(path, next), (next) => disk.syncDirectory(directory, next)], done);
}

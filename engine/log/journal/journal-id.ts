/** `journal.id`: the number that a journal's entries must have to be replayed into a log (docs/decisions/0068). */
import { journalLimits } from '../../base/io-limits.ts';
import { textHash } from '../../base/text-hash.ts';
import { eachConcurrently, inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { journalIdFileName } from '../files/file-names.ts';
import { encodeText, parseInteger, splitAsciiLines } from '../files/text-lines.ts';
import type { LogState } from '../state/log-state.ts';

export const journalIdMaxBytes = 256;

/** A version, the ID and its checksum. */
function formatJournalId(id: number): Uint8Array {
  return encodeText(`0\n${id}\n${textHash(String(id))}\n`);
}

/** Null if the file is corrupt. */
export function parseJournalId(bytes: Uint8Array): number | null {
  const [version, id = '', checksum] = splitAsciiLines(bytes) ?? [];
  return version === '0' && checksum === String(textHash(id)) ? parseInteger(id, 0, Number.MAX_SAFE_INTEGER) : null;
}

/**
 * Lets the log use journals. That revokes the entries from before the log was opened, so it must have been flushed since.
 * Runs with `flushes` held.
 */
export function storeJournalId(state: LogState, done: Finished): void {
  const { random } = state.environment;
  const id = random.below(2 ** 26) * 2 ** 26 + random.below(2 ** 26);
  state.hasJournalIdFile = true;
  state.disk.replaceFile(state.path(journalIdFileName), formatJournalId(id), (error) => {
    if (error === null) state.journalId = id;
    done(error);
  });
}

/**
 * Syncs what journals have of the log, and keeps them from being replayed into it. It must precede every change to a
 * segment other than an append or retention. Runs with `flushes` held.
 */
export function revokeJournalEntries(state: LogState, done: Finished): void {
  if (!state.hasJournalIdFile) {
    done(null);
    return;
  }
  const { disk, directory } = state;
  state.journalId = null;
  const dirty = state.segments.filter(({ isFlushed, sizeBytes }) => !isFlushed && sizeBytes > 0);
  inOrder(
    [
      (next) =>
        eachConcurrently(
          dirty,
          journalLimits.syncsAtOnce,
          // A file that has vanished is found by the next flush.
          ({ file }, synced) => disk.sync(file, (error) => synced(error?.code === 'ENOENT' ? null : error)),
          next,
        ),
      // The names of new segments must be durable before the removal can be.
      (next) => disk.syncDirectory(directory, next),
      (next) => disk.remove(state.path(journalIdFileName), next),
      (next) => disk.syncDirectory(directory, next),
    ],
    (error) => {
      if (error === null) state.hasJournalIdFile = false;
      done(error);
    },
  );
}

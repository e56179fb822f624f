/** `journal.id`: the number that a journal's entries must have to be replayed into a log (docs/decisions/0068). */

import { journalLimits } from '../../base/io-limits.ts';
import type { Random } from '../../base/random.ts';
import { textHash } from '../../base/text-hash.ts';
import { eachConcurrently, inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { journalIdFileName } from '../files/file-names.ts';
import { StateFile } from '../files/state-file.ts';
import { encodeText, parseInteger, splitAsciiLines } from '../files/text-lines.ts';
import type { Segment } from '../segments/segment.ts';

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
 * - absent: there is no file, so no journal is replayed into the log.
 * - stale: journals may have entries with the file's ID, but new entries must not get it.
 * - a number: the ID for new entries, which was stored since the log was opened.
 */
export type JournalId = 'absent' | 'stale' | number;

export class JournalIdFile extends StateFile<JournalId> {
  /**
   * Lets the log use journals. That revokes the entries from before the log was opened, so it must have been flushed
   * since. Runs with `flushes` held.
   */
  store(random: Random, done: Finished): void {
    const id = random.below(2 ** 26) * 2 ** 26 + random.below(2 ** 26);
    this.current = 'stale';
    this.files.replace(journalIdFileName, formatJournalId(id), (error) => {
      if (error === null) this.current = id;
      done(error);
    });
  }

  /**
   * Syncs what journals have of the log, and keeps them from being replayed into it. It must precede every change to a
   * segment other than an append or retention, or a replay would write the old bytes over the new ones. Runs with
   * `flushes` held.
   */
  revoke(segments: readonly Segment[], done: Finished) {
    if (this.current === 'absent') return done(null);
    const { files } = this;
    this.current = 'stale';
    const dirty = segments.filter(({ isFlushed, sizeBytes }) => !isFlushed && sizeBytes > 0);
    // A file that has vanished is found by the next flush.
    const sync = ({ file }: Segment, synced: Finished) =>
      files.disk.sync(file, (error) => synced(error?.code === 'ENOENT' ? null : error));
    return inOrder(
      [
        (next) => eachConcurrently(dirty, journalLimits.syncsAtOnce, sync, next),
        // The names of new segments must be durable before the removal can be.
        (next) => files.sync(next),
        (next) => files.removeDurably(journalIdFileName, next),
      ],
      (error) => {
        if (error === null) this.current = 'absent';
        done(error);
      },
    );
  }
}

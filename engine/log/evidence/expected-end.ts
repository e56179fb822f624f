/** What a replica knows about records that may be missing from the end of its log (docs/decisions/0064). */

import type { Finished } from '../common/log-error.ts';
import { expectedEndFileName } from '../files/file-names.ts';
import { StateFile } from '../files/state-file.ts';
import { encodeText, parseInteger } from '../files/text-lines.ts';

export interface ExpectedEnd {
  /** The log once reached at least this offset. */
  readonly offset: number;
  /** Records below this offset were committed and flushed, so only an operator may give them up. */
  readonly flushedOffset: number;
  /**
   * - suspected: a crash may have taken records, but nothing shows it. This state is kept only in memory.
   * - evident: something shows a loss, and `expected-end-checkpoint` records it.
   */
  readonly loss: 'suspected' | 'evident';
}

export function formatExpectedEnd(offset: number, flushedOffset: number): Uint8Array {
  return encodeText(`0\n${offset}\n${flushedOffset}\n`);
}

/** Its value is null unless committed records may be missing from the end of the log. */
export class ExpectedEndFile extends StateFile<ExpectedEnd | null> {
  /** A file that cannot be read or parsed still shows that records may be missing. */
  load(done: Finished): void {
    const parse = (lines: readonly string[]): ExpectedEnd => {
      const [offset, flushed] = [1, 2].map((at) => parseInteger(lines[at] ?? '', 0, Number.MAX_SAFE_INTEGER) ?? 0);
      return { offset, flushedOffset: Math.min(flushed, offset), loss: 'evident' };
    };
    this.loadLines(expectedEndFileName, parse, done);
  }

  /** Records, only in memory, that a log with this end may have lost records without any evidence. */
  suspect(logEndOffset: number): void {
    this.current ??= { offset: logEndOffset, flushedOffset: 0, loss: 'suspected' };
  }

  /**
   * Durably raises the expectation. Call it before the evidence is removed, or a crash in between would leave a log that
   * looks whole, and could lead without its lost records.
   */
  raise(atLeast: number, flushedAtLeast: number, done: Finished) {
    const known = this.current;
    const offset = Math.max(atLeast, known?.offset ?? 0);
    const flushedOffset = Math.max(flushedAtLeast, known?.flushedOffset ?? 0);
    if (known?.loss === 'evident' && known.offset === offset && known.flushedOffset === flushedOffset)
      return done(null);
    this.current = { offset, flushedOffset, loss: 'evident' };
    return this.files.replace(expectedEndFileName, formatExpectedEnd(offset, flushedOffset), done);
  }

  /** The replica has everything that the others have. Returns whether there is a file to remove. */
  clear(): boolean {
    const isStored = this.current?.loss === 'evident';
    this.current = null;
    return isStored;
  }
}

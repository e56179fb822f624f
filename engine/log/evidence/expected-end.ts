/** What a replica knows about records that may be missing from the end of its log (docs/decisions/0064). */
import { inOrder } from '../common/continuation.ts';
import { type Finished, isUnusableFile } from '../common/log-error.ts';
import { expectedEndFileName } from '../files/file-names.ts';
import { replaceLogFile } from '../files/partition-metadata.ts';
import { encodeText, parseInteger, splitAsciiLines } from '../files/text-lines.ts';
import type { LogState } from '../state/log-state.ts';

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

const maxFileBytes = 256;

export function formatExpectedEnd(offset: number, flushedOffset: number): Uint8Array {
  return encodeText(`0\n${offset}\n${flushedOffset}\n`);
}

/** A file that cannot be read or parsed still shows that records may be missing. */
export function loadExpectedEnd(state: LogState, names: ReadonlySet<string>, done: Finished) {
  if (!names.has(expectedEndFileName)) return done(null);
  return state.disk.readFile(state.path(expectedEndFileName), maxFileBytes, (error, bytes) => {
    if (error !== null && !isUnusableFile(error)) return done(error);
    const lines = (error === null ? splitAsciiLines(bytes) : null) ?? [];
    const [offset, flushedOffset] = [1, 2].map((at) => parseInteger(lines[at] ?? '', 0, Number.MAX_SAFE_INTEGER) ?? 0);
    state.expectedEnd = { offset, flushedOffset: Math.min(flushedOffset, offset), loss: 'evident' };
    return done(null);
  });
}

/** Durably raises the expectation. Call it before the evidence is removed. */
export function storeExpectedEnd(state: LogState, atLeast: number, flushedAtLeast: number, done: Finished) {
  const known = state.expectedEnd;
  const offset = Math.max(atLeast, known?.offset ?? 0);
  const flushedOffset = Math.max(flushedAtLeast, known?.flushedOffset ?? 0);
  if (known?.loss === 'evident' && known.offset === offset && known.flushedOffset === flushedOffset) return done(null);
  state.expectedEnd = { offset, flushedOffset, loss: 'evident' };
  const bytes = formatExpectedEnd(offset, flushedOffset);
  return replaceLogFile(state, expectedEndFileName, bytes, done);
}

/** The replica has everything that the others have. */
export function clearExpectedEnd(state: LogState, done: Finished): void {
  const isStored = state.expectedEnd?.loss === 'evident';
  state.expectedEnd = null;
  if (isStored) state.flushes.runUntilDone((finish) => removeExpectedEndFile(state, finish), done);
  else done(null);
}

function removeExpectedEndFile(state: LogState, done: Finished) {
  if (state.isClosed) return done(null);
  return inOrder(
    [
      (next) => state.disk.remove(state.path(expectedEndFileName), next),
      (next) => state.disk.syncDirectory(state.directory, next),
    ],
    done,
  );
}

/** Keeps a log's `CompactionState` in `compaction-checkpoint`. It is durable before the log changes accordingly. */
import type { Checksum } from '../../base/codec.ts';
import {
  type CompactionState,
  compactionFields,
  isConsistentCompaction,
  isSameCompaction,
  neverCompacted,
  truncatedEpoch,
  withoutHistoryFrom,
} from '../../base/compaction-state.ts';
import { type Finished, isUnusableFile } from '../common/log-error.ts';
import { compactionFileName } from '../files/file-names.ts';
import { replaceLogFile } from '../files/partition-metadata.ts';
import { encodeText, parseInteger, splitAsciiLines } from '../files/text-lines.ts';
import type { LogState } from './log-state.ts';

/** A stray log with the records that a replica had before it was replicated again. */
export interface OldCopy {
  /** The 32 digits in the name of its directory. */
  readonly id: string;
  readonly endOffset: number;
  readonly lastEpoch: number;
  readonly sizeBytes: number;
}

export interface CompactionCheckpoint {
  readonly state: CompactionState;
  readonly oldCopies: readonly OldCopy[];
  /** The segments of the log belong to the last old copy, and are being moved there. */
  readonly isSettingAside: boolean;
}

export const emptyCheckpoint: CompactionCheckpoint = { state: neverCompacted, oldCopies: [], isSettingAside: false };

const maxFileBytes = 1 << 20;

/** The lines are the version, the state, the old copies, and the CRC-32C of those lines. */
export function formatCompactionCheckpoint(checkpoint: CompactionCheckpoint, checksum: Checksum): Uint8Array {
  const { state, isSettingAside, oldCopies } = checkpoint;
  const lines = [
    '0',
    [...compactionFields.map((field) => state[field]), Number(isSettingAside)].join(' '),
    ...oldCopies.map(({ id, endOffset, lastEpoch, sizeBytes }) => `${id} ${endOffset} ${lastEpoch} ${sizeBytes}`),
  ];
  return encodeText(`${lines.join('\n')}\n${sumOf(lines, checksum)}\n`);
}

/** Returns null if the file is malformed. */
export function parseCompactionCheckpoint(bytes: Uint8Array, checksum: Checksum): CompactionCheckpoint | null {
  const lines = splitAsciiLines(bytes) ?? [];
  if (lines.pop() !== sumOf(lines, checksum) || lines[0] !== '0') return null;
  const numbers = integersOf((lines[1] ?? '').split(' '));
  if (numbers?.length !== compactionFields.length + 1) return null;
  const state = { ...neverCompacted, ...Object.fromEntries(compactionFields.map((field, at) => [field, numbers[at]])) };
  const oldCopies: OldCopy[] = [];
  for (const line of lines.slice(2)) {
    const [id, ...words] = line.split(' ');
    const end = integersOf(words);
    if (!/^[0-9a-f]{32}$/.test(id) || end?.length !== 3) return null;
    oldCopies.push({ id, endOffset: end[0], lastEpoch: end[1], sizeBytes: end[2] });
  }
  const isSettingAside = numbers.at(-1) === 1;
  const isValid = isConsistentCompaction(state) && (!isSettingAside || oldCopies.length > 0);
  return isValid ? { state, oldCopies, isSettingAside } : null;
}

function integersOf(words: readonly string[]): number[] | null {
  const numbers = words.map((word) => parseInteger(word, truncatedEpoch, Number.MAX_SAFE_INTEGER));
  return numbers.every((number) => number !== null) ? numbers : null;
}

function sumOf(lines: readonly string[], checksum: Checksum): string {
  return String(checksum.crc32c(encodeText(lines.join('\n'))));
}

/** Call it once the leader epochs are known. A corrupt file may have named a purge anywhere in the clean section. */
export function loadCompactionCheckpoint(state: LogState, names: ReadonlySet<string>, done: Finished) {
  if (!names.has(compactionFileName)) return done(null);
  const { checksum, logger } = state.environment;
  const path = state.path(compactionFileName);
  return state.disk.readFile(path, maxFileBytes, (error, bytes) => {
    if (error !== null && !isUnusableFile(error)) return done(error);
    const found = error === null ? parseCompactionCheckpoint(bytes, checksum) : null;
    if (found !== null) {
      state.compaction = found;
      return done(null);
    }
    logger.warn({ path }, 'rewriting a corrupt compaction-checkpoint');
    const { cleanedOffset } = state;
    const purged = { purgedTombstoneOffset: cleanedOffset, purgedMarkerOffset: cleanedOffset };
    return storeCompactionCheckpoint(state, { ...emptyCheckpoint, state: { ...compactionOf(state), ...purged } }, done);
  });
}

/** Runs with `flushes` held. */
export function storeCompactionCheckpoint(state: LogState, checkpoint: CompactionCheckpoint, done: Finished): void {
  const bytes = formatCompactionCheckpoint(checkpoint, state.environment.checksum);
  replaceLogFile(state, compactionFileName, bytes, (error) => {
    if (error === null) state.compaction = checkpoint;
    done(error);
  });
}

/** Writes the file unless it has this state already. Runs with `flushes` held. */
export function storeCompactionState(state: LogState, next: CompactionState, done: Finished): void {
  if (isSameCompaction(next, state.compaction.state)) done(null);
  else storeCompactionCheckpoint(state, { ...state.compaction, state: next }, done);
}

/** The stored state, together with what the cleaner's checkpoint and the leader epochs show. */
export function compactionOf({ compaction, cleanedOffset, epochs, logEndOffset }: LogState): CompactionState {
  let { state } = compaction;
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

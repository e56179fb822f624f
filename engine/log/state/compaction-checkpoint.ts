/** Keeps a log's `CompactionState` in `compaction-checkpoint`. It is durable before the log changes accordingly. */

import type { Checksum } from '../../base/codec.ts';
import {
  type CompactionState,
  compactionFields,
  isConsistentCompaction,
  neverCompacted,
  truncatedEpoch,
} from '../../protocol/compaction-state.ts';
import type { Finished } from '../common/log-error.ts';
import { compactionFileName } from '../files/file-names.ts';
import { StateFile } from '../files/state-file.ts';
import { encodeText, parseInteger, splitAsciiLines } from '../files/text-lines.ts';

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

export class CompactionFile extends StateFile<CompactionCheckpoint> {
  /** Calls either `done` or `ifCorrupt`. */
  load(checksum: Checksum, done: Finished, ifCorrupt: () => void): void {
    this.files.read(compactionFileName, maxFileBytes, done, (bytes) => {
      const found = bytes && parseCompactionCheckpoint(bytes, checksum);
      this.current = found ?? this.current;
      return found === null ? ifCorrupt() : done(null);
    });
  }

  /** Runs with `flushes` held. */
  store(changes: Partial<CompactionCheckpoint>, checksum: Checksum, done: Finished): void {
    const checkpoint = { ...this.current, ...changes };
    this.files.replace(compactionFileName, formatCompactionCheckpoint(checkpoint, checksum), (error) => {
      if (error === null) this.current = checkpoint;
      done(error);
    });
  }
}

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
import type { ListedStray, LogManifest } from '../manifest/manifest.ts';

/** Up to format version 4, the file also lists the log's old copies, which now belong to its manifest. */
export interface CompactionCheckpoint extends Pick<LogManifest, 'strays' | 'isSettingAside'> {
  readonly state: CompactionState;
}

/** The lines are the version, the state with an unused 0, and the CRC-32C of those lines. */
export function formatCompactionCheckpoint(state: CompactionState, checksum: Checksum): Uint8Array {
  const lines = ['0', [...compactionFields.map((field) => state[field]), 0].join(' ')];
  return encodeText(`${lines.join('\n')}\n${sumOf(lines, checksum)}\n`);
}

/** Returns null if the file is malformed. */
export function parseCompactionCheckpoint(bytes: Uint8Array, checksum: Checksum): CompactionCheckpoint | null {
  const lines = splitAsciiLines(bytes) ?? [];
  if (lines.pop() !== sumOf(lines, checksum) || lines[0] !== '0') return null;
  const numbers = integersOf((lines[1] ?? '').split(' '));
  if (numbers?.length !== compactionFields.length + 1) return null;
  const state = { ...neverCompacted, ...Object.fromEntries(compactionFields.map((field, at) => [field, numbers[at]])) };
  const strays: ListedStray[] = [];
  for (const line of lines.slice(2)) {
    const [id, ...words] = line.split(' ');
    const end = integersOf(words);
    if (!/^[0-9a-f]{32}$/.test(id) || end?.length !== 3) return null;
    strays.push({ id, oldCopy: { endOffset: end[0], lastEpoch: end[1], sizeBytes: end[2] } });
  }
  const isSettingAside = numbers.at(-1) === 1;
  const isValid = isConsistentCompaction(state) && (!isSettingAside || strays.length > 0);
  return isValid ? { state, strays, isSettingAside } : null;
}

function integersOf(words: readonly string[]): number[] | null {
  const numbers = words.map((word) => parseInteger(word, truncatedEpoch, Number.MAX_SAFE_INTEGER));
  return numbers.every((number) => number !== null) ? numbers : null;
}

function sumOf(lines: readonly string[], checksum: Checksum): string {
  return String(checksum.crc32c(encodeText(lines.join('\n'))));
}

export class CompactionFile extends StateFile<CompactionState> {
  /** Runs with `flushes` held. */
  store(state: CompactionState, checksum: Checksum, done: Finished): void {
    this.files.replace(compactionFileName, formatCompactionCheckpoint(state, checksum), (error) => {
      if (error === null) this.current = state;
      done(error);
    });
  }
}

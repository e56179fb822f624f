import { resolve } from 'node:path';
import { storedLastOffset } from '#engine/protocol/records/old-batches.ts';
import { CommandError } from '#features/common/command-error.ts';
import { FileWindow } from '../../kit/file-window.ts';
import { storedBatches } from '../../kit/stored-batches.ts';
import type { TextOutput } from '../../kit/text-output.ts';
import { siblingPath, startOffset } from './file-name.ts';
import { IndexFile } from './index-file.ts';

export interface IndexOptions {
  /** Runs only the checks that a broker runs at startup. */
  readonly isSanityCheck: boolean;
  /** Verifies the index against the log without printing entries. */
  readonly isVerifyOnly: boolean;
  /** The number of log bytes examined per entry. */
  readonly maxMessageBytes: number;
}

/** Dumps an `.index` and checks it against its `.log`. Returns the problems as lines. Throws CommandError. */
export async function dumpOffsetIndex(path: string, options: IndexOptions, output: TextOutput): Promise<string[]> {
  const baseOffset = startOffset(path);
  using log = new FileWindow(siblingPath(path, '.log'));
  using index = new IndexFile(path, baseOffset, 8);
  if (index.count === 0) {
    output.text += `${path} is empty.\n`;
    return [];
  }
  if (options.isSanityCheck) {
    checkSanity(index, baseOffset);
    output.text += `${path} passed sanity check.\n`;
    return [];
  }
  const mismatches: [indexed: number, found: number][] = [];
  for (let i = 0; i < index.count && !index.isPastLastEntry(i); i++) {
    const offset = index.offsetAt(i);
    const position = index.positionAt(i);
    const found = lastOffsetAt(log, position, options.maxMessageBytes);
    if (found !== offset) mismatches.push([offset, found]);
    if (!options.isVerifyOnly) output.text += `offset: ${offset} position: ${position}\n`;
    if (output.isFull) await output.flush();
  }
  if (mismatches.length === 0) return [];
  const lines = mismatches.reverse().map(([indexed, found]) => `  Index offset: ${indexed}, log offset: ${found}`);
  return [`Mismatches in :${resolve(path)}`, ...lines];
}

function lastOffsetAt(log: FileWindow, position: number, maxBytes: number): number {
  const end = Math.min(log.sizeBytes, position + maxBytes);
  const { value: batch } = position < 0 ? {} : storedBatches(log, position, end).next();
  if (batch === undefined)
    throw new CommandError(`${log.path}: no batch at position ${position}, which the index points to`);
  return storedLastOffset(batch.header, 0);
}

function checkSanity(index: IndexFile, baseOffset: number): void {
  const last = index.offsetAt(index.count - 1);
  if (last < baseOffset) {
    throw new CommandError(`${index.path} is corrupt: its last offset, ${last}, is before its first, ${baseOffset}`);
  }
  if (index.sizeBytes % 8 !== 0) {
    throw new CommandError(`${index.path} is corrupt: its ${index.sizeBytes} bytes are not a multiple of 8`);
  }
}

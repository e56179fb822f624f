import { resolve } from 'node:path';
import { storedLastOffset } from '#engine/protocol/records/old-batches.ts';
import { CommandError } from '#features/common/command-error.ts';
import { FileWindow } from '../../kit/file-window.ts';
import { maxRecordTimestamp } from '../../kit/open-records.ts';
import { loadBatch, type StoredBatch, storedBatches } from '../../kit/stored-batches.ts';
import type { TextOutput } from '../../kit/text-output.ts';
import type { IndexOptions } from './dump-offset-index.ts';
import { siblingPath, startOffset } from './file-name.ts';
import { IndexFile } from './index-file.ts';

/** The problems found in a `.timeindex`, as output lines. */
interface Problems {
  readonly mismatches: string[];
  readonly disorder: string[];
  readonly notFound: string[];
}

/** Dumps a `.timeindex` and checks it against its `.log` and `.index`. Returns the problems. Throws CommandError. */
export async function dumpTimeIndex(path: string, options: IndexOptions, output: TextOutput): Promise<string[]> {
  const baseOffset = startOffset(path);
  using log = new FileWindow(siblingPath(path, '.log'));
  using offsets = new IndexFile(siblingPath(path, '.index'), baseOffset, 8);
  using times = new IndexFile(path, baseOffset, 12);
  if (options.isSanityCheck) {
    checkSanity(times, baseOffset);
    output.text += `${path} passed sanity check.\n`;
    return [];
  }
  const problems: Problems = { mismatches: [], disorder: [], notFound: [] };
  let previous = -1;
  for (let i = 0; i < times.count && !times.isPastLastEntry(i); i++) {
    const timestamp = times.timestampAt(i);
    const offset = times.offsetAt(i);
    compare(log, offsets.positionFor(offset), { timestamp, offset, previous }, problems);
    if (!options.isVerifyOnly) output.text += `timestamp: ${timestamp} offset: ${offset}\n`;
    previous = timestamp;
    if (output.isFull) await output.flush();
  }
  return linesOf(resolve(path), problems);
}

function compare(
  log: FileWindow,
  position: number,
  entry: { readonly timestamp: number; readonly offset: number; readonly previous: number },
  problems: Problems,
): void {
  const { timestamp, offset, previous } = entry;
  const batch = firstBatchReaching(log, position, offset);
  const found = batch === undefined ? -1 : storedLastOffset(batch.header, 0);
  if (batch === undefined || found !== offset) {
    problems.notFound.push(`Indexed offset: ${offset}, found log offset: ${found}`);
    return;
  }
  const greatest = maxRecordTimestamp(batch, loadBatch(log, batch));
  if (greatest !== timestamp) {
    problems.mismatches.push(`  Index timestamp: ${timestamp}, log timestamp: ${greatest}`);
  }
  if (previous >= timestamp) {
    problems.disorder.push(`  Index timestamp: ${timestamp}, Previously indexed timestamp: ${previous}`);
  }
}

/** The first batch that reaches `offset`. */
function firstBatchReaching(log: FileWindow, position: number, offset: number): StoredBatch | undefined {
  for (const batch of storedBatches(log, position)) if (storedLastOffset(batch.header, 0) >= offset) return batch;
  return undefined;
}

function linesOf(path: string, { mismatches, disorder, notFound }: Problems): string[] {
  const under = (title: string, lines: readonly string[]) => (lines.length === 0 ? [] : [title, ...lines]);
  return [
    ...under(`Found timestamp mismatch in :${path}`, mismatches),
    ...under(`Found out of order timestamp in :${path}`, disorder),
    ...under(`The following indexed offsets are not found in :${path}`, notFound),
  ];
}

function checkSanity(times: IndexFile, baseOffset: number): void {
  const { path, count, sizeBytes } = times;
  const corrupt = (what: string) => new CommandError(`${path} is corrupt: ${what}`);
  if (count > 0 && times.timestampAt(count - 1) < times.timestampAt(0)) {
    throw corrupt(`its last timestamp, ${times.timestampAt(count - 1)}, is before its first, ${times.timestampAt(0)}`);
  }
  if (count > 0 && times.offsetAt(count - 1) < baseOffset) throw corrupt('its last offset is before its first');
  if (sizeBytes % 12 !== 0) throw corrupt(`its ${sizeBytes} bytes are not a multiple of 12`);
}

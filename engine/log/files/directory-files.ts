import type { DirectoryEntry } from '../../base/disk.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import {
  fileSuffix,
  indexSuffixes,
  offsetFileName,
  type ParsedFileName,
  parseOffsetFileName,
  segmentSuffixes,
} from './file-names.ts';
import type { PartitionFiles } from './partition-files.ts';

/** The files in a partition's directory, sorted by kind. */
export interface DirectoryFiles {
  /** Base offsets of `.log` files, ascending. */
  readonly segments: number[];
  /** End offsets of `.snapshot` files, ascending. */
  readonly snapshots: number[];
  /** Base offsets of `.log.swap` files: the cleaning was complete, and the replacement had begun. */
  readonly swaps: number[];
  /** Indexes whose `.log` file is missing. Those of a segment that the log must have help to repair it. */
  readonly orphans: string[];
  /** Names to remove: deleted or unfinished files. */
  readonly leftovers: string[];
  /** Transaction indexes that still end in `.swap`, although their `.log` file already has its final name. */
  readonly lateSwaps: string[];
  readonly names: ReadonlySet<string>;
}

export function classifyFiles(entries: readonly DirectoryEntry[]): DirectoryFiles {
  const names = new Set<string>();
  for (const entry of entries) if (!entry.isDirectory) names.add(entry.name);
  let lowestCleaned = Number.POSITIVE_INFINITY;
  for (const name of names) {
    const parsed = parseOffsetFileName(name);
    if (parsed?.suffix.endsWith(fileSuffix.cleaned)) lowestCleaned = Math.min(lowestCleaned, parsed.offset);
  }
  const files: DirectoryFiles = {
    segments: [],
    snapshots: [],
    swaps: [],
    orphans: [],
    leftovers: [],
    lateSwaps: [],
    names,
  };
  for (const name of names) {
    const parsed = parseOffsetFileName(name);
    if (isLeftover(name)) files.leftovers.push(name);
    else if (parsed === null) continue;
    else if (parsed.suffix === fileSuffix.log) files.segments.push(parsed.offset);
    else if (parsed.suffix === fileSuffix.snapshot) files.snapshots.push(parsed.offset);
    else if (indexSuffixes.includes(parsed.suffix)) {
      if (!names.has(offsetFileName(parsed.offset, fileSuffix.log))) files.orphans.push(name);
    } else if (parsed.suffix === fileSuffix.log + fileSuffix.swap && parsed.offset < lowestCleaned) {
      // If there are `.cleaned` files at or below its offset, a split was in progress, and the swap is not complete.
      files.swaps.push(parsed.offset);
    } else if (parsed.suffix.endsWith(fileSuffix.swap)) classifySwappedIndex(files, parsed, name, lowestCleaned);
  }
  files.segments.sort(ascending);
  files.snapshots.sort(ascending);
  files.swaps.sort(ascending);
  return files;
}

function indexNames(baseOffset: number): string[] {
  return indexSuffixes.map((suffix) => offsetFileName(baseOffset, suffix));
}

/**
 * A `.swap` index belongs to its `.log.swap`. If that already has its final name, only the transaction index is needed,
 * since the others are rebuilt from the segment.
 */
function classifySwappedIndex(
  files: DirectoryFiles,
  parsed: ParsedFileName,
  name: string,
  lowestCleaned: number,
): void {
  const { offset, suffix } = parsed;
  const log = offsetFileName(offset, fileSuffix.log);
  const isValid = offset < lowestCleaned && indexSuffixes.some((index) => suffix === index + fileSuffix.swap);
  if (isValid && files.names.has(log + fileSuffix.swap)) return;
  const isOfUse = isValid && suffix === fileSuffix.transactionIndex + fileSuffix.swap && files.names.has(log);
  if (isOfUse) files.lateSwaps.push(name);
  else files.leftovers.push(name);
}

function isLeftover(name: string): boolean {
  return name.endsWith(fileSuffix.deleted) || name.endsWith(fileSuffix.cleaned) || name.endsWith(fileSuffix.temporary);
}

/** Durably removes files, or an incomplete swap or a stale index could come back among newer files after a crash. */
export function removeLeftovers(directory: Readonly<PartitionFiles>, names: readonly string[], done: Finished): void {
  const isInert = (name: string) => name.endsWith(fileSuffix.deleted) || name.endsWith(fileSuffix.temporary);
  removeNames(directory, names, (error) =>
    error !== null || names.every(isInert) ? done(error) : directory.sync(done),
  );
}

function removeNames(directory: Readonly<PartitionFiles>, names: readonly string[], done: Finished): void {
  eachInOrder(names, (name, next) => directory.disk.remove(directory.path(name), next), done);
}

export function removeSnapshots(
  directory: Readonly<PartitionFiles>,
  endOffsets: readonly number[],
  done: Finished,
): void {
  const names = endOffsets.map((offset) => offsetFileName(offset, fileSuffix.snapshot));
  removeNames(directory, names, done);
}

/** Durably removes the indexes of a segment. */
export function removeIndexes(directory: Readonly<PartitionFiles>, baseOffset: number, done: Finished): void {
  removeLeftovers(directory, indexNames(baseOffset), done);
}

/**
 * Removes the files of one segment, and with `andSnapshot` the producers' snapshot at its base offset. The `.log` file
 * goes first and durably, or a crash could leave its aborted transactions without their index. The caller syncs the rest.
 */
export function removeSegmentFiles(
  directory: Readonly<PartitionFiles>,
  baseOffset: number,
  andSnapshot: boolean,
  done: Finished,
): void {
  const log = offsetFileName(baseOffset, fileSuffix.log);
  const snapshots = andSnapshot ? [offsetFileName(baseOffset, fileSuffix.snapshot)] : [];
  const rest = (next: Finished) => removeNames(directory, [...indexNames(baseOffset), ...snapshots], next);
  if (directory.isMade) inOrder([(next) => directory.removeDurably(log, next), rest], done);
  else done(null);
}

/** Performs the remaining steps of swapping a cleaned segment in for those in `replaced`. */
export function completeSwap(
  directory: Readonly<PartitionFiles>,
  baseOffset: number,
  replaced: readonly number[],
  done: Finished,
): void {
  const names = segmentSuffixes.map((suffix) => offsetFileName(baseOffset, suffix));
  inOrder(
    [
      (next) => eachInOrder(replaced, (offset, each) => removeSegmentFiles(directory, offset, false, each), next),
      (next) => directory.sync(next),
      (next) => finishSwaps(directory, names, next),
    ],
    done,
  );
}

/** Renames `.swap` files to their final names, the `.log` first. Missing files have already been renamed. */
export function finishSwaps(directory: Readonly<PartitionFiles>, names: readonly string[], done: Finished): void {
  eachInOrder(
    names,
    (name, next) => {
      const path = directory.path(name);
      directory.disk.rename(path + fileSuffix.swap, path, (error) => next(error?.code === 'ENOENT' ? null : error));
    },
    done,
  );
}

/** Removes a segment's `.swap` files. */
export function removeSwap(directory: Readonly<PartitionFiles>, baseOffset: number, done: Finished): void {
  const names = segmentSuffixes.map((suffix) => offsetFileName(baseOffset, suffix) + fileSuffix.swap);
  removeLeftovers(directory, names, done);
}

export function withoutSwap(name: string): string {
  return name.slice(0, -fileSuffix.swap.length);
}

function ascending(a: number, b: number): number {
  return a - b;
}

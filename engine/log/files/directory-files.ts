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
  /**
   * Base offsets of indexes whose `.log` file is missing, ascending. A segment that was being deleted or swapped still
   * has that file under another name, and is not listed.
   */
  readonly orphans: number[];
  /** Names to remove: deleted or unfinished files, and indexes without a segment, except for orphans before the last one. */
  readonly leftovers: string[];
  /**
   * Indexes that are kept, and still end in `.swap`: those of orphans, and transaction indexes whose `.log` already has
   * its final name.
   */
  readonly lateSwaps: string[];
  readonly names: ReadonlySet<string>;
}

/** `wasClosedCleanly` means that no deletion was interrupted. */
export function classifyFiles(entries: readonly DirectoryEntry[], wasClosedCleanly = false): DirectoryFiles {
  const names = new Set<string>();
  for (const entry of entries) if (!entry.isDirectory) names.add(entry.name);
  let lowestCleaned = Number.POSITIVE_INFINITY;
  for (const name of names) {
    const parsed = parseOffsetFileName(name);
    if (parsed?.suffix.endsWith(fileSuffix.cleaned)) lowestCleaned = Math.min(lowestCleaned, parsed.offset);
  }
  const orphans = orphansAmong(names, wasClosedCleanly, lowestCleaned);
  const files: DirectoryFiles = {
    segments: [],
    snapshots: [],
    swaps: [],
    orphans,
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
      if (!names.has(offsetFileName(parsed.offset, fileSuffix.log))) files.leftovers.push(name);
    } else if (parsed.suffix === fileSuffix.log + fileSuffix.swap && parsed.offset < lowestCleaned) {
      // If there are `.cleaned` files at or below its offset, a split was in progress, and the swap is not complete.
      files.swaps.push(parsed.offset);
    } else if (parsed.suffix.endsWith(fileSuffix.swap)) classifySwappedIndex(files, parsed, name, lowestCleaned);
  }
  files.segments.sort(ascending);
  files.snapshots.sort(ascending);
  files.swaps.sort(ascending);
  const evidence = new Set(orphans.filter((offset) => offset < (files.segments.at(-1) ?? 0)).flatMap(indexNames));
  const isSwappedEvidence = (name: string): boolean =>
    name.endsWith(fileSuffix.swap) && evidence.has(withoutSwap(name));
  return {
    ...files,
    leftovers: files.leftovers.filter((name) => !evidence.has(name) && !isSwappedEvidence(name)),
    lateSwaps: [...files.lateSwaps, ...files.leftovers.filter(isSwappedEvidence)],
  };
}

function indexNames(baseOffset: number): string[] {
  return indexSuffixes.map((suffix) => offsetFileName(baseOffset, suffix));
}

function orphansAmong(names: ReadonlySet<string>, wasClosedCleanly: boolean, lowestCleaned: number): number[] {
  const orphans = new Set<number>();
  for (const found of names) {
    // A swap renames the `.log` file first, so the indexes that a crash has left as `.swap` files had their segment too.
    const isSwapped = found.endsWith(fileSuffix.swap);
    const name = isSwapped ? withoutSwap(found) : found;
    const parsed = parseOffsetFileName(name);
    if (parsed?.suffix !== fileSuffix.offsetIndex && parsed?.suffix !== fileSuffix.timeIndex) continue;
    if (isSwapped && parsed.offset >= lowestCleaned) continue;
    const log = offsetFileName(parsed.offset, fileSuffix.log);
    if (names.has(log) || names.has(log + fileSuffix.swap)) continue;
    // If there is a `.deleted` index too, both belong to the segment that compaction has replaced with this one.
    const isBeingDeleted = !isSwapped && names.has(log + fileSuffix.deleted) && !names.has(name + fileSuffix.deleted);
    if (wasClosedCleanly || !isBeingDeleted) orphans.add(parsed.offset);
  }
  return [...orphans].sort(ascending);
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

/**
 * Removes leftovers. An incomplete swap must not come back among newer files after a crash, and an index must not
 * outlive the `.deleted` file that explains it.
 */
export function removeLeftovers(directory: Readonly<PartitionFiles>, names: readonly string[], done: Finished): void {
  const deleted = names.filter((name) => name.endsWith(fileSuffix.deleted));
  const others = names.filter((name) => !name.endsWith(fileSuffix.deleted));
  inOrder(
    [
      (next) => removeNames(directory, others, next),
      (next) => {
        if (others.every((name) => name.endsWith(fileSuffix.temporary))) next(null);
        else directory.sync(next);
      },
      (next) => removeNames(directory, deleted, next),
    ],
    done,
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
 * is renamed first and removed last, so that a crash leaves no indexes that look like those of a lost segment.
 */
export function removeSegmentFiles(
  directory: Readonly<PartitionFiles>,
  baseOffset: number,
  andSnapshot: boolean,
  done: Finished,
): void {
  const log = offsetFileName(baseOffset, fileSuffix.log);
  const snapshots = andSnapshot ? [offsetFileName(baseOffset, fileSuffix.snapshot)] : [];
  directory.disk.rename(directory.path(log), directory.path(log + fileSuffix.deleted), (error) => {
    if (error !== null && error.code !== 'ENOENT') done(error);
    else if (!directory.isMade) done(null);
    else removeLeftovers(directory, [...indexNames(baseOffset), ...snapshots, log + fileSuffix.deleted], done);
  });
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

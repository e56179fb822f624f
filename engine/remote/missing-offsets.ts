/** Finds records below the local log start that `__remote_log_metadata` neither lists nor knows to be deleted. */
import type { Lineage } from './lineage.ts';
import type { PartitionCatalog } from './partition-catalog.ts';

export interface InclusiveRange {
  readonly startOffset: number;
  /** Inclusive. */
  readonly endOffset: number;
}

interface TieredLog extends Lineage {
  readonly localLogStartOffset: number;
}

export function overlap(a: InclusiveRange, b: InclusiveRange): boolean {
  return a.startOffset <= b.endOffset && b.startOffset <= a.endOffset;
}

/**
 * The lower bound for the log start offset that deleted segments imply: a leader raises it before it deletes a segment.
 */
export function provenLogStart(deleted: readonly InclusiveRange[], logStartOffset: number): number {
  const range = deleted.find(
    ({ startOffset, endOffset }) => startOffset <= logStartOffset && logStartOffset <= endOffset,
  );
  return range === undefined ? logStartOffset : range.endOffset + 1;
}

/** Adds a range to ascending ranges, and joins those that touch. */
export function withRange(ranges: readonly InclusiveRange[], added: InclusiveRange): InclusiveRange[] {
  const before = ranges.filter(({ endOffset }) => endOffset + 1 < added.startOffset);
  const after = ranges.filter(({ startOffset }) => startOffset > added.endOffset + 1);
  const touched = ranges.slice(before.length, ranges.length - after.length);
  const startOffset = Math.min(added.startOffset, touched[0]?.startOffset ?? added.startOffset);
  const endOffset = Math.max(added.endOffset, touched.at(-1)?.endOffset ?? added.endOffset);
  return [...before, { startOffset, endOffset }, ...after];
}

/** The ranges from `fromOffset` to the local log start that no finished segment of the log's history covers. */
export function missingRanges(
  catalog: PartitionCatalog | undefined,
  log: TieredLog,
  fromOffset: number,
): InclusiveRange[] {
  const missing: InclusiveRange[] = [];
  for (let offset = fromOffset; offset < log.localLogStartOffset; ) {
    const found = catalog?.next(offset, log);
    const nextOffset = Math.min(found?.segment.startOffset ?? Number.POSITIVE_INFINITY, log.localLogStartOffset);
    if (nextOffset > offset) missing.push({ startOffset: offset, endOffset: nextOffset - 1 });
    offset = found === undefined ? nextOffset : found.endOffset + 1;
  }
  return missing;
}

export class UnlistedSegments extends Error {
  override readonly name = 'UnlistedSegments';

  constructor(partition: string, { startOffset, endOffset }: InclusiveRange) {
    super(`__remote_log_metadata lists no segment for offsets ${startOffset} to ${endOffset} of ${partition}`);
  }
}

/** Finds the first difference between two logs. It does no I/O of its own. */
import { hash } from 'node:crypto';
import type { ConsumerRecord } from '#client/read-records.ts';
import { CommandError } from '../../common/command-error.ts';

export interface RecordDifference {
  readonly offset: number;
  readonly what: string;
}

export interface RecordComparison {
  /** The number of records that both logs have. */
  readonly count: number;
  readonly difference: RecordDifference | null;
}

/** About 150 bytes of memory each. */
const maxPendingKeys = 5_000_000;

const isSame = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  a === null || b === null ? a === b : Buffer.compare(a, b) === 0;

function differingField(a: ConsumerRecord, b: ConsumerRecord): string | null {
  if (!isSame(a.key, b.key)) return 'keys';
  if (!isSame(a.value, b.value)) return 'values';
  if (a.timestampMs !== b.timestampMs) return 'timestamps';
  const hasSameHeaders =
    a.headers.length === b.headers.length &&
    a.headers.every(({ key, value }, at) => key === b.headers[at]!.key && isSame(value, b.headers[at]!.value));
  return hasSameHeaders ? null : 'headers';
}

/**
 * Each side compacts independently, so in a compacted topic a record may be missing on one side only if it is a
 * tombstone or was superseded. Records from `endOffset` on count only as superseding records. Throws CommandError.
 */
export async function compareRecords(
  source: AsyncIterator<ConsumerRecord, void>,
  local: AsyncIterator<ConsumerRecord, void>,
  isCompacted: boolean,
  endOffset = Number.POSITIVE_INFINITY,
): Promise<RecordComparison> {
  /** By the digest of their key, and in the order of their offsets. */
  const pending = new Map<string, RecordDifference>();
  const next = async (side: typeof source) => (await side.next()).value ?? undefined;
  let [theirs, ours] = await Promise.all([next(source), next(local)]);
  let count = 0;
  while (theirs !== undefined || ours !== undefined) {
    const record = theirs === undefined || (ours !== undefined && ours.offset < theirs.offset) ? ours! : theirs;
    const { offset, key, value } = record;
    const [isThere, isHere] = [theirs?.offset === offset, ours?.offset === offset];
    if (pending.size > 0 && key !== null) pending.delete(hash('sha256', key, 'base64'));
    if (isThere && isHere) {
      const field = differingField(theirs!, ours!);
      if (field !== null) return { count, difference: { offset, what: `the records have different ${field}` } };
      count++;
    } else if (offset < endOffset) {
      const difference = {
        offset,
        what: isThere ? 'only the source has the record' : 'only this cluster has the record',
      };
      if (!isCompacted) return { count, difference };
      if (key !== null && value !== null) pending.set(hash('sha256', key, 'base64'), difference);
      if (pending.size > maxPendingKeys)
        throw new CommandError(
          `More than ${maxPendingKeys} keys of ${record.topic} are compacted on one side only; try again later`,
        );
    }
    if (isThere) theirs = await next(source);
    if (isHere) ours = await next(local);
  }
  return { count, difference: pending.values().next().value ?? null };
}

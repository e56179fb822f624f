/** Corrects one flipped bit in a compacted log, with a differently compacted copy as evidence (docs/decisions/0056). */

import { eachFlip } from '../../base/bit-flips.ts';
import { BatchRecords } from '../../log/compaction/batch-records.ts';
import { CleaningError } from '../../log/compaction/cleaning-error.ts';
import { suspectBits } from '../../log/scrub/suspect-bits.ts';
import type { OffsetSpan } from '../../log/segments/corrupt-ranges.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import * as view from '../../protocol/records/batch-view.ts';
import type { ReplicaHost } from '../../replica/common/host.ts';

/** Kept small, because the search runs on a shard's thread. */
export const maxCorrectedBytes = 2 * 1024 * 1024;
/** A wrong base offset also casts doubt on the neighbours of its batch. */
const maxBatches = 3;

type Codecs = Pick<ReplicaHost, 'checksum' | 'compression'>;

interface Evidence {
  readonly range: OffsetSpan;
  /** The corrupt bytes. */
  readonly local: Uint8Array;
  /** The other replicas' batches for the range, and the offsets that they cannot read. */
  readonly batches: readonly Uint8Array[];
  readonly missing: readonly OffsetSpan[];
}

/**
 * The original bytes of a range, or null. Each of their records must equal its copy, unless compaction has removed the
 * copy, and no other correction may fit equally well.
 */
export function correctedRange(evidence: Evidence, codecs: Codecs): Uint8Array | null {
  const bytes = evidence.local.slice();
  const bits = batchStarts(bytes).flatMap((at) => suspectBits(bytes, at, codecs.checksum));
  let best: Uint8Array | null = null;
  let maxConfirmed = -1;
  for (const _ of eachFlip(bytes, bits)) {
    const confirmed = confirmedBatches(bytes, evidence, codecs);
    if (confirmed < maxConfirmed) continue;
    best = confirmed > maxConfirmed ? bytes.slice() : null;
    maxConfirmed = confirmed;
  }
  return best;
}

function batchStarts(bytes: Uint8Array): number[] {
  const starts: number[] = [];
  for (let at = 0; at + batchHeaderBytes <= bytes.length && starts.length < maxBatches; ) {
    starts.push(at);
    at += Math.max(batchHeaderBytes, view.batchSizeBytes(bytes, at));
  }
  return starts;
}

/** How many of the batches in `bytes` have a copy, or -1 if the evidence contradicts them. */
function confirmedBatches(bytes: Uint8Array, { range, batches, missing }: Evidence, codecs: Codecs): number {
  let [count, endBytes, endOffset] = [0, 0, range.firstOffset];
  for (const at of batchStarts(bytes)) {
    if (!view.batchOffsetsAreSafe(bytes, at)) return -1;
    const own = spanOf(bytes.subarray(at));
    const overlaps = (other: OffsetSpan) => other.firstOffset < own.nextOffset && own.firstOffset < other.nextOffset;
    if (own.firstOffset < endOffset || own.nextOffset > range.nextOffset || missing.some(overlaps)) return -1;
    if (!view.isIntactBatch(bytes, at, bytes.length, codecs.checksum)) return -1;
    const copy = batches.find((batch) => overlaps(spanOf(batch)));
    if (!agrees(bytes.subarray(at), copy, codecs)) return -1;
    if (copy !== undefined) count++;
    endBytes = at + view.batchSizeBytes(bytes, at);
    endOffset = own.nextOffset;
  }
  return endBytes === bytes.length ? count : -1;
}

function spanOf(batch: Uint8Array): OffsetSpan {
  return { firstOffset: view.batchBaseOffset(batch, 0), nextOffset: view.batchNextOffset(batch, 0) };
}

const keptByCompaction = [view.batchBaseOffset, view.batchNextOffset, view.batchProducerId, view.batchIsControl];

function agrees(batch: Uint8Array, copy: Uint8Array | undefined, codecs: Codecs): boolean {
  const own = recordSums(batch, codecs);
  if (own === null || copy === undefined) return own !== null;
  if (keptByCompaction.some((field) => field(batch, 0) !== field(copy, 0))) return false;
  const theirs = recordSums(copy, codecs);
  return theirs !== null && [...own].every(([offset, sum]) => (theirs.get(offset) ?? sum) === sum);
}

/** A checksum of each record's key and value, by offset. Null if the records cannot be read. */
function recordSums(batch: Uint8Array, { checksum, compression }: Codecs): Map<number, number> | null {
  const records = new BatchRecords(compression);
  const sums = new Map<number, number>();
  try {
    if (!records.open(batch, 0)) return null;
    for (const { cursor } = records; cursor.next(); ) {
      const add = (sum: number, at: number, length: number) =>
        length < 0 ? ~sum >>> 0 : checksum.crc32c(cursor.bytes, sum, at, at + length);
      sums.set(cursor.offset, add(add(0, cursor.keyAt, cursor.keyLength), cursor.valueAt, cursor.valueLength));
    }
    records.checkEnd();
    return sums;
  } catch (error) {
    if (error instanceof CleaningError) return null;
    throw error;
  }
}

/** The table that compares a log's files with what the log must have. No other code decides that records are missing. */
import { segmentIndexFor } from '../segments/segment.ts';
import type { SegmentLayout, SegmentOffsets } from './manifest.ts';

/** What a log must have, according to its manifest and the checkpoints of its log directory. */
export interface RequiredRecords extends SegmentLayout {
  /** Records below this offset were deleted. */
  readonly logStartOffset: number;
  /** Compaction explains the gaps below this offset. */
  readonly cleanedOffset: number;
  /** The log must reach this offset. */
  readonly endOffset: number;
  /** The log was closed cleanly, so a log that goes on beyond `endOffset` has lost the record of its end. */
  readonly isEndExact: boolean;
}

/** A place at which one file ends and the next begins. */
export interface Boundary {
  /** The offset after the last batch before this place; null at the start of the log. */
  readonly endOffset: number | null;
  /** The next file, which has at most the offsets before the one after it; null at the end of the log. */
  readonly next: SegmentOffsets | null;
}

export type ManifestVerdict =
  | { readonly kind: 'whole' }
  /** `segments` had the missing records. The first of them may begin before this place. */
  | { readonly kind: 'lacks'; readonly segments: readonly SegmentOffsets[] }
  /** Retention had removed the files before this place, or compaction the one after it, and they have come back. */
  | { readonly kind: 'removed'; readonly files: 'before' | 'next' }
  /** Only other replicas can tell whether records are missing. */
  | { readonly kind: 'unknown' };

const whole = { kind: 'whole' } as const;
const unknown = { kind: 'unknown' } as const;

export function verdictOf(required: RequiredRecords, { endOffset, next }: Boundary): ManifestVerdict {
  if (next === null) return verdictAtEnd(required, endOffset);
  const { baseOffset } = next;
  if (endOffset === baseOffset) return whole;
  if (endOffset !== null && endOffset > baseOffset)
    return next.endOffset <= endOffset ? { kind: 'removed', files: 'next' } : unknown;
  if (baseOffset <= required.logStartOffset) return whole;
  const { startOffset } = required;
  if (endOffset === null && startOffset === null) return unknown;
  if (endOffset !== null && endOffset < (startOffset ?? 0)) return { kind: 'removed', files: 'before' };
  const segments = requiredBetween(required, endOffset ?? startOffset!, baseOffset);
  if (segments.length > 0) return { kind: 'lacks', segments };
  return endOffset === null || baseOffset <= required.cleanedOffset ? whole : unknown;
}

/** `endOffset` is null for a log without segments, which is empty at its start offset. */
export function verdictAtEnd(
  required: Pick<RequiredRecords, 'logStartOffset' | 'endOffset' | 'isEndExact'>,
  endOffset: number | null,
): ManifestVerdict {
  const baseOffset = Math.max(endOffset ?? 0, required.logStartOffset);
  if (baseOffset < required.endOffset)
    return { kind: 'lacks', segments: [{ baseOffset, endOffset: required.endOffset }] };
  // A log gets its first segment with a record, so a segment is also beyond a recorded end of 0.
  const isBeyond = endOffset !== null && (endOffset > required.endOffset || required.endOffset === 0);
  return required.isEndExact && isBeyond ? unknown : whole;
}

/** The segments that must have records from `fromOffset` up to `toOffset`, where they are cut off. */
function requiredBetween(required: RequiredRecords, fromOffset: number, toOffset: number): SegmentOffsets[] {
  const firstOffset = Math.max(fromOffset, required.logStartOffset);
  const { segments, contiguousOffset } = required;
  const listed = segments.slice(
    Math.max(0, segmentIndexFor(segments, firstOffset)),
    segmentIndexFor(segments, toOffset) + 1,
  );
  const unlisted = { baseOffset: Math.max(contiguousOffset, firstOffset), endOffset: toOffset };
  return [...listed, unlisted]
    .map(({ baseOffset, endOffset }) => ({ baseOffset, endOffset: Math.min(endOffset, toOffset) }))
    .filter(({ baseOffset, endOffset }) => Math.max(baseOffset, firstOffset) < endOffset);
}

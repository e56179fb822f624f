/** Keeps readers from passing the end of a sealed segment whose batches do not reach as far as they must. */
import { LogError } from '../common/log-error.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

export class MissingRecordsError extends LogError {
  /** The offset after the records that are known to be missing. */
  readonly nextOffset: number;

  constructor({ file }: Segment, firstOffset: number, nextOffset: number) {
    super('corrupt', `${file.path} lacks offsets ${firstOffset} to ${nextOffset - 1}`);
    this.nextOffset = nextOffset;
  }
}

/** The base offset of the next segment, or the log end offset. */
export function endOffsetOf({ segments, offsets }: LogState, { baseOffset }: Segment): number {
  const { logEndOffset } = offsets;
  return Math.min(segments[segmentIndexFor(segments, baseOffset) + 1]?.baseOffset ?? logEndOffset, logEndOffset);
}

/** The offset that a sealed segment's batches must reach, or 0 if those records are deleted. */
export function requiredEndOffset(state: LogState, segment: Segment): number {
  if (segment === state.activeSegment) return 0;
  const required = Math.min(segment.requiredEndOffset, endOffsetOf(state, segment));
  return required > state.offsets.logStartOffset ? required : 0;
}

/** The error for a segment that has no batch from `offset` on, although it must; otherwise null. */
export function missingRecords(state: LogState, segment: Segment, offset: number): LogError | null {
  const firstOffset = Math.max(offset, segment.baseOffset);
  const required = requiredEndOffset(state, segment);
  return firstOffset < required ? new MissingRecordsError(segment, firstOffset, required) : null;
}

/** Decides whether a gap after the last batch of a sealed segment means that records are missing. */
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

/**
 * The offset that a segment's batches must reach, or 0 without evidence. The evidence is the mark of a log without
 * gaps, or the segment's indexes once they have been loaded. Apache Kafka leaves the mark when it compacts the log.
 */
export function requiredEndOffset(state: LogState, segment: Segment): number {
  if (segment === state.activeSegment) return 0;
  const endOffset = endOffsetOf(state, segment);
  const isContiguous =
    state.files.status === 'gapless' && !state.config.cleanupCompact && endOffset > state.offsets.cleanedOffset;
  const required = isContiguous ? endOffset : segment.knownEndOffset;
  return required > state.offsets.logStartOffset ? required : 0;
}

/** The error for a segment that has no batch from `offset` on, although it must; otherwise null. */
export function missingRecords(state: LogState, segment: Segment, offset: number): LogError | null {
  const firstOffset = Math.max(offset, segment.baseOffset);
  const required = requiredEndOffset(state, segment);
  return firstOffset < required ? new MissingRecordsError(segment, firstOffset, required) : null;
}

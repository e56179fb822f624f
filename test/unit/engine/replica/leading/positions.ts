import type { FollowerReport } from '#engine/replica/leading/follower-state.ts';
import type { LeaderOffsets } from '#engine/replica/leading/leadership.ts';

/** The fetch of a follower that has flushed all its records. */
export function reportOf(endOffset: number, logStartOffset: number, brokerEpoch: number): FollowerReport {
  return { endOffset, flushedOffset: endOffset, logStartOffset, brokerEpoch };
}

export function offsetsOf(
  logEndOffset: number,
  highWatermark: number,
  committableOffset = logEndOffset,
): LeaderOffsets {
  return { logEndOffset, highWatermark, committableOffset };
}

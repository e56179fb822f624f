/** What is known of a closed log without opening it (docs/internals/summaries.md). */
import type { LeaderEpoch, Offset, TimestampMs } from './brands.ts';
import type { LogConfig } from './log-config.ts';

/** The part of a summary that replicas compare. */
export interface SummaryEnds {
  readonly logStartOffset: Offset;
  /** Also the high watermark, because only a log whose records are all committed has a summary. */
  readonly logEndOffset: Offset;
  /** The leader epoch of the last batch; -1 if the log has no records. */
  readonly lastEpoch: LeaderEpoch;
  /** The CRC of that batch as a signed number; 0 if the log has no records. */
  readonly lastChecksum: number;
  /** The fields of the log's `UncleanEpochs`. */
  readonly uncleanEpoch: LeaderEpoch;
  readonly unverifiedEpoch: LeaderEpoch;
}

export interface LogSummary extends SummaryEnds {
  readonly recoveryPoint: Offset;
  readonly cleanedOffset: Offset;
  readonly sizeBytes: number;
  readonly segmentCount: number;
  readonly activeBaseOffset: Offset;
  readonly activeBytes: number;
  /** The largest timestamp of the oldest segment; 0 if that is not known, or the segment lies below the start offset. */
  readonly oldestMs: TimestampMs;
  readonly oldestBytes: number;
  /** The wall-clock time by which the log had last changed its directory. */
  readonly closedMs: TimestampMs;
}

/** The leader's verdicts on the summary of a follower. `later`: the leader cannot tell yet. */
export const logVerdict = { differs: 0, same: 1, later: 2 } as const;
export type LogVerdict = (typeof logVerdict)[keyof typeof logVerdict];

/** Whether a follower would change nothing by comparing itself with this leader and fetching from it. */
export function hasAllOf(follower: SummaryEnds, leader: SummaryEnds): boolean {
  return (
    follower.logStartOffset === leader.logStartOffset &&
    follower.logEndOffset === leader.logEndOffset &&
    follower.lastEpoch === leader.lastEpoch &&
    follower.lastChecksum === leader.lastChecksum &&
    follower.uncleanEpoch >= leader.uncleanEpoch &&
    follower.unverifiedEpoch >= leader.unverifiedEpoch
  );
}

/** It takes the present config, which may have changed since the log was closed. */
export function mayNeedRetention(summary: LogSummary, config: LogConfig, nowMs: TimestampMs): boolean {
  const { sizeBytes, oldestMs, oldestBytes } = summary;
  if (config.isTiered) return true;
  if (sizeBytes === 0) return false;
  // Retention warns of timestamps in the future.
  if (oldestMs === 0 || oldestMs > nowMs) return true;
  const { cleanupDelete, retentionMs, retentionBytes } = config;
  const isExpired = retentionMs >= 0 && oldestMs + retentionMs <= nowMs;
  return cleanupDelete && (isExpired || (retentionBytes >= 0 && sizeBytes - oldestBytes >= retentionBytes));
}

/** False if no sealed segment has records that were not compacted yet, whatever the config. */
export function mayNeedCleaning({
  segmentCount,
  cleanedOffset,
  activeBaseOffset,
  logStartOffset,
}: LogSummary): boolean {
  return segmentCount > 1 && cleanedOffset < Math.max(activeBaseOffset, logStartOffset);
}

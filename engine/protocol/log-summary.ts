/** What is known of a closed log without opening it (docs/internals/summaries.md). */

import type { LeaderEpoch, Offset, TimestampMs } from '../base/brands.ts';
import type { LogConfig } from '../base/log-config.ts';
import { compareBatches } from '../forks/fork-search.ts';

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
  /** The largest timestamp of the oldest segment, or one of `oldestTime`. */
  readonly oldestMs: TimestampMs;
  readonly oldestBytes: number;
  /** The wall-clock time by which the log had last changed its directory. */
  readonly closedMs: TimestampMs;
}

/** `belowStart`: the segment lies below the log start offset, so retention deletes it under any config. */
export const oldestTime = { unknown: -1, belowStart: 0 } as const;

/** The leader's verdicts on the summary of a follower. `later`: the leader cannot tell yet. */
export const logVerdict = { differs: 0, same: 1, later: 2 } as const;
export type LogVerdict = (typeof logVerdict)[keyof typeof logVerdict];

const lastBatchOf = ({ lastEpoch, lastChecksum }: SummaryEnds) => ({ epoch: lastEpoch, crc: lastChecksum });

/**
 * Whether a follower would change nothing by comparing itself with this leader and fetching from it. As between open
 * logs, the same last batch ends the search for a fork.
 */
export function hasAllOf(follower: SummaryEnds, leader: SummaryEnds): boolean {
  return (
    follower.logStartOffset === leader.logStartOffset &&
    follower.logEndOffset === leader.logEndOffset &&
    compareBatches(lastBatchOf(follower), lastBatchOf(leader)) === 'same' &&
    follower.uncleanEpoch >= leader.uncleanEpoch &&
    follower.unverifiedEpoch >= leader.unverifiedEpoch
  );
}

/** It takes the present config, which may have changed since the log was closed. */
export function mayNeedRetention(summary: LogSummary, config: LogConfig, nowMs: TimestampMs): boolean {
  const { sizeBytes, oldestMs, oldestBytes } = summary;
  if (config.isTiered) return true;
  if (sizeBytes === 0) return false;
  if (oldestMs === oldestTime.belowStart) return true;
  const { cleanupDelete, retentionMs, retentionBytes } = config;
  if (!cleanupDelete) return false;
  if (retentionBytes >= 0 && sizeBytes - oldestBytes >= retentionBytes) return true;
  // Retention warns of timestamps in the future.
  return retentionMs >= 0 && (oldestMs === oldestTime.unknown || oldestMs > nowMs || oldestMs + retentionMs <= nowMs);
}

/** Opening a log does not load the times of its sealed segments, so a log that is only read keeps the one that it had. */
export function withOldestTime(summary: LogSummary, former: LogSummary | undefined): LogSummary {
  if (summary.oldestMs !== oldestTime.unknown || former === undefined) return summary;
  const isSameSegment = former.logStartOffset === summary.logStartOffset && former.oldestBytes === summary.oldestBytes;
  return isSameSegment ? { ...summary, oldestMs: former.oldestMs } : summary;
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

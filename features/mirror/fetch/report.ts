import type { MirrorDefinition } from '#engine/base/mirror.ts';
import { hasOwnRetention } from '#engine/base/mirror-selection.ts';
import {
  type MirroredTopicReport,
  maxReportedFailures,
  type PartitionFailure,
} from '#engine/protocol/mirror-report.ts';
import type { MirrorFetcher } from './fetcher.ts';
import type { FetchedTopic, MirroredPartition } from './partition.ts';

export function topicReports(
  definition: MirrorDefinition,
  topics: Iterable<FetchedTopic>,
  nowMs: number,
  fetchers: ReadonlyMap<MirroredPartition, MirrorFetcher>,
): MirroredTopicReport[] {
  const reports: MirroredTopicReport[] = [];
  let room = maxReportedFailures;
  const mayStartLate = hasOwnRetention(definition);
  for (const { name: topic, partitions, copiedBytes } of topics) {
    if (partitions.size === 0) continue;
    const counts = { LOG_ALIGNMENT: 0, MIRRORING: 0, FAILED: 0 };
    const failures: PartitionFailure[] = [];
    let [lagRecords, maxLagMs] = [0, 0];
    const gaps = { unmeasured: 0, startingLate: 0, skippedOffsets: 0 };
    let error: string | null = null;
    for (const partition of partitions.values()) {
      const fetcher = fetchers.get(partition);
      const lagMs = partition.lagMs(nowMs, fetcher?.quietUntilMs);
      const isCaughtUp = fetcher !== undefined && partition.lagRecords === 0 && lagMs < fetcher.pollMs;
      if (definition.state !== 'PAUSED' || partition.state === 'FAILED') counts[partition.state] += 1;
      if (!partition.isMeasured) gaps.unmeasured += 1;
      if (fetcher !== undefined && !mayStartLate && partition.logStartOffset > partition.wantedStartOffset)
        gaps.startingLate += 1;
      gaps.skippedOffsets += partition.skippedOffsets;
      lagRecords += partition.lagRecords;
      error ??= partition.error;
      if (partition.failure !== null && room-- > 0) failures.push(partition.failure);
      // A deleted topic has nothing to catch up with.
      if (partition.failure?.reason === 'deleted' || isCaughtUp) continue;
      maxLagMs = Math.max(maxLagMs, lagMs);
    }
    const { LOG_ALIGNMENT: aligning, MIRRORING: mirroring, FAILED: failed } = counts;
    const lagSeconds = Math.round(maxLagMs) / 1000;
    reports.push({ topic, aligning, mirroring, failed, lagRecords, lagSeconds, copiedBytes, failures, error, ...gaps });
  }
  return reports;
}

/** Where the logs here differ from the source's. Beyond that point, an offset of the source means another record. */
import { partitionName } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { MirroredTopicReport } from '#engine/protocol/mirror-report.ts';

type TopicReport = Pick<MirroredTopicReport, 'topic' | 'aligning' | 'mirroring' | 'failures'>;

export class DivergedPartitions {
  private readonly offsets = new Map<string, number>();
  /** Reports only count the partitions that have not failed, so they identify them only if all are accounted for. */
  private readonly comparedTopics = new Set<string>();

  /** `reports` are those of all brokers that responded. */
  constructor(reports: readonly TopicReport[], topics: ReadonlyMap<string, { readonly partitionCount: number }>) {
    for (const [topic, parts] of Map.groupBy(reports, (report) => report.topic)) {
      const failures = parts.flatMap((part) => part.failures);
      const comparedCount = parts.reduce((sum, { mirroring }) => sum + mirroring, failures.length);
      if (comparedCount === topics.get(topic)?.partitionCount && parts.every(({ aligning }) => aligning === 0))
        this.comparedTopics.add(topic);
      for (const { partition, reason, recoveryOffset } of failures)
        if (reason === 'diverged') this.offsets.set(partitionName({ topic, partition }), recoveryOffset);
    }
  }

  /** The first offset at which the logs are known to differ; infinite if there is none. */
  offsetOf(partition: TopicPartition): number {
    return this.offsets.get(partitionName(partition)) ?? Number.POSITIVE_INFINITY;
  }

  /** False only if the partition's leader has compared the logs, and has found nothing to truncate. */
  mayInclude(partition: TopicPartition): boolean {
    return !this.comparedTopics.has(partition.topic) || this.offsets.has(partitionName(partition));
  }
}

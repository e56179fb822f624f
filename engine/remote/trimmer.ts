import { matchingEndOffset } from './lineage.ts';
import { finishedEvents } from './metadata-records.ts';
import { segmentState } from './segment-metadata.ts';
import type { LogView } from './shard-services.ts';
import { graceMs, type TierParts } from './tier-parts.ts';

/**
 * A segment's events are rewritten once they are followed by `records` records, plus `perSegment` for each live
 * segment.
 */
const slack = { records: 1000, perSegment: 8 } as const;
/**
 * Small numbers of records are deleted only at this interval. If they were never deleted, each could keep a local
 * segment and its files alive.
 */
const fewRecordsMs = 180_000;
/** The maximum number of a partition's segments whose events are rewritten in one round. */
const maxSegmentsPerRewrite = 1000;

interface Usage {
  segmentCount: number;
  firstNeededOffset: number;
}

/**
 * Keeps `__remote_log_metadata` from growing without limit. The leader of each of its partitions deletes the records
 * before the oldest one that is needed. One old segment would retain all later records, so the leader of its partition
 * rewrites its two events at the end. Apache Kafka loads these like any others.
 */
export class Trimmer {
  private readonly parts: TierParts;
  private usage = new Map<number, Usage>();
  /** The offsets for the next trim. The delay lets slightly lagging readers get past them. */
  private planned = new Map<number, number>();
  private readonly deleted = new Map<number, number>();
  private trimmedMs = Number.NEGATIVE_INFINITY;
  private fewDeletedMs: number;

  constructor(parts: TierParts) {
    this.parts = parts;
    this.fewDeletedMs = parts.clock.monotonicMs();
  }

  /** `ledPartitions`: those of the topic that this node leads. */
  async trim(ledPartitions: readonly number[]): Promise<void> {
    const { metadata, clock, topic } = this.parts;
    if (clock.monotonicMs() - this.trimmedMs < graceMs(this.parts)) return;
    this.trimmedMs = clock.monotonicMs();
    this.measure();
    const takesFew = this.trimmedMs - this.fewDeletedMs >= fewRecordsMs;
    if (takesFew) this.fewDeletedMs = this.trimmedMs;
    const earlier = this.planned;
    this.planned = new Map(
      ledPartitions.map((home) => [home, this.usage.get(home)?.firstNeededOffset ?? metadata.position(home)]),
    );
    for (const [home, neededOffset] of [...this.planned]) {
      const offset = Math.min(neededOffset, earlier.get(home) ?? 0);
      if (offset < (this.deleted.get(home) ?? 0) + (takesFew ? 1 : slack.records)) continue;
      await topic.deleteBefore(home, offset);
      this.deleted.set(home, offset);
    }
  }

  /** Only a leader calls this, and never while it deletes segments, so a deleted one cannot come back. */
  async republishOldRecords(view: LogView): Promise<void> {
    const { metadata } = this.parts;
    const home = metadata.homeOf(view.term);
    const usage = this.usage.get(home);
    if (usage === undefined) return;
    const oldOffset = metadata.position(home) - slack.records - slack.perSegment * usage.segmentCount;
    if (usage.firstNeededOffset >= oldOffset) return;
    // Skip segments of another lineage, which would displace their replacements in Apache Kafka's cache.
    const old = (metadata.partition(view.term)?.segments ?? []).filter(
      (each) =>
        each.recordOffset < oldOffset &&
        each.state === segmentState.copyFinished &&
        matchingEndOffset(each, view) === each.endOffset,
    );
    await metadata.publish(view.term, old.slice(0, maxSegmentsPerRewrite).flatMap(finishedEvents));
  }

  private measure(): void {
    const { metadata } = this.parts;
    this.usage = new Map();
    for (const { partition, segments } of metadata.catalog.partitions()) {
      const home = metadata.homeOf(partition);
      const usage = this.usage.get(home) ?? { segmentCount: 0, firstNeededOffset: Number.POSITIVE_INFINITY };
      this.usage.set(home, usage);
      usage.segmentCount += segments.length;
      for (const { recordOffset } of segments)
        usage.firstNeededOffset = Math.min(usage.firstNeededOffset, recordOffset);
    }
  }
}

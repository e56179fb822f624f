// Finds the offsets of tiered partitions that are neither on disk nor listed in `__remote_log_metadata`.
import type { Client } from '#client/client.ts';
import type { OffsetSpec } from '#client/list-offsets.ts';
import { readCatalog } from '#client/remote-metadata.ts';
import type { Catalog } from '#engine/remote/catalog.ts';
import { type InclusiveRange, provenLogStart } from '#engine/remote/missing-offsets.ts';
import { segmentState, type TieredPartition } from '#engine/remote/segment-metadata.ts';

export interface Gap extends TieredPartition, InclusiveRange {}

/** Throws KafkaError if a partition has no leader, because its gaps cannot be determined. */
export async function findGaps(client: Client, partitions: readonly TieredPartition[]): Promise<Gap[]> {
  if (partitions.length === 0) return [];
  const offsetsAt = (at: OffsetSpec) =>
    client.admin.offsets(partitions.map(({ topic, partition }) => ({ topic, partition, at })));
  // In this order, segments that are tiered or deleted meanwhile do not look like gaps.
  const localStarts = await offsetsAt('earliest-local');
  const catalog = await readCatalog(client);
  const starts = await offsetsAt('earliest');
  return partitions.flatMap(({ topic, topicId, partition }, at) => {
    const name = { topic, topicId, partition };
    const startOffset = provenLogStart(catalog.deletedRanges(name), starts[at].offset);
    return gapsIn(catalog, { ...name, startOffset, endOffset: localStarts[at].offset - 1 });
  });
}

function gapsIn(catalog: Catalog, range: Gap): Gap[] {
  const gaps: Gap[] = [];
  let offset = range.startOffset;
  for (const { state, startOffset, endOffset } of catalog.of(range)?.segments ?? []) {
    if (state !== segmentState.copyFinished || startOffset > range.endOffset) continue;
    if (startOffset > offset) gaps.push({ ...range, startOffset: offset, endOffset: startOffset - 1 });
    offset = Math.max(offset, endOffset + 1);
  }
  return offset > range.endOffset ? gaps : [...gaps, { ...range, startOffset: offset }];
}

export function gapText({ topic, partition, startOffset, endOffset }: Gap): string {
  return `${topic}-${partition}, offsets ${startOffset} to ${endOffset}`;
}

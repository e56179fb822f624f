// The object keys of a segment in both layouts. Each consists of a prefix, a main key and a suffix.
import type { PartitionName, SegmentName, SegmentStore } from '../base/segment-store.ts';

type Layout = SegmentStore['layout'];

export const endings = {
  aiven: { log: '.log', indexes: '.indexes', manifest: '.rsm-manifest' },
  local: {
    log: '.log',
    offset: '.index',
    time: '.timeindex',
    producerSnapshot: '.snapshot',
    leaderEpoch: '.leader_epoch_checkpoint',
    transaction: '.txnindex',
  },
} as const;

const file = String.raw`(?<start>\d{20})-(?<segmentId>[\w-]{22})(?<ending>\.[a-z_-]+)`;
const patterns = {
  aiven: new RegExp(String.raw`^(?<topic>[\w.-]+)-(?<topicId>[\w-]{22})/(?<partition>\d{1,10})/${file}$`),
  local: new RegExp(String.raw`^(?<topic>[\w.-]+)-(?<partition>\d{1,10})-(?<topicId>[\w-]{22})/${file}$`),
};

export function partitionKeyOf(layout: Layout, { topic, topicId, partition }: PartitionName): string {
  return layout === 'aiven' ? `${topic}-${topicId}/${partition}/` : `${topic}-${partition}-${topicId}/`;
}

export function mainKeyOf(layout: Layout, segment: SegmentName): string {
  return `${partitionKeyOf(layout, segment)}${String(segment.startOffset).padStart(20, '0')}-${segment.segmentId}`;
}

/** `key` must not include the prefix. */
export function parseSegmentKey(layout: Layout, key: string): SegmentName | null {
  const groups = patterns[layout].exec(key)?.groups;
  if (groups === undefined || !Object.values<string>(endings[layout]).includes(groups.ending)) return null;
  const { topic, topicId, segmentId } = groups;
  const name = { topic, topicId, partition: Number(groups.partition), startOffset: Number(groups.start), segmentId };
  return mainKeyOf(layout, name) + groups.ending === key ? name : null;
}

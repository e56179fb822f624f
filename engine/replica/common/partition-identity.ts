import type { PartitionRow, TopicId, TopicRow } from '../../base/brands.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';

/** The immutable identity of a partition. */
export interface PartitionIdentity {
  readonly row: PartitionRow;
  readonly topicRow: TopicRow;
  readonly topicGeneration: number;
  readonly topicId: TopicId;
  readonly topic: string;
  readonly partition: number;
}

/** The identity of a live row. */
export function identityOf({ topics, partitions }: SharedMetadata, row: PartitionRow): PartitionIdentity {
  const topicRow = partitions.topicRow(row);
  return {
    row,
    topicRow,
    topicGeneration: partitions.topicGeneration(row),
    topicId: topics.idOf(topicRow),
    topic: topics.nameOf(topicRow),
    partition: partitions.partition(row),
  };
}

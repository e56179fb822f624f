/** A metrics source for tests: a running node with two shards and two log directories. */

import { DirectoryHealth } from '#engine/base/directory-health.ts';
import { RequiredCapacity } from '#engine/metadata/columns/required-capacity.ts';
import { SharedMetadata, SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import type { TopicRowState } from '#engine/metadata/columns/topic-writer.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import { MetadataReader } from '#engine/metrics/metadata-reader.ts';
import { Metrics } from '#engine/metrics/metrics.ts';
import type { MetricsSource } from '#engine/metrics/metrics-source.ts';
import { brokerState, NodeCells } from '#engine/metrics/node-cells.ts';
import { RecentSums } from '#engine/metrics/recent-sums.ts';

export interface MetricsFixture {
  readonly source: MetricsSource;
  readonly node: NodeCells;
  /** The shards' metrics, followed by the coordinator's. */
  readonly threads: readonly Metrics[];
  /** Paths of directories that are offline. */
  readonly offline: Set<string>;
  readonly writer: SharedMetadataWriter;
  createTopic(topic: TopicRowState, partitions: readonly PartitionState[]): number;
}

export function metricsSource({ sharedMs }: { readonly sharedMs: number }): MetricsFixture {
  const shards = 2;
  const writer = new SharedMetadataWriter({ rowsPerSegment: 64, bytesSegmentBytes: 16_384, topicBuckets: 4 });
  const metadata = new SharedMetadata(writer.describe());
  const node = new NodeCells(NodeCells.allocate(shards));
  node.set('writtenAtMs', sharedMs);
  node.set('brokerState', brokerState.running);
  node.set('raftLeader', 1);
  node.raftRole = 'leader';
  node.set('minInsyncReplicas', 1);
  for (let shard = 0; shard < shards; shard++) node.setShardField(shard, 'isAlive', true);
  const { topics } = metadata;
  const isCurrent = (row: number, generation: number): boolean =>
    topics.isLive(row) && topics.generationOf(row) === generation;
  const threads = Array.from({ length: shards + 1 }, () => new Metrics(Metrics.allocate(8), isCurrent));
  const offline = new Set<string>();
  const source: MetricsSource = {
    nodeId: 1,
    clusterId: 'cluster',
    version: '0',
    shards,
    threads: threads.map(({ cells }) => cells),
    listeners: ['PLAINTEXT', 'CONTROLLER'],
    node,
    metadata,
    reader: new MetadataReader(metadata, 1),
    recent: new RecentSums(),
    throttled: { leader: () => 7, follower: () => 8 },
    directories: ['/a', '/b'].map((path) => {
      const space = () => ({ totalBytes: 1000, usableBytes: 400 });
      const health = new DirectoryHealth(new Int32Array(DirectoryHealth.wordsFor(0)));
      return { path, isOnline: () => !offline.has(path), logs: () => 3, space, health };
    }),
    maxPartitions: 2,
    lagNames: ['kafka_exporter'],
    lag: () => ({ groups: [], leftOut: 0 }),
    clients: undefined,
    exports: undefined,
  };
  for (const thread of threads) thread.listeners = source.listeners;
  const createTopic = (topic: TopicRowState, partitions: readonly PartitionState[]): number => {
    const needs = new RequiredCapacity();
    needs.addTopic(topic, partitions);
    for (const segment of writer.reserve(needs)) metadata.addSegment(segment);
    return writer.createTopic(topic, partitions);
  };
  return { source, node, threads, offline, writer, createTopic };
}

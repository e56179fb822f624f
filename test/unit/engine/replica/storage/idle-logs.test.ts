/** Operators change the files and the configs of logs that are closed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { shardDelta } from '../../../../support/nodes/configure-shard.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const recordCount = 4;
const properties = {
  'millrace.partition.idle.ms': '500',
  'replica.fetch.wait.max.ms': '100',
  'log.initial.task.delay.ms': '0',
};

const isClosed = ({ nodes }: ReplicaCluster) => [...nodes.values()].every((node) => !node.isOpen(clusterTopic, 0));
const logOf = ({ nodes }: ReplicaCluster, id: number) => nodes.get(id)!.partition(clusterTopic, 0).log;
const segmentsOn = ({ disks }: ReplicaCluster, id: number) =>
  Object.keys(disks.get(id)!.contents())
    .filter((path) => path.endsWith('.log'))
    .sort();

/** Each record has a segment of its own. */
async function written(nodes: number, more: Record<string, string> = {}): Promise<ReplicaCluster> {
  const cluster = await ReplicaCluster.start({
    nodes,
    partitions: 1,
    keepsSummaries: true,
    properties: new Map(Object.entries({ ...properties, ...more })),
    topicConfigs: new Map([['internal.segment.bytes', '100']]),
  });
  for (let count = 0; count < recordCount; count++)
    await cluster.produceAndWait(1, 0, testBatch({ timestampMs: cluster.clock.wallMs() }));
  return cluster;
}

async function closeLogs(cluster: ReplicaCluster): Promise<void> {
  // The shards tick only at whole multiples of the step.
  await cluster.run(10 - (cluster.clock.monotonicMs() % 10));
  await cluster.run(8000, 10);
  assert.ok(isClosed(cluster));
}

const cleanings = ['deleted with their indexes', 'deleted', 'emptied'] as const;

async function cleanOldest(cluster: ReplicaCluster, id: number, how: (typeof cleanings)[number]): Promise<void> {
  const disk = cluster.disks.get(id)!;
  for (const segment of segmentsOn(cluster, id).slice(0, 2)) {
    const all = Object.keys(disk.contents()).filter((path) => path.startsWith(segment.slice(0, -'log'.length)));
    for (const path of how === 'deleted with their indexes' ? all : [segment]) {
      await completed((done) =>
        how === 'emptied' ? disk.replaceFile(path, new Uint8Array(0), done) : disk.remove(path, done),
      );
    }
  }
}

async function assertWritable(cluster: ReplicaCluster): Promise<void> {
  const batch = testBatch({ timestampMs: cluster.clock.wallMs() });
  assert.deepEqual(await cluster.produceAndWait(1, 0, batch), { errorCode: 0, baseOffset: recordCount });
}

for (const how of cleanings) {
  test(`the log start offset rises if the oldest segments of a closed log are ${how} on every replica`, async () => {
    for (const nodes of [1, 3]) {
      const cluster = await written(nodes);
      await closeLogs(cluster);
      for (const id of cluster.nodes.keys()) await cleanOldest(cluster, id, how);
      await assertWritable(cluster);
      await cluster.until(() => logOf(cluster, 1).logStartOffset === 2, 'the log start offset rises');
      assert.equal(cluster.state(0).isr.length, nodes);
    }
  });

  test(`other replicas supply the oldest segments of a closed log that are ${how} on its leader`, async () => {
    const cluster = await written(3);
    await closeLogs(cluster);
    await cleanOldest(cluster, 1, how);
    await assertWritable(cluster);
    await cluster.until(() => logOf(cluster, 1).sizeBytes === logOf(cluster, 2).sizeBytes, 'the log is repaired');
    assert.deepEqual([logOf(cluster, 1).logStartOffset, logOf(cluster, 2).logStartOffset], [0, 0]);
  });
}

test('segments below the log start offset may be deleted from a closed log', async () => {
  const cluster = await written(1);
  await closeLogs(cluster);
  const partition = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  await cluster.until(() => partition.isOpen, 'the log opens');
  partition.log.retention.deleteRecordsBefore(2);
  partition.logChanged('start');
  await closeLogs(cluster);
  assert.equal(segmentsOn(cluster, 1).length, recordCount);
  await cleanOldest(cluster, 1, 'deleted with their indexes');
  await assertWritable(cluster);
});

test('a shorter retention that is not due yet applies to a closed log when it is, and does not open it before', async () => {
  for (const formerMs of ['604800000', '-1']) {
    const cluster = await written(1, {
      'log.retention.ms': formerMs,
      'log.retention.check.interval.ms': '1000',
      'millrace.partition.idle.ms': '3000',
    });
    await closeLogs(cluster);
    const segments = segmentsOn(cluster, 1);
    const brokerConfigs = { cluster: [['log.retention.ms', '20000'] as [string, string]], broker: [] };
    for (const shard of cluster.nodes.get(1)!.shards)
      shard.apply(shardDelta({ brokerConfigs, cluster: cluster.view() }));
    for (let ms = 0; ms < 8000; ms += 10) {
      await cluster.run(10, 10);
      assert.ok(isClosed(cluster));
    }
    assert.deepEqual(segmentsOn(cluster, 1), segments);
    await cluster.run(8000, 10);
    assert.ok(!segmentsOn(cluster, 1).includes(segments[0]), `after a retention of ${formerMs}`);
  }
});

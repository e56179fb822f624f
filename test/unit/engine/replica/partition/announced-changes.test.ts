import assert from 'node:assert/strict';
import { test } from 'node:test';
import { appendTo } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

test('other threads see the new end and size of a log that has changed without an append of its own', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 1, shards: 1, partitions: 1 });
  const node = cluster.nodes.get(1)!;
  const partition = node.partition(clusterTopic, 0);
  const { log, identity } = partition;
  await appendTo(log, { count: 3 });
  partition.logChanged('end');
  const { runtime } = node.shards[0].metadata;
  assert.deepEqual([runtime.logEndOffset(identity.row), runtime.sizeBytes(identity.row)], [3, log.sizeBytes]);
});

test('an empty follower gets a log at startup only if it is assigned to a directory that is gone', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 1, partitions: 1 });
  await cluster.run(20);
  const node = cluster.nodes.get(2)!;
  const { replicas } = node.shards[0];
  const [present, gone] = ['moKf96qFXlheT5A2kpuclQ', '4L6g3nShT-eMCtK--X86sw'];
  replicas.table.choice.ids = [present];
  const opensIn = (directory: string): boolean => {
    node.write(clusterTopic, 0, { ...cluster.state(0), directories: [directory, directory] });
    return replicas.sleepManager!.followers.mustOpen(0, true);
  };
  assert.deepEqual([opensIn(present), opensIn(gone)], [false, true]);
});

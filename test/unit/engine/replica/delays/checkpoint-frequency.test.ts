import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogDelayFile } from '#engine/log/api/log-delay-file.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

test('the checkpoint of delayed records, which flushes the log, is not written again for every append', async (t) => {
  const cluster = await ReplicaCluster.start({ nodes: 1, shards: 1, partitions: 1 });
  const partition = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  partition.expectDelays();
  const { mock } = t.mock.method(LogDelayFile.prototype, 'write');
  for (let count = 0; count < 3; count++) await cluster.produceAndWait(1, 0, testBatch());
  await cluster.run(2);
  assert.equal(mock.callCount(), 1);
});

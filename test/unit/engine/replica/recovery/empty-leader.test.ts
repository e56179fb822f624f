/** A replica without a log is elected uncleanly, and another one without a log asks to join it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

for (const recordCount of [5, 0]) {
  test(`two empty replicas form no ISR before they know that the third has ${recordCount} records`, async () => {
    const cluster = await ReplicaCluster.start({ partitions: 1, leader: 3 });
    for (const id of [1, 2]) {
      cluster.kill(id);
      cluster.fence(id);
    }
    await cluster.run(50);
    if (recordCount > 0) await cluster.produceAndWait(3, 0, testBatch({ count: recordCount }));
    // The third broker is unfenced, but slow to reach its replica.
    cluster.kill(3);
    cluster.controller.electRecovering(1);
    for (const id of [1, 2]) await cluster.restart(id);
    await cluster.run(2000);
    assert.deepEqual(cluster.state(0).isr, [1]);
    await cluster.restart(3);
    await cluster.until(() => cluster.state(0).isr.length === 3, 'all replicas are in sync');
    assert.equal(await cluster.endOffsetAt(1, 0, -2), recordCount);
  });
}

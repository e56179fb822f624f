import assert from 'node:assert/strict';
import { test } from 'node:test';
import { truncateLeader } from '#engine/replica/importing/copied-batches.ts';
import { Gate } from '#engine/replica/partition/gate.ts';
import { quiesce } from '#engine/replica/partition/quiesce.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

async function leaderWithRecords() {
  const cluster = await ReplicaCluster.start({ nodes: 1, shards: 1, partitions: 1, directories: 2, diskMs: 1 });
  for (let count = 0; count < 2; count++) await cluster.produceAndWait(1, 0, testBatch());
  const node = cluster.nodes.get(1)!;
  return { cluster, node, partition: node.partition(clusterTopic, 0) };
}

test("a log that is moved to another directory waits for its leader's truncation, and keeps the result", async () => {
  const { cluster, node, partition } = await leaderWithRecords();
  const { log, logDirectory } = partition;
  const outcomes: boolean[] = [];
  let resume = (): void => {};
  const slowly = new Promise<void>((resolve) => (resume = resolve));
  const moving = node.move(clusterTopic, 0, 1 - logDirectory);
  truncateLeader(
    partition,
    (finished) => void slowly.then(() => log.truncateTo(1, finished)),
    (wasTried) => outcomes.push(wasTried),
  );
  assert.equal(await cluster.finish(moving), 0);
  await cluster.run(100);
  assert.deepEqual([partition.isOpen, partition.log === log], [false, true]);
  resume();
  await cluster.until(() => !node.isMoving && partition.isOpen, 'the log is moved', 2000);
  assert.deepEqual([outcomes, partition.logDirectory, partition.log.logEndOffset], [[true], 1 - logDirectory, 1]);
});

test('a caller that gives up waiting leaves the partition held for its present holder', async () => {
  const { cluster, partition } = await leaderWithRecords();
  const outcomes: boolean[] = [];
  for (let caller = 0; caller < 2; caller++) quiesce(partition, cluster.clock, 5, (isHeld) => outcomes.push(isHeld));
  await cluster.run(10);
  assert.deepEqual([outcomes, partition.isOpen], [[true, false], false]);
});

test('requests keep waiting, in order, if an earlier one of them holds the partition again', () => {
  const gate = new Gate();
  const passed: string[] = [];
  gate.pass(() => {
    gate.hold();
    gate.pass(() => passed.push('later'));
  });
  gate.pass(() => passed.push('append'));
  gate.open();
  assert.equal(passed.length, 0);
  gate.release();
  assert.deepEqual(passed, ['append', 'later']);
});

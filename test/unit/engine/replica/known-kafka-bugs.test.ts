/** Regression tests for known follower bugs in Apache Kafka, named by issue number. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReplicationOutcome } from '#engine/replica/following/followed-log.ts';
import { FollowedPartition } from '#engine/replica/following/follower.ts';
import { checksum } from '#native/checksum.ts';
import { leaderRecords } from '../../../support/samples/leader-records.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../support/worlds/replica-cluster.ts';

test('a follower stops appending at a batch that is corrupt or has an unknown epoch (KAFKA-18723)', async () => {
  const cluster = await ReplicaCluster.start();
  const { log } = cluster.nodes.get(2)!.partition(clusterTopic, 0);
  const followed = new FollowedPartition(cluster.nodes.get(2)!.partition(clusterTopic, 0), 0, checksum);
  const copy = async (...batches: Uint8Array[]): Promise<ReplicationOutcome | undefined> => {
    let outcome: ReplicationOutcome | undefined;
    followed.append(leaderRecords(Buffer.concat(batches)), (copied) => void (outcome = copied));
    await cluster.settle();
    return outcome;
  };
  const at = (baseOffset: number, partitionLeaderEpoch = 0) => testBatch({ baseOffset, partitionLeaderEpoch });
  assert.equal(await copy(at(0), at(1, 1)), 'ok');
  assert.equal(log.logEndOffset, 1);
  const broken = at(2);
  broken[broken.length - 1]! ^= 1;
  assert.equal(await copy(at(1), broken, at(3)), 'corrupt');
  assert.equal(log.logEndOffset, 2);
});

test('truncation below the high watermark is logged and lowers it (KAFKA-9491, KAFKA-14704, KAFKA-19474)', async () => {
  const cluster = await ReplicaCluster.start();
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 2 })))?.errorCode, 0);
  cluster.kill(3);
  cluster.fence(3);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 4 })))?.errorCode, 0);
  const { log } = cluster.nodes.get(2)!.partition(clusterTopic, 0);
  await cluster.until(() => log.highWatermark === 6, 'the follower knows what is committed');
  cluster.network.cut('1', '3');
  await cluster.restart(3);
  // Simulate an unclean election.
  const { partitions } = cluster.controller.topics[0]!;
  const { leaderEpoch, partitionEpoch } = partitions[0]!;
  const elected = { leader: 3, isr: [3], leaderEpoch: leaderEpoch + 1, partitionEpoch: partitionEpoch + 1 };
  partitions[0] = { ...partitions[0]!, ...elected };
  cluster.controller.offset += 1;
  cluster.publish();
  const ends: [number, number][] = [];
  await cluster.until(() => {
    ends.push([log.highWatermark, log.logEndOffset]);
    return log.logEndOffset === 2;
  }, 'the follower has truncated');
  // Heal only now, or the new leader could replicate the missing records before it learns of its election.
  cluster.network.heal();
  assert.deepEqual(
    ends.filter(([highWatermark, end]) => highWatermark > end),
    [],
  );
  assert.equal((await cluster.produceAndWait(3, 0, testBatch({ count: 3 })))?.baseOffset, 2);
  await cluster.until(() => log.highWatermark === 5, 'it is committed on the follower');
  const said = cluster.logger.lines.map(({ message }) => message);
  const [parts, truncated] = [
    'truncating a log that has diverged from its leader',
    'a log was truncated to the point where it agrees with its leader',
  ];
  assert.ok(said.includes(parts) && said.indexOf(parts) < said.indexOf(truncated), said.join('\n'));
});

test('a restarted follower truncates by leader epoch, not to its high watermark (KAFKA-7897)', async () => {
  const cluster = await ReplicaCluster.start();
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 2 })))?.errorCode, 0);
  for (const id of [2, 3]) cluster.kill(id);
  cluster.network.cut('1', '2');
  cluster.network.cut('1', '3');
  await cluster.restart(2);
  const partition = cluster.nodes.get(2)!.partition(clusterTopic, 0);
  await cluster.until(() => partition.isOpen, 'the log is open');
  assert.deepEqual([partition.log.highWatermark, partition.log.logEndOffset], [0, 2]);
  cluster.fence(1);
  await cluster.until(() => cluster.state(0).leader === 2 && partition.role === 'leader', 'it leads');
  cluster.fence(3);
  await cluster.until(() => partition.log.highWatermark === 2, 'what was acknowledged is committed still');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { deleteRecordsBefore } from '#engine/replica/partition/delete-records.ts';
import { configureShard } from '../../../support/nodes/configure-shard.ts';
import { oldRecords } from '../../../support/samples/old-batches.ts';
import { readFrom, testBatch } from '../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../support/worlds/replica-cluster.ts';

test('acks=all is acknowledged only after the followers have the records', async () => {
  const cluster = await ReplicaCluster.start();
  const batch = testBatch({ count: 3 });
  assert.deepEqual(await cluster.produceAndWait(1, 0, batch), { errorCode: 0, baseOffset: 0 });
  for (const node of cluster.nodes.values()) {
    const { log } = node.partition(clusterTopic, 0);
    assert.equal(log.logEndOffset, 3);
  }
  assert.equal(cluster.nodes.get(1)!.partition(clusterTopic, 0).log.highWatermark, 3);
  await cluster.run(600);
  for (const node of cluster.nodes.values()) {
    assert.equal(node.partition(clusterTopic, 0).log.highWatermark, 3);
  }
  const refused = await cluster.produceAndWait(2, 0, testBatch());
  assert.equal(refused?.errorCode, errorCode.NOT_LEADER_OR_FOLLOWER);
});

test('a dead follower leaves the ISR, and rejoins once it has caught up', async () => {
  const properties = new Map([['replica.lag.time.max.ms', '2000']]);
  const cluster = await ReplicaCluster.start({ properties });
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  cluster.kill(3);
  // The follower is not fenced, so only the leader notices that it lags.
  const before = cluster.clock.monotonicMs();
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  assert.ok(cluster.clock.monotonicMs() - before >= 1000, 'the ISR holds the high watermark back');
  assert.deepEqual(cluster.state(0).isr, [1, 2]);
  await cluster.restart(3);
  await cluster.until(() => cluster.state(0).isr.length === 3, 'the follower is in sync again');
  await cluster.run(600);
  assert.equal(cluster.nodes.get(3)!.partition(clusterTopic, 0).log.highWatermark, 2);
});

test('all replicas of a killed node rejoin the ISR, even if retention runs before their recovery', async () => {
  const properties = new Map([
    ['log.initial.task.delay.ms', '0'],
    ['log.retention.check.interval.ms', '1000'],
  ]);
  const cluster = await ReplicaCluster.start({ properties, shards: 1, partitions: 60, diskMs: 20 });
  const all = Array.from({ length: 60 }, (_, partition) => partition);
  for (const partition of all) {
    assert.equal((await cluster.produceAndWait(cluster.state(partition).leader, partition, testBatch()))?.errorCode, 0);
  }
  cluster.kill(3);
  cluster.fence(3);
  await cluster.run(100);
  await cluster.restart(3);
  await cluster.until(() => all.every((partition) => cluster.state(partition).isr.includes(3)), 'all are in sync');
});

test('a replica in a failed directory leaves the ISR without delaying producers, and is not re-added', async () => {
  const cluster = await ReplicaCluster.start({ directories: 2, partitions: 4, shards: 1 });
  const all = [0, 1, 2, 3];
  const produceTo = async (partitions: readonly number[]): Promise<void> => {
    for (const partition of partitions) {
      const produced = await cluster.produceAndWait(cluster.state(partition).leader, partition, testBatch());
      assert.equal(produced?.errorCode, 0);
    }
  };
  await produceTo(all);
  const lost = cluster.nodes.get(3)!.partitionsIn(clusterTopic, 1);
  assert.deepEqual(
    lost.map((partition) => cluster.state(partition).leader),
    [2, 1],
  );
  // Followers know the high watermark, so leaders have nothing to tell them about idle logs.
  await cluster.run(1200);
  cluster.breakDirectory(3, 1);
  await produceTo(lost.slice(0, 1));
  const isIn = (partition: number): boolean => cluster.state(partition).isr.includes(3);
  await cluster.until(() => !lost.some(isIn), 'the replicas are out of sync');
  await cluster.run(20);
  cluster.controller.lostWanted = 0;
  await cluster.run(3000);
  assert.equal(cluster.controller.lostWanted, 0);
  await produceTo(all);
  const left = all.filter((partition) => !lost.includes(partition));
  assert.deepEqual(all.filter(isIn), left);
  cluster.kill(3);
  await cluster.restart(3);
  await cluster.until(() => lost.every(isIn), 'they are in sync again');
});

test('partitions are redistributed and keep replicating when num.replica.fetchers changes', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 1, partitions: 8 });
  const connections: string[] = [];
  const produceToAll = async (): Promise<void> => {
    for (let partition = 0; partition < 8; partition++) {
      assert.equal((await cluster.produceAndWait((partition % 2) + 1, partition, testBatch()))?.errorCode, 0);
    }
  };
  await produceToAll();
  const { network } = cluster;
  const connect = network.connect.bind(network);
  network.connect = (from, ...rest) => {
    connections.push(from);
    return connect(from, ...rest);
  };
  for (const { shards } of cluster.nodes.values()) configureShard(shards[0]!, [['num.replica.fetchers', '3']]);
  await produceToAll();
  for (const id of ['1', '2']) assert.equal(connections.filter((from) => from === id).length, 2, 'two more fetchers');
  for (const { shards } of cluster.nodes.values()) configureShard(shards[0]!, []);
  await produceToAll();
  for (const node of cluster.nodes.values()) {
    for (let partition = 0; partition < 8; partition++) {
      assert.equal(node.partition(clusterTopic, partition).log.logEndOffset, 3);
    }
  }
});

test('acks=all does not wait while another partition of the follower catches up', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 1, partitions: 4 });
  const [busy, behind] = [0, 2];
  const produce = async (partition: number): Promise<number | undefined> =>
    (await cluster.produceAndWait(1, partition, testBatch(), { timeoutMs: 100 }))?.errorCode;
  assert.deepEqual([await produce(busy), await produce(behind)], [0, 0]);
  cluster.network.cut('1', '2');
  const state = cluster.state(behind);
  cluster.controller.topics[0]!.partitions[behind] = { ...state, isr: [1], partitionEpoch: state.partitionEpoch + 1 };
  cluster.controller.offset += 1;
  cluster.publish();
  await cluster.run(50);
  assert.equal(await produce(behind), 0);
  // A held log simulates one that takes long to write.
  const slow = cluster.nodes.get(2)!.partition(clusterTopic, behind);
  slow.hold();
  cluster.network.heal();
  await cluster.run(3000);
  assert.deepEqual([await produce(busy), await produce(busy)], [0, 0]);
  assert.deepEqual([slow.log.logEndOffset, cluster.state(behind).isr], [1, [1]]);
  slow.release();
  await cluster.until(() => cluster.state(behind).isr.length === 2, 'the replica has caught up');
  assert.deepEqual([await produce(behind), await produce(busy), slow.log.logEndOffset], [0, 0, 3]);
});

test('with too few in-sync replicas, acks=all is rejected before the append or fails after it', async () => {
  const properties = new Map([['replica.lag.time.max.ms', '2000']]);
  const topicConfigs = new Map([['min.insync.replicas', '2']]);
  const cluster = await ReplicaCluster.start({ properties, topicConfigs });
  cluster.kill(2);
  cluster.kill(3);
  const late = await cluster.produceAndWait(1, 0, testBatch(), { timeoutMs: 6000 });
  assert.equal(late?.errorCode, errorCode.REQUEST_TIMED_OUT);
  assert.deepEqual(cluster.state(0).isr, [1]);
  const refused = await cluster.produceAndWait(1, 0, testBatch());
  assert.equal(refused?.errorCode, errorCode.NOT_ENOUGH_REPLICAS);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch(), { acks: 1 }))?.errorCode, 0);
  const { log } = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  assert.equal(log.logEndOffset, 2);
  assert.equal(log.highWatermark, 0);
  await cluster.restart(2);
  await cluster.until(() => log.highWatermark === 2, 'what was written is committed with the second replica');
});

test('later batches of a new producer are rejected until it retries its rejected first batch', async () => {
  const properties = new Map([['replica.lag.time.max.ms', '2000']]);
  const topicConfigs = new Map([['min.insync.replicas', '2']]);
  const cluster = await ReplicaCluster.start({ properties, topicConfigs });
  const produce = async (node: number, partition: number, producerId: bigint, baseSequence: number) => {
    const batch = testBatch({ producerId, producerEpoch: 0, baseSequence });
    return (await cluster.produceAndWait(node, partition, batch))?.errorCode;
  };
  cluster.kill(3);
  cluster.kill(2);
  // A sleeping partition notices dead followers only when a record is produced.
  assert.equal((await cluster.produceAndWait(1, 0, testBatch(), { acks: 1 }))?.errorCode, 0);
  await cluster.until(() => cluster.state(0).isr.length === 1, 'no follower is in sync');
  await cluster.run(20);
  assert.equal(await produce(1, 0, 7n, 0), errorCode.NOT_ENOUGH_REPLICAS);
  await cluster.restart(2);
  await cluster.until(() => cluster.state(0).isr.length === 2, 'a follower is in sync again');
  await cluster.run(20);
  assert.equal(await produce(1, 0, 7n, 1), errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  assert.equal(await produce(1, 0, 8n, 50), 0, 'a producer whose state has expired continues with its next sequence');
  for (const sequence of [0, 1]) assert.equal(await produce(1, 0, 7n, sequence), 0);
  // A partition's row shows the new leader shortly before the shard is notified.
  const node = cluster.nodes.get(2)!;
  const before = cluster.state(0);
  cluster.controller.fence(1);
  node.write(clusterTopic, 0, cluster.state(0));
  assert.equal(await produce(2, 0, 9n, 0), errorCode.NOT_LEADER_OR_FOLLOWER);
  node.write(clusterTopic, 0, before);
  cluster.publish();
  await cluster.restart(3);
  await cluster.until(() => cluster.state(0).isr.length === 2, 'the new leader has a follower in sync');
  await cluster.run(20);
  assert.equal(await produce(2, 0, 9n, 1), errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  for (const sequence of [0, 1]) assert.equal(await produce(2, 0, 9n, sequence), 0);
});

test('a former leader truncates its unreplicated records when it returns as a follower', async () => {
  const cluster = await ReplicaCluster.start();
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 2 })))?.errorCode, 0);
  // Cut the leader off from its followers.
  cluster.network.cut('1', '2');
  cluster.network.cut('1', '3');
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 5 }), { acks: 1 }))?.baseOffset, 2);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 5 }), { acks: 1 }))?.baseOffset, 7);
  let stuck: number | null | undefined;
  cluster.produce(1, 0, testBatch(), (produced) => void (stuck = produced?.errorCode ?? null));
  await cluster.run(20);
  cluster.fence(1);
  await cluster.until(() => stuck !== undefined, 'the old leader learns that it no longer leads');
  assert.equal(stuck, errorCode.NOT_LEADER_OR_FOLLOWER);
  await cluster.until(() => cluster.nodes.get(2)!.partition(clusterTopic, 0).role === 'leader', 'the next one leads');
  assert.equal((await cluster.produceAndWait(2, 0, testBatch({ count: 3 })))?.baseOffset, 2);
  cluster.network.heal();
  cluster.controller.unfence(1);
  cluster.publish();
  await cluster.until(() => cluster.state(0).isr.length === 3, 'all are in sync again');
  await cluster.run(600);
  for (const node of cluster.nodes.values()) {
    const { log } = node.partition(clusterTopic, 0);
    assert.equal(log.logEndOffset, 5);
    assert.equal(log.highWatermark, 5);
    assert.deepEqual(log.epochs.endOffsetFor(0), { epoch: 0, endOffset: 2 });
    assert.equal(log.epochs.latest, 1);
  }
});

test('a replica that is reassigned away is deleted, and replicates from scratch when it returns', async () => {
  const cluster = await ReplicaCluster.start();
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 4 })))?.errorCode, 0);
  const topic = cluster.controller.topics[0]!;
  cluster.controller.reassign(topic, 0, [1, 2]);
  cluster.publish();
  await cluster.run(20);
  const names = Object.keys(cluster.disks.get(3)!.contents()).map((path) => path.split('/')[0]);
  assert.ok(!names.includes(`${clusterTopic}-0`), `${names}`);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 2 })))?.errorCode, 0);
  cluster.controller.reassign(topic, 0, [1, 2, 3]);
  cluster.publish();
  await cluster.until(() => cluster.state(0).isr.length === 3, 'the new replica is in sync');
  const { log } = cluster.nodes.get(3)!.partition(clusterTopic, 0);
  assert.equal(log.logStartOffset, 0);
  assert.equal(log.logEndOffset, 6);
});

test('a leader that is reassigned away during a write fails pending produce requests immediately', async () => {
  const cluster = await ReplicaCluster.start({ diskMs: 20 });
  const leader = cluster.nodes.get(1)!;
  const partition = leader.partition(clusterTopic, 0);
  await cluster.until(() => partition.isOpen, 'the log is open');
  const { log } = partition;
  let code: number | undefined;
  cluster.produce(1, 0, testBatch(), (produced) => void (code = produced?.errorCode), { timeoutMs: 60_000 });
  await cluster.until(() => log.nextOffset === 1, 'it is being written');
  assert.equal(log.logEndOffset, 0);
  cluster.controller.reassign(cluster.controller.topics[0]!, 0, [2, 3]);
  leader.publish(cluster.controller.topics, cluster.view());
  await cluster.until(() => code !== undefined, 'the producer gets its response long before its timeout');
  assert.equal(code, errorCode.NOT_LEADER_OR_FOLLOWER);
});

test("a follower that is behind the leader's log start offset resumes from that offset", async () => {
  const cluster = await ReplicaCluster.start({ properties: new Map([['replica.lag.time.max.ms', '2000']]) });
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 4 })))?.errorCode, 0);
  cluster.kill(3);
  cluster.fence(3);
  await cluster.run(20);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 6 })))?.errorCode, 0);
  // Advance the log start offset, as DeleteRecords does.
  const leader = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  assert.ok(leader.log.retention.deleteRecordsBefore(8));
  leader.logChanged('start');
  await cluster.restart(3);
  await cluster.until(() => cluster.state(0).isr.length === 3, 'the follower is in sync again');
  await cluster.run(600);
  for (const node of cluster.nodes.values()) {
    const { log } = node.partition(clusterTopic, 0);
    assert.equal(log.logEndOffset, 10);
    assert.equal(log.logStartOffset, 8);
  }
});

test('DeleteRecords completes when all live replicas have advanced their log start offset', async () => {
  const cluster = await ReplicaCluster.start();
  for (let n = 0; n < 6; n++) await cluster.produceAndWait(1, 0, testBatch());
  await cluster.run(600);
  const deleteBefore = async (offset: number, timeoutMs: number): Promise<readonly [number, number]> => {
    let response: readonly [number, number] | undefined;
    const leader = cluster.nodes.get(1)!.partition(clusterTopic, 0);
    deleteRecordsBefore(leader, offset, timeoutMs, (code, low) => {
      response = [code, low];
    });
    await cluster.until(() => response !== undefined, 'a response');
    return response!;
  };
  assert.deepEqual(await deleteBefore(3, 10_000), [0, 3]);
  for (const node of cluster.nodes.values()) {
    assert.equal(node.partition(clusterTopic, 0).log.logStartOffset, 3);
  }
  // One replica is down but not fenced yet, so it still holds back the low watermark.
  cluster.kill(3);
  assert.deepEqual(await deleteBefore(5, 1500), [errorCode.REQUEST_TIMED_OUT, 3]);
  const before = cluster.clock.monotonicMs();
  const waiting = deleteBefore(6, 60_000);
  cluster.fence(3);
  assert.deepEqual(await waiting, [0, 6]);
  assert.ok(cluster.clock.monotonicMs() - before < 10_000, 'a fenced broker is not waited for');
});

test('consumers fetch committed records from the follower in their rack when the leader redirects them', async () => {
  const selector = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';
  const cluster = await ReplicaCluster.start({ properties: new Map([['replica.selector.class', selector]]) });
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 4 })))?.errorCode, 0);
  await cluster.run(600);
  assert.equal((await cluster.fetchAndWait(1, 0, 0, 'rack-1')).preferredReadReplica, -1);
  assert.equal((await cluster.fetchAndWait(1, 0, 0, 'rack-7')).preferredReadReplica, -1);
  const sent = await cluster.fetchAndWait(1, 0, 0, 'rack-3');
  assert.equal(sent.preferredReadReplica, 3);
  assert.equal(sent.records?.length ?? 0, 0);
  const read = await cluster.fetchAndWait(3, 0, 0, 'rack-3');
  assert.deepEqual([read.errorCode, read.highWatermark, read.preferredReadReplica], [0, 4n, -1]);
  assert.equal(splitBatches(read.records!).length, 1);
  // The record stays uncommitted, because a follower cannot acknowledge it.
  cluster.network.cut('1', '2');
  assert.equal((await cluster.produceAndWait(1, 0, testBatch(), { acks: 1 }))?.errorCode, 0);
  await cluster.run(20);
  const { log } = cluster.nodes.get(3)!.partition(clusterTopic, 0);
  assert.equal(log.logEndOffset, 5);
  assert.equal((await cluster.fetchAndWait(3, 0, 4, 'rack-3')).records?.length ?? 0, 0);
});

test('only a debugging consumer can get the end offset from a follower', async () => {
  const [consumer, comparer] = [-1, -2];
  const cluster = await ReplicaCluster.start({ nodes: 2 });
  cluster.controller.reassign(cluster.controller.topics[0]!, 1, [2]);
  cluster.publish();
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 3 })))?.errorCode, 0);
  for (const id of [1, 2]) assert.equal(await cluster.endOffsetAt(id, 0, comparer), 3);
  assert.equal(await cluster.endOffsetAt(1, 0, consumer), 3);
  assert.equal(await cluster.endOffsetAt(2, 0, consumer), -errorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(await cluster.endOffsetAt(1, 1, comparer), -errorCode.NOT_LEADER_OR_FOLLOWER, 'it has no replica');
});

test('a new leader reports no end offset to consumers until its high watermark has caught up', async () => {
  const [consumer, comparer] = [-1, -2];
  const cluster = await ReplicaCluster.start();
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 3 })))?.errorCode, 0);
  for (const id of [1, 3]) cluster.kill(id);
  cluster.fence(1);
  await cluster.run(20);
  assert.equal(cluster.nodes.get(2)!.partition(clusterTopic, 0).log.highWatermark, 0);
  assert.equal(await cluster.endOffsetAt(2, 0, consumer), -errorCode.OFFSET_NOT_AVAILABLE);
  assert.equal(await cluster.endOffsetAt(2, 0, comparer), 3);
  cluster.fence(3);
  await cluster.run(20);
  assert.equal(await cluster.endOffsetAt(2, 0, consumer), 3);
});

test('a new replica goes to the directory that was requested for it, and can be moved within its node', async () => {
  const cluster = await ReplicaCluster.start({ directories: 2 });
  assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 4 })))?.errorCode, 0);
  const topic = cluster.controller.topics[0]!;
  cluster.controller.reassign(topic, 0, [1, 2]);
  cluster.publish();
  await cluster.run(20);
  const node = cluster.nodes.get(3)!;
  for (const directory of [1, 0]) {
    assert.equal(await cluster.moveLog(3, clusterTopic, 0, directory), errorCode.REPLICA_NOT_AVAILABLE);
    assert.equal(await cluster.moveLog(3, 'unknown', 0, directory), errorCode.UNKNOWN_TOPIC_OR_PARTITION);
    cluster.controller.reassign(topic, 0, [1, 2, 3]);
    cluster.publish();
    await cluster.until(() => cluster.state(0).isr.length === 3, 'the new replica is in sync');
    assert.equal(node.partition(clusterTopic, 0).logDirectory, directory);
    assert.equal(await cluster.moveLog(3, clusterTopic, 0, 1 - directory), 0);
    await cluster.until(() => node.partition(clusterTopic, 0).logDirectory === 1 - directory, 'it has moved');
    assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
    const { log } = node.partition(clusterTopic, 0);
    assert.equal(log.logEndOffset, cluster.nodes.get(1)!.partition(clusterTopic, 0).log.logEndOffset);
    cluster.controller.reassign(topic, 0, [1, 2]);
    cluster.publish();
    await cluster.run(20);
  }
});

test('followers replicate legacy-format batches unchanged', async () => {
  const cluster = await ReplicaCluster.start();
  const { log } = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  const old = [...(await oldRecords(0, 0, 20)), ...(await oldRecords(1, 20, 40))];
  for (const batch of old) log.stage(batch, 0, batch.length);
  await completed((done) => log.submit(done));
  assert.deepEqual(await cluster.produceAndWait(1, 0, testBatch({ count: 3 })), { errorCode: 0, baseOffset: 40 });
  for (const node of cluster.nodes.values()) {
    const copy = node.partition(clusterTopic, 0).log;
    assert.equal(copy.logEndOffset, 43);
    const read = await readFrom(copy, 0, 1 << 20, 40);
    assert.ok(read !== 'out-of-range');
    assert.deepEqual(Buffer.from(read.bytes), Buffer.concat(old));
  }
});

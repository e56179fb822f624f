import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Shard } from '#engine/shard/shard.ts';
import { interruptedRead } from '../../../../support/worlds/interrupted-read.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const partitions = 30;

test('log recovery after a crash has limited concurrency, and all replicas rejoin the ISR', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 1, partitions, diskMs: 2 });
  for (let partition = 0; partition < partitions; partition++) {
    assert.equal((await cluster.produceAndWait((partition % 2) + 1, partition, testBatch()))?.errorCode, 0);
  }
  cluster.kill(2);
  cluster.fence(2);
  await cluster.run(20);
  await cluster.restart(2);
  const node = cluster.nodes.get(2)!;
  const { replicas } = node.shards[0]!;
  let max = 0;
  const isInSync = (): boolean => {
    max = Math.max(max, [...replicas.table.live()].filter(({ isOpen }) => !isOpen).length);
    return cluster.controller.topics[0]!.partitions.every(({ isr }) => isr.length === 2);
  };
  await cluster.until(isInSync, 'all replicas are in sync again');
  // The limit comes from num.recovery.threads.per.data.dir.
  assert.equal(max, 2);
  assert.equal((await cluster.produceAndWait(1, 1, testBatch()))?.errorCode, 0);
  assert.equal(node.partition(clusterTopic, 1).log.logEndOffset, 2);
});

test('a replica rejoins the ISR after a crash, although retention was closing its log when the shard started', async (t) => {
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 1, partitions: 1, diskMs: 2 });
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  cluster.kill(2);
  cluster.fence(2);
  await cluster.run(20);
  const held = t.mock.method(Shard.prototype, 'recover', () => {});
  await cluster.restart(2);
  held.mock.restore();
  const [shard] = cluster.nodes.get(2)!.shards;
  const { maintenance, replicas } = shard;
  maintenance.checkRetentionSoon();
  maintenance.tick();
  await cluster.until(() => replicas.table.liveCount === 1, 'retention opens the log');
  await cluster.until(() => replicas.table.liveCount === 0, 'retention begins to close the log');
  assert.ok(maintenance.isRetentionPending);
  // With many partitions, the start takes long enough for the log to be closed before recovery begins.
  Array.from(replicas.start());
  await cluster.until(() => !maintenance.isRetentionPending, 'the log is closed');
  shard.recover();
  await cluster.until(
    () => cluster.controller.topics[0].partitions[0].isr.length === 2,
    'the replica is in sync again',
  );
});

test("a metadata update during a row read never makes a replica the leader in another broker's epoch", async () => {
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 1, partitions: 1 });
  const node = cluster.nodes.get(1)!;
  const { replicas } = node.shards[0]!;
  const partition = node.partition(clusterTopic, 0);
  const { row } = partition.identity;
  const state = cluster.controller.topics[0]!.partitions[0]!;
  let epoch = 1;
  for (let at = 1, isWritten = true; isWritten; at++, epoch += 2) {
    node.write(clusterTopic, 0, { ...state, leader: 1, leaderEpoch: epoch, partitionEpoch: epoch });
    const other = { ...state, leader: 2, leaderEpoch: epoch + 1, partitionEpoch: epoch + 1 };
    isWritten = interruptedRead(
      at,
      () => replicas.update(row),
      () => node.write(clusterTopic, 0, other),
    );
    assert.equal(partition.role === 'leader', partition.leaderEpoch === epoch, `written before load ${at}`);
    replicas.update(row);
  }
  assert.ok(epoch > 10);
});

test('repeatedly moving a log back and forth logs only a few lines per minute', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 1, shards: 1, partitions: 1, directories: 2 });
  const node = cluster.nodes.get(1)!;
  const from = node.partition(clusterTopic, 0).logDirectory;
  const startMs = cluster.clock.monotonicMs();
  const rounds = 30;
  for (let round = 0; round < rounds; round++) {
    assert.equal(await cluster.moveLog(1, clusterTopic, 0, 1 - from), 0);
    assert.equal(await cluster.moveLog(1, clusterTopic, 0, from), 0);
  }
  assert.ok(cluster.clock.monotonicMs() - startMs < 60_000);
  const moves = cluster.logger.lines.filter(({ message }) => / move/.test(message));
  assert.ok(moves.length >= 2 * rounds, 'each move has its lines at the debug level');
  const written = Map.groupBy(
    moves.filter(({ level }) => level !== 'debug'),
    ({ message }) => message,
  );
  for (const [message, lines] of written) assert.ok(lines.length <= 12, `${lines.length} times: ${message}`);
  assert.ok(written.size > 0);
});

test('a log that is still closing when its topic is deleted does not write to a row that was reused', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 1, shards: 1, partitions: 1, diskMs: 2 });
  const node = cluster.nodes.get(1)!;
  const { replicas } = node.shards[0]!;
  const { runtime } = replicas.metadata;
  for (let i = 0; i < 3; i++) assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  const partition = node.partition(clusterTopic, 0);
  await cluster.until(() => partition.isIdle, 'the partition is idle');
  const { row, topic, topicId } = partition.identity;
  let isClosed = false;
  assert.ok(replicas.dropIdle(partition, () => void (isClosed = true)));
  replicas.remove({ topic, topicId, partition: 0, row, topicDeleted: true, isSeen: true });
  // Simulates the reuse of the row by another partition.
  runtime.setRecoveryPoint(row, 0);
  await cluster.until(() => isClosed, 'the log is closed');
  assert.equal(runtime.recoveryPoint(row), 0);
});

test('a shard that has closed its logs removes none, because the last checkpoint may already list them', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 1, shards: 1, partitions: 1 });
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  const node = cluster.nodes.get(1)!;
  const { identity, name } = node.partition(clusterTopic, 0);
  await cluster.finish(new Promise((done) => node.shards[0]!.close(done)));
  node.shards[0]!.replicas.remove({ ...identity, topicDeleted: true, isSeen: true });
  await cluster.run(10);
  assert.ok(Object.keys(cluster.disks.get(1)!.contents()).some((path) => path.startsWith(`${name}/`)));
});

/** The simulated part of test/crash/aged. Here topics are not durable, and a power failure takes all that it can. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { deleteRecordsBefore } from '#engine/replica/partition/delete-records.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const endOffset = 10;
const partitionOn = (cluster: ReplicaCluster, id: number) => cluster.nodes.get(id)!.partition(clusterTopic, 0);
const errorsOf = ({ logger }: ReplicaCluster) => logger.lines.filter(({ level }) => level === 'error');

async function reassign(cluster: ReplicaCluster, replicas: number[]): Promise<void> {
  cluster.controller.reassign(cluster.controller.topics[0]!, 0, replicas);
  cluster.publish();
  await cluster.run(20);
  await cluster.until(() => cluster.state(0).isr.length === replicas.length, 'the replicas are in sync');
}

/** Each way returns the node that has the new log. */
const ways: Record<string, (cluster: ReplicaCluster) => Promise<number>> = {
  'an added replica': (cluster) => reassign(cluster, [1, 2]).then(() => 2),
  async 'a reassigned replica'(cluster) {
    await reassign(cluster, [1, 2]);
    await reassign(cluster, [2]);
    return 2;
  },
  async 'a log in another directory'(cluster) {
    const target = 1 - partitionOn(cluster, 1).logDirectory;
    assert.equal(await cluster.moveLog(1, clusterTopic, 0, target), 0);
    await cluster.until(() => partitionOn(cluster, 1).logDirectory === target, 'the log has moved');
    return 1;
  },
};
const startOffsets = { 'at its end': endOffset, 'at a batch': 5, 'inside a batch': 7 };
const endings = { 'a kill': undefined, 'a power failure': { survives: () => false } };

for (const [way, move] of Object.entries(ways)) {
  for (const [where, startOffset] of Object.entries(startOffsets)) {
    for (const [ending, crash] of Object.entries(endings)) {
      test(`${way} that starts ${where} keeps its start offset after ${ending}`, async () => {
        const cluster = await ReplicaCluster.start({ nodes: 2, shards: 1, partitions: 1, directories: 2 });
        await reassign(cluster, [1]);
        for (const offset of [0, 5])
          assert.equal((await cluster.produceAndWait(1, 0, testBatch({ count: 5 })))?.baseOffset, offset);
        await cluster.finish(
          new Promise((resolve) => deleteRecordsBefore(partitionOn(cluster, 1), startOffset, 1000, resolve)),
        );
        const id = await move(cluster);
        for (const each of [1, 2]) cluster.kill(each, crash);
        await cluster.restart(id);
        await cluster.run(20);
        const { log } = partitionOn(cluster, id);
        assert.equal(log.logStartOffset, startOffset);
        if (crash === undefined) assert.equal(log.logEndOffset, endOffset);
        assert.deepEqual(errorsOf(cluster), []);
      });
    }
  }
}

/** All that release 0.7.0 stored of an emptied partition after its reassignment. */
const leftBy070 = {
  'log-start-offset-checkpoint': '0\n2\norders 0 10\n#checksum 0 3122269429\n',
  'recovery-point-offset-checkpoint': '0\n3\norders 0 0\n__consumer_offsets 0 3\n#checksum 0 3543671328\n',
  'replication-offset-checkpoint': '0\n3\norders 0 10\n__consumer_offsets 0 4\n#checksum 0 134486310\n',
};

async function restartWith(cluster: ReplicaCluster, ids: readonly number[], files: Record<string, string>) {
  for (const id of ids) cluster.kill(id);
  for (const id of ids) {
    for (const [name, text] of Object.entries(files))
      await completed((done) => cluster.disks.get(id)!.replaceFile(name, Buffer.from(text), done));
    await cluster.restart(id);
  }
  await cluster.run(50);
}

for (const ids of [[1], [1, 2]]) {
  test(`${ids.length} emptied replicas without a directory, as 0.7.0 left them, open with their offsets`, async () => {
    const cluster = await ReplicaCluster.start({ nodes: ids.length, shards: 1, partitions: 1 });
    await restartWith(cluster, ids, leftBy070);
    for (const id of ids) assert.ok('orders-0/00000000000000000010.log' in cluster.disks.get(id)!.contents());
    assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.baseOffset, endOffset);
    assert.deepEqual(errorsOf(cluster), []);
  });
}

test('a missing directory is a loss if the log had records after its start offset', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 1, partitions: 1 });
  const lines = '0\n1\norders 0 12\n';
  await restartWith(cluster, [1], {
    ...leftBy070,
    'replication-offset-checkpoint': lines,
    'recovery-point-offset-checkpoint': lines,
  });
  assert.ok(partitionOn(cluster, 1).isDamaged);
});

test('a replica that is out of sync does not take the start offset of an earlier topic with the same name', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 1, partitions: 1 });
  cluster.fence(2);
  await restartWith(cluster, [2], leftBy070);
  await cluster.until(() => cluster.state(0).isr.length === 2, 'the replica is in sync');
  assert.equal(partitionOn(cluster, 2).log.logStartOffset, 0);
  assert.deepEqual(
    cluster.logger.lines.filter(({ message }) => message.includes('truncated')),
    [],
  );
});

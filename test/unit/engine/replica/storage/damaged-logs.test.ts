import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CopyReservation } from '#engine/replica/copying/copy-space.ts';
import { resignDamaged } from '#engine/replica/partition/resignation.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const directory = `${clusterTopic}-0`;
const recordCount = 6;

/** Each batch has a segment of its own. */
async function clusterWithRecords(nodes: number): Promise<ReplicaCluster> {
  const cluster = await ReplicaCluster.start({
    nodes,
    partitions: 1,
    topicConfigs: new Map([['internal.segment.bytes', String(testBatch().length + 1)]]),
    properties: new Map([
      ['millrace.partition.idle.ms', '500'],
      ['replica.fetch.wait.max.ms', '100'],
      ['replica.lag.time.max.ms', '1000'],
    ]),
  });
  for (let i = 0; i < recordCount; i++) assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  return cluster;
}

async function sleepingCluster(nodes: number): Promise<ReplicaCluster> {
  const cluster = await clusterWithRecords(nodes);
  await cluster.until(() => [...cluster.nodes.values()].every((node) => !node.isOpen(clusterTopic, 0)), 'all sleep');
  await cluster.nodes.get(1)!.writeCheckpoints();
  return cluster;
}

function segmentsOn(cluster: ReplicaCluster, id: number, prefix = `${directory}/`): string[] {
  const paths = Object.keys(cluster.disks.get(id)!.contents());
  return paths.filter((path) => path.startsWith(prefix) && path.endsWith('.log')).sort();
}

function remove(cluster: ReplicaCluster, path: string): Promise<void> {
  const disk = cluster.disks.get(1)!;
  return completed((done) => (path === directory ? disk.removeDirectory(path, done) : disk.remove(path, done)));
}

const removals = { 'its directory': -1, 'its last segment': 5 };

for (const [what, at] of Object.entries(removals)) {
  test(`a sleeping leader that lost ${what} rejects appends, and recovers from the next leader`, async () => {
    const cluster = await sleepingCluster(3);
    await remove(cluster, segmentsOn(cluster, 1)[at] ?? directory);
    assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, errorCode.KAFKA_STORAGE_ERROR);
    cluster.controller.fence(1);
    cluster.controller.unfence(1);
    cluster.publish();
    await cluster.until(() => cluster.state(0).isr.length === 3, 'the replica is in sync again');
    for (const id of [1, 2, 3]) assert.equal(segmentsOn(cluster, id).length, recordCount);
    assert.equal(segmentsOn(cluster, 1, `${directory}.`).length, at < 0 ? 0 : recordCount - 1, 'no file is deleted');
  });
}

test('a sleeping leader that lost a segment in the middle goes on, and repairs it in place', async () => {
  const cluster = await sleepingCluster(3);
  await remove(cluster, segmentsOn(cluster, 1)[2]);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  await cluster.until(() => segmentsOn(cluster, 1).length === recordCount + 1, 'the segment is copied from a follower');
  assert.deepEqual(segmentsOn(cluster, 1, `${directory}.`), []);
});

test('a former leader whose truncation meets a corrupt batch is replicated again', async () => {
  const cluster = await clusterWithRecords(3);
  cluster.features = [{ name: 'metadata.version', level: 17 }];
  for (const id of [2, 3]) cluster.kill(id);
  await cluster.produceAndWait(1, 0, testBatch(), { acks: 1 });
  const path = segmentsOn(cluster, 1).at(-1)!;
  const disk = cluster.disks.get(1)!;
  await completed((done) => disk.write(disk.file(path), 0, [new Uint8Array(61)], done));
  cluster.controller.fence(1);
  for (const id of [2, 3]) await cluster.restart(id);
  cluster.publish();
  await cluster.until(
    () => cluster.logger.lines.some(({ message }) => message.endsWith('not be truncated')),
    'it fails',
  );
  cluster.controller.unfence(1);
  cluster.publish();
  await cluster.until(() => cluster.state(0).isr.includes(1), 'the replica is in sync again');
  assert.equal(segmentsOn(cluster, 1).length, recordCount);
  assert.equal(segmentsOn(cluster, 1, `${directory}.`).length, recordCount + 1, 'no file is deleted');
});

test('a directory removed while its broker is down is detected as lost after the restart', async () => {
  const cluster = await sleepingCluster(3);
  cluster.kill(1);
  await remove(cluster, directory);
  await cluster.restart(1);
  await cluster.run(20);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, errorCode.KAFKA_STORAGE_ERROR);
});

test('a replica that is reassigned away and back does not inherit the checkpoints of its old log', async () => {
  const cluster = await sleepingCluster(3);
  await cluster.nodes.get(2)!.writeCheckpoints();
  const reassign = (replicas: number[]): void => {
    cluster.controller.reassign(cluster.controller.topics[0]!, 0, replicas);
    cluster.publish();
  };
  reassign([1, 3]);
  await cluster.until(() => segmentsOn(cluster, 2).length === 0, 'the log is removed');
  await cluster.run(20);
  cluster.kill(2);
  reassign([1, 2, 3]);
  await cluster.restart(2);
  await cluster.until(() => cluster.state(0).isr.length === 3, 'the replica is in sync again');
  assert.deepEqual(
    cluster.logger.lines.filter(({ level }) => level === 'error'),
    [],
  );
});

test('a sole replica that lost segments stays offline until the broker restarts', async () => {
  const cluster = await sleepingCluster(1);
  for (const path of segmentsOn(cluster, 1).slice(-2)) await remove(cluster, path);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, errorCode.KAFKA_STORAGE_ERROR);
  await cluster.nodes.get(1)!.writeCheckpoints();
  cluster.kill(1);
  await cluster.restart(1);
  await cluster.run(20);
  const produced = await cluster.produceAndWait(1, 0, testBatch(), { client: cluster.newClient(1) });
  assert.deepEqual(produced, { errorCode: 0, baseOffset: recordCount - 2 });
  assert.ok(
    cluster.logger.lines.some(({ level, message }) => level === 'error' && message.includes('continues without')),
  );
});

test('followers keep committed records that their leader has silently lost, even if it shrinks the ISR', async () => {
  const cluster = await clusterWithRecords(3);
  const logOn = (id: number) => cluster.nodes.get(id)!.partition(clusterTopic, 0).log;
  await cluster.until(
    () => [2, 3].every((id) => logOn(id).highWatermark === recordCount),
    'the followers know the end',
  );
  await completed((done) => logOn(1).truncateTo(2, done));
  cluster.nodes.get(1)!.partition(clusterTopic, 0).logChanged('truncated');
  await cluster.until(() => cluster.state(0).isr.length === 1, 'the leader removes its followers');
  await cluster.run(2_500, 10);
  assert.deepEqual([logOn(2).logEndOffset, logOn(3).logEndOffset], [recordCount, recordCount]);
  assert.equal(cluster.logger.lines.filter(({ message }) => message.includes('refuses to truncate')).length, 2);
});

test("a damaged replica reserves the size of its leader's log until it is in sync again", async () => {
  const cluster = await clusterWithRecords(3);
  const [leader, damaged] = [1, 3].map((id) => cluster.nodes.get(id)!.partition(clusterTopic, 0));
  cluster.usableBytes = 1;
  resignDamaged(damaged);
  for (let i = 0; i < recordCount; i++) await cluster.produceAndWait(1, 0, testBatch(), { acks: 1 });
  cluster.controller.fence(3);
  cluster.publish();
  const waiting = () => cluster.logger.lines.find(({ message }) => message.includes('until a second copy fits'));
  await cluster.until(() => waiting() !== undefined, 'the replica waits for room');
  const { sizeBytes } = leader.log;
  assert.ok(sizeBytes > damaged.log.sizeBytes);
  assert.partialDeepStrictEqual(waiting()!.fields, { neededBytes: sizeBytes });
  cluster.usableBytes = 1.5 * sizeBytes;
  await cluster.until(() => segmentsOn(cluster, 3, `${directory}.`).length > 0, 'the damaged log is a stray log');
  const reserve = () =>
    new Promise((done) => new CopyReservation(damaged.host, damaged.disk!).reserve(1.4 * sizeBytes, done));
  assert.equal(await reserve(), 'busy');
  cluster.controller.unfence(3);
  cluster.publish();
  await cluster.until(() => cluster.state(0).isr.length === 3, 'the replica is in sync again');
  await cluster.run(20);
  assert.equal(await reserve(), 'lacking');
});

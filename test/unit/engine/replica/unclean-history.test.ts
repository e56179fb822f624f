import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { uncleanEpochFileName } from '#engine/log/file-names.ts';
import { PeerLogs } from '#engine/replica/recovery/peer-logs.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../support/worlds/replica-cluster.ts';

const committedCount = 3;
const epochFile = `${clusterTopic}-0/${uncleanEpochFileName}`;
const nothing = { strayCount: 0, claimCount: 0 };
const warning = { strayCount: 1, claimCount: 1 };

/** All nodes are killed while only the leader, node 1, has the last batch. Node 2 then leads, as it is told by `elect`. */
async function clusterWithoutLeader(elect = (_cluster: ReplicaCluster): void => {}) {
  const properties = new Map([
    ['millrace.unclean.recovery.timeout.ms', '2000'],
    ['replica.fetch.wait.max.ms', '20'],
    ['replica.fetch.backoff.ms', '50'],
  ]);
  const cluster = await ReplicaCluster.start({ partitions: 1, properties });
  for (let i = 0; i < committedCount; i++) await cluster.produceAndWait(1, 0, testBatch());
  await cluster.run(100);
  for (const id of [2, 3]) cluster.kill(id);
  await cluster.produceAndWait(1, 0, testBatch(), { acks: 1 });
  await cluster.nodes.get(1)!.writeCheckpoints();
  cluster.kill(1);
  for (const id of [1, 3, 2]) cluster.controller.fence(id);
  await cluster.restart(2);
  await cluster.run(20);
  elect(cluster);
  cluster.publish();
  await cluster.run(20);
  await write(cluster, 2);
  return cluster;
}

function electUncleanly({ controller }: ReplicaCluster): void {
  controller.electRecovering(2);
}

function replica(cluster: ReplicaCluster, id: number) {
  return cluster.nodes.get(id)!.partition(clusterTopic, 0);
}

async function write(cluster: ReplicaCluster, id: number): Promise<void> {
  await cluster.until(() => replica(cluster, id).role === 'leader', 'the replica leads');
  const produced = await cluster.produceAndWait(id, 0, testBatch(), { client: cluster.newClient(id) });
  assert.equal(produced?.errorCode, 0);
}

async function rejoin(cluster: ReplicaCluster, id: number): Promise<void> {
  await cluster.restart(id);
  await cluster.until(() => cluster.state(0).isr.includes(id), 'the replica is in sync');
}

/** Node 3 copies from node 2, replaces it for good, and restarts. */
async function handOverToThird(cluster: ReplicaCluster, whileDown = async (): Promise<void> => {}): Promise<void> {
  await rejoin(cluster, 3);
  for (const id of [2, 3]) {
    cluster.kill(id);
    cluster.controller.fence(id);
  }
  await whileDown();
  await cluster.restart(3);
  await cluster.run(20);
  await write(cluster, 3);
}

async function returnOfFormerLeader(cluster: ReplicaCluster) {
  await rejoin(cluster, 1);
  assert.equal(replica(cluster, 1).log.epochForOffset(committedCount) > 0, true, 'its last batch is replaced');
  const paths = Object.keys(cluster.disks.get(1)!.contents());
  return {
    strayCount: paths.filter((path) => /-stray\/\d+\.log$/.test(path)).length,
    claimCount: cluster.logger.lines.filter(({ message }) => message.includes('only copy')).length,
  };
}

test('an uncommitted batch is truncated without a warning after a restart of all nodes', async () => {
  assert.deepEqual(await returnOfFormerLeader(await clusterWithoutLeader()), nothing);
});

test('an uncommitted batch is truncated without a warning after several clean elections', async () => {
  const cluster = await clusterWithoutLeader();
  await handOverToThird(cluster);
  assert.deepEqual(await returnOfFormerLeader(cluster), nothing);
  assert.equal(epochFile in cluster.disks.get(3)!.contents(), false);
});

test('a batch above the checkpointed high watermark is set aside after an unclean election', async () => {
  assert.deepEqual(await returnOfFormerLeader(await clusterWithoutLeader(electUncleanly)), warning);
});

test('an unclean election is remembered by the next leader, also after its restart', async () => {
  const cluster = await clusterWithoutLeader(electUncleanly);
  await handOverToThird(cluster);
  assert.deepEqual(await returnOfFormerLeader(cluster), warning);
});

test('a corrupt file of unclean epochs does not count as an empty one', async () => {
  const cluster = await clusterWithoutLeader();
  await handOverToThird(cluster, () =>
    completed((done) => cluster.disks.get(3)!.replaceFile(epochFile, new Uint8Array(8), done)),
  );
  assert.deepEqual(await returnOfFormerLeader(cluster), warning);
});

test('a leader that does not report its unclean epochs may have had one, which its successor remembers', async (t) => {
  const { latestOf } = PeerLogs.prototype;
  const asOfOlderRelease: typeof latestOf = async function (this: PeerLogs, node, log, role) {
    return { ...(await latestOf.call(this, node, log, role)), ...(node === 2 && { uncleanEpochs: undefined }) };
  };
  t.mock.method(PeerLogs.prototype, 'latestOf', asOfOlderRelease);
  const cluster = await clusterWithoutLeader();
  await handOverToThird(cluster);
  assert.deepEqual(await returnOfFormerLeader(cluster), warning);
});

test('a batch is kept without a claim if a killed leader has not waited for its replica', async () => {
  const cluster = await clusterWithoutLeader((elected) => {
    replica(elected, 2).log.doubtEnd();
    elected.controller.fence(2);
    elected.controller.unfence(2);
  });
  assert.deepEqual(await returnOfFormerLeader(cluster), { strayCount: 1, claimCount: 0 });
});

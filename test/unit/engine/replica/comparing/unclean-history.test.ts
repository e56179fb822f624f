import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { checkpointFileNames } from '#engine/log/files/checkpoints.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { PeerLogs } from '#engine/replica/comparing/peer-logs.ts';
import { hasUncertainTail } from '#engine/replica/following/unclean-history.ts';
import { manifestIn } from '../../../../support/samples/manifests.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const committedCount = 3;
const logName = `${clusterTopic}-0`;
const manifestPath = `${logName}/partition.metadata`;
const nothing = { strayCount: 0, claimCount: 0 };
const warning = { strayCount: 1, claimCount: 1 };

function hasUncleanEpoch(cluster: ReplicaCluster, id: number): boolean {
  const { unclean, unverified } = manifestIn(cluster.disks.get(id)!.contents(), logName)!.uncleanEpochs;
  return unclean >= 0 || unverified >= 0;
}

function startCluster(directories = 1): Promise<ReplicaCluster> {
  const properties = new Map([
    ['millrace.unclean.recovery.timeout.ms', '2000'],
    ['replica.fetch.wait.max.ms', '20'],
    ['replica.fetch.backoff.ms', '50'],
  ]);
  return ReplicaCluster.start({ partitions: 1, properties, directories });
}

/** All nodes are killed while only the leader, node 1, has the last batch. Node 2 then leads, as it is told by `elect`. */
async function clusterWithoutLeader(elect = (_cluster: ReplicaCluster): void => {}) {
  const cluster = await startCluster();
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

async function returnOfFormerLeader(cluster: ReplicaCluster, lastOffset = committedCount) {
  await rejoin(cluster, 1);
  assert.equal(replica(cluster, 1).log.epochs.forOffset(lastOffset) > 0, true, 'its last batch is replaced');
  return straysOfFormerLeader(cluster);
}

function straysOfFormerLeader(cluster: ReplicaCluster) {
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
  assert.equal(hasUncleanEpoch(cluster, 3), false);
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
    completed((done) => cluster.disks.get(3)!.replaceFile(manifestPath, new Uint8Array(8), done)),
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
    replica(elected, 2).log.evidence.doubtEnd();
    elected.controller.fence(2);
    elected.controller.unfence(2);
  });
  assert.deepEqual(await returnOfFormerLeader(cluster), { strayCount: 1, claimCount: 0 });
});

test('the first records of a partition are set aside after an unclean election among replicas without files', async () => {
  const cluster = await startCluster();
  for (const id of [2, 3]) {
    cluster.kill(id);
    cluster.fence(id);
  }
  await write(cluster, 1);
  cluster.kill(1);
  cluster.fence(1);
  for (const id of [2, 3]) await cluster.restart(id);
  electUncleanly(cluster);
  cluster.publish();
  await cluster.until(() => cluster.state(0).isr.includes(3), 'the empty replica is in sync');
  await cluster.run(20);
  await write(cluster, 2);
  assert.equal(hasUncleanEpoch(cluster, 2), false, 'the election has left no trace');
  assert.deepEqual(await returnOfFormerLeader(cluster, 0), warning);
});

test('a clean election of an empty replica is not unclean because its node once had outdated directories', async () => {
  const cluster = await startCluster();
  replica(cluster, 2).host.uncleanRecovery!.restart.started({ metadataOffset: 0, isOutdated: true });
  cluster.kill(1);
  cluster.fence(1);
  await cluster.run(20);
  assert.equal((await cluster.fetchAndWait(2, 0, 0, '')).errorCode, 0);
  assert.deepEqual(Object.keys(cluster.disks.get(2)!.contents()), []);
});

for (const [failureCount, expected, outcome] of [
  [3, nothing, 'asks again'],
  [Number.POSITIVE_INFINITY, warning, 'joins in the end, and assumes an unclean election'],
] as const) {
  test(`a follower whose leader reports a storage error instead of its unclean epochs ${outcome}`, async (t) => {
    const cluster = await clusterWithoutLeader();
    const { latestOf } = PeerLogs.prototype;
    let left = failureCount;
    const failing: typeof latestOf = async function (this: PeerLogs, node, log, role) {
      return left-- > 0 ? { code: errorCode.KAFKA_STORAGE_ERROR, offset: -1 } : latestOf.call(this, node, log, role);
    };
    t.mock.method(PeerLogs.prototype, 'latestOf', failing);
    await cluster.restart(1);
    for (let seconds = 0; seconds < 60 && !cluster.state(0).isr.includes(1); seconds++) await cluster.run(1000, 10);
    assert.equal(cluster.state(0).isr.includes(1), true);
    assert.deepEqual(straysOfFormerLeader(cluster), expected);
    assert.equal(hasUncleanEpoch(cluster, 1), expected === warning);
  });
}

/** The shards of node 2 restart in the ISR, while its log lists a stray log that still awaits its verdict. */
async function restartWithRecoveredStray(cluster: ReplicaCluster, before = (): void => {}) {
  await write(cluster, 1);
  const directory = cluster.directoryNames[replica(cluster, 2).logDirectory];
  const path = `${directory}/${clusterTopic}-0/recovered-strays`;
  // The restart moves this file of format version 4 into the manifest.
  const list = Buffer.from(`0\n${'a'.repeat(32)}\n`);
  await completed((done) => cluster.disks.get(2)!.replaceFile(path, list, done));
  before();
  await cluster.restartShards(2);
  return () => cluster.logger.lines.some(({ message }) => message.startsWith('a stray log is deleted'));
}

test('the stray log of a power failure is checked if its replica is in the ISR before it hears from the leader', async () => {
  const cluster = await startCluster(2);
  await cluster.until(await restartWithRecoveredStray(cluster), 'the stray log is checked', 2000);
});

test('a log is moved only after the stray log of a power failure is checked', async () => {
  const cluster = await startCluster(2);
  const isChecked = await restartWithRecoveredStray(cluster, () => cluster.kill(1));
  await cluster.run(20);
  const source = replica(cluster, 2).logDirectory;
  assert.equal(await cluster.moveLog(2, clusterTopic, 0, 1 - source), 0);
  await cluster.run(1000);
  assert.deepEqual([replica(cluster, 2).logDirectory, isChecked()], [source, false]);
  cluster.fence(1);
  await cluster.until(() => replica(cluster, 2).logDirectory !== source, 'the log has moved');
  assert.equal(isChecked(), true);
});

test('the stray log of a power failure is checked on admission to the ISR, even if the leader responds no more', async () => {
  const cluster = await startCluster(2);
  await write(cluster, 1);
  const held: (() => void)[] = [];
  cluster.heldRequests = held;
  cluster.controller.fence(2);
  cluster.controller.unfence(2);
  cluster.publish();
  await cluster.run(20);
  const isChecked = await restartWithRecoveredStray(cluster);
  const { sleepState } = replica(cluster, 2);
  await cluster.until(() => held.length > 0 && sleepState.hasHeardFromLeader, 'the replica is about to join');
  cluster.kill(1);
  await cluster.run(100);
  assert.equal(isChecked(), false);
  for (const deliver of held) deliver();
  await cluster.until(isChecked, 'the stray log is checked', 2000);
});

test('a follower without checkpoints sets aside what a restored leader of the same epoch lacks', async () => {
  const cluster = await startCluster();
  cluster.controller.electUnclean(cluster.controller.topics[0], 0, 2);
  cluster.publish();
  await cluster.run(20);
  await cluster.until(() => cluster.state(0).isr.length === 3, 'all replicas are in sync');
  for (let i = 0; i < committedCount; i++) await write(cluster, 2);
  const backup = cluster.disks.get(2)!.copy({});
  await write(cluster, 2);
  for (const id of [1, 2, 3]) cluster.kill(id);
  for (const id of [1, 3]) cluster.controller.fence(id);
  cluster.disks.set(2, backup);
  await cluster.startNode(2);
  await completed((done) => cluster.disks.get(1)!.remove(checkpointFileNames.highWatermark, () => done(null)));
  cluster.controller.register(1);
  // The leader's broker epoch lies within the metadata that node 1 knew, so it seems to have kept running.
  const metadataOffset = cluster.controller.brokers.get(2)!.epoch + 1;
  await cluster.startNode(1, undefined, { metadataOffset, isOutdated: true });
  const follower = replica(cluster, 1);
  await cluster.until(() => follower.isOpen, 'the log is open');
  assert.deepEqual([hasUncertainTail(follower), follower.log.epochs.latest], [true, cluster.state(0).leaderEpoch]);
  cluster.controller.unfence(1);
  cluster.publish();
  await cluster.until(() => cluster.state(0).isr.includes(1), 'the replica is in sync');
  assert.equal(follower.log.logEndOffset, committedCount);
  assert.deepEqual(straysOfFormerLeader(cluster), warning);
});

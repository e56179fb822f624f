import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause } from '#engine/base/pause.ts';
import { completed } from '#engine/base/promised.ts';
import type { StandardAcl } from '#engine/metadata/acls.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { isAbandoned } from '#engine/protocol/scrub-report.ts';
import { PeerLogs } from '#engine/replica/comparing/peer-logs.ts';
import { aclOperation, aclResource } from '#engine/security/acl-codes.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { allowAll, clusterTopic, ReplicaCluster, withAcls } from '../../../../support/worlds/replica-cluster.ts';

const batchCount = 12;
const batchBytes = testBatch().length;
const timeoutMs = 2000;
const directory = `${clusterTopic}-0`;

/** All three nodes have every record, in segments of `batchesPerSegment`, and are then killed. */
async function crashedCluster({
  batchesPerSegment = 100,
  isFlushed = false,
  count = batchCount,
  configs = {},
  last = testBatch(),
  acls = [] as StandardAcl[],
} = {}) {
  const cluster = await ReplicaCluster.start({
    partitions: 1,
    topicConfigs: new Map([
      ['internal.segment.bytes', String(batchesPerSegment * batchBytes)],
      ...Object.entries<string>(configs),
    ]),
    acls,
    properties: new Map([
      ...(acls.length > 0 ? withAcls : []),
      ['millrace.unclean.recovery.timeout.ms', String(timeoutMs)],
      ['replica.fetch.wait.max.ms', '20'],
      ['replica.fetch.backoff.ms', '50'],
    ]),
  });
  for (let i = 1; i <= count; i++)
    assert.equal((await cluster.produceAndWait(1, 0, i < count ? testBatch() : last))?.errorCode, 0);
  for (const id of [1, 2, 3]) {
    const partition = replica(cluster, id);
    await cluster.until(() => partition.log.highWatermark === count, 'the records are committed');
    if (isFlushed) await cluster.finish(completed((done) => partition.log.flush(done)));
    partition.published.recoveryPoint();
    await cluster.nodes.get(id)!.writeCheckpoints();
    if (!isFlushed) await completed((done) => cluster.disks.get(id)!.remove('recovery-point-offset-checkpoint', done));
  }
  // Node 1 leaves the ISR last, so it is the next leader.
  for (const id of [3, 2, 1]) {
    cluster.kill(id);
    cluster.controller.fence(id);
  }
  return cluster;
}

function replica(cluster: ReplicaCluster, id: number) {
  return cluster.nodes.get(id)!.partition(clusterTopic, 0);
}

function files(cluster: ReplicaCluster, id: number, pattern: RegExp): [string, Uint8Array][] {
  const all = Object.entries(cluster.disks.get(id)!.contents());
  return all.filter(([path]) => pattern.test(path)).sort(([a], [b]) => (a < b ? -1 : 1));
}

function strayBatchCount(cluster: ReplicaCluster, id: number): number {
  return files(cluster, id, /-stray\/\d+\.log$/).flatMap(([, bytes]) => splitBatches(bytes)).length;
}

function zeroBatch(cluster: ReplicaCluster, id: number, index: number): void {
  const path = `${directory}/${'0'.repeat(20)}.log`;
  const disk = cluster.disks.get(id)!;
  disk.write(disk.file(path), index * batchBytes, [new Uint8Array(batchBytes)], assert.ifError);
}

async function restart(cluster: ReplicaCluster, ...ids: number[]): Promise<void> {
  for (const id of ids) await cluster.restart(id);
  await cluster.run(20);
}

async function produce(cluster: ReplicaCluster, to = 1) {
  return cluster.produceAndWait(to, 0, testBatch(), { client: cluster.newClient(to), acks: 1 });
}

/** Returns the offset of the first record that the leader accepts. */
async function nextOffset(cluster: ReplicaCluster, id = 1): Promise<number | undefined> {
  await cluster.until(() => replica(cluster, id).role === 'leader', 'the replica leads');
  return (await produce(cluster, id))?.baseOffset;
}

async function findings(cluster: ReplicaCluster, request = {}): Promise<string[]> {
  const status = await cluster.finish(cluster.nodes.get(1)!.shards[0]!.scrubbing.scrubber!.respond(request));
  return status!.corruptions.map(({ firstOffset, lastOffset, state }) => `${firstOffset}-${lastOffset} ${state}`);
}

for (const batchesPerSegment of [100, 5]) {
  test(`a leader with a zeroed batch copies its lost records first (${batchesPerSegment} batches a segment)`, async () => {
    const cluster = await crashedCluster({ batchesPerSegment });
    zeroBatch(cluster, 1, 2);
    await restart(cluster, 1, 2, 3);
    assert.equal(await nextOffset(cluster), batchCount);
    await cluster.until(() => cluster.state(0).isr.length === 3, 'all replicas are in sync');
    assert.deepEqual(
      [1, 2, 3].map((id) => strayBatchCount(cluster, id)),
      [batchCount - 3, 0, 0],
    );
    assert.deepEqual(files(cluster, 1, /expected-end/), []);
  });
}

test('a leader copies a batch that is larger than other responses between brokers', async () => {
  const last = testBatch({ valueBytes: 17 * 1024 * 1024 });
  const cluster = await crashedCluster({
    batchesPerSegment: 1_000_000,
    configs: { 'max.message.bytes': String(last.length) },
    last,
  });
  zeroBatch(cluster, 1, 2);
  await restart(cluster, 1, 2, 3);
  assert.equal(await nextOffset(cluster), batchCount);
});

test('a copy that has taken longer than the timeout continues after a failed fetch', async (t) => {
  const cluster = await crashedCluster();
  zeroBatch(cluster, 1, 2);
  const { read } = PeerLogs.prototype;
  let copyCount = 0;
  const slowRead: typeof read = async function (this: PeerLogs, node, log, offset, epoch, maxBytes) {
    if (maxBytes === undefined && ++copyCount === 1) await pause(log.partition.host.clock, 1.5 * timeoutMs);
    const records = await read.call(this, node, log, offset, epoch, 1);
    return copyCount === 2 ? { ...records, errorCode: errorCode.NETWORK_EXCEPTION } : records;
  };
  t.mock.method(PeerLogs.prototype, 'read', slowRead);
  await restart(cluster, 1, 2);
  assert.equal(await nextOffset(cluster), batchCount);
});

test('intact batches after a bad one are evidence without a checkpoint, also after another restart', async () => {
  const cluster = await crashedCluster();
  await completed((done) => cluster.disks.get(1)!.remove('replication-offset-checkpoint', done));
  zeroBatch(cluster, 1, 2);
  await restart(cluster, 1);
  assert.equal((await produce(cluster))?.errorCode, errorCode.NOT_LEADER_OR_FOLLOWER);
  await cluster.nodes.get(1)!.writeCheckpoints();
  cluster.kill(1);
  cluster.controller.fence(1);
  await restart(cluster, 1, 3);
  assert.equal(await nextOffset(cluster), batchCount);
});

test('the longest log wins when two replicas are damaged', async () => {
  const cluster = await crashedCluster();
  zeroBatch(cluster, 1, 2);
  zeroBatch(cluster, 2, 7);
  await restart(cluster, 1, 2);
  await cluster.run(timeoutMs / 2, 10);
  assert.equal(replica(cluster, 1).role, 'follower', 'the leader waits for the third replica');
  await restart(cluster, 3);
  assert.equal(await nextOffset(cluster), batchCount);
});

test('a replica that returns after the wait sets its surplus aside', async () => {
  const cluster = await crashedCluster({ batchesPerSegment: 5 });
  zeroBatch(cluster, 1, 2);
  await restart(cluster, 1);
  assert.equal(await nextOffset(cluster), 2);
  await restart(cluster, 2);
  await cluster.until(() => cluster.state(0).isr.length === 2, 'the replica is in sync');
  assert.equal(replica(cluster, 2).log.logEndOffset, 3);
  assert.equal(strayBatchCount(cluster, 2), batchCount - 2);
});

async function withoutLastSegment(configs = {}): Promise<ReplicaCluster> {
  const cluster = await crashedCluster({ batchesPerSegment: 5, isFlushed: true, configs });
  for (const [path] of files(cluster, 1, /\/0+(5|10)\.log$/))
    await completed((done) => cluster.disks.get(1)!.remove(path, done));
  await restart(cluster, 1);
  await cluster.run(2 * timeoutMs, 10);
  return cluster;
}

test('a leader that lacks flushed records waits beyond the timeout, until a good copy returns', async () => {
  const cluster = await withoutLastSegment();
  assert.match((await findings(cluster)).join(), /^5-1\d pending$/);
  assert.equal((await produce(cluster))?.errorCode, errorCode.NOT_LEADER_OR_FOLLOWER);
  await restart(cluster, 3);
  assert.equal(await nextOffset(cluster), batchCount);
});

test('a leader gives up flushed records only if the accepted range covers them', async () => {
  const cluster = await withoutLastSegment();
  const accept = (lastOffset: number) =>
    findings(cluster, { acceptLoss: { topic: clusterTopic, partition: 0, firstOffset: 5, lastOffset } });
  assert.match((await accept(6)).join(), /pending$/);
  assert.match((await accept(batchCount - 1)).join(), /discarded$/);
  assert.equal(await nextOffset(cluster), 5);
});

test('a follower that has rejoined the ISR no longer expects the records whose loss was accepted', async () => {
  const cluster = await withoutLastSegment();
  await findings(cluster, { acceptLoss: { topic: clusterTopic, partition: 0, firstOffset: 5, lastOffset: 11 } });
  await cluster.until(() => replica(cluster, 1).role === 'leader', 'the replica leads');
  for (const [path] of files(cluster, 2, /\/\d+\.(log|index|timeindex)$/))
    await completed((done) => cluster.disks.get(2)!.remove(path, done));
  await restart(cluster, 2);
  await cluster.until(() => cluster.state(0).isr.length === 2, 'the replica is in sync');
  await cluster.run(100);
  cluster.kill(1);
  cluster.controller.fence(1);
  cluster.publish();
  assert.equal(await nextOffset(cluster, 2), 5);
});

test('unclean.leader.election.enable gives up flushed records after the timeout', async () => {
  assert.equal(await nextOffset(await withoutLastSegment({ 'unclean.leader.election.enable': 'true' })), 5);
});

test('an uncleanly elected replica takes the log with the highest epoch, and does not wait for a fenced broker', async () => {
  const cluster = await crashedCluster();
  await restart(cluster, 1);
  for (let i = 0; i < 3; i++) await produce(cluster);
  await cluster.nodes.get(1)!.writeCheckpoints();
  cluster.kill(1);
  cluster.controller.fence(1);
  await restart(cluster, 2);
  cluster.controller.electRecovering(2);
  cluster.publish();
  await cluster.run(timeoutMs / 4);
  assert.equal((await produce(cluster, 2))?.baseOffset, batchCount);
  cluster.controller.fence(2);
  cluster.controller.unfence(2);
  cluster.controller.electRecovering(1);
  await restart(cluster, 1);
  assert.equal(await nextOffset(cluster), batchCount + 1);
  assert.equal(strayBatchCount(cluster, 1), 3);
});

test('brokers need only ClusterAction to compare their logs', async () => {
  const acls = [
    allowAll(aclResource.Cluster, aclOperation.ClusterAction),
    allowAll(aclResource.Topic, aclOperation.Write),
  ];
  const cluster = await crashedCluster({ acls });
  zeroBatch(cluster, 1, 2);
  await restart(cluster, 1, 2, 3);
  assert.equal(await nextOffset(cluster), batchCount);
});

const scrubberOf = (cluster: ReplicaCluster, id = 1) => cluster.nodes.get(id)!.shards[0]!.scrubbing.scrubber!;

test('once every replica has reported, a leader goes on without the flushed records that none has', async () => {
  const cluster = await crashedCluster({ batchesPerSegment: 5, isFlushed: true });
  for (const id of [1, 2, 3]) {
    for (const [path] of files(cluster, id, id === 3 ? /\/0+10\.log$/ : /\/0+(5|10)\.log$/))
      await completed((done) => cluster.disks.get(id)!.remove(path, done));
  }
  await restart(cluster, 1, 2, 3);
  assert.equal(await nextOffset(cluster), 10);
  await cluster.run(100);
  const { corruptions } = (await cluster.finish(scrubberOf(cluster).respond({})))!;
  assert.deepEqual(
    corruptions.filter(isAbandoned).map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]),
    [[10, 11]],
  );
});

test('a waiting leader names the absent brokers, and one request ends the wait', async () => {
  const cluster = await withoutLastSegment();
  await cluster.run(250);
  const { waits } = (await cluster.finish(scrubberOf(cluster).respond({})))!;
  assert.deepEqual(waits, { count: 1, brokers: [2, 3], partitions: [directory] });
  assert.ok(cluster.logger.lines.some(({ message }) => /broker 2 or 3.*accept-loss --all/.test(message)));
  await findings(cluster, { endWaits: true });
  assert.equal(await nextOffset(cluster), 5);
  await cluster.run(500);
  const status = (await cluster.finish(scrubberOf(cluster).respond({})))!;
  assert.deepEqual([status.waits, status.unresolvedCount, status.corruptions.map(isAbandoned)], [undefined, 0, [true]]);
});

test('a follower that must set committed records aside raises an alert', async () => {
  const cluster = await crashedCluster({ batchesPerSegment: 5 });
  zeroBatch(cluster, 1, 2);
  await restart(cluster, 1);
  assert.equal(await nextOffset(cluster), 2);
  await restart(cluster, 2);
  await cluster.until(() => cluster.state(0).isr.length === 2, 'the replica is in sync');
  const { corruptions } = (await cluster.finish(scrubberOf(cluster, 2).respond({})))!;
  assert.match(corruptions.map(({ firstOffset, detail }) => `${firstOffset} ${detail}`).join(), /^2 .*stray log$/);
});

test('a follower that copies what is left of a quiet log keeps no evidence of its loss', async () => {
  const cluster = await crashedCluster();
  for (const id of [1, 2, 3]) for (let at = id === 1 ? 8 : 4; at < batchCount; at++) zeroBatch(cluster, id, at);
  await restart(cluster, 1, 2, 3);
  await cluster.until(() => cluster.state(0).isr.length === 3, 'all replicas are in sync');
  await cluster.run(100);
  assert.deepEqual(
    [1, 2, 3].flatMap((id) => files(cluster, id, /expected-end/)),
    [],
  );
});

test('an intact replica from outdated directories waits for absent ones when it is elected uncleanly', async () => {
  const cluster = await crashedCluster();
  await restart(cluster, 1);
  for (let i = 0; i < 3; i++) await produce(cluster);
  cluster.kill(1);
  cluster.controller.fence(1);
  await restart(cluster, 2);
  await cluster.run(timeoutMs, 10);
  const { log, host } = replica(cluster, 2);
  await cluster.finish(completed((done) => log.evidence.confirmEnd(done)));
  host.uncleanRecovery!.restart.started({ metadataOffset: 0, isOutdated: true });
  cluster.controller.electRecovering(2);
  cluster.publish();
  await cluster.run(timeoutMs / 2, 10);
  assert.equal(replica(cluster, 2).role, 'follower');
});

const durable = { 'flush.messages': '1' };
const powerFailures = [
  { name: 'a durable replica that another one confirms', configs: durable, waits: false },
  { name: 'a durable replica that was never written', configs: durable, count: 0, waits: false },
  { name: 'a replica that is not durable', configs: { 'millrace.write.caching': 'true' }, waits: true },
  { name: 'a durable replica that is alone', configs: durable, back: [1], waits: true },
  { name: 'a durable replica that shows a loss', configs: durable, damaged: 1, waits: true },
  { name: 'a durable replica whose peer lacks committed records', configs: durable, damaged: 2, waits: true },
  {
    name: 'a durable replica that may have been out of sync',
    configs: { ...durable, 'unclean.leader.election.enable': 'true' },
    waits: true,
  },
];

for (const { name, configs, back = [1, 2], count = batchCount, damaged, waits } of powerFailures) {
  test(`after a power failure, ${name} ${waits ? 'waits' : 'does not wait'} for an absent one`, async () => {
    const cluster = await crashedCluster({ configs, count });
    if (damaged !== undefined) zeroBatch(cluster, damaged, 2);
    for (const id of back) {
      cluster.controller.register(id);
      await cluster.startNode(id);
      replica(cluster, id).host.uncleanRecovery!.restart.recoveredAfterCrash();
    }
    for (const id of back) cluster.controller.unfence(id);
    cluster.controller.electRecovering(1);
    cluster.publish();
    await cluster.run(timeoutMs / 2, 10);
    assert.equal(replica(cluster, 1).role, waits ? 'follower' : 'leader');
    assert.equal(await nextOffset(cluster), count);
  });
}

test('a consumer beyond the end of a leader that still compares its log retries, and does not reset', async () => {
  const cluster = await crashedCluster();
  zeroBatch(cluster, 1, 2);
  await restart(cluster, 1);
  await cluster.run(100);
  assert.equal(replica(cluster, 1).log.logEndOffset, 2);
  assert.equal((await cluster.fetchAndWait(1, 0, batchCount, '')).errorCode, errorCode.NOT_LEADER_OR_FOLLOWER);
});

test('a leader copies all its lost records from a replica whose epoch is later than that of restored controllers', async () => {
  const cluster = await crashedCluster({ batchesPerSegment: 5 });
  const { partitions } = cluster.controller.topics[0];
  const restored = cluster.state(0);
  partitions[0] = { ...restored, isr: [2], leaderEpoch: restored.leaderEpoch + 10 };
  await restart(cluster, 2);
  assert.equal(await nextOffset(cluster, 2), batchCount);
  cluster.kill(2);
  cluster.controller.fence(2);
  partitions[0] = restored;
  zeroBatch(cluster, 1, 2);
  // A response ends with its segment, so the copy takes several fetches.
  await restart(cluster, 1, 2);
  assert.ok((await nextOffset(cluster))! >= batchCount);
});

/** Replicas whose controllers were rolled back, and so assign leader epochs again. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StandardAcl } from '#engine/metadata/acls.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { batchIdentity, batchMaxTimestamp } from '#engine/protocol/records/batch-view.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { ForkCheck } from '#engine/replica/comparing/fork-check.ts';
import { type PeerCalls, PeerLogs } from '#engine/replica/comparing/peer-logs.ts';
import { aclOperation, aclResource } from '#engine/security/acl-codes.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';
import { readFrom, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { allowAll, clusterTopic, ReplicaCluster, withAcls } from '../../../../support/worlds/replica-cluster.ts';

/** The number of batches that are written in each leader epoch. */
type History = Readonly<Record<number, number>>;

const properties = new Map([
  ['millrace.unclean.recovery.timeout.ms', '0'],
  ['replica.fetch.wait.max.ms', '20'],
  ['replica.fetch.backoff.ms', '50'],
]);
const replica = (cluster: ReplicaCluster, id: number) => cluster.nodes.get(id)!.partition(clusterTopic, 0);
let lastTimestampMs = 1_000_000;

/** Each batch is identified by its timestamp. */
function batchesIn(cluster: ReplicaCluster, id: number, pattern = /^orders-0\/\d+\.log$/): number[] {
  const files = Object.entries(cluster.disks.get(id)!.contents()).filter(([path]) => pattern.test(path));
  return files.flatMap(([, bytes]) => splitBatches(bytes).map((batch) => batchMaxTimestamp(batch, 0))).sort();
}

const strayBatchesIn = (cluster: ReplicaCluster, id: number) => batchesIn(cluster, id, /-stray\/\d+\.log$/);

async function write(cluster: ReplicaCluster, id: number, count: number): Promise<void> {
  for (let at = 0; at < count; at++) {
    const batch = testBatch({ timestampMs: ++lastTimestampMs, count: 1 + cluster.random.below(2) });
    assert.equal((await cluster.produceAndWait(id, 0, batch))?.errorCode, 0);
  }
}

async function stop(cluster: ReplicaCluster, id: number): Promise<void> {
  await cluster.nodes.get(id)!.writeCheckpoints();
  cluster.kill(id);
  cluster.controller.fence(id);
}

async function lead(cluster: ReplicaCluster, leader: number, leaderEpoch: number): Promise<void> {
  const state = cluster.state(0);
  const partitionEpoch = state.partitionEpoch + 1;
  cluster.controller.topics[0].partitions[0] = { ...state, leader, isr: [leader], leaderEpoch, partitionEpoch };
  cluster.controller.offset++;
  if (cluster.nodes.has(leader)) cluster.publish();
  else await cluster.restart(leader);
  await cluster.run(50);
}

/** Both nodes have three batches of epoch 0. Node 2 then writes its history alone, and so does node 1, which stays up. */
async function forked(
  ofSecond: History,
  ofFirst: History,
  seed = 1,
  acls: StandardAcl[] = [],
): Promise<ReplicaCluster> {
  const cluster = await ReplicaCluster.start({
    seed,
    nodes: 2,
    partitions: 1,
    acls,
    properties: new Map([...properties, ...(acls.length > 0 ? withAcls : [])]),
  });
  await write(cluster, 1, 3);
  for (const [id, history] of [
    [2, ofSecond],
    [1, ofFirst],
  ] as const) {
    await stop(cluster, 3 - id);
    for (const [epoch, count] of Object.entries(history)) {
      await lead(cluster, id, Number(epoch));
      await write(cluster, id, count);
    }
  }
  return cluster;
}

/** The replica ends up with the leader's log, and keeps every batch that it had. */
async function assertRejoins(cluster: ReplicaCluster, id: number, what = ''): Promise<void> {
  const before = batchesIn(cluster, id);
  await cluster.restart(id);
  await cluster.until(() => cluster.state(0).isr.length === 2, `the replica joins ${what}`);
  const ofLeader = batchesIn(cluster, 3 - id);
  assert.deepEqual(batchesIn(cluster, id), ofLeader, what);
  assert.deepEqual(new Set(before).difference(new Set([...ofLeader, ...strayBatchesIn(cluster, id)])), new Set(), what);
}

const forkWarningCount = ({ logger }: ReplicaCluster): number =>
  logger.lines.filter(({ message }) => message.includes('from another history')).length;

const cases: readonly (readonly [string, History, History, 'fork' | 'no proven fork'])[] = [
  ["the leader's epoch, and fewer records", { 2: 2 }, { 2: 8 }, 'fork'],
  ["the leader's epoch, and more records", { 2: 8 }, { 2: 2 }, 'fork'],
  ["an epoch above the leader's", { 5: 2 }, { 2: 8 }, 'fork'],
  ["an epoch above the leader's without records", { 5: 0 }, { 2: 2 }, 'no proven fork'],
  ['several reused epochs', { 2: 2, 3: 2, 4: 2 }, { 2: 2, 3: 2, 4: 8 }, 'fork'],
  ['an epoch that the leader has begun later', { 3: 2 }, { 2: 8, 3: 2 }, 'no proven fork'],
  ['an epoch that the leader lacks', { 2: 2 }, { 3: 2 }, 'no proven fork'],
];

for (const [title, ofSecond, ofFirst, finding] of cases) {
  test(`a replica sets its own records aside before it joins, if it has ${title}`, async () => {
    const cluster = await forked(ofSecond, ofFirst);
    const own = batchesIn(cluster, 2).slice(3);
    await assertRejoins(cluster, 2);
    assert.deepEqual(strayBatchesIn(cluster, 2), own);
    assert.equal(forkWarningCount(cluster), Number(finding === 'fork'));
  });
}

test('forked records are set aside although the checkpoint of the high watermark does not cover them', async () => {
  const cluster = await ReplicaCluster.start({ seed: 1, nodes: 2, partitions: 1, properties });
  await write(cluster, 1, 3);
  await stop(cluster, 1);
  await lead(cluster, 2, 2);
  await write(cluster, 2, 2);
  const own = batchesIn(cluster, 2).slice(3);
  cluster.kill(2);
  cluster.controller.fence(2);
  for (const epoch of [2, 3]) {
    await lead(cluster, 1, epoch);
    await write(cluster, 1, 4);
  }
  await assertRejoins(cluster, 2);
  assert.deepEqual([own.length, strayBatchesIn(cluster, 2), forkWarningCount(cluster)], [2, own, 1]);
});

test('the alert about records that were set aside says whether the replica has forked or its leader lacks them', async () => {
  for (const [ofFirst, reason] of [
    [{ 2: 8 }, "this replica has forked from its leader's log within them"],
    [{ 3: 2 }, 'its leader lacks them'],
  ] as const) {
    const cluster = await forked({ 2: 2 }, ofFirst);
    await assertRejoins(cluster, 2);
    const { corruptions } = (await cluster.finish(cluster.nodes.get(2)!.shards[0].scrubbing.scrubber!.respond({})))!;
    assert.equal(corruptions.length, 1);
    assert.ok(corruptions[0].detail.includes(reason), corruptions[0].detail);
  }
});

test('replicas with any two histories end up with the same records, and destroy none', async () => {
  for (const seed of freshSeeds(20)) {
    const random = new SeededRandom(seed);
    const draw = (): History => Object.fromEntries([0, 1, 2].map(() => [2 + random.below(4), random.below(4)]));
    await assertRejoins(await forked(draw(), draw(), seed), 2, `seed ${seed}`);
  }
});

test('a fork is found among the records that the leader has not deleted', async () => {
  const cluster = await forked({ 2: 8 }, { 2: 20 });
  assert.ok(replica(cluster, 1).log.retention.deleteRecordsBefore(8));
  const own = batchesIn(cluster, 2).slice(3);
  await cluster.restart(2);
  await cluster.until(() => cluster.state(0).isr.length === 2, 'the replica joins');
  assert.deepEqual(strayBatchesIn(cluster, 2), own);
});

test('a replica that only lags compares one batch, and a failover compares none', async (t) => {
  const cluster = await forked({}, { 2: 5 });
  const [checks, searches] = [t.mock.method(ForkCheck.prototype, 'run'), t.mock.method(PeerLogs.prototype, 'rangeOf')];
  await assertRejoins(cluster, 2);
  await cluster.run(50);
  const count = checks.mock.callCount();
  assert.ok(count > 0);
  cluster.controller.moveLeader(cluster.controller.topics[0], 0);
  cluster.publish();
  await cluster.run(50);
  await write(cluster, 2, 1);
  assert.deepEqual([checks.mock.callCount(), searches.mock.callCount(), strayBatchesIn(cluster, 2)], [count, 0, []]);
});

test("a corrupt checksum in the leader's copy of the last batch is no fork", async () => {
  const cluster = await forked({}, { 2: 0 });
  const path = `orders-0/${'0'.repeat(20)}.log`;
  const [first, second] = splitBatches(cluster.disks.get(1)!.contents()[path]);
  cluster.flipBit(1, path, first.length + second.length + 18);
  await assertRejoins(cluster, 2);
  assert.deepEqual([forkWarningCount(cluster), strayBatchesIn(cluster, 2)], [0, []]);
});

test('a replica that is elected below the epoch of its records has the epoch raised, and gets followers', async () => {
  const cluster = await forked({ 7: 3 }, { 2: 0 });
  await stop(cluster, 1);
  await lead(cluster, 2, 4);
  await assertRejoins(cluster, 1);
  assert.equal(cluster.state(0).leaderEpoch, 8);
  await write(cluster, 2, 1);
});

test('such a replica leads in its assigned epoch if the controller does not raise it', async () => {
  const cluster = await forked({ 7: 3 }, { 2: 0 });
  cluster.controller.raisesEpochs = false;
  await stop(cluster, 1);
  await lead(cluster, 2, 4);
  await cluster.until(() => replica(cluster, 2).role === 'leader', 'the replica leads');
  assert.equal(cluster.state(0).leaderEpoch, 4);
});

test('a fork is found although brokers have no rights on the topic', async () => {
  const acls = [allowAll(aclResource.Cluster, aclOperation.ClusterAction)];
  const cluster = await forked({ 2: 2 }, { 2: 8 }, 1, [
    ...acls,
    allowAll(aclResource.Topic, aclOperation.Write),
    { ...allowAll(aclResource.Topic, aclOperation.Describe), permissionType: 2 },
  ]);
  await assertRejoins(cluster, 2);
  assert.equal(forkWarningCount(cluster), 1);
});

test('a peer that throttles the comparison is asked once, and is not waited for', async () => {
  const cluster = await forked({}, { 2: 1 });
  let fetchCount = 0;
  const fetch: PeerCalls['fetch'] = (_node, _request, done) => {
    fetchCount++;
    done({ throttleTimeMs: 200, responses: [] } as Partial<FetchResponse> as FetchResponse);
  };
  const peers = new PeerLogs({ fetch, listOffsets: () => assert.fail('the connection is muted') }, cluster.clock);
  const check = new ForkCheck(peers, 2, { partition: replica(cluster, 1), leaderEpoch: 2, isCurrent: true });
  const refused = { kind: 'refused', errorCode: errorCode.THROTTLING_QUOTA_EXCEEDED };
  assert.deepEqual([await check.run('leader'), await check.run('leader'), fetchCount], [refused, refused, 1]);
});

test('a peer whose disk fails during the comparison is asked again, and is not trusted', async (t) => {
  const cluster = await forked({ 2: 2 }, { 2: 8 });
  t.mock.method(PeerLogs.prototype, 'rangeOf', async () => errorCode.KAFKA_STORAGE_ERROR, { times: 2 });
  await assertRejoins(cluster, 2);
  assert.equal(forkWarningCount(cluster), 1);
});

const failedRead = async () => ({
  errorCode: errorCode.KAFKA_STORAGE_ERROR,
  highWatermark: -1,
  logStartOffset: -1,
  diverging: null,
  bytes: new Uint8Array(),
});

test('a fork is found although the first reads of the leader fail', async (t) => {
  const cluster = await forked({ 2: 2 }, { 2: 8 });
  t.mock.method(PeerLogs.prototype, 'read', failedRead, { times: 3 });
  await assertRejoins(cluster, 2);
  assert.equal(forkWarningCount(cluster), 1);
});

test('a leader whose reads keep failing is followed in the end, with the reason', async () => {
  const cluster = await forked({}, { 2: 1 });
  const peers = {
    identityAt: async () => errorCode.KAFKA_STORAGE_ERROR,
    rangeOf: async () => ({ startOffset: 0, endOffset: 99 }),
    read: failedRead,
    isThrottling: () => false,
  };
  const check = new ForkCheck(peers as unknown as PeerLogs, 2, {
    partition: replica(cluster, 1),
    leaderEpoch: 2,
    isCurrent: true,
  });
  assert.deepEqual(await check.run('leader'), { kind: 'retry' });
  for (let attempt = 0; attempt < 50; attempt++) await check.run('leader');
  assert.deepEqual(await check.run('leader'), { kind: 'refused', errorCode: errorCode.KAFKA_STORAGE_ERROR });
});

test('a comparison reads its batch again if the log moves to another directory meanwhile', async (t) => {
  const cluster = await ReplicaCluster.start({ nodes: 1, partitions: 1, directories: 2 });
  await write(cluster, 1, 3);
  const partition = replica(cluster, 1);
  const { log } = partition;
  const last = (await readFrom(log, log.logEndOffset - 1)) as { bytes: Uint8Array };
  const peers = {
    identityAt: async () => batchIdentity(last.bytes, 0),
    rangeOf: () => assert.fail('the last batch was not compared'),
  };
  let resume = () => {};
  const holdRead: typeof log.reader.locate = (...request) => void (resume = () => log.reader.locate(...request));
  t.mock.method(log.reader, 'locate', holdRead, { times: 1 });
  const readFailed = t.mock.method(partition, 'readFailed');
  const check = new ForkCheck(peers as unknown as PeerLogs, 2, { partition, leaderEpoch: 0, isCurrent: true });
  const finding = check.run('leader');
  const other = cluster.nodes.get(1)!.partitionsIn(clusterTopic, 0).length;
  assert.equal(await cluster.moveLog(1, clusterTopic, 0, other), 0);
  await cluster.until(() => partition.isOpen && partition.log !== log, 'the log has moved');
  await cluster.run(10);
  resume();
  assert.deepEqual([await cluster.finish(finding), readFailed.mock.callCount()], [{ kind: 'none' }, 0]);
});

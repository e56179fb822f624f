import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchAttributes } from '#engine/protocol/batch-layout.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { RestoreBatchesRequest } from '#engine/protocol/generated/write-txn-markers-request.js';
import type { RestoreBatchesResponse } from '#engine/protocol/generated/write-txn-markers-response.js';
import { recordMark } from '#engine/protocol/records/delay-marks.ts';
import { restoreStep } from '#engine/replica/importing/restore.ts';
import { checksum } from '#native/checksum.ts';
import { builderOf, seenIn } from '../../../../support/samples/delayed-batches.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, type ReplicaClusterOptions } from '../../../../support/worlds/replica-cluster.ts';
import { leaderInEpoch } from './read-only-cluster.ts';

const batchAt = (baseOffset: number, partitionLeaderEpoch = 3) =>
  testBatch({ baseOffset, partitionLeaderEpoch, count: 2 });

async function restoring(options: ReplicaClusterOptions = {}) {
  const world = await leaderInEpoch(9, options);
  world.configure({ restoreSource: 'backup' });
  const usual = { topic: clusterTopic, partition: 0, source: 'backup', afterOffset: 0, beginOffset: 0, tiered: null };
  const step = (given: Partial<RestoreBatchesRequest>) =>
    world.cluster.finish(
      new Promise<RestoreBatchesResponse>((done) =>
        restoreStep(world.partition, { ...usual, timeoutMs: 5000, batches: new Uint8Array(0), ...given }, done),
      ),
    );
  return { ...world, step };
}

const restored = (endOffset: number) => ({ errorCode: 0, errorMessage: null, endOffset, isReplicated: true });

test('restored batches keep their offsets and epochs on every replica, and a repeated step adds nothing', async () => {
  const { step, replicas, partition } = await restoring({ nodes: 2 });
  for (let attempt = 0; attempt < 2; attempt++) assert.deepEqual(await step({ batches: batchAt(0) }), restored(2));
  assert.deepEqual(await step({ afterOffset: 2, batches: batchAt(5, 4) }), restored(7));
  for (const { log } of replicas)
    assert.deepEqual([log.logEndOffset, log.epochs.forOffset(0), log.epochs.forOffset(6)], [7, 3, 4]);
  assert.deepEqual(partition.log.epochs.entries.at(-1), { epoch: 9, startOffset: 7 });
});

test('only the last step of a restore waits for the disks', async () => {
  const { step, cluster } = await restoring({ nodes: 2, topicConfigs: new Map([['millrace.write.caching', 'false']]) });
  const releases = [1, 2].map((id) => cluster.holdFlushes(id));
  assert.deepEqual(await step({ batches: batchAt(0) }), { ...restored(2), isReplicated: false });
  assert.equal((await step({ afterOffset: -1, timeoutMs: 50 })).errorCode, errorCode.REQUEST_TIMED_OUT);
  for (const release of releases) release();
  assert.deepEqual(await step({ afterOffset: -1 }), restored(2));
});

test('only an empty log moves to the offset at which the backup begins', async () => {
  const { step, partition, cluster, replicas } = await restoring({ nodes: 2 });
  assert.equal((await step({ beginOffset: 100, batches: batchAt(99) })).errorCode, errorCode.INVALID_RECORD);
  assert.equal((await step({ beginOffset: 100, batches: batchAt(100) })).endOffset, 102);
  await cluster.until(() => replicas[1].log.logEndOffset === 102, 'the follower has started again');
  assert.equal((await step({ afterOffset: 102, beginOffset: 200, batches: batchAt(200) })).endOffset, 202);
  assert.equal(partition.log.logStartOffset, 100);
});

test('a step needs the source of the topic, and batches from earlier epochs', async () => {
  const { step, configure, partition } = await restoring();
  const batches = batchAt(0);
  assert.equal((await step({ batches: batchAt(0, 9) })).errorCode, errorCode.INVALID_RECORD);
  assert.match((await step({ source: 'other', batches })).errorMessage!, /from another source/);
  configure({});
  for (const source of ['', 'backup'])
    assert.match((await step({ source, batches })).errorMessage!, /has no millrace.restore.source/);
  configure({ restoreSource: 'backup' });
  partition.follow(10);
  assert.equal((await step({ batches })).errorCode, errorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(partition.log.nextOffset, 0);
});

test('a start after tiered segments is refused if its description is inconsistent', async () => {
  const { step, configure, partition } = await restoring();
  const refusal = async (logStartOffset: number, ...starts: [number, number][]) => {
    const epochs = starts.map(([epoch, startOffset]) => ({ epoch, startOffset }));
    const tiered = { logStartOffset, epochs, producerSnapshot: new Uint8Array(3) };
    return (await step({ beginOffset: 100, tiered })).errorMessage!;
  };
  assert.match(await refusal(0), /no tiered storage/);
  configure({ restoreSource: 'backup', log: { ...partition.logConfig, isTiered: true } });
  for (const offset of [-1, 101]) assert.match(await refusal(offset), /log start is out of range/);
  assert.match(await refusal(0, [2, 0], [2, 5]), /not in order/);
  assert.match(await refusal(0, [2, 5], [3, 4]), /not in order/);
  assert.match(await refusal(0, [9, 0]), /not in order/);
  for (const offset of [0, 100]) assert.match(await refusal(offset, [0, 0], [8, 0]), /snapshot is damaged/);
  assert.equal(partition.log.nextOffset, 0);
});

test('producers and consumers get retriable errors until the restore has ended', async () => {
  const { cluster, step, configure } = await restoring();
  await step({ batches: batchAt(0) });
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, errorCode.NOT_ENOUGH_REPLICAS);
  assert.equal((await cluster.fetchAndWait(1, 0, 0, '')).errorCode, errorCode.OFFSET_NOT_AVAILABLE);
  configure({});
  assert.deepEqual(await cluster.produceAndWait(1, 0, testBatch()), { errorCode: 0, baseOffset: 2 });
  assert.equal((await cluster.fetchAndWait(1, 0, 0, '')).errorCode, 0);
});

test('a restored delayed record is hidden until it is due, even if the topic accepts no new ones', async () => {
  const { cluster, step, configure, partition } = await restoring();
  const nowMs = cluster.clock.wallMs();
  const record = { value: 'delayed', headers: [['millrace.deliver-at', String(nowMs + 500)]] } as const;
  const options = { baseOffset: 2, partitionLeaderEpoch: 3, marks: batchAttributes.hides };
  await step({ batches: batchAt(0) });
  assert.equal(partition.delays, null);
  const batches = builderOf([record], nowMs, options).markLast(recordMark.waiting).build(checksum);
  assert.deepEqual(await step({ afterOffset: 2, batches }), restored(3));
  configure({});
  const visible = async () => {
    const { records } = seenIn((await cluster.fetchAndWait(1, 0, 2, '')).records!, 2);
    return records.map(({ offset, value }) => [offset, value]);
  };
  assert.deepEqual(await visible(), []);
  await cluster.run(600, 10);
  assert.deepEqual(await visible(), [[3, 'delayed']]);
});

/** Tests ShareFetch and ShareAcknowledge on complete in-memory shards. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restoreKey } from '#engine/base/restore.ts';
import { entityOf } from '#engine/metadata/client-quotas.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ShareFetchResponse } from '#engine/protocol/generated/share-fetch-response.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { acknowledgeType } from '#engine/protocol/share-calls.ts';
import { shareStateTopic } from '#engine/protocol/share-state.ts';
import { utf8 } from '#engine/protocol/utf8-bytes.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { checksum } from '#native/checksum.ts';
import { recordsIn } from '../../../../support/clients/messages.ts';
import { rangesOf } from '../../../../support/clients/share-member.ts';
import { delayedBatch } from '../../../../support/samples/delayed-batches.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { queue, ShareWorld } from '../../../../support/worlds/share-world.ts';

const { accept, release, renew } = acknowledgeType;
const waiting = { maxWaitMs: 500 };
const strict = (maxRecords: number) => ({ maxRecords, shareAcquireMode: 1 });

function byPartition({ responses }: ShareFetchResponse): Record<number, string> {
  const all = responses.flatMap(({ partitions }) => partitions.map((data) => [data.partitionIndex, rangesOf(data)]));
  return Object.fromEntries(all.filter(([, ranges]) => ranges !== ''));
}

test('a share fetch returns only batches with acquired records, and acknowledgements are persisted first', async () => {
  const world = await ShareWorld.start();
  for (let batch = 0; batch < 4; batch++) await world.produce(3);
  const member = world.member('a');
  assert.equal(await member.take({ ...waiting, maxRecords: 8 }), '0-8x1');
  assert.equal(await member.settle([0, 0, accept], [1, 1, release], [2, 8, accept]), 'NONE');
  const { startOffset, deliveryCompleteCount } = await world.stored();
  assert.deepEqual([startOffset, deliveryCompleteCount], [1, 7]);
  const { responses, acquisitionLockTimeoutMs } = await member.fetch();
  const data = responses[0]!.partitions[0]!;
  assert.equal(rangesOf(data), '1-1x2 9-11x1');
  assert.deepEqual(
    recordsIn(data.records!).map(({ offset }) => offset),
    [0, 1, 2, 9, 10, 11],
  );
  assert.equal(acquisitionLockTimeoutMs, 30_000);
  assert.deepEqual(await world.progress(), {
    startOffset: 1,
    endOffset: 12,
    lockedCount: 4,
    waitingCount: 0,
    pausedCount: 0,
    deadLetterCount: 0,
    doneCount: 7,
    deliveries: [0, 3, 1],
    members: [{ memberId: 'a', lockedCount: 4 }],
    deadLetterProblem: null,
  });
});

test('a group gets no record of an open transaction, unless it or the broker asks for uncommitted ones', async () => {
  const uncommitted = 'read_uncommitted';
  const brokerConfigs = { cluster: [['millrace.share.isolation.level', uncommitted] as const], broker: [] };
  for (const [configs, changes, expected] of [
    [{}, {}, '0-0x1'],
    [{ 'share.isolation.level': uncommitted }, {}, '0-1x1'],
    [{}, { brokerConfigs }, '0-1x1'],
    [{ 'share.isolation.level': 'read_committed' }, { brokerConfigs }, '0-0x1'],
  ] as const) {
    const world = await ShareWorld.start({ configs });
    await world.apply(changes);
    await world.produce(1);
    const { replicas } = world.group.shards[0]!;
    const { row, topicGeneration } = world.partition().identity;
    const timestampMs = world.group.clock.wallMs();
    const batch = testBatch({ timestampMs, producerId: 7n, producerEpoch: 0, baseSequence: 0, isTransactional: true });
    const append = new Append(
      batch,
      0,
      batch.length,
      1,
      appendSink(() => {}),
      0,
    );
    world.group.clock.advance(1);
    append.verifiedAtMs = world.group.clock.monotonicMs();
    replicas.append(row, topicGeneration, append);
    await world.group.settle();
    assert.equal(await world.member('a').take(waiting), expected);
  }
});

test('share fetch limits apply across all shards, and records on any shard complete a waiting fetch', async () => {
  const world = await ShareWorld.start({ shards: 2, partitions: 2 });
  const member = world.member('a');
  await member.fetch();
  for (const partition of [0, 1]) await world.produce(4, partition);
  assert.deepEqual(byPartition(await member.fetch(strict(6))), { 0: '0-3x1', 1: '0-1x1' });
  assert.deepEqual(byPartition(await member.fetch(strict(6))), { 1: '2-3x1' });
  for (const partition of [0, 1]) {
    const response = member.fetch(waiting);
    await world.pass(499);
    await world.produce(1, partition);
    assert.deepEqual(byPartition(await response), { [partition]: '4-4x1' });
  }
  const empty = member.fetch(waiting);
  await world.pass(500);
  assert.deepEqual((await empty).responses, []);
  assert.deepEqual(
    world.group.shards.map(({ shares }) => shares.gauges().shareFetches),
    [0, 0],
  );
});

test('records acquired for an already completed fetch are released without counting a delivery', async () => {
  const world = await ShareWorld.start({ shards: 2, partitions: 2 });
  const [first, second] = [world.member('a'), world.member('b')];
  await first.fetch();
  for (const partition of [0, 1]) await world.produce(1, partition);
  await first.fetch();
  const response = second.fetch({ ...waiting, ...strict(1) });
  await world.pass(1);
  await first.acknowledge({ 0: [[0, 0, release]], 1: [[0, 0, release]] });
  const [one, other] = [byPartition(await response), byPartition(await second.fetch())];
  assert.deepEqual([Object.values(one), Object.values(other)], [['0-0x2'], ['0-0x2']]);
});

test('a fetch waits for min bytes, and returns the available records on timeout', async () => {
  const world = await ShareWorld.start();
  const member = world.member('a');
  await world.produce(1);
  const late = member.take({ ...waiting, minBytes: 1000 });
  await world.pass(499);
  assert.equal((await world.progress())?.lockedCount, 0);
  await world.pass(1);
  assert.equal(await late, '0-0x1');
  const filled = member.take({ ...waiting, minBytes: 1000 });
  await world.produce(1);
  await world.produce(100);
  assert.equal(await filled, '1-101x1');
});

test('a share fetch respects max bytes, but always returns the first batch', async () => {
  const world = await ShareWorld.start();
  const timestampMs = world.group.clock.wallMs();
  for (let batch = 0; batch < 12; batch++) await world.produce(testBatch({ valueBytes: 300_000, timestampMs }));
  const member = world.member('a');
  assert.equal(await member.take({ ...waiting, maxBytes: 1 }), '0-0x1');
  assert.equal(await member.take({ maxBytes: 700_000 }), '1-2x1');
  assert.equal(await member.take(), '3-11x1');
});

test('an acquisition lock expires unless it is renewed', async () => {
  const world = await ShareWorld.start();
  await world.produce(2);
  const [first, second] = [world.member('a'), world.member('b')];
  assert.equal(await first.take(waiting), '0-1x1');
  await world.pass(29_999);
  assert.equal(await first.settle([0, 0, renew]), 'NONE');
  const taken = second.take(waiting);
  await world.pass(1);
  assert.equal(await taken, '1-1x2');
  assert.equal(await first.settle([0, 1, accept]), 'INVALID_RECORD_STATE');
  assert.equal(await first.settle([0, 0, accept]), 'NONE');
});

test('the redelivery backoff doubles, survives member changes, and does not block later records', async () => {
  const configs = { 'millrace.share.retry.backoff.ms': '1000', 'share.partition.max.record.locks': '100' };
  const world = await ShareWorld.start({ configs });
  await world.produce(1);
  const member = world.member('a');
  assert.equal(await member.take(waiting), '0-0x1');
  await member.settle([0, 0, release]);
  for (let first = 1; first < 300; first += 60) {
    await world.produce(60);
    assert.equal(await member.take(), `${first}-${first + 59}x1`);
    await member.settle([first, first + 59, accept]);
  }
  await world.pass(1000);
  assert.equal(await member.take(), '0-0x2');
  await member.close();
  await world.pass(1999);
  const taken = member.take(waiting);
  await world.pass(0);
  assert.equal((await world.progress())?.pausedCount, 1);
  await world.pass(1);
  assert.equal(await taken, '0-0x3');
});

test('a dropped connection releases its records, without counting a delivery for unsent ones', async () => {
  for (const shard of [0, 1]) {
    const world = await ShareWorld.start({ shards: 2 });
    const [served, stuck, idle] = ['a', 'b', 'c'].map((name) => world.member(name, shard));
    await world.produce(1);
    assert.equal(await served!.take(waiting), '0-0x1');
    await world.produce(1);
    stuck!.client.holdsWrites = true;
    assert.equal(await stuck!.take(waiting), '1-1x1');
    void idle!.take(waiting);
    await world.pass(1);
    for (const member of [idle, stuck, served]) member!.client.events.closed(undefined);
    await world.produce(1);
    assert.equal(await world.member('d').take(waiting), '0-0x2 1-2x1');
  }
});

test('a session that is opened again on another shard keeps its locks when the old connection ends', async () => {
  const world = await ShareWorld.start({ shards: 2 });
  await world.produce(1);
  const [old, again] = [world.member('a', 0), world.member('a', 1)];
  assert.equal(await old.take(waiting), '0-0x1');
  assert.equal(await again.take(), '');
  assert.equal(await old.settle([0, 0, accept]), 'SHARE_SESSION_NOT_FOUND');
  old.client.close();
  assert.equal(await again.settle([0, 0, accept]), 'NONE');
});

test('1,000 members are served fairly even though their fetches time out', async () => {
  const world = await ShareWorld.start();
  const members = Array.from({ length: 1000 }, (_, index) => world.member(`m${index}`));
  await Promise.all(members.map((member) => member.fetch()));
  const served = new Set<string>();
  for (let round = 0; round < 4; round++) {
    // The members that were just served always ask first.
    const inOrder = members.toSorted((a, b) => Number(served.has(b.memberId)) - Number(served.has(a.memberId)));
    const taken = inOrder.map((member) => member.take({ ...waiting, ...strict(1) }));
    await world.pass(1);
    await world.produce(250);
    await world.pass(500);
    for (const [index, ranges] of (await Promise.all(taken)).entries())
      if (ranges !== '') served.add(inOrder[index]!.memberId);
  }
  assert.equal(served.size, 1000);
});

test('group.share.max.share.sessions holds for all shards together', async () => {
  const world = await ShareWorld.start({ shards: 2 });
  const clients = Array.from({ length: 50 }, (_, index) => world.member('', index % 2));
  let count = 0;
  const open = async (client: (typeof clients)[number]): Promise<number> =>
    (await client.fetch({ memberId: `m${count++}`, shareSessionEpoch: 0, topics: [] })).errorCode;
  while (count < 2000) assert.deepEqual(new Set(await Promise.all(clients.map(open))), new Set([0]));
  assert.equal(await open(clients[0]!), errorCode.SHARE_SESSION_LIMIT_REACHED);
  clients[1]!.client.close();
  assert.equal(await open(clients[0]!), 0);
});

test('a session with many unknown partitions does not exhaust the session limit for other members', async () => {
  const world = await ShareWorld.start();
  await world.produce(1);
  const partitions = Array.from({ length: 125_000 }, (_, partitionIndex) => ({ partitionIndex }));
  const topics = [{ topicId: 'AAAAAAAAAAAAAAAAAAAAZw', partitions }];
  const codes: number[] = [];
  for (const name of ['a', 'b']) codes.push((await world.member(name).fetch({ topics, maxRecords: 0 })).errorCode);
  assert.deepEqual(codes, [0, errorCode.SHARE_SESSION_LIMIT_REACHED]);
  assert.equal(await world.member('c').take(waiting), '0-0x1');
});

test('a leader change releases the locks and reports the new leader, but an epoch bump keeps them', async () => {
  const world = await ShareWorld.start();
  await world.produce(3);
  const member = world.member('a');
  await member.take(waiting);
  await world.lead(queue.name, 1, 1);
  assert.equal(await member.settle([0, 0, release], [1, 1, accept]), 'NONE');
  assert.equal(await member.take(), '0-0x2');
  const interrupted = member.fetch(waiting);
  await world.lead(queue.name, 2, 2);
  await world.pass(0);
  const { errorCode: code, currentLeader } = (await interrupted).responses[0]!.partitions[0]!;
  assert.deepEqual([code, currentLeader.leaderId, currentLeader.leaderEpoch], [errorCode.NOT_LEADER_OR_FOLLOWER, 2, 2]);
  assert.equal(await member.settle([2, 2, accept]), 'NOT_LEADER_OR_FOLLOWER');
  await world.lead(queue.name, 1, 3);
  assert.equal(await member.take(waiting), '0-0x2 2-2x1');
});

test('no records are delivered while the share coordinator is unavailable, and the write is retried', async () => {
  const world = await ShareWorld.start();
  await world.produce(2);
  const [first, second] = [world.member('a'), world.member('b')];
  await first.take({ ...waiting, ...strict(1) });
  await world.lead(shareStateTopic, 2, 1);
  const outcomes: unknown[] = [];
  void first.settle([0, 0, accept]).then((outcome) => outcomes.push(outcome));
  while (outcomes.length === 0) await world.pass(1000);
  assert.deepEqual(outcomes, ['COORDINATOR_NOT_AVAILABLE']);
  const taken = second.take({ maxWaitMs: 60_000 });
  await world.pass(1000);
  assert.equal((await world.progress())?.lockedCount, 0);
  await world.lead(shareStateTopic, 1, 2);
  for (let second = 0; second < 3; second++) await world.pass(1000);
  assert.equal(await taken, '1-1x1');
  assert.equal((await world.stored()).startOffset, 1);
});

test('share.auto.offset.reset determines the start offset, which is persisted immediately', async () => {
  for (const [reset, start] of [
    ['latest', 3],
    ['earliest', 0],
    ['by_duration:PT1M30S', 1],
    ['by_duration:PT1S', 3],
  ] as const) {
    const world = await ShareWorld.start({ configs: { 'share.auto.offset.reset': reset }, startOffset: -1 });
    for (let minute = 0; minute < 3; minute++) {
      await world.produce(1);
      await world.pass(minute === 2 ? 2_000 : 60_000);
    }
    await world.member('a').fetch();
    assert.equal((await world.stored()).startOffset, start, reset);
  }
});

test('reset offsets apply to the next member, and an older session is fenced', async () => {
  const world = await ShareWorld.start();
  await world.produce(5);
  const member = world.member('a');
  await member.take(waiting);
  await member.settle([0, 4, accept]);
  await member.close();
  await world.reset(2);
  assert.equal(await member.take(waiting), '2-4x1');
  await world.reset(4);
  assert.equal(await member.settle([2, 4, accept]), 'NOT_LEADER_OR_FOLLOWER');
  assert.equal(await member.take(waiting), '4-4x1');
  await member.close();
  assert.equal(await world.progress(), null);
});

test('records below the log start offset are not redelivered', async () => {
  const world = await ShareWorld.start();
  await world.produce(10);
  const member = world.member('a');
  await member.take({ ...waiting, ...strict(4) });
  const topics = [{ name: queue.name, partitions: [{ partitionIndex: 0, offset: 6n }] }];
  await world.call(apiKey.DeleteRecords, 2, { topics, timeoutMs: 1000 });
  assert.equal(await member.take({}, [0, 1, accept], [2, 3, release]), '6-9x1');
  assert.equal((await world.stored()).startOffset, 6);
});

test('a delayed record is delivered when it is due, and its original offset wakes no member', async () => {
  const world = await ShareWorld.start({ topicConfigs: { 'millrace.delayed.delivery': 'true' } });
  const headers = [{ key: utf8('millrace.deliver-after'), value: utf8('5000') }];
  await world.produce(
    new BatchBuilder().append(world.group.clock.wallMs(), null, utf8('late'), headers).build(checksum),
  );
  const member = world.member('a');
  const early = member.take(waiting);
  await world.pass(4_000);
  assert.equal(await early, '');
  await world.produce(1);
  assert.equal(await member.take(), '1-1x1');
  const due = member.fetch({ maxWaitMs: 5_000 }, { 0: [[1, 1, accept]] });
  await world.pass(1_000);
  const data = (await due).responses[0]!.partitions[0]!;
  assert.deepEqual([rangesOf(data), String(recordsIn(data.records!)[0]!.value)], ['2-2x1', 'late']);
  assert.equal((await world.stored()).startOffset, 2);
});

test('a member over its quota gets a smaller response and a throttle time', async () => {
  const world = await ShareWorld.start();
  const entity = entityOf([{ entityType: 'client-id', entityName: null }]);
  await world.apply({ quotas: { all: true, set: [{ entity, key: 'consumer_byte_rate', value: 1000 }], removed: [] } });
  const timestampMs = world.group.clock.wallMs();
  for (let batch = 0; batch < 2; batch++) await world.produce(testBatch({ valueBytes: 50_000, timestampMs }));
  const { responses, throttleTimeMs } = await world.member('a').fetch(waiting);
  assert.equal(rangesOf(responses[0]!.partitions[0]), '0-0x1');
  assert.ok(throttleTimeMs > 10_000, String(throttleTimeMs));
});

test('a forgotten partition is no longer fetched, and its locks are released when the session closes', async () => {
  const world = await ShareWorld.start();
  const member = world.member('a');
  await world.produce(2);
  await member.take({ ...waiting, ...strict(1) });
  assert.equal(await member.take({ forgottenTopicsData: [{ topicId: queue.id, partitions: [0] }] }), '');
  await member.close();
  assert.equal(await world.member('b').take(waiting), '0-0x2 1-1x1');
});

test('delayed records do not count as locks', async () => {
  const world = await ShareWorld.start({ topicConfigs: { 'millrace.delayed.delivery': 'true' } });
  const nowMs = world.group.clock.wallMs();
  const [busy, idle] = [world.member('a'), world.member('b')];
  await world.produce(1);
  assert.equal(await busy.take(waiting), '0-0x1');
  const later = new Array(1250).fill({ value: 'tomorrow', afterMs: 86_400_000 });
  await world.produce(delayedBatch(later, nowMs));
  await world.produce(delayedBatch([...later, { value: 'urgent' }], nowMs));
  assert.equal(await idle.take(strict(1)), '2501-2501x1');
  assert.equal((await world.progress())!.lockedCount, 2);
});

test('share consumers get nothing from a topic while it is restored', async () => {
  const world = await ShareWorld.start();
  await world.produce(2);
  await world.configureTopic(queue.name, { [restoreKey]: 'a backup' });
  const member = world.member('a');
  assert.equal(await member.take(waiting), 'OFFSET_NOT_AVAILABLE');
  await world.configureTopic(queue.name, {});
  assert.equal(await member.take(waiting), '0-1x1');
});

/** Counts the messages between four shards for everyday requests. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { coordinatorAffinityLimits } from '#engine/base/move-limits.ts';
import { noConnection } from '#engine/broker/traffic-sample.ts';
import { transactionTopic } from '#engine/broker/transaction-requests.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { EndTxnResponse } from '#engine/protocol/generated/end-txn-response.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { ListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import type { OffsetCommitResponse } from '#engine/protocol/generated/offset-commit-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { produceMessage } from '../../../support/clients/messages.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { FakeClient, ShardGroup } from '../../../support/worlds/shard-group.ts';
import { call, commitOf, groupIn, offsets, ownerOf } from './groups/sharded-groups.ts';
import { countMessages } from './message-counts.ts';

const topic = { name: 't', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 100 };
const transactions = { name: transactionTopic, id: 'AAAAAAAAAAAAAAAAAAAAAw', partitions: 1 };
const { firstThreshold } = coordinatorAffinityLimits;
const indexes = (length: number): number[] => Array.from({ length }, (_, index) => index);

function setUp() {
  const group = new ShardGroup(4, [topic, offsets, transactions]);
  const connect = (shard: number): FakeClient =>
    group.connect(shard, Object.assign(new FakeClient(), { canMove: true, isNative: true }));
  const counts = (): number[] => group.shards.map(({ connections }) => connections.size);
  return { group, connect, counts, messages: countMessages(group) };
}

async function commit(group: ShardGroup, client: FakeClient, groupId: string, count = 1): Promise<void> {
  const request = commitOf(groupId, indexes(count), '');
  const { topics } = await call<OffsetCommitResponse>(group, client, apiKey.OffsetCommit, 8, request);
  assert.deepEqual(
    topics[0]!.partitions.map(({ errorCode }) => errorCode),
    new Array(count).fill(0),
  );
}

async function list(group: ShardGroup, client: FakeClient, count: number, isolationLevel = 0, timestamp = -1n) {
  const partitions = indexes(count).map((partitionIndex) => ({ partitionIndex, timestamp }));
  const request = { replicaId: -1, isolationLevel, topics: [{ name: topic.name, partitions }] };
  const { topics } = await call<ListOffsetsResponse>(group, client, apiKey.ListOffsets, 7, request);
  return topics[0]!.partitions.map(({ offset }) => Number(offset));
}

/** Returns a function that commits one record to each of ten partitions. */
async function transactionalProducer(t: TestContext, group: ShardGroup, client: FakeClient) {
  for (const { producerIds } of group.shards)
    t.mock.method(producerIds!, 'take', (taken: (code: number, id: bigint) => void) => taken(0, 7n));
  const transactionalId = 'payments';
  const init = { transactionalId, transactionTimeoutMs: 60_000 };
  const first = await call<InitProducerIdResponse>(group, client, apiKey.InitProducerId, 4, init);
  let { producerId, producerEpoch } = first;
  return async (): Promise<void> => {
    group.clock.advance(1);
    const timestampMs = group.clock.wallMs();
    const records = testBatch({ isTransactional: true, producerId, producerEpoch, baseSequence: 0, timestampMs });
    const batches = indexes(10).map((partition) => ({ topic: topic.name, partition, records }));
    const produce = { ...produceMessage(batches), transactionalId };
    const { responses } = await call<ProduceResponse>(group, client, apiKey.Produce, 12, produce);
    assert.deepEqual(new Set(responses[0]!.partitionResponses.map(({ errorCode }) => errorCode)), new Set([0]));
    const end = { transactionalId, producerId, producerEpoch, committed: true };
    const ended = await call<EndTxnResponse>(group, client, apiKey.EndTxn, 5, end);
    assert.equal(ended.errorCode, 0);
    ({ producerId, producerEpoch } = ended);
  };
}

test('listing 50 offsets needs the other shards only the first time, also while records are appended', async () => {
  const { group, connect, messages } = setUp();
  const client = connect(0);
  assert.deepEqual(await list(group, client, 50), new Array(50).fill(0));
  assert.equal(messages().control, 6);
  const records = testBatch({ count: 3, timestampMs: group.clock.wallMs() });
  const batches = indexes(50).map((partition) => ({ topic: topic.name, partition, records }));
  await call(group, client, apiKey.Produce, 12, produceMessage(batches));
  messages();
  assert.deepEqual(await list(group, client, 50), new Array(50).fill(3));
  assert.deepEqual(await list(group, client, 50, 1), new Array(50).fill(3));
  assert.deepEqual(await list(group, client, 50, 0, -2n), new Array(50).fill(0));
  assert.deepEqual(messages(), {});
});

test('a connection that commits 100 offsets at a time moves to its coordinator, and then needs no message', async () => {
  const { group, connect, counts, messages } = setUp();
  const owner = ownerOf(group, 'g');
  // The coordinator's shard already has more connections.
  for (let count = 0; count < 3; count++) connect(owner);
  const client = connect((owner + 1) % 4);
  for (let count = 0; count < firstThreshold; count++) {
    await commit(group, client, 'g', 100);
    assert.equal(messages().control, 2);
  }
  assert.equal(counts()[owner], 4);
  await commit(group, client, 'g', 100);
  assert.deepEqual(messages(), {});
});

test('a transaction over 10 partitions sends each other shard one message with records and one with markers', async (t) => {
  const { group, connect, counts, messages } = setUp();
  const { topics, placement } = group.metadata;
  const owner = placement.shardOf(topics.nameHashOf(topics.findByNameString(transactionTopic)), 0);
  const client = connect((owner + 1) % 4);
  const transact = await transactionalProducer(t, group, client);
  messages();
  await transact();
  assert.equal(messages().control, 4);
  for (let count = 1; count < firstThreshold; count++) await transact();
  assert.equal(counts()[owner], 1);
  messages();
  await transact();
  assert.deepEqual(messages(), { produceMany: 6, produceDone: 6 });
  assert.deepEqual(await list(group, client, 10, 1), new Array(10).fill(2 * (firstThreshold + 1)));
});

test('a connection that alternates between coordinators stays, and one that changes in bursts soon stops moving', async () => {
  const { group, connect, counts } = setUp();
  const groupIds = [groupIn(0), groupIn(1)];
  const third = ownerOf(group, groupIn(2));
  const client = connect(third);
  for (let count = 0; count < 4 * firstThreshold; count++) await commit(group, client, groupIds[count % 2]!);
  const visited = [counts().indexOf(1)];
  for (let burst = 0; burst < 6; burst++) {
    for (let count = 0; count < 2 * firstThreshold; count++) await commit(group, client, groupIds[burst % 2]!);
    if (counts().indexOf(1) !== visited.at(-1)) visited.push(counts().indexOf(1));
  }
  assert.deepEqual(visited, [third, ownerOf(group, groupIds[0]!)]);
});

test('connections that are bound to a coordinator count neither for balancing nor as work to hand off', async () => {
  const { group, connect } = setUp();
  const owner = ownerOf(group, 'g');
  const { connections, handoffs } = group.shards[owner]!;
  const client = connect(owner);
  const sampledCount = async (): Promise<number> => {
    handoffs.sample.isRecording = true;
    await commit(group, client, 'g');
    const sampled = handoffs.sample.take();
    assert.ok(sampled.has(noConnection), 'a commit always counts as work that cannot move');
    return sampled.size - 1;
  };
  assert.deepEqual([await sampledCount(), connections.isOverShare(4)], [1, true]);
  for (let count = 0; count < firstThreshold; count++) await commit(group, client, 'g');
  assert.deepEqual([await sampledCount(), connections.isOverShare(4)], [0, false]);
  client.close();
  assert.equal(connections.isOverShare(4), false);
  connect(owner);
  assert.equal(connections.isOverShare(4), true);
});

test('a connection whose socket could not be detached stays, and can still be moved by a command', async () => {
  const { group, connect, counts } = setUp();
  const owner = ownerOf(group, 'g');
  const [from, to] = [(owner + 1) % 4, (owner + 2) % 4];
  const client = connect(from);
  // For example, the process has no file descriptor left.
  client.canMove = false;
  for (let count = 0; count < firstThreshold; count++) await commit(group, client, 'g');
  client.canMove = true;
  await commit(group, client, 'g');
  assert.equal(counts().indexOf(1), from);
  group.shards[from]!.connections.move(to, 'all');
  await group.settle();
  await commit(group, client, 'g');
  assert.equal(counts().indexOf(1), to);
});

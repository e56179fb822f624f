import assert from 'node:assert/strict';
import { test } from 'node:test';
import { handleDescribeTopicPartitions } from '#engine/broker/handlers/75-describe-topic-partitions.ts';
import type { Request } from '#engine/broker/request.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { DescribeTopicPartitionsResponse } from '#engine/protocol/generated/describe-topic-partitions-response.js';
import { freeAccess } from '#engine/security/access.ts';
import { brokerView, FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';
import { interruptedRead } from '../../../../support/worlds/interrupted-read.ts';

type PageCursor = readonly [topicName: string, partitionIndex: number];

async function describe(broker: FakeBroker, names: readonly string[], limit: number, cursor?: PageCursor) {
  const request = {
    topics: names.map((name) => ({ name })),
    responsePartitionLimit: limit,
    cursor: cursor === undefined ? null : { topicName: cursor[0], partitionIndex: cursor[1] },
  };
  const response = (await broker.call(apiKey.DescribeTopicPartitions, 0, request)) as DescribeTopicPartitionsResponse;
  const { nextCursor } = response;
  return {
    response,
    topics: response.topics.map((one) => [
      one.name,
      one.errorCode === 0 ? one.partitions.map(({ partitionIndex }) => partitionIndex) : one.errorCode,
    ]),
    next: nextCursor === null ? null : [nextCursor.topicName, nextCursor.partitionIndex],
  };
}

function withTopics(properties: Record<string, string> = {}): FakeBroker {
  const broker = new FakeBroker({ properties });
  broker.addTopic('b', { partitions: 2 });
  broker.addTopic('a', { partitions: 3 });
  return broker;
}

test('all topics are listed by name, in pages that fit the limit', async () => {
  const broker = withTopics();
  const all = await describe(broker, [], 2000);
  assert.deepEqual(all.topics, [
    ['a', [0, 1, 2]],
    ['b', [0, 1]],
  ]);
  assert.equal(all.next, null);
  const firstPage = await describe(broker, [], 2);
  assert.deepEqual([firstPage.topics, firstPage.next], [[['a', [0, 1]]], ['a', 2]]);
  const full = await describe(broker, [], 3);
  assert.deepEqual([full.topics, full.next], [[['a', [0, 1, 2]]], ['b', 0]]);
  const exact = await describe(broker, [], 5);
  assert.equal(exact.next, null);
  for (const limit of [0, -1]) {
    const min = await describe(broker, [], limit);
    assert.deepEqual([min.topics, min.next], [[['a', [0]]], ['a', 1]]);
  }
});

test('the broker enforces its own page limit', async () => {
  const firstPage = await describe(withTopics({ 'max.request.partition.size.limit': '4' }), [], 2000);
  assert.deepEqual(firstPage.next, ['b', 1]);
});

test('pagination resumes at the cursor, even if its topic or partition does not exist', async () => {
  const broker = withTopics();
  const rest = [['b', [0, 1]]];
  assert.deepEqual((await describe(broker, [], 3, ['a', 2])).topics, [['a', [2]], ...rest]);
  assert.deepEqual((await describe(broker, [], 3, ['a', 30])).topics, [['a', []], ...rest]);
  assert.deepEqual((await describe(broker, [], 3, ['aa', 1])).topics, rest);
  assert.deepEqual((await describe(broker, [], 3, ['zz', 1])).topics, []);
});

test('the pages contain every partition exactly once', async () => {
  const broker = new FakeBroker();
  for (let i = 0; i < 40; i++) broker.addTopic(`t${(i * 7) % 40}`, { partitions: 1 + (i % 3) });
  for (const limit of [1, 2, 5, 7]) {
    const seen: string[] = [];
    let cursor: PageCursor | undefined;
    do {
      const { response } = await describe(broker, [], limit, cursor);
      const page = response.topics.flatMap(({ name, partitions }) =>
        partitions.map((p) => `${name}-${p.partitionIndex}`),
      );
      assert.ok(page.length >= 1 && page.length <= limit);
      seen.push(...page);
      cursor =
        response.nextCursor === null ? undefined : [response.nextCursor.topicName, response.nextCursor.partitionIndex];
    } while (cursor !== undefined);
    assert.equal(seen.length, new Set(seen).size);
    assert.equal(seen.length, 79);
  }
});

test('names are sorted and deduplicated, and unknown topics get an error', async () => {
  const broker = withTopics();
  const { topics, response } = await describe(broker, ['b', 'nope', 'a', 'b', 'bad name'], 20);
  assert.deepEqual(topics, [
    ['a', [0, 1, 2]],
    ['b', [0, 1]],
    ['bad name', errorCode.INVALID_TOPIC_EXCEPTION],
    ['nope', errorCode.UNKNOWN_TOPIC_OR_PARTITION],
  ]);
  for (const { topicAuthorizedOperations } of response.topics) assert.equal(topicAuthorizedOperations, 3576);
  assert.deepEqual((await describe(broker, ['b', 'c'], 2)).next, ['c', 0]);
});

test('a cursor outside the requested names, or an empty name, fails every topic', async () => {
  const broker = withTopics();
  const refused = async (names: string[], cursor: PageCursor) => (await describe(broker, names, 3, cursor)).topics;
  for (const cursor of [
    ['a', 2],
    ['zz', 1],
    ['', 1],
    ['b', -1],
  ] as PageCursor[]) {
    assert.deepEqual(await refused(['b'], cursor), [['b', errorCode.INVALID_REQUEST]]);
  }
  assert.deepEqual(await refused([], ['a', -1]), []);
  const code = errorCode.UNKNOWN_SERVER_ERROR;
  assert.deepEqual((await describe(broker, ['b', ''], 3)).topics, [
    ['b', code],
    ['', code],
  ]);
});

test('replicas, eligible leader replicas and offline replicas are described', async () => {
  const broker = new FakeBroker({ brokers: [brokerView(1), brokerView(2, { fenced: true })] });
  broker.addTopic('a', {
    state: { leader: 2, leaderEpoch: 4, replicas: [1, 2], isr: [2], elr: [1], lastKnownElr: [2] },
  });
  const { response } = await describe(broker, ['a'], 9);
  const { unknownTaggedFields: _, ...partition } = response.topics[0]!.partitions[0]!;
  assert.deepEqual(partition, {
    errorCode: errorCode.NONE,
    partitionIndex: 0,
    leaderId: -1,
    leaderEpoch: 4,
    replicaNodes: [1, 2],
    isrNodes: [2],
    eligibleLeaderReplicas: [1],
    lastKnownElr: [2],
    offlineReplicas: [2],
  });
});

test('a concurrently updated partition is described consistently', () => {
  const before = { leader: 1, leaderEpoch: 4, replicas: [1, 2], isr: [1, 2], elr: [], lastKnownElr: [] };
  const after = { leader: 2, leaderEpoch: 5, replicas: [2, 1], isr: [2], elr: [1], lastKnownElr: [3] };
  const broker = new FakeBroker({ brokers: [brokerView(1), brokerView(2)] });
  broker.addTopic('a', { state: before });
  const request = { topics: [{ name: 'a' }], responsePartitionLimit: 9, cursor: null };
  const context = { version: 0, peer: broker.peer, identity: broker.peer.identity, access: freeAccess } as Request;
  for (let at = 1, isWritten = true; isWritten; at++) {
    broker.write('a', 0, before);
    let response: Parameters<Parameters<typeof handleDescribeTopicPartitions>[3]>[0] = {};
    isWritten = interruptedRead(
      at,
      () => {
        handleDescribeTopicPartitions(request as never, context, broker.services, (given) => {
          response = given;
        });
      },
      () => broker.write('a', 0, after),
    );
    const told = response.topics![0]!.partitions![0]!;
    const state = {
      leader: told.leaderId,
      leaderEpoch: told.leaderEpoch,
      replicas: told.replicaNodes,
      isr: told.isrNodes,
      elr: told.eligibleLeaderReplicas,
      lastKnownElr: told.lastKnownElr,
    };
    assert.deepEqual(state, told.leaderId === 1 ? before : after, `written before load ${at}`);
  }
});

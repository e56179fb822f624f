import assert from 'node:assert/strict';
import { test } from 'node:test';
import { coordinatorAffinityLimits } from '#engine/base/move-limits.ts';
import { CoordinatorAffinity } from '#engine/broker/coordinator-affinity.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { readsToLogEnd } from '#engine/protocol/fetch-reader.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import type { Authorizer } from '#engine/security/authorizer.ts';
import { FakeBroker, FakeExchange } from '../../../../support/worlds/fake-broker-services.ts';

const unknownId = 'AAAAAAAAAAAAAAAAAAAAAQ';

type RequestedTopics = readonly {
  readonly topic?: string;
  readonly topicId?: string;
  readonly partitions: readonly number[];
}[];

async function fetch(broker: FakeBroker, version: number, topics: RequestedTopics, more: object = {}) {
  const request = {
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 1_000_000,
    topics: topics.map(({ partitions, ...topic }) => ({
      ...topic,
      partitions: partitions.map((partition) => ({ partition, fetchOffset: 0n, partitionMaxBytes: 1000 })),
    })),
    ...more,
  };
  const response = (await broker.call(apiKey.Fetch, version, request)) as FetchResponse;
  const found = response.responses.flatMap(({ topic, topicId, partitions }) =>
    partitions.map((one) => [version >= 13 ? topicId : topic, one.partitionIndex, one.errorCode]),
  );
  return { code: response.errorCode, sessionId: response.sessionId, found };
}

test('every version is supported', async () => {
  const broker = new FakeBroker();
  const topicId = broker.addTopic('a');
  for (let version = 4; version <= 18; version++) {
    const name = version >= 13 ? topicId : 'a';
    const topic = version >= 13 ? { topicId } : { topic: 'a' };
    const { code, found } = await fetch(broker, version, [{ ...topic, partitions: [0] }]);
    assert.deepEqual([code, found], [0, [[name, 0, 0]]], `version ${version}`);
  }
});

test('a duplicate partition is fetched once, using its last entry', async () => {
  const broker = new FakeBroker();
  broker.addTopic('a', { partitions: 2 });
  const at = (partition: number, fetchOffset: bigint) => ({ partition, fetchOffset, partitionMaxBytes: 1 });
  const topics = [{ topic: 'a', partitions: [at(0, 1n), at(1, 2n), at(0, 3n)] }];
  await broker.call(apiKey.Fetch, 12, { maxWaitMs: 0, minBytes: 1, topics });
  const [call] = broker.fetchCalls;
  assert.deepEqual(
    [...call!.session.ready()].map(({ row, fetchOffset }) => [row, fetchOffset]),
    [
      [broker.rowOf('a', 0), 3],
      [broker.rowOf('a', 1), 2],
    ],
  );
});

test('a fetch returns errors immediately if no requested partition is available locally', async () => {
  const broker = new FakeBroker();
  broker.addTopic('a');
  broker.addTopic('elsewhere', { state: { leader: 2, replicas: [2], isr: [2] } });
  broker.addTopic('lost', { state: { leader: -1 } });
  broker.offlineRows.add(broker.rowOf('lost', 0));
  const asked = [
    { topic: 'nope', partitions: [0] },
    { topic: 'a', partitions: [9] },
    { topic: 'elsewhere', partitions: [0] },
    { topic: 'lost', partitions: [0] },
  ];
  // A client that supports follower fetching may read from any replica; the partition's owner decides.
  const { found } = await fetch(broker, 10, asked, { maxWaitMs: 60_000 });
  assert.deepEqual(found, [
    ['nope', 0, errorCode.UNKNOWN_TOPIC_OR_PARTITION],
    ['a', 9, errorCode.UNKNOWN_TOPIC_OR_PARTITION],
    ['elsewhere', 0, errorCode.NOT_LEADER_OR_FOLLOWER],
    ['lost', 0, errorCode.KAFKA_STORAGE_ERROR],
  ]);
  const byId = await fetch(broker, 13, [{ topicId: unknownId, partitions: [0] }]);
  assert.deepEqual(byId.found, [[unknownId, 0, errorCode.UNKNOWN_TOPIC_ID]]);
  assert.equal(broker.fetchCalls.length, 0);
});

test('a follower reports a leader epoch mismatch on a leader-only fetch', async () => {
  const broker = new FakeBroker();
  broker.addTopic('a', { state: { leader: 2, replicas: [1, 2], isr: [1, 2], leaderEpoch: 7 } });
  const code = async (currentLeaderEpoch: number): Promise<number> => {
    const partitions = [{ partition: 0, currentLeaderEpoch, fetchOffset: 0n, partitionMaxBytes: 1 }];
    const request = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 'a', partitions }] };
    return ((await broker.call(apiKey.Fetch, 10, request)) as FetchResponse).responses[0]!.partitions[0]!.errorCode;
  };
  assert.equal(await code(6), errorCode.FENCED_LEADER_EPOCH);
  assert.equal(await code(7), errorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(await code(8), errorCode.UNKNOWN_LEADER_EPOCH);
});

test('replica fetches require the leader, but newer consumers may fetch from followers', async () => {
  const broker = new FakeBroker();
  broker.addTopic('led');
  broker.addTopic('followed', { state: { leader: 2, replicas: [2, 1], isr: [2, 1] } });
  const { NOT_LEADER_OR_FOLLOWER } = errorCode;
  const asked = ['led', 'followed'].map((topic) => ({ topic, partitions: [0] }));
  const codes = async (version: number, more: object): Promise<unknown[]> => {
    const { found } = await fetch(broker, version, asked, more);
    return found.map(([, , code]) => code);
  };
  assert.deepEqual(await codes(12, { replicaId: 5 }), [0, NOT_LEADER_OR_FOLLOWER]);
  const { replicaId, brokerEpoch, requiresLeader } = broker.fetchCalls.at(-1)!.reader;
  assert.deepEqual([replicaId, brokerEpoch, requiresLeader], [5, -1, true]);
  assert.deepEqual(await codes(12, { replicaId: -1 }), [0, 0]);
  assert.deepEqual(await codes(10, { replicaId: -1 }), [0, NOT_LEADER_OR_FOLLOWER]);
  assert.deepEqual(await codes(10, { replicaId: -3 }), [0, NOT_LEADER_OR_FOLLOWER]);
});

test('a debugging consumer (replica ID -2) can read from a follower up to the log end offset', async () => {
  const broker = new FakeBroker();
  broker.addTopic('followed', { state: { leader: 2, replicas: [2, 1], isr: [2, 1] } });
  for (const [version, replicaId] of [
    [10, -2],
    [12, -7],
  ] as const) {
    const { found } = await fetch(broker, version, [{ topic: 'followed', partitions: [0] }], { replicaId });
    assert.equal(found[0]![2], 0);
    const { reader } = broker.fetchCalls.at(-1)!;
    assert.deepEqual([reader.replicaId, reader.requiresLeader, readsToLogEnd(reader)], [-2, false, true]);
  }
});

test('a fetch does not wait for more bytes than the response can hold', async () => {
  const broker = new FakeBroker({ properties: { 'fetch.max.bytes': '2000' } });
  broker.addTopic('a');
  const asked = [{ topic: 'a', partitions: [0] }];
  await fetch(broker, 12, asked, { minBytes: 5000, maxBytes: 10_000 });
  await fetch(broker, 12, asked, { minBytes: 5000, maxBytes: 1000 });
  assert.deepEqual(
    broker.fetchCalls.map(({ minBytes, maxBytes }) => [minBytes, maxBytes]),
    [
      [2000, 2000],
      [1000, 1000],
    ],
  );
});

test('an unknown isolation level fails the request', async () => {
  const broker = new FakeBroker();
  broker.addTopic('a');
  const odd = await fetch(broker, 12, [{ topic: 'a', partitions: [0] }], { isolationLevel: 5 });
  assert.deepEqual([odd.code, odd.found], [errorCode.UNKNOWN_SERVER_ERROR, []]);
});

test('sessions: epoch 0 creates a session, and incremental fetches must use the next epoch', async () => {
  const broker = new FakeBroker();
  broker.addTopic('a', { partitions: 2 });
  const first = await fetch(broker, 12, [{ topic: 'a', partitions: [0, 1] }], { sessionEpoch: 0 });
  const { sessionId } = first;
  assert.notEqual(sessionId, 0);
  assert.equal(first.found.length, 2);
  const step = (epoch: number, more: object = {}, topics: RequestedTopics = []) =>
    fetch(broker, 12, topics, { sessionId, sessionEpoch: epoch, ...more });
  const wrong = await step(2);
  assert.deepEqual([wrong.code, wrong.sessionId], [errorCode.INVALID_FETCH_SESSION_EPOCH, 0]);
  assert.deepEqual(await step(1), { code: 0, sessionId, found: [] });
  const missing = [['nope', 0, errorCode.UNKNOWN_TOPIC_OR_PARTITION]];
  assert.deepEqual((await step(2, {}, [{ topic: 'nope', partitions: [0] }])).found, missing);
  // An error is reported each time.
  assert.deepEqual((await step(3)).found, missing);
  assert.deepEqual((await step(4, { forgottenTopicsData: [{ topic: 'nope', partitions: [0] }] })).found, []);
  const wrongById = await fetch(broker, 13, [], { sessionId, sessionEpoch: 9 });
  assert.equal(wrongById.code, errorCode.INVALID_FETCH_SESSION_EPOCH);
  const byId = await fetch(broker, 13, [], { sessionId, sessionEpoch: 5 });
  assert.deepEqual([byId.code, byId.sessionId], [errorCode.FETCH_SESSION_TOPIC_ID_ERROR, 0]);
  assert.deepEqual(await step(5), { code: 0, sessionId, found: [] });
});

test('sessions: a session with no partitions left is closed', async () => {
  const broker = new FakeBroker();
  broker.addTopic('a');
  const { sessionId } = await fetch(broker, 12, [{ topic: 'a', partitions: [0] }], { sessionEpoch: 0 });
  const forgottenTopicsData = [{ topic: 'a', partitions: [0] }];
  const last = await fetch(broker, 12, [], { sessionId, sessionEpoch: 1, forgottenTopicsData });
  assert.deepEqual(last, { code: 0, sessionId: 0, found: [] });
  const after = await fetch(broker, 12, [], { sessionId, sessionEpoch: 2 });
  assert.equal(after.code, errorCode.FETCH_SESSION_ID_NOT_FOUND);
});

test('sessions: a session over the memory limit is closed, and the client gets a full response', async () => {
  const broker = new FakeBroker();
  const many = Array.from({ length: 300 }, (_, partition) => partition);
  broker.addTopic('a', { partitions: many.length });
  const asked = [{ topic: 'a', partitions: many }];
  const whole = await fetch(broker, 12, asked, { sessionEpoch: 0 });
  assert.deepEqual([whole.sessionId, whole.found.length], [0, many.length]);
  const { sessionId } = await fetch(broker, 12, [{ topic: 'a', partitions: [0] }], { sessionEpoch: 0 });
  assert.notEqual(sessionId, 0);
  const grown = await fetch(broker, 12, asked, { sessionId, sessionEpoch: 1 });
  assert.deepEqual([grown.code, grown.sessionId, grown.found.length], [0, 0, many.length]);
  assert.equal(broker.services.fetchSessions.size, 0);
});

test('sessions: a session may start empty, and the final epoch closes it', async () => {
  const broker = new FakeBroker();
  broker.addTopic('a');
  const { sessionId } = await fetch(broker, 12, [], { sessionEpoch: 0 });
  assert.notEqual(sessionId, 0);
  const final = await fetch(broker, 12, [{ topic: 'a', partitions: [0] }], { sessionId, sessionEpoch: -1 });
  assert.deepEqual(final, { code: 0, sessionId: 0, found: [['a', 0, 0]] });
  assert.equal(broker.services.fetchSessions.size, 0);
  const unknown = await fetch(broker, 12, [], { sessionId: 5, sessionEpoch: 1 });
  assert.deepEqual([unknown.code, unknown.sessionId], [errorCode.FETCH_SESSION_ID_NOT_FOUND, 0]);
});

test('closing a connection cancels its fetch', async () => {
  const broker = new FakeBroker();
  broker.holdsCalls = true;
  broker.addTopic('a');
  const topics = [{ topic: 'a', partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }] }];
  const exchange = await broker.send(apiKey.Fetch, 12, { maxWaitMs: 60_000, minBytes: 1, topics });
  assert.equal(exchange.reply, undefined);
  assert.ok(exchange.isReleased);
  broker.peer.onClose!();
  await exchange.finished;
  assert.equal(broker.peer.onClose, undefined);
});

async function truncateWhileSending(replicaId: number) {
  const broker = new FakeBroker();
  broker.addTopic('a');
  broker.holdsCalls = true;
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }];
  const exchange = await broker.send(apiKey.Fetch, 12, {
    maxWaitMs: 0,
    minBytes: 1,
    replicaId,
    topics: [{ topic: 'a', partitions }],
  });
  const [call] = broker.fetchCalls;
  let truncate: (() => void) | undefined;
  const whenTruncated = (run: () => void) => {
    truncate = run;
  };
  const region = { fd: 7, positionBytes: 0, lengthBytes: 5000, whenTruncated, release: () => {} };
  call!.session.ready()[0].records = {
    lengthBytes: 5000,
    bytes: new Uint8Array(0),
    start: 0,
    fileRegion: region,
    release: () => {},
  };
  call!.done();
  assert.ok(exchange.reply!.length > 5000);
  assert.equal(exchange.abortReason, undefined);
  truncate!();
  return exchange;
}

test('the connection is closed if the log is truncated while its records are being sent', async () => {
  assert.match((await truncateWhileSending(-1)).abortReason!, /was truncated/);
  const { abortReason, dropReason } = await truncateWhileSending(5);
  assert.match(dropReason!, /was truncated/);
  assert.equal(abortReason, undefined, 'a failover logs no warning');
});

test('only fetches from authorized followers are prioritized as replication traffic', async (t) => {
  const { mock } = t.mock.method(FakeExchange.prototype, 'prioritize');
  for (const [replicaId, isAllowed, calls] of [
    [5, false, 0],
    [-1, true, 0],
    [5, true, 1],
  ] as const) {
    const allows = () => isAllowed;
    const authorizer = { accessOf: () => ({ isFree: isAllowed, allows }) } as unknown as Authorizer;
    const broker = new FakeBroker({ authorizer });
    broker.addTopic('a');
    await fetch(broker, 12, [{ topic: 'a', partitions: [0] }], { replicaId });
    assert.equal(mock.callCount(), calls);
  }
});

test('a connection stops following its coordinator only when a fetch returns records', async () => {
  const broker = new FakeBroker();
  broker.addTopic('a');
  const coordinator = new CoordinatorAffinity(0);
  broker.peer.coordinator = coordinator;
  for (let count = 0; count < coordinatorAffinityLimits.firstThreshold * 2; count++) coordinator.called(2);
  const topics = [{ topic: 'a', partitions: [0] }];
  await fetch(broker, 12, topics);
  assert.equal(coordinator.elsewhere, 2);
  broker.holdsCalls = true;
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
  await broker.send(apiKey.Fetch, 12, { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 'a', partitions }] });
  const call = broker.fetchCalls[1]!;
  const records = { lengthBytes: 100, bytes: new Uint8Array(100), start: 0, fileRegion: undefined, release: () => {} };
  call.session.ready()[0].records = records;
  call.done();
  assert.equal(coordinator.elsewhere, -1);
});

/** Commanded connection moves between complete shards that run in one thread. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connectionMoveLimits as moveLimits } from '#engine/base/move-limits.ts';
import { type MovedPeer, movedPeer } from '#engine/connections/moved-connection.ts';
import type { ServedConnection } from '#engine/connections/served-connection.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { decodeFetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { decodeProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { acknowledgeType } from '#engine/protocol/share-calls.ts';
import { ownIdentity } from '#engine/security/identity.ts';
import { fetchMessage, produceMessage } from '../../../support/clients/messages.ts';
import { requestFrame } from '../../../support/clients/test-connection.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { fetchFrame, produceFrame } from '../../../support/worlds/request-frames.ts';
import { FakeClient, ShardGroup } from '../../../support/worlds/shard-group.ts';
import { groupId, ShareWorld } from '../../../support/worlds/share-world.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 1 };
const { accept } = acknowledgeType;
const hello = requestFrame(apiKey.ApiVersions, 0, 1, new Uint8Array(0));

/** The shared clock has a different origin from the shards' clocks. */
function setUp(shards = 2) {
  const sharedMs = (): number => group.clock.monotonicMs() + 1e7;
  let group = { clock: { monotonicMs: () => 0 } } as ShardGroup;
  group = new ShardGroup(shards, [topic], undefined, undefined, { sharedMs });
  const connect = (shard = 0): FakeClient =>
    group.connect(shard, Object.assign(new FakeClient(), { canMove: true, isNative: true }));
  const counts = (): number[] => group.shards.map(({ connections }) => connections.size);
  const move = (from: number, to: number, ids: readonly number[] | 'all' = 'all'): void =>
    group.shards[from]!.connections.move(to, ids);
  const pass = async (ms: number): Promise<void> => {
    await group.settle();
    group.clock.advance(ms);
    await group.settle();
  };
  return { group, connect, counts, move, pass };
}

const servedOf = (client: FakeClient): ServedConnection => client.events as ServedConnection;

function produce(valueBytes: number, correlationId = 1, acks = -1): Uint8Array {
  const records = testBatch({ count: 1, valueBytes, timestampMs: new SteppedClock().wallMs() });
  return produceFrame(produceMessage([{ topic: topic.name, partition: 0, records }], acks), 12, correlationId);
}

function offsetIn(frame: Uint8Array): number {
  const { errorCode, baseOffset } = decodeProduceResponse(new Reader(frame.subarray(5)), 12).responses[0]!
    .partitionResponses[0]!;
  assert.equal(errorCode, 0);
  return Number(baseOffset);
}

test('a move command moves only the listed connections, ignoring balance and unknown IDs', async () => {
  const { group, connect, counts, move } = setUp();
  const [first, second] = [connect(), connect(), connect(1), connect(1), connect(1)];
  assert.notEqual(servedOf(first!).peer.id, servedOf(second!).peer.id);
  const stays = first!.events;
  move(0, 1, [servedOf(second!).peer.id, 4711]);
  await group.settle();
  assert.deepEqual(counts(), [1, 4]);
  assert.equal(first!.events, stays);
  for (let n = 0; n < 2 * moveLimits.atOnce; n++) connect(1);
  move(1, 0);
  await group.settle();
  assert.deepEqual(counts(), [5 + 2 * moveLimits.atOnce, 0]);
});

test('pipelined requests, split anywhere, run once and in order while their connection moves', async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const random = new SeededRandom(seed);
    const { group, connect, move } = setUp(3);
    const client = connect();
    const acks = Array.from({ length: 120 }, (_, index) => (index < 119 && random.below(4) === 0 ? 0 : -1));
    const stream = Buffer.concat(acks.map((each, index) => produce(random.below(30_000), index, each)));
    const homes = new Set([client.events]);
    for (let at = 0, step = 0; at < stream.length; step++) {
      assert.ok(step < 3000, `seed ${seed}: nothing more is read`);
      at += client.sendWhileRead(stream.subarray(at, at + 1 + random.below(50_000)), 1 + random.below(70_000));
      if (random.below(2) === 0) move(random.below(3), random.below(3));
      if (random.below(3) === 0) await group.settle();
      else group.turn();
      homes.add(client.events);
    }
    await group.settle();
    const wanted = acks.flatMap((each, index) => (each === 0 ? [] : [[index, index]]));
    const responses = client.respondsTo().map((frame) => [Buffer.from(frame).readInt32BE(0), offsetIn(frame)]);
    assert.deepEqual(responses, wanted, `seed ${seed}`);
    assert.ok(homes.size > 3, `seed ${seed}: it moved ${homes.size - 1} times`);
    client.close();
    await group.settle();
    assert.deepEqual(
      group.shards.map((shard) => shard.stats().arena.heldCounts),
      [1, 1, 1],
      'only the landing places',
    );
  }
});

test('a frame that is too large to transfer is served before the move', async () => {
  const { group, connect, counts, move } = setUp();
  const client = connect();
  const [large, small] = [produce(3 * moveLimits.carriedBytes), produce(10)];
  client.send(large.subarray(0, 2 * moveLimits.carriedBytes));
  move(0, 1);
  await group.settle();
  assert.deepEqual(counts(), [1, 0]);
  client.send(large.subarray(2 * moveLimits.carriedBytes));
  await group.settle();
  assert.deepEqual(counts(), [0, 1]);
  client.send(small);
  await group.settle();
  assert.equal(client.respondsTo().length, 2);
});

test('a move completes a delayed fetch early, and the fetch session continues on the new shard', async () => {
  const { group, connect, counts, move, pass } = setUp();
  const client = connect();
  const message = fetchMessage(topic.name, new Map([[0, 0]]), { maxWaitMs: 60_000 });
  const respond = () => decodeFetchResponse(new Reader(client.respondsTo()[0]!.subarray(5)), 12);
  client.send(fetchFrame({ ...message, sessionEpoch: 0 }, 12));
  await pass(10);
  move(0, 1);
  await pass(1);
  const { sessionId } = respond();
  assert.notEqual(sessionId, 0);
  assert.deepEqual(counts(), [0, 1]);
  move(1, 0);
  await group.settle();
  client.send(fetchFrame({ ...message, topics: [], sessionId, sessionEpoch: 1 }, 12));
  connect(1).send(produce(10));
  await pass(1);
  const next = respond();
  assert.deepEqual(
    [next.errorCode, next.sessionId, next.responses[0]!.partitions[0]!.highWatermark],
    [0, sessionId, 1n],
  );
});

test('a connection that does not drain in time resumes on its shard, and moves once it has drained', async () => {
  const { connect, counts, move, pass } = setUp();
  const client = connect();
  client.holdsWrites = true;
  client.send(hello);
  await pass(1);
  move(0, 1);
  assert.equal(client.isPaused, true);
  await pass(moveLimits.drainMs - 1);
  // A repeated command does not prolong the pause.
  move(0, 1);
  await pass(1);
  client.send(hello);
  await pass(1);
  assert.deepEqual([client.respondsTo().length, counts()], [2, [1, 0]]);
  client.release();
  await pass(1);
  assert.deepEqual(counts(), [0, 1]);
});

test('a pending move is cancelled by a timeout, a move back to the current shard, or a disconnect', async () => {
  const { connect, counts, move, pass } = setUp();
  const [late, recalled, closed] = [connect(), connect(), connect()];
  for (const client of [late, recalled, closed]) {
    client.holdsWrites = true;
    client.send(hello);
  }
  await pass(1);
  move(0, 1);
  move(0, 0, [servedOf(recalled).peer.id]);
  assert.deepEqual([late.isPaused, recalled.isPaused], [true, false]);
  recalled.release();
  closed.close();
  await pass(moveLimits.pendingMs + moveLimits.drainMs + moveLimits.retryMs);
  late.release();
  await pass(1);
  assert.deepEqual([late.isPaused, counts()], [false, [2, 0]]);
});

test('a connection whose transport cannot move stays, and is served', async () => {
  const { group, connect, counts, move } = setUp();
  const client = Object.assign(connect(), { canMove: false });
  client.send(Buffer.concat([hello, hello, hello]));
  move(0, 1);
  await group.settle();
  assert.deepEqual([client.respondsTo().length, client.isPaused, counts()], [3, false, [1, 0]]);
});

test('a connection moves only after it has authenticated, and not during a re-authentication', async () => {
  const { group, connect, counts, move } = setUp();
  const [fresh, renewing] = [connect(), connect()];
  servedOf(fresh).peer.isAuthenticated = false;
  servedOf(renewing).peer.authentication = { isRunning: true } as never;
  move(0, 1);
  for (const client of [fresh, renewing]) client.send(hello);
  await group.settle();
  assert.deepEqual([fresh.respondsTo().length, renewing.respondsTo().length, counts()], [1, 1, [2, 0]]);
  servedOf(fresh).peer.isAuthenticated = true;
  servedOf(renewing).peer.authentication = undefined;
  for (const client of [fresh, renewing]) client.send(hello);
  await group.settle();
  assert.deepEqual([fresh.respondsTo().length, renewing.respondsTo().length, counts()], [1, 1, [0, 2]]);
});

test('a move preserves throttling, the idle time and the SASL session lifetime', async () => {
  const { group, connect, counts, move, pass } = setUp();
  const [throttled, idle, expiring] = [connect(), connect(), connect()];
  const endsAtMs = group.clock.monotonicMs() + 302_000;
  servedOf(expiring).peer.saslSession = {
    mechanism: 'PLAIN',
    endsAtMs,
    renewableAtMs: 0,
    credential: undefined,
    revokedAtMs: Infinity,
  };
  // The first request of an API waits for its codec.
  throttled.send(hello);
  await pass(300_000);
  assert.equal(throttled.respondsTo().length, 1);
  throttled.send(Buffer.concat([hello, hello]));
  servedOf(throttled).throttled(1000);
  move(0, 1);
  await pass(999);
  expiring.send(produce(10));
  await pass(0);
  assert.deepEqual([throttled.respondsTo().length, expiring.respondsTo().length, counts()], [1, 1, [0, 3]]);
  await pass(1002);
  assert.equal(throttled.respondsTo().length, 1);
  expiring.send(produce(10));
  assert.equal(expiring.isDestroyed, true);
  await pass(300_000);
  group.shards[1]!.tick();
  assert.deepEqual([throttled.isDestroyed, idle.isDestroyed], [false, true]);
});

test('fetch affinity does not move a connection again soon after a commanded move', async () => {
  const { connect, counts, move, pass } = setUp();
  const client = connect();
  move(0, 1);
  const fetchFromFirst = async (afterMs: number): Promise<void> => {
    await pass(afterMs);
    servedOf(client).peer.home!.note(0, 2 ** 30);
    client.send(hello);
    await pass(0);
  };
  await fetchFromFirst(moveLimits.staysMs - 1);
  assert.deepEqual(counts(), [0, 1]);
  await fetchFromFirst(1);
  assert.deepEqual(counts(), [1, 0]);
});

test('a share session moves with its acquired records, and still ends with its connection', async () => {
  const world = await ShareWorld.start({ shards: 2 });
  const [member, other] = [world.member('a'), world.member('b')];
  member.client.canMove = true;
  const moveTo = async (to: number): Promise<void> => {
    world.group.shards[1 - to]!.connections.move(to, 'all');
    await world.pass(0);
    assert.equal(world.group.shards[to]!.shares.services.sessions.get(groupId, 'a')?.isOver, false);
  };
  await world.produce(4);
  assert.equal(await member.take({ maxWaitMs: 500 }), '0-3x1');
  await moveTo(1);
  assert.equal(await other.take(), '');
  assert.equal(await member.settle([0, 1, accept]), 'NONE');
  const waiting = member.take({ maxWaitMs: 60_000 });
  await world.pass(10);
  await moveTo(0);
  assert.equal(await waiting, '');
  member.client.close();
  await world.pass(0);
  assert.equal(await other.take(), '2-3x2');
});

test("a peer's timestamps are converted to the other shard's clock", () => {
  const at = (ms: number): MovedPeer => ({
    identity: { ...ownIdentity, host: '10.0.0.7' },
    clientSoftwareName: 'kcat',
    clientSoftwareVersion: '1.7',
    hasArrived: false,
    isNewProducer: true,
    asking: { count: 2, sinceMs: ms },
    saslSession: {
      mechanism: 'PLAIN',
      endsAtMs: Number.POSITIVE_INFINITY,
      renewableAtMs: ms + 1,
      credential: { kind: 'token', id: 'a' },
      revokedAtMs: ms + 4,
    },
    telemetry: {
      id: 'a',
      subscriptionId: 1,
      metrics: ['*'],
      intervalMs: 100,
      askedAtMs: ms + 2,
      pushedAtMs: ms + 3,
      mayPush: true,
      mayAsk: false,
      isTerminating: false,
    },
  });
  assert.deepEqual(movedPeer(at(10), 500), at(510));
});

/** Tests a leader's wake list, and the follower's listener that reads it over the wire protocol. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sleepLimits } from '#engine/base/partition-limits.ts';
import { decodeOffsetForLeaderEpochRequest } from '#engine/protocol/generated/offset-for-leader-epoch-request.js';
import { encodeOffsetForLeaderEpochResponse } from '#engine/protocol/generated/offset-for-leader-epoch-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { type FetchWakeListResponse, noCursor } from '#engine/protocol/wake-list.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { OpenQueue } from '#engine/replica/sleeping/open-queue.ts';
import { WakeList } from '#engine/replica/sleeping/wake-list.ts';
import { WakeListener } from '#engine/replica/sleeping/wake-listener.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const nameOf = (partition: number) => ({ topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partition });
const nothing: FetchWakeListResponse = { errorCode: 0, pages: [], rejectedJoins: [] };

/** Node 2 listens; the test responds to its requests. */
function listening() {
  const clock = new SteppedClock();
  const requests: { body: Uint8Array; onResponse(body: Uint8Array | null): void }[] = [];
  const listener = new WakeListener({
    nodeId: 2,
    clock,
    connection: {
      send: (_key, _version, body, _ms, onResponse) => void requests.push({ body, onResponse }),
      interrupt() {},
    },
    brokerEpoch: () => 7,
    settings: () => ({ maxWaitMs: 500, minBytes: 1, maxBytes: 1, partitionMaxBytes: 1, backoffMs: 1000, timeoutMs: 1 }),
    lagTimeMaxMs: () => 30_000,
    isAlive: () => true,
    found: () => {},
    wakeRequested: () => {},
    refused: () => {},
  });
  const sent = () => decodeOffsetForLeaderEpochRequest(new Reader(requests[0]!.body), 4).fetchWakeList;
  /** Without `said`, responds like Apache Kafka. */
  const respond = (said?: FetchWakeListResponse): void => {
    const writer = new Writer();
    encodeOffsetForLeaderEpochResponse(writer, { wakeList: said }, 4);
    requests.shift()!.onResponse(writer.toBytes());
  };
  listener.begin();
  return { clock, listener, requests, sent, respond };
}

test('a follower stops polling a leader that does not support wake lists, even after a downgrade', () => {
  const { clock, listener, requests, sent, respond } = listening();
  assert.equal(sent(), undefined);
  respond(nothing);
  assert.equal(listener.state, 'listening');
  assert.equal(sent()?.brokerEpoch, 7);
  requests.shift()!.onResponse(null);
  assert.equal(listener.state, 'asking');
  clock.advance(1000);
  assert.equal(sent(), undefined);
  respond();
  clock.advance(60_000);
  assert.deepEqual([listener.state, requests.length], ['unserved', 0]);
});

test('a wake list listener retries after an error or a page with an invalid shard', () => {
  const impossible = { shard: 2 ** 30, generation: 1, position: 0, entries: [] };
  for (const bad of [{ errorCode: 31 }, { pages: [impossible] }]) {
    const { clock, listener, requests, respond } = listening();
    respond(nothing);
    respond({ ...nothing, ...bad });
    assert.deepEqual([listener.state, requests.length], ['asking', 0]);
    clock.advance(1000);
    assert.equal(requests.length, 1);
  }
});

test('a follower that catches up has an exact copy of its wake list, however far it lagged', () => {
  const { listener, sent, respond } = listening();
  respond(nothing);
  const random = new SeededRandom(1);
  const calls = new WakeList(0, 1);
  const expected = new Array<boolean>(1500).fill(false);
  const cursor = () => sent()!.cursors[0] ?? noCursor;
  for (const changes of [10, 3000, 1, 8 * sleepLimits.outdatedWakeUps, 50]) {
    for (let change = 0; change < changes; change++) {
      const row = random.below(expected.length);
      const replicas = [[1, 2], [1, 3], null][random.below(3)]!;
      if (replicas === null) calls.remove(row);
      else calls.add(row, nameOf(row), replicas);
      expected[row] = replicas?.includes(2) === true;
    }
    while (calls.wait(2, cursor(), () => {}) === undefined) respond({ ...nothing, pages: [calls.read(2, cursor())] });
    assert.deepEqual(
      expected.map((_, row) => listener.isOnWakeList(nameOf(row))),
      expected,
    );
  }
  assert.ok(cursor().generation > 1, 'the list was compacted');
});

test('a shard that releases a partition clears its own wake-ups, but not those of the new owner', () => {
  const { listener, sent, respond } = listening();
  respond(nothing);
  const shards = [new WakeList(0, 1), new WakeList(1, 1)];
  const read = (shard: number): void =>
    respond({ ...nothing, pages: [shards[shard]!.read(2, sent()!.cursors[shard] ?? noCursor)] });
  const rows = [0, 1, 2, 3];
  for (const row of rows) shards[0]!.add(row, nameOf(row), [1, 2]);
  read(0);
  shards[0]!.remove(0);
  shards[0]!.release(new Set([0, 1, 2]));
  shards[1]!.add(2, nameOf(2), [1, 2]);
  read(1);
  read(0);
  assert.deepEqual(
    rows.map((row) => listener.isOnWakeList(nameOf(row))),
    [false, false, true, true],
  );
});

test('a wake-up notifies only the followers of its partition', () => {
  const calls = new WakeList(0, 1);
  const moved: number[] = [];
  for (const id of [2, 3, 4]) {
    const cancel = calls.wait(id, calls.read(id, noCursor), () => moved.push(id));
    if (id === 4) cancel?.();
  }
  calls.add(0, nameOf(0), [1, 3, 4]);
  assert.deepEqual(moved, [3]);
});

test('removals end the long polls of their followers together, and only once', () => {
  const list = new WakeList(0, 1);
  const moved: number[] = [];
  const poll = (id: number) => list.wait(id, list.read(id, noCursor), () => moved.push(id));
  for (const row of [0, 1, 2]) list.add(row, nameOf(row), row === 2 ? [1, 3] : [1, 2]);
  for (const id of [2, 3]) poll(id);
  list.reportRemovals();
  for (const row of [0, 1]) list.remove(row);
  assert.deepEqual(moved, []);
  list.reportRemovals();
  assert.deepEqual([moved, list.isWaiting(2), list.isWaiting(3)], [[2], false, true]);
  poll(2);
  list.reportRemovals();
  assert.deepEqual(moved, [2]);
});

test('partitions are opened in FIFO order with limited concurrency', () => {
  const turns = new OpenQueue(2);
  assert.deepEqual(
    [1, 2, 3, 4, 5].map((row) => turns.tryBeginNow(row, row)),
    [true, true, false, false, false],
  );
  assert.deepEqual(turns.begin(10, 6), []);
  turns.end(2);
  turns.remove(4);
  assert.equal(turns.tryBeginNow(6, 6), false, 'it does not pass those that wait');
  assert.deepEqual(turns.begin(10, 7), [3]);
  assert.deepEqual(turns.expire(6), [1]);
  assert.deepEqual(turns.begin(10, 8), [5]);
});

test('a follower cannot request to join the ISR before it knows that the leader supports wake lists', () => {
  const { listener } = listening();
  listener.close();
  assert.throws(() => listener.join([]), /only a listening follower/);
});

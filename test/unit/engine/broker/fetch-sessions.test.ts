import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FetchSession } from '#engine/broker/fetch-session.ts';
import { FetchSessionCache } from '#engine/broker/fetch-sessions.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';

const evictionMs = 1000;

function cache(slots: number, shard = 0, shards = 1): FetchSessionCache {
  return new FetchSessionCache({ slots, bytes: 10_000, evictionMs }, new SeededRandom(7), shard, shards);
}

const position = {
  fetchOffset: 0,
  flushedOffset: 0,
  partitionMaxBytes: 1,
  currentLeaderEpoch: -1,
  lastFetchedEpoch: -1,
  logStartOffset: -1,
};

function add(session: FetchSession, topic: string, index: number) {
  return session.update(session.topic(topic) ?? session.addTopic(topic, Buffer.from(topic)), index, position);
}

/** Returns undefined if the cache rejects the session. */
function tryCreate(sessions: FetchSessionCache, privileged: boolean, nowMs: number, topic = 'a', count = 0) {
  const session = new FetchSession(false);
  for (let index = 0; index < count; index++) add(session, topic, index);
  return sessions.register(session, privileged, nowMs) ? session : undefined;
}

function create(sessions: FetchSessionCache, nowMs: number, privileged = false): FetchSession {
  const session = tryCreate(sessions, privileged, nowMs);
  assert.ok(session !== undefined);
  return session;
}

test('session IDs are positive and unique, and encode their shard', () => {
  const sessions = cache(500, 2, 3);
  const ids = new Set<number>();
  for (let i = 0; i < 500; i++) ids.add(create(sessions, 0).id);
  assert.equal(ids.size, 500);
  for (const id of ids) assert.ok(id > 0 && id <= 0x7fffffff && id % 3 === 2);
});

test('a full cache evicts the least recently used session, but only if it is stale', () => {
  const sessions = cache(2);
  const first = create(sessions, 0);
  const second = create(sessions, 10);
  assert.equal(tryCreate(sessions, false, evictionMs), undefined);
  const third = create(sessions, evictionMs + 1);
  assert.equal(sessions.get(first.id), undefined);
  assert.equal(sessions.get(second.id), second);
  assert.equal(sessions.get(third.id), third);
  assert.equal(sessions.evictions, 1);
});

test('every fetch refreshes a session, even if it returns no records (KAFKA-9137)', () => {
  const sessions = cache(2);
  const used = create(sessions, 0);
  const unused = create(sessions, 1);
  sessions.acquire(used, evictionMs);
  create(sessions, evictionMs + 2);
  assert.equal(sessions.get(used.id), used);
  assert.equal(sessions.get(unused.id), undefined);
});

test("a follower can evict a consumer's fresh session, but never another follower's", () => {
  const sessions = cache(2);
  const follower = create(sessions, 0, true);
  const client = create(sessions, 0);
  const another = create(sessions, 1, true);
  assert.equal(sessions.get(client.id), undefined);
  assert.equal(tryCreate(sessions, true, 2), undefined);
  assert.equal(tryCreate(sessions, false, 2), undefined);
  assert.deepEqual([sessions.get(follower.id), sessions.get(another.id)], [follower, another]);
});

test('removing a session frees its slot', () => {
  const sessions = cache(1);
  const first = create(sessions, 0);
  sessions.remove(first.id);
  assert.equal(sessions.size, 0);
  create(sessions, 0);
});

test('a partition that got records moves to the end', () => {
  const session = create(cache(1), 0);
  const partitions = [0, 1, 2].map((index) => add(session, 'a', index));
  partitions[0].records = { lengthBytes: 1, bytes: new Uint8Array(1), start: 0, release: () => {} };
  session.markSent();
  assert.deepEqual(
    [...session.partitions.values()].map(({ partition }) => partition),
    [1, 2, 0],
  );
  for (const partition of partitions) session.forget(partition);
  session.markSent();
  assert.deepEqual([session.size, session.bytes, [...session.ready()]], [0, 0, []]);
});

test('cached partitions stay within the memory limit, even with long topic names', () => {
  for (const [topic, count] of [
    ['a', 20],
    ['a'.repeat(3000), 1],
  ] as const) {
    const sessions = cache(100);
    assert.equal(tryCreate(sessions, false, 0, topic, 10 * count), undefined);
    const first = tryCreate(sessions, false, 0, topic, count);
    assert.ok(first !== undefined);
    assert.equal(tryCreate(sessions, false, 1, topic, count), undefined);
    create(sessions, 1);
    assert.equal(sessions.isOverCapacity, false);
    for (let index = 0; index < 5; index++) add(first, 'b', index);
    assert.equal(sessions.isOverCapacity, true);
    // A stale session is evicted even if there are free slots.
    assert.ok(tryCreate(sessions, false, evictionMs + 1, topic, count) !== undefined);
    assert.equal(sessions.get(first.id), undefined);
  }
});

test('a session moves to another shard unchanged if that shard has room', () => {
  const old = cache(2, 0, 2);
  const session = create(old, 0);
  for (const number of [3, 1, 2]) add(session, 'topic', number);
  session.nextEpoch = 7;
  const moved = structuredClone(old.take(session.id)!);
  assert.equal(old.get(session.id), undefined);
  assert.equal(old.take(session.id), undefined);
  const next = cache(1, 1, 2);
  next.adopt(moved, 50);
  const found = next.get(session.id)!;
  assert.equal(found.nextEpoch, 7);
  assert.equal(found.lastUsedMs, 50);
  assert.deepEqual(
    [...found.partitions.values()].map(({ partition }) => partition),
    [3, 1, 2],
  );
  const full = cache(1, 1, 2);
  const kept = create(full, 0);
  full.adopt(moved, 50);
  assert.equal(full.get(session.id), undefined);
  assert.equal(full.get(kept.id), kept);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Slices } from '#engine/base/slices.ts';
import { encodeOffsetForLeaderEpochResponse } from '#engine/protocol/generated/offset-for-leader-epoch-response.js';
import type { Init } from '#engine/protocol/types.ts';
import type { FetchWakeListResponse } from '#engine/protocol/wake-list.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { stalledAfterMs } from '#engine/replica/following/fetcher.ts';
import type { SleepOptions } from '#engine/replica/sleeping/sleep-options.ts';
import { SleepingFollowers } from '#engine/replica/sleeping/sleeping-followers.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const topicId = 'AAAAAAAAAAAAAAAAAAAAAQ';
const settings = { maxWaitMs: 500, minBytes: 1, maxBytes: 1, partitionMaxBytes: 1, backoffMs: 1000, timeoutMs: 9000 };

/** Node 2 has three empty in-sync replicas. It listens to node 1, which leads the first two. */
function following() {
  const clock = new SteppedClock();
  const cluster = { leaders: [1, 1, 3], isLeaderAlive: true };
  const woken: number[] = [];
  const partitions = {
    ...{ rowCount: 3, isLive: () => true, hasReplica: () => true, isInSync: () => true, topicRow: () => 0 },
    leader: (row: number) => cluster.leaders[row],
    partition: (row: number) => row,
  };
  const topics = { idOf: () => topicId, findByIdUuid: () => 0, partitionRow: (_: number, index: number) => index };
  const wake = (row: number) => woken.push(row);
  const replicas = {
    metadata: { partitions, topics, summaries: { has: () => false, unmark: () => {} } },
    directories: [],
    owns: () => true,
    peek: () => undefined,
    wake,
    wakeFirst: wake,
  };
  const replication = { nodeId: 2, lagTimeMaxMs: () => 30_000, brokers: { isAlive: () => cluster.isLeaderAlive } };
  const waiting: ((response: Uint8Array | null) => void)[] = [];
  const options: SleepOptions = {
    slices: () => new Slices({ clock, defer: (run) => run() }),
    connectionTo: () => ({
      send: (_key, _version, _body, _timeoutMs, onResponse) => void waiting.push(onResponse),
      interrupt: () => {},
    }),
    brokerEpochOf: () => 7,
    settings: () => settings,
  };
  const followers = new SleepingFollowers(
    replicas as never,
    replicas as never,
    { clock, replication } as never,
    options,
    () => {},
  );
  assert.equal(followers.mustOpen(0, false), false);
  /** Responds to the latest request, without a wake list if none is given. */
  const respond = (wakeList?: Init<FetchWakeListResponse>): void => {
    const writer = new Writer();
    encodeOffsetForLeaderEpochResponse(writer, { topics: [], wakeList }, 4);
    waiting.pop()!(writer.toBytes());
  };
  return { clock, cluster, followers, woken, respond, disconnect: () => waiting.pop()!(null) };
}

test('a follower of a leader that sends no wake-ups is opened, even if it gets that leader later', () => {
  const { cluster, followers, woken, respond } = following();
  respond();
  assert.deepEqual(woken, [0, 1]);
  cluster.leaders[2] = 1;
  assert.equal(followers.mustOpen(2, false), true);
});

test('a wake-up that is ahead of the metadata opens the follower once the metadata has caught up', () => {
  const { cluster, followers, woken, respond } = following();
  respond({});
  respond({ pages: [{ shard: 0, generation: 1, position: 1, entries: [{ topicId, partition: 2, isAwake: true }] }] });
  assert.deepEqual(woken, []);
  cluster.leaders[2] = 1;
  assert.deepEqual(
    [0, 1, 2].map((row) => followers.mustOpen(row, false)),
    [false, false, true],
  );
});

test('sleeping followers count as stalled once their live leader has been unreachable for the stall time', () => {
  const { clock, cluster, followers, disconnect } = following();
  const stalledAfter = (ms: number): number => {
    clock.advance(ms);
    followers.tick();
    return followers.stalledCount;
  };
  disconnect();
  assert.deepEqual([stalledAfter(stalledAfterMs - 1), stalledAfter(1)], [0, 2]);
  cluster.leaders[2] = 1;
  assert.deepEqual([stalledAfter(stalledAfterMs - 1), stalledAfter(1)], [2, 3]);
  cluster.isLeaderAlive = false;
  assert.equal(stalledAfter(1), 0);
});

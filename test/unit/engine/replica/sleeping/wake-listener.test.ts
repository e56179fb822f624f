import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sleepLimits } from '#engine/base/partition-limits.ts';
import { decodeOffsetForLeaderEpochRequest } from '#engine/protocol/generated/offset-for-leader-epoch-request.js';
import { encodeOffsetForLeaderEpochResponse } from '#engine/protocol/generated/offset-for-leader-epoch-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import type { Init } from '#engine/protocol/types.ts';
import type { FetchWakeListResponse } from '#engine/protocol/wake-list.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { WakeListener } from '#engine/replica/sleeping/wake-listener.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const topicId = 'AAAAAAAAAAAAAAAAAAAAAQ';
const settings = { maxWaitMs: 500, minBytes: 1, maxBytes: 1, partitionMaxBytes: 1, backoffMs: 1000, timeoutMs: 9000 };

class Leader {
  readonly clock = new SteppedClock();
  readonly events: string[] = [];
  requests: { body: Uint8Array; onResponse: (response: Uint8Array | null) => void }[] = [];
  isAlive = true;
  readonly listener = new WakeListener({
    nodeId: 2,
    clock: this.clock,
    connection: {
      send: (_key, _version, body, _timeoutMs, onResponse) => void this.requests.push({ body, onResponse }),
      interrupt: () => (this.requests = []),
    },
    brokerEpoch: () => 77,
    settings: () => settings,
    lagTimeMaxMs: () => 30_000,
    isAlive: () => this.isAlive,
    found: () => this.events.push('found'),
    wakeRequested: ({ partition }) => this.events.push(`wake ${partition}`),
    refused: ({ partition }) => this.events.push(`refused ${partition}`),
  });

  get poll() {
    return decodeOffsetForLeaderEpochRequest(new Reader(this.requests.at(-1)!.body), 4).fetchWakeList!;
  }

  /** Responds to the latest request, without a wake list if none is given. */
  respond(wakeList?: Init<FetchWakeListResponse>, { onResponse } = this.requests.pop()!): void {
    const writer = new Writer();
    encodeOffsetForLeaderEpochResponse(writer, { topics: [], wakeList }, 4);
    onResponse(writer.toBytes());
  }

  /** The partitions among 0 to 2 that are on the wake list. */
  get listed(): number[] {
    return [0, 1, 2].filter((partition) => this.listener.isOnWakeList({ topicId, partition }));
  }
}

function listening(): Leader {
  const leader = new Leader();
  leader.listener.begin();
  leader.respond({});
  assert.deepEqual([leader.listener.state, leader.events.splice(0)], ['listening', ['found']]);
  return leader;
}

const page = (shard: number, generation: number, ...entries: [number, boolean][]) => ({
  pages: [
    {
      shard,
      generation,
      position: 5,
      entries: entries.map(([partition, isAwake]) => ({ topicId, partition, isAwake })),
    },
  ],
});

test('a follower wakes the listed partitions, and forgets those of a shard whose list begins again', () => {
  const leader = listening();
  const idleMs = leader.poll.maxWaitMs;
  leader.respond(page(1, 1, [0, true], [2, true], [2, false]));
  leader.respond(page(0, 1, [1, true]));
  assert.deepEqual(
    [leader.events, leader.listed],
    [
      ['wake 0', 'wake 1'],
      [0, 1],
    ],
  );
  assert.equal(leader.poll.maxWaitMs, idleMs, 'active partitions make the polls no more frequent');
  assert.deepEqual(
    leader.poll.cursors.map(({ generation, position }) => `${generation}/${position}`),
    ['1/5', '1/5'],
  );
  leader.respond(page(1, 1, [2, true]));
  assert.deepEqual(leader.listed, [0, 1, 2]);
  leader.respond(page(1, 2));
  assert.deepEqual(leader.listed, [1]);
});

test('closing aborts the long poll, forgets the wake list, and ignores a late response', () => {
  const leader = listening();
  leader.respond(page(0, 1, [0, true]));
  const [late] = leader.requests;
  leader.listener.close();
  assert.deepEqual(leader.requests, []);
  leader.respond(page(0, 1, [1, true]), late);
  assert.deepEqual([leader.listener.state, leader.listed, leader.requests], ['asking', [], []]);
});

test('a leader without a wake list is not polled', () => {
  const leader = new Leader();
  leader.listener.begin();
  leader.respond();
  leader.clock.advance(60_000);
  assert.deepEqual([leader.listener.state, leader.events, leader.requests], ['unserved', ['found'], []]);
});

test('after an error or an impossible shard, the follower asks again once the leader is alive', () => {
  for (const response of [undefined, { errorCode: 31 }, page(-1, 1), page(sleepLimits.leaderShards, 1)]) {
    const leader = listening();
    leader.isAlive = false;
    leader.respond(response);
    assert.deepEqual([leader.listener.state, leader.listener.failingSinceMs], ['asking', leader.clock.monotonicMs()]);
    leader.clock.advance(settings.backoffMs);
    assert.equal(leader.requests.length, 0);
    leader.isAlive = true;
    leader.clock.advance(sleepLimits.minListenMs);
    leader.respond({});
    leader.respond({});
    assert.deepEqual([leader.listener.state, leader.listener.failingSinceMs], ['listening', Number.POSITIVE_INFINITY]);
  }
});

test('a closed listener does not retry', () => {
  const leader = listening();
  leader.respond({ errorCode: 31 });
  leader.listener.close();
  leader.clock.advance(60_000);
  assert.deepEqual(leader.requests, []);
});

test('a replica whose join is rejected has to fetch, and a join without a wake list starts over', () => {
  const leader = listening();
  leader.listener.join([]);
  leader.respond({ rejectedJoins: [{ topicId, partition: 2 }] });
  assert.deepEqual([leader.events, leader.listener.state], [['refused 2'], 'listening']);
  leader.listener.join([]);
  leader.respond();
  assert.equal(leader.listener.state, 'asking');
});

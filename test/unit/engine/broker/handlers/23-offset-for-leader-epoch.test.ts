import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { OffsetForLeaderEpochResponse } from '#engine/protocol/generated/offset-for-leader-epoch-response.js';
import { FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';

async function epochEnds(
  broker: FakeBroker,
  version: number,
  topics: Record<string, readonly number[]>,
  currentLeaderEpoch = -1,
) {
  const request = {
    ...(version >= 3 ? { replicaId: -1 } : {}),
    topics: Object.entries(topics).map(([topic, partitions]) => ({
      topic,
      partitions: partitions.map((partition) => ({ partition, currentLeaderEpoch, leaderEpoch: 4 })),
    })),
  };
  return (await broker.call(apiKey.OffsetForLeaderEpoch, version, request)) as OffsetForLeaderEpochResponse;
}

test('every version lists partitions in the order of the request, including duplicates', async () => {
  const broker = new FakeBroker({ shards: 2 });
  broker.addTopic('a', { partitions: 3 });
  for (const version of [2, 3, 4]) {
    const { topics } = await epochEnds(broker, version, { a: [2, 0, 9, 0], nope: [0], empty: [] });
    assert.deepEqual(
      topics.map(({ topic, partitions }) => [
        topic,
        partitions.map(({ partition, errorCode: code, leaderEpoch, endOffset }) => [
          partition,
          code,
          leaderEpoch,
          endOffset,
        ]),
      ]),
      [
        [
          'a',
          [
            [2, 0, 4, 50n],
            [0, 0, 4, 50n],
            [9, errorCode.UNKNOWN_TOPIC_OR_PARTITION, -1, -1n],
            [0, 0, 4, 50n],
          ],
        ],
        ['nope', [[0, errorCode.UNKNOWN_TOPIC_OR_PARTITION, -1, -1n]]],
        ['empty', []],
      ],
    );
  }
});

test('an error or crash of the owning shard becomes a partition error', async () => {
  let response: unknown = [{ errorCode: errorCode.FENCED_LEADER_EPOCH, leaderEpoch: -1, endOffset: -1 }];
  const broker = new FakeBroker({ respond: () => response });
  broker.addTopic('a');
  const code = async () => (await epochEnds(broker, 4, { a: [0] })).topics[0]!.partitions[0]!.errorCode;
  assert.equal(await code(), errorCode.FENCED_LEADER_EPOCH);
  response = undefined;
  assert.equal(await code(), errorCode.NOT_LEADER_OR_FOLLOWER);
});

test('a follower reports a leader epoch mismatch', async () => {
  const broker = new FakeBroker();
  broker.addTopic('a', { state: { leader: 2, replicas: [1, 2], isr: [1, 2], leaderEpoch: 7 } });
  const code = async (epoch: number) =>
    (await epochEnds(broker, 4, { a: [0] }, epoch)).topics[0]!.partitions[0]!.errorCode;
  assert.equal(await code(6), errorCode.FENCED_LEADER_EPOCH);
  assert.equal(await code(7), errorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(await code(8), errorCode.UNKNOWN_LEADER_EPOCH);
});

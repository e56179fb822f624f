import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { DescribeShareGroupOffsetsResponse } from '#engine/protocol/generated/describe-share-group-offsets-response.js';
import { FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';

/** The stub coordinator always returns the same topic, which has more partitions than fit in a response. */
function setUp() {
  const asked: string[] = [];
  const reply = [{ topicName: 'jobs', partitions: { length: 1_000_001 } }];
  const broker = new FakeBroker({
    features: { 'share.version': 2 },
    groups: (_owner, { call }) => {
      asked.push(call.api);
      return { errorCode: 0, reply: reply as never };
    },
  });
  broker.addTopic('__consumer_offsets', { partitions: 1 });
  const describe = async (...ids: string[]): Promise<number[]> => {
    const groups = ids.map((groupId) => ({ groupId, topics: null }));
    const response = await broker.call(apiKey.DescribeShareGroupOffsets, 1, { groups });
    return (response as DescribeShareGroupOffsetsResponse).groups.map((group) => group.errorCode);
  };
  return { broker, asked, describe };
}

test('a share group ID has at most 500 characters', async () => {
  const { broker, asked, describe } = setUp();
  const groupId = 'g'.repeat(501);
  const request = { groupId, memberId: 'm', subscribedTopicNames: ['jobs'] };
  for (const key of [apiKey.ShareGroupHeartbeat, apiKey.ShareFetch, apiKey.ShareAcknowledge]) {
    const { errorMessage } = (await broker.call(key, 1, request)) as { errorMessage: string };
    assert.equal(errorMessage, 'A share group id can have at most 500 characters.');
  }
  const altered = (await broker.call(apiKey.AlterShareGroupOffsets, 0, request)) as { errorCode: number };
  assert.equal(altered.errorCode, errorCode.INVALID_GROUP_ID);
  assert.deepEqual([await describe(groupId), asked], [[errorCode.INVALID_GROUP_ID], []]);
  await describe(groupId.slice(1));
  assert.equal(asked.length, 1);
});

test('when a response is full, the partitions of further groups are not looked up', async () => {
  const { asked, describe } = setUp();
  assert.deepEqual(await describe('g', 'g', 'g'), Array(3).fill(errorCode.INVALID_REQUEST));
  assert.deepEqual(asked, ['sharePartitions']);
});

/** The error that each version of each group API returns when the group's coordinator is unavailable. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupLimits } from '#engine/base/coordinator-limits.ts';
import { messageLimits } from '#engine/base/limits.ts';
import type { GroupRequest, GroupResponse } from '#engine/broker/group-requests.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { ConsumerGroupDescribeResponse } from '#engine/protocol/generated/consumer-group-describe-response.js';
import type { DeleteGroupsResponse } from '#engine/protocol/generated/delete-groups-response.js';
import type { DescribeGroupsResponse } from '#engine/protocol/generated/describe-groups-response.js';
import type { ListGroupsResponse } from '#engine/protocol/generated/list-groups-response.js';
import type { OffsetCommitResponse } from '#engine/protocol/generated/offset-commit-response.js';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import { FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';

const protocols = [{ name: 'range', metadata: new Uint8Array(0) }];

interface GroupCase {
  readonly key: number;
  message(version: number, topicId: string): object;
}

const cases: Readonly<Record<string, GroupCase>> = {
  OffsetCommit: {
    key: apiKey.OffsetCommit,
    message: (version, topicId) => {
      const partitions = [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: null }];
      return { groupId: 'g', topics: [{ ...(version >= 10 ? { topicId } : { name: 't' }), partitions }] };
    },
  },
  OffsetFetch: {
    key: apiKey.OffsetFetch,
    message: (version, topicId) => {
      const topic = { ...(version >= 10 ? { topicId } : { name: 't' }), partitionIndexes: [0] };
      return version >= 8 ? { groups: [{ groupId: 'g', topics: [topic] }] } : { groupId: 'g', topics: [topic] };
    },
  },
  JoinGroup: {
    key: apiKey.JoinGroup,
    message: () => ({ groupId: 'g', sessionTimeoutMs: 10_000, memberId: 'm', protocolType: 'consumer', protocols }),
  },
  Heartbeat: { key: apiKey.Heartbeat, message: () => ({ groupId: 'g', generationId: 1, memberId: 'm' }) },
  LeaveGroup: {
    key: apiKey.LeaveGroup,
    message: (version) =>
      version < 3 ? { groupId: 'g', memberId: 'm' } : { groupId: 'g', members: [{ memberId: 'm' }] },
  },
  SyncGroup: {
    key: apiKey.SyncGroup,
    message: () => ({ groupId: 'g', generationId: 1, memberId: 'm', protocolType: 'consumer', protocolName: 'range' }),
  },
  DescribeGroups: { key: apiKey.DescribeGroups, message: () => ({ groups: ['g'] }) },
  ListGroups: { key: apiKey.ListGroups, message: () => ({}) },
  DeleteGroups: { key: apiKey.DeleteGroups, message: () => ({ groupsNames: ['g'] }) },
  OffsetDelete: {
    key: apiKey.OffsetDelete,
    message: () => ({ groupId: 'g', topics: [{ name: 't', partitions: [{ partitionIndex: 0 }] }] }),
  },
  ConsumerGroupHeartbeat: {
    key: apiKey.ConsumerGroupHeartbeat,
    message: () => ({ groupId: 'g', memberId: 'm', memberEpoch: 1 }),
  },
  ConsumerGroupDescribe: { key: apiKey.ConsumerGroupDescribe, message: () => ({ groupIds: ['g'] }) },
};

/** Returns all nonzero error codes in a response. */
function codesIn(response: unknown): number[] {
  if (Array.isArray(response)) return response.flatMap(codesIn);
  if (typeof response !== 'object' || response === null) return [];
  return Object.entries(response).flatMap(([field, value]) =>
    field === 'errorCode' ? (value === 0 ? [] : [value as number]) : codesIn(value),
  );
}

function brokerOf(response: { errorCode: number; reply: null } | undefined): { broker: FakeBroker; topicId: string } {
  const broker = new FakeBroker({ groups: () => response, features: { 'group.version': 1 } });
  broker.addTopic('__consumer_offsets', { partitions: 1 });
  return { broker, topicId: broker.addTopic('t') };
}

for (const [name, { key, message }] of Object.entries(cases)) {
  test(`${name}: every version reports why the coordinator is unavailable`, async () => {
    const { minVersion, maxVersion } = apiRow(key)!;
    for (let version = minVersion; version <= maxVersion; version++) {
      for (const code of [errorCode.COORDINATOR_LOAD_IN_PROGRESS, errorCode.NOT_COORDINATOR]) {
        const { broker, topicId } = brokerOf({ errorCode: code, reply: null });
        const response = await broker.call(key, version, message(version, topicId));
        assert.deepEqual(codesIn(response), expectedOf(name, code), `version ${version}`);
      }
    }
  });

  test(`${name}: a dead shard is reported as an unavailable coordinator`, async () => {
    const { maxVersion } = apiRow(key)!;
    const { broker, topicId } = brokerOf(undefined);
    const response = await broker.call(key, maxVersion, message(maxVersion, topicId));
    assert.deepEqual(codesIn(response), [errorCode.COORDINATOR_NOT_AVAILABLE]);
  });
}

/** Heartbeats succeed while the group is loading, and ListGroups skips the groups of other brokers. */
function expectedOf(name: string, code: number): number[] {
  if (name === 'Heartbeat' && code === errorCode.COORDINATOR_LOAD_IN_PROGRESS) return [];
  if (name === 'ListGroups' && code === errorCode.NOT_COORDINATOR) return [];
  return [code];
}

test('a SyncGroup v5 without a protocol is rejected before it reaches the coordinator', async () => {
  const { broker } = brokerOf(undefined);
  const response = await broker.call(apiKey.SyncGroup, 5, { groupId: 'g', generationId: 1, memberId: 'm' });
  assert.deepEqual(codesIn(response), [errorCode.INCONSISTENT_GROUP_PROTOCOL]);
});

test('only the admin client ID may produce to internal topics', async () => {
  const broker = new FakeBroker();
  broker.addTopic('__consumer_offsets', { isInternal: true });
  const topicData = [{ name: '__consumer_offsets', partitionData: [{ index: 0, records: null }] }];
  const response = await broker.call(apiKey.Produce, 9, { acks: -1, timeoutMs: 1000, topicData });
  assert.deepEqual(codesIn(response), [errorCode.INVALID_TOPIC_EXCEPTION]);
});

test('a response may list more items than a function call can take as arguments', async () => {
  const many = 150_000;
  const onResponse = (request: GroupRequest): GroupResponse => {
    const { call } = request;
    if (call.api === 'offsetCommit') return { errorCode: 0, reply: { topics: call.request.topics } };
    if (call.api === 'offsetDelete') return { errorCode: 0, reply: { topics: call.request.topics } };
    if (call.api === 'deleteGroups') return { errorCode: 0, reply: call.groupIds.map((groupId) => ({ groupId })) };
    return { errorCode: 0, reply: Array.from({ length: many }, (_, index) => ({ groupId: `g${index}` })) };
  };
  const broker = new FakeBroker({ groups: (_owner, request) => onResponse(request) });
  broker.addTopic('__consumer_offsets', { partitions: 1 });
  broker.addTopic('t');
  const partitions = Array.from({ length: many }, () => ({ partitionIndex: 0, committedOffset: 1n }));
  const groupsNames = partitions.map((_, index) => `g${index}`);
  const topics = [{ name: 't', partitions }];
  const committed = (await broker.call(apiKey.OffsetCommit, 8, { groupId: 'g', topics })) as OffsetCommitResponse;
  const deleted = (await broker.call(apiKey.OffsetDelete, 0, { groupId: 'g', topics })) as OffsetCommitResponse;
  const listed = (await broker.call(apiKey.ListGroups, 5, {})) as ListGroupsResponse;
  const gone = (await broker.call(apiKey.DeleteGroups, 2, { groupsNames })) as DeleteGroupsResponse;
  const lists = [committed.topics[0]!.partitions, deleted.topics[0]!.partitions, listed.groups, gone.results];
  assert.deepEqual(
    lists.map(({ length }) => length),
    [many, many, many, many],
  );
});

test('a duplicate group is repeated in the response, up to a size limit', async () => {
  const memberMetadata = new Uint8Array(100_000);
  const members = [
    { memberId: 'm', clientId: 'c', clientHost: '/h', memberMetadata, memberAssignment: memberMetadata },
  ];
  const broker = new FakeBroker({
    groups: (_owner, { call }) => {
      const groupIds = call.api === 'describeGroups' ? call.groupIds : [];
      return { errorCode: 0, reply: groupIds.map((groupId) => ({ groupId, members })) };
    },
  });
  broker.addTopic('__consumer_offsets', { partitions: 1 });
  const often = 10_000;
  const groups = [...Array.from({ length: often }, () => 'g'), 'h'];
  const response = (await broker.call(apiKey.DescribeGroups, 5, { groups })) as DescribeGroupsResponse;
  const told = response.groups.filter((group) => group.members.length === 1);
  assert.equal(response.groups.length, often + 1);
  assert.equal(told.length, 2 + Math.floor(messageLimits.repeatedBytes / 200_000));
  assert.equal(told.at(-1)!.groupId, 'h');
  assert.equal(response.groups.at(-2)!.errorCode, errorCode.INVALID_REQUEST);
});

test('a duplicate consumer protocol group is repeated in the response, up to a size limit', async () => {
  const topicPartitions = Array.from({ length: 1000 }, () => ({ topicName: 'long'.repeat(50), partitions: [0] }));
  const members = [{ memberId: 'm', assignment: { topicPartitions }, targetAssignment: { topicPartitions } }];
  const broker = new FakeBroker({
    features: { 'group.version': 1 },
    groups: (_owner, { call }) => {
      const groupIds = call.api === 'consumerDescribe' ? call.groupIds : [];
      return { errorCode: 0, reply: groupIds.map((groupId) => ({ groupId, members })) };
    },
  });
  broker.addTopic('__consumer_offsets', { partitions: 1 });
  const groupIds = Array.from({ length: 1000 }, () => 'g');
  const response = (await broker.call(apiKey.ConsumerGroupDescribe, 1, { groupIds })) as ConsumerGroupDescribeResponse;
  const told = response.groups.filter((group) => group.members.length === 1);
  assert.ok(told.length > 1 && told.length <= 2 + messageLimits.repeatedBytes / 400_000);
  assert.equal(response.groups.at(-1)!.errorCode, errorCode.INVALID_REQUEST);
});

test('a request for many groups is sent to each coordinator in batches, one batch at a time', async () => {
  const requests: GroupRequest[] = [];
  let waiting = 0;
  const broker = new FakeBroker({
    groups: (_owner, request) => {
      requests.push(request);
      waiting += 1;
      return 'wait';
    },
  });
  broker.addTopic('__consumer_offsets', { partitions: 2 });
  const groups = Array.from({ length: 10_000 }, (_, index) => ({ groupId: `g${index}`, topics: null }));
  const responding = broker.call(apiKey.OffsetFetch, 8, { groups });
  while (requests.length === 0) await new Promise((resolve) => setImmediate(resolve));
  for (let one = broker.waitingCalls.shift(); one !== undefined; one = broker.waitingCalls.shift()) {
    assert.ok(waiting <= 2);
    waiting -= 1;
    const { call } = one.request;
    assert.ok(call.api === 'offsetFetch');
    one.respond({ errorCode: 0, reply: call.requests.map(({ groupId }) => ({ groupId, topics: [] })) });
  }
  const response = (await responding) as OffsetFetchResponse;
  assert.deepEqual(
    response.groups.map(({ groupId }) => groupId),
    groups.map(({ groupId }) => groupId),
  );
  assert.ok(requests.length <= groups.length / groupLimits.groupsPerCall + 2);
});

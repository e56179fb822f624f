import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InternalTopic } from '#engine/broker/services.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { StreamsGroupDescribeResponse } from '#engine/protocol/generated/streams-group-describe-response.js';
import type { StreamsGroupHeartbeatResponse } from '#engine/protocol/generated/streams-group-heartbeat-response.js';
import { statusCode } from '#engine/protocol/streams-calls.ts';
import type { Authorizer } from '#engine/security/authorizer.ts';
import { reading } from '../../../../support/clients/streams-threads.ts';
import { FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';

const topology = { subtopologies: [{ ...reading('0', ['in'], 'changes'), repartitionSinkTopics: ['out'] }] };
const changes = { name: 'changes', partitions: 4, replicationFactor: 0, topicConfigs: [{ key: 'k', value: 'v' }] };
const replies = {
  streamsHeartbeat: {
    response: {
      heartbeatIntervalMs: 5000,
      status: [{ statusCode: statusCode.missingInternalTopics, statusDetail: 'missing' }],
    },
    missing: [changes],
  },
  streamsDescribe: [{ groupId: 'g', topology, members: [{ memberId: 'm' }] }],
  streamsDescription: {},
};

/** Allows everything except the `denied` permissions, such as `Read Group g`. */
function brokerOf(...denied: string[]) {
  const allows = (...asked: string[]): boolean => !denied.includes(asked.slice(0, 3).join(' '));
  const broker = new FakeBroker({
    features: { 'streams.version': 1 },
    properties: { 'group.streams.topology.description.plugin.class': 'any' },
    authorizer: { accessOf: () => ({ allows }) } as unknown as Authorizer,
    groups: (_owner, { call }) => ({ errorCode: 0, reply: replies[call.api as keyof typeof replies] as never }),
  });
  broker.addTopic('__consumer_offsets', { partitions: 1 });
  const creations: { topics: readonly InternalTopic[]; end(errorCode: number, errorMessage: string): void }[] = [];
  broker.services.createTopicsAs = (_request, topics, created) => {
    creations.push({
      topics,
      end: (errorCode, errorMessage) => created([{ name: 'changes', errorCode, errorMessage } as never]),
    });
  };
  const beat = () =>
    broker.call(apiKey.StreamsGroupHeartbeat, 1, { groupId: 'g', topology }) as Promise<StreamsGroupHeartbeatResponse>;
  const describe = async () =>
    ((await broker.call(apiKey.StreamsGroupDescribe, 1, { groupIds: ['g'] })) as StreamsGroupDescribeResponse)
      .groups[0]!;
  return { broker, creations, beat, describe, detail: async () => (await beat()).status![0]!.statusDetail };
}

test('members need Read on their group, and describing it needs Describe', async () => {
  const { broker, beat, describe } = brokerOf('Read Group g', 'Describe Group g');
  const update = broker.call(apiKey.StreamsGroupTopologyDescriptionUpdate, 0, { groupId: 'g' });
  for (const response of [await update, await beat(), await describe()])
    assert.equal((response as { errorCode: number }).errorCode, errorCode.GROUP_AUTHORIZATION_FAILED);
});

test('joining or describing a group requires Describe on every topic in the topology', async () => {
  assert.equal((await brokerOf().describe()).members.length, 1);
  for (const topic of ['in', 'out', 'changes']) {
    const { beat, describe } = brokerOf(`Describe Topic ${topic}`);
    assert.equal((await beat()).errorCode, errorCode.TOPIC_AUTHORIZATION_FAILED);
    const { errorCode: code, members, topology: shown } = await describe();
    assert.deepEqual([code, members, shown], [errorCode.TOPIC_AUTHORIZATION_FAILED, [], null]);
  }
});

test('internal topics are created only for a client that may create them', async () => {
  const refused = brokerOf('Create Cluster kafka-cluster', 'Create Topic changes');
  assert.equal(await refused.detail(), 'missing; Unauthorized to CREATE on topics changes.');
  assert.equal(refused.creations.length, 0);
  const { creations, detail } = brokerOf('Create Cluster kafka-cluster');
  assert.equal(await detail(), 'missing');
  const wanted = { name: 'changes', numPartitions: 4, replicationFactor: -1, configs: [{ name: 'k', value: 'v' }] };
  assert.deepEqual(creations[0]?.topics, [wanted]);
});

test('an internal topic is requested only once at a time, and a failed creation is reported and retried', async () => {
  const { broker, creations, detail } = brokerOf();
  for (let beat = 0; beat < 2; beat++) await detail();
  creations[0]!.end(errorCode.INVALID_REPLICATION_FACTOR, 'too few brokers');
  assert.equal(await detail(), 'missing; Creation failed: changes (too few brokers).');
  assert.equal(creations.length, 1);
  broker.clock.advance(10_000);
  await detail();
  assert.equal(creations.length, 2);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heartbeatError } from '#engine/groups/consumer/request-checks.ts';
import { TopicView } from '#engine/groups/streams/topic-view.ts';
import type { Topology } from '#engine/groups/streams/topology.ts';
import type { ConsumerGroupHeartbeatRequest } from '#engine/protocol/generated/consumer-group-heartbeat-request.js';
import { consumerConfig, FakeGroupTopics, idOf } from '../../../support/clients/fake-group-topics.ts';
import { ShareHost, shareCalls } from './share/share-host.ts';

const joining: ConsumerGroupHeartbeatRequest = {
  ...{ groupId: 'g', memberId: 'm', memberEpoch: 0, instanceId: null, rackId: null, rebalanceTimeoutMs: 1000 },
  ...{ subscribedTopicNames: ['a', 'b'], subscribedTopicRegex: null, serverAssignor: null, topicPartitions: [] },
  unknownTaggedFields: [],
};

test("a consumer's heartbeat is refused with the reason if a field is empty or missing", () => {
  const errorOf = (fields: object, version = 1) =>
    JSON.stringify(heartbeatError({ ...joining, ...fields }, version, ['range']));
  const valid = [
    {},
    { instanceId: 'i', rackId: 'r', serverAssignor: 'range' },
    { subscribedTopicNames: null, subscribedTopicRegex: 'a.*' },
    { memberEpoch: 3, rebalanceTimeoutMs: -1, topicPartitions: null },
    { memberEpoch: -2, instanceId: 'i' },
  ];
  for (const fields of valid) assert.equal(errorOf(fields), 'null');
  assert.equal(errorOf({ memberId: '' }, 0), 'null');
  const invalid: [object, RegExp, number?][] = [
    [{ memberId: '' }, /MemberId can't be empty/],
    [{ memberId: '', memberEpoch: 1 }, /MemberId can't be empty/, 0],
    [{ memberId: '', memberEpoch: -1 }, /MemberId can't be empty/, 0],
    [{ groupId: '' }, /GroupId can't be empty/],
    [{ instanceId: '' }, /InstanceId can't be empty/],
    [{ rackId: '' }, /RackId can't be empty/],
    [{ memberEpoch: -3 }, /MemberEpoch is invalid/],
    [{ memberEpoch: -2 }, /InstanceId can't be null/],
    [{ rebalanceTimeoutMs: -1 }, /RebalanceTimeoutMs must be provided/],
    [{ topicPartitions: null }, /TopicPartitions must be empty/],
    [{ topicPartitions: [{}] }, /TopicPartitions must be empty/],
    [{ subscribedTopicNames: null }, /must be non-null/],
    [{ serverAssignor: 'other' }, /ServerAssignor other is not supported/],
    [{ rackId: '\ufffd'.repeat(11_000) }, /too long/],
  ];
  for (const [fields, reason, version] of invalid) assert.match(errorOf(fields, version), reason);
});

test('a consumer loses the partitions of a topic that it has dropped before the next assignment is due', (t) => {
  t.mock.property(consumerConfig, 'assignmentIntervalMs', 60_000);
  t.mock.property(consumerConfig, 'offloadsAssignment', false);
  const host = new ShareHost();
  for (const name of ['a', 'b']) host.topics.set(name, 1);
  const caller = { clientId: 'c', clientHost: '/h', version: 1 };
  const beat = (fields: object) =>
    host.ask({ api: 'consumerHeartbeat', request: { ...joining, ...fields }, caller, patternFault: null });
  const topicsOf = ({ assignment }: ReturnType<typeof beat>) =>
    assignment?.topicPartitions?.map(({ topicId }) => topicId).sort();
  const joined = beat({});
  assert.deepEqual(topicsOf(joined), [idOf('a'), idOf('b')]);
  const changed = beat({ memberEpoch: joined.memberEpoch, subscribedTopicNames: ['a'], topicPartitions: null });
  assert.deepEqual([changed.memberEpoch, topicsOf(changed)], [joined.memberEpoch, [idOf('a')]]);
});

test("a share group's member is not sent its unchanged assignment with a new epoch", () => {
  const host = new ShareHost();
  host.topics.set('a', 2);
  const beat = (memberEpoch = 0) => host.ask(shareCalls.beat('m', memberEpoch, memberEpoch === 0 ? ['a'] : null));
  const assigned = beat(beat().memberEpoch);
  assert.equal(assigned.assignment?.topicPartitions?.length, 1);
  host.ask(shareCalls.beat('other', 0, ['none']));
  const next = beat(assigned.memberEpoch);
  assert.deepEqual([next.memberEpoch! > assigned.memberEpoch!, next.assignment], [true, undefined]);
});

test("a streams group's topics are looked up again only after the cluster's topics have changed", (t) => {
  const topics = new FakeGroupTopics();
  topics.set('a', 2);
  const none = {
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
  };
  const subtopologies = [{ subtopologyId: '0', sourceTopics: ['a'], copartitionGroups: [], ...none }];
  const topology = { epoch: 0, subtopologies, description: null } as unknown as Topology;
  const view = TopicView.of(topology, topics, null);
  topics.set('other', 1);
  assert.equal(TopicView.of(topology, topics, view), view);
  const { mock } = t.mock.method(topics, 'find');
  assert.deepEqual([TopicView.of(topology, topics, view) === view, mock.callCount()], [true, 0]);
  assert.notEqual(TopicView.of({ ...topology }, topics, view), view);
  topics.set('a', 3);
  assert.notEqual(TopicView.of(topology, topics, view), view);
});

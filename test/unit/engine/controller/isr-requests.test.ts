import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTopics } from '#engine/controller/apis/19-create-topics.ts';
import { listPartitionReassignments } from '#engine/controller/apis/46-list-partition-reassignments.ts';
import { alterPartition } from '#engine/controller/apis/56-alter-partition.ts';
import { partitionStateRecord } from '#engine/controller/records.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { assignedTopic, brokerRecord, DecisionFixture } from '../../../support/worlds/controller-fixture.ts';

/** The topic `a`, whose first partition broker 1 leads in epoch 3. Broker 3 is fenced. */
function withPartition(change: Partial<PartitionState> = {}) {
  const fixture = new DecisionFixture();
  fixture.apply([brokerRecord(2, false, 8), brokerRecord(3, true, 9)]);
  const topics = [
    assignedTopic(
      'a',
      [
        [1, 2, 3],
        [1, 2, 3],
      ],
      {},
    ),
  ];
  const topicId = fixture.run(createTopics, 7, { topics, timeoutMs: 1, validateOnly: false }).response.topics![0]
    .topicId!;
  const state = {
    ...fixture.context(0).image.partition(topicId, 0)!,
    isr: [1],
    leaderEpoch: 3,
    partitionEpoch: 4,
    ...change,
  };
  fixture.apply([partitionStateRecord(topicId, 0, state, 2)]);
  const errorOf = (isr: number[], fields: object = {}, broker = { brokerId: 1, brokerEpoch: 7n }) => {
    const newIsrWithEpochs = isr.map((brokerId) => ({ brokerId, brokerEpoch: -1n }));
    const wanted = {
      partitionIndex: 0,
      leaderEpoch: 3,
      partitionEpoch: 4,
      leaderRecoveryState: 0,
      newIsrWithEpochs,
      ...fields,
    };
    const request = { ...broker, topics: [{ topicId, partitions: [wanted] }] };
    const { response } = alterPartition(fixture.context(3), request as never);
    return response.errorCode || response.topics![0].partitions![0].errorCode;
  };
  return { fixture, topicId, state, errorOf };
}

test('only the current leader changes the ISR, to distinct and eligible replicas that include itself', () => {
  const { errorOf } = withPartition();
  assert.equal(errorOf([1, 2]), 0);
  assert.equal(errorOf([1], {}, { brokerId: 1, brokerEpoch: 6n }), errorCode.STALE_BROKER_EPOCH);
  assert.equal(errorOf([1, 2], {}, { brokerId: 2, brokerEpoch: 8n }), errorCode.INVALID_REQUEST);
  assert.equal(errorOf([1], { partitionIndex: 2 }), errorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.equal(errorOf([1], { leaderEpoch: 2 }), errorCode.FENCED_LEADER_EPOCH);
  assert.equal(errorOf([1], { partitionEpoch: 3 }), errorCode.INVALID_UPDATE_VERSION);
  for (const newer of [{ leaderEpoch: 4 }, { partitionEpoch: 5 }])
    assert.equal(errorOf([1], newer), errorCode.NOT_CONTROLLER);
  for (const isr of [[2], [1, 1], [1, 4]]) assert.equal(errorOf(isr), errorCode.INVALID_REQUEST);
  assert.equal(errorOf([1, 3]), errorCode.INELIGIBLE_REPLICA);
  const restarted = { newIsrWithEpochs: [1, 2].map((brokerId) => ({ brokerId, brokerEpoch: 7n })) };
  assert.equal(errorOf([], restarted), errorCode.INELIGIBLE_REPLICA);
});

test('a leader that is still recovering stays alone in the ISR, and a recovered one cannot recover again', () => {
  const recovering = { leaderRecoveryState: 1 };
  const { errorOf } = withPartition(recovering);
  assert.deepEqual(
    [errorOf([1], recovering), errorOf([1, 2], recovering), errorOf([1, 2])],
    [0, errorCode.INVALID_REQUEST, 0],
  );
  assert.equal(withPartition().errorOf([1], recovering), errorCode.INVALID_REQUEST);
});

test('a partition record has eligible leader replicas only if there are some and its version allows them', () => {
  const { topicId, state } = withPartition();
  const fieldsOf = (version: number, elr: number[], lastKnownElr: number[]) => {
    const message = partitionStateRecord(topicId, 0, { ...state, elr, lastKnownElr }, version).message as Record<
      string,
      number[] | null
    >;
    return [message.directories?.length, message.eligibleLeaderReplicas, message.lastKnownElr];
  };
  assert.deepEqual(fieldsOf(2, [2], [3]), [3, [2], [3]]);
  assert.deepEqual(fieldsOf(2, [], []), [3, null, null]);
  assert.deepEqual(fieldsOf(1, [2], [3]), [3, null, null]);
  assert.deepEqual(fieldsOf(0, [2], [3]), [0, null, null]);
});

test('the listed reassignments omit unknown topics and partitions, and those that are not being reassigned', () => {
  const { fixture } = withPartition({ addingReplicas: [3] });
  const listed = (topics: object[] | null) => fixture.run(listPartitionReassignments, 0, { topics }).response.topics;
  const partitions = [{ partitionIndex: 0, replicas: [1, 2, 3], addingReplicas: [3], removingReplicas: [] }];
  assert.deepEqual(listed(null), [{ name: 'a', partitions }]);
  assert.deepEqual(listed(['unknown', 'a'].map((name) => ({ name, partitionIndexes: [0, 1, 2] }))), [
    { name: 'a', partitions },
  ]);
  assert.deepEqual(listed([{ name: 'a', partitionIndexes: [1] }]), []);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTopics } from '#engine/controller/apis/19-create-topics.ts';
import { createPartitions } from '#engine/controller/apis/37-create-partitions.ts';
import { incrementalAlterConfigs } from '#engine/controller/apis/44-incremental-alter-configs.ts';
import { alterPartitionReassignments } from '#engine/controller/apis/45-alter-partition-reassignments.ts';
import { PartitionChanger } from '#engine/controller/partition-changer.ts';
import { assignedTopic, brokerRecord, DecisionFixture } from '../../../support/worlds/controller-fixture.ts';

const delayed = { 'millrace.delayed.delivery': 'true' };
const deadLetters = { 'errors.deadletterqueue.topic.name': 'dlq.t' };
const apache = 2;

function mixedCluster() {
  const fixture = new DecisionFixture();
  fixture.apply([brokerRecord(apache, false, 8), brokerRecord(3, false, 9)]);
  fixture.sessions.recordSoftware(apache, 'apache-kafka-java');
  fixture.sessions.recordSoftware(3, 'millrace');
  const create = (topic: object) =>
    fixture.run(createTopics, 7, { topics: [topic], validateOnly: false }).response.topics![0]!.errorMessage ?? '';
  const configure = (resourceName: string, values: Record<string, string>) => {
    const configs = Object.entries(values).map(([name, value]) => ({ name, value, configOperation: 0 }));
    const request = { resources: [{ resourceType: 2, resourceName, configs }], validateOnly: false };
    return fixture.run(incrementalAlterConfigs, 1, request).response.responses![0]!.errorMessage ?? '';
  };
  const idOf = (name: string) => fixture.image.written.topicByName(name)!.id;
  return { fixture, create, configure, idOf };
}

test('the controller places no replica of a delayed topic on an Apache Kafka broker', () => {
  const { fixture, create, idOf } = mixedCluster();
  const topic = { ...assignedTopic('t', [], delayed), numPartitions: 6 };
  assert.match(create({ ...topic, replicationFactor: 3 }), /is not eligible if it runs Apache Kafka/);
  assert.equal(create({ ...topic, replicationFactor: 2 }), '');
  fixture.run(createPartitions, 3, { topics: [{ name: 't', count: 12, assignments: null }], validateOnly: false });
  for (let index = 0; index < 12; index++) {
    assert.deepEqual(fixture.image.written.partition(idOf('t'), index)!.replicas.toSorted(), [1, 3]);
  }
});

test('an Apache Kafka broker may be a follower of a delayed topic, but is the last choice as leader', () => {
  const { fixture, create, configure, idOf } = mixedCluster();
  assert.match(create(assignedTopic('t', [[apache, 1]], delayed)), /Broker 2 cannot be the first replica/);
  assert.equal(create(assignedTopic('t', [[1, apache, 3]], delayed)), '');
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, replicas: [apache, 1, 3] }] }];
  const { responses } = fixture.run(alterPartitionReassignments, 0, { topics }).response;
  assert.match(responses![0]!.partitions![0]!.errorMessage!, /cannot be the first replica/);
  const successor = (name: string, isr: number[]) =>
    new PartitionChanger(fixture.context(0)).change(idOf(name), 0, { isr }, { leaving: 1 })!.leader;
  assert.deepEqual([successor('t', [apache, 3]), successor('t', [apache])], [3, apache]);
  create(
    assignedTopic(
      'plain',
      [
        [1, apache, 3],
        [apache, 1, 3],
      ],
      {},
    ),
  );
  assert.equal(successor('plain', [apache, 3]), apache);
  assert.match(configure('plain', delayed), /Reassign plain-1 first/);
});

test('an existing topic accepts the dead-letter config with or without backoffs', () => {
  const { create, configure } = mixedCluster();
  create(assignedTopic('t', [[1]], {}));
  assert.equal(configure('t', deadLetters), '');
  assert.equal(configure('t', { ...deadLetters, 'millrace.retry.pauses.ms': '1000' }), '');
  assert.equal(configure('t', { 'millrace.retry.pauses.ms': '' }), '');
  assert.equal(create(assignedTopic('without-pauses', [[1]], deadLetters)), '');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTopics } from '#engine/controller/apis/19-create-topics.ts';
import { assignReplicasToDirs } from '#engine/controller/apis/73-assign-replicas-to-dirs.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { directoryId } from '#engine/protocol/uuid.ts';
import { assignedTopic, brokerRecord, DecisionFixture } from '../../../support/worlds/controller-fixture.ts';

test('a replica that is assigned to an offline directory loses its leadership and leaves the ISR', () => {
  const fixture = new DecisionFixture();
  fixture.apply([brokerRecord(2, false, 8)]);
  const topics = [assignedTopic('a', [[1, 2]], {})];
  const { topicId } = fixture.run(createTopics, 7, { topics, timeoutMs: 1, validateOnly: false }).response.topics![0];
  const partitions = [{ partitionIndex: 0 }, { partitionIndex: 1 }];
  const directories = [{ id: directoryId.lost, topics: [{ topicId, partitions }] }];
  const { response, records } = fixture.run(assignReplicasToDirs, 0, { brokerId: 1, brokerEpoch: 7n, directories });
  assert.deepEqual(
    response.directories![0].topics![0].partitions!.map((each) => each.errorCode),
    [0, errorCode.UNKNOWN_TOPIC_OR_PARTITION],
  );
  assert.partialDeepStrictEqual(records.at(-1)!.message, { partitionId: 0, leader: 2, isr: [2] });
});

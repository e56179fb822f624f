/** Share state on a two-shard node with default share settings, across pruning, kill -9 and topic deletion. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ReadShareGroupStateResponse } from '#engine/protocol/generated/read-share-group-state-response.js';
import type { ShareGroupHeartbeatResponse } from '#engine/protocol/generated/share-group-heartbeat-response.js';
import type { WriteShareGroupStateResponse } from '#engine/protocol/generated/write-share-group-state-response.js';
import { shareStateTopic } from '#engine/protocol/share-state.ts';
import { NodeClient } from '../support/clients/calls.ts';
import { readKeyed } from '../support/clients/read-partition.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { eventually, until } from '../support/nodes/until.ts';

const groupId = 'workers';
const numbers = Array.from({ length: 12 }, (_, partition) => partition);

test('acknowledged share state writes survive log pruning and a kill', async (t) => {
  const properties = {
    'num.io.threads': '2',
    'millrace.shards.max': '2',
    'offsets.topic.replication.factor': '1',
    'share.coordinator.state.topic.num.partitions': '2',
    'share.coordinator.snapshot.update.records.per.snapshot': '4',
    'share.coordinator.state.topic.prune.interval.ms': '50',
    'share.coordinator.write.timeout.ms': '120000',
  };
  const without = ['share.coordinator.state.topic.replication.factor', 'share.coordinator.state.topic.min.isr'];
  const node = await startMillrace({ properties, without }, t);
  let client = await NodeClient.connect(node.port, t);
  await client.createTopic('jobs', numbers.length);
  const { topicId } = (await client.metadata('jobs')).topics[0];
  await client.wire.call(apiKey.FindCoordinator, 6, { keyType: 0, coordinatorKeys: [groupId] });
  await until(async () => {
    const request = { groupId, memberId: 'm', memberEpoch: 0, subscribedTopicNames: ['jobs'] };
    const { assignment } = await client.wire.call<ShareGroupHeartbeatResponse>(apiKey.ShareGroupHeartbeat, 1, request);
    return assignment?.topicPartitions[0]?.partitions.length === numbers.length;
  });
  for (let offset = 0n; offset < 12n; offset++) {
    const stateBatches = [{ firstOffset: offset + 5n, lastOffset: offset + 5n, deliveryState: 2, deliveryCount: 1 }];
    const partitions = numbers.map((partition) => ({
      partition,
      stateEpoch: 99,
      startOffset: offset >> 2n,
      stateBatches,
    }));
    const { results } = await client.wire.call<WriteShareGroupStateResponse>(apiKey.WriteShareGroupState, 1, {
      groupId,
      topics: [{ topicId, partitions }],
    });
    assert.deepEqual(
      results[0].partitions.map(({ errorCode }) => errorCode),
      numbers.map(() => 0),
    );
  }
  for (const partition of [0, 1]) await until(async () => (await client.offset(shareStateTopic, partition, -2)) > 0);

  await node.kill();
  await node.restart();
  client = await NodeClient.connect(node.port, t);
  const states = await eventually(async () => {
    const topics = [{ topicId, partitions: numbers.map((partition) => ({ partition })) }];
    const { results } = await client.wire.call<ReadShareGroupStateResponse>(apiKey.ReadShareGroupState, 0, {
      groupId,
      topics,
    });
    return results[0].partitions.every(({ errorCode }) => errorCode === 0) && results[0].partitions;
  });
  assert.deepEqual(
    states.map(({ startOffset, stateBatches }) => [
      startOffset,
      ...stateBatches.map((batch) => `${batch.firstOffset}-${batch.lastOffset}`),
    ]),
    numbers.map(() => [2n, '5-16']),
  );

  await client.deleteTopics(['jobs']);
  for (const partition of [0, 1]) {
    await eventually(async () => {
      const left = await readKeyed(
        client.wire,
        shareStateTopic,
        partition,
        await client.offset(shareStateTopic, partition, -2),
      );
      return left.length === 1 && left[0].value === null;
    }, 'only the last tombstone is left');
  }
});

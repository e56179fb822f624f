/** Whatever a leader accepts is replicated and can be consumed, however far the size limits are raised. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { limits } from '#engine/base/limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { eventually, until } from '../../support/nodes/until.ts';
import { testBatch } from '../../support/worlds/log-fixture.ts';

const defaults = {
  'message.max.bytes': 1_048_588,
  'socket.request.max.bytes': 104_857_600,
  'fetch.max.bytes': 57_671_680,
  'replica.fetch.max.bytes': 1_048_576,
  'replica.fetch.response.max.bytes': 10_485_760,
  'controller.quorum.fetch.max.bytes': 1_048_576,
  'controller.quorum.fetch.snapshot.max.bytes': 1_048_576,
};
const maxInt = 2 ** 31 - 1;

function batchOf(bytes: number): Uint8Array {
  for (let valueBytes = bytes - 100; ; ) {
    const batch = testBatch({ count: 1, valueBytes, timestampMs: Date.now() });
    if (batch.length === bytes) return batch;
    valueBytes += bytes - batch.length;
  }
}

for (const factor of [10, 200]) {
  test(`with ${factor} times the default sizes, a follower catches up on the largest batches`, async (t) => {
    const sizes = Object.entries(defaults).map(([key, value]) => [key, String(Math.min(factor * value, maxInt))]);
    const properties = Object.fromEntries(sizes);
    const cluster = await TestCluster.start(
      [1, 2].map((id) => ({ id, of: 'millrace', roles: id === 1 ? 'broker,controller' : 'broker', properties })),
      t,
    );
    await using client = await connect({ bootstrap: cluster.node(1).running.bootstrap });
    const assignments = [0, 1].map((partitionIndex) => ({ partitionIndex, brokerIds: [1, 2] }));
    const topics = [{ name: 'large', numPartitions: -1, replicationFactor: -1, assignments }];
    await client.call(apiKey.CreateTopics, { topics, timeoutMs: 30_000 });
    const isrSizes = async () =>
      (await client.admin.topic('large')).partitions.map((each) => each.inSyncReplicas.length);
    const { topicId } = await eventually(async () => (await client.call(apiKey.Metadata, { topics: null })).topics[0]);
    await cluster.node(2).stop();
    const produce = async (index: number, records: Uint8Array): Promise<number> => {
      const topicData = [{ name: 'large', topicId, partitionData: [{ index, records }] }];
      const { responses } = await client.call(apiKey.Produce, { acks: 1, timeoutMs: 60_000, topicData }, { node: 1 });
      return responses[0].partitionResponses[0].errorCode;
    };
    const maxBytes = Math.min(factor * defaults['message.max.bytes'], limits.oversizeBytes);
    assert.equal(await produce(0, batchOf(maxBytes + 1)), errorCode.MESSAGE_TOO_LARGE);
    for (const index of [0, 1]) {
      for (const bytes of [maxBytes, 9_000_000, maxBytes]) assert.equal(await produce(index, batchOf(bytes)), 0);
    }
    await cluster.node(2).start();
    await until(async () => (await isrSizes()).join() === '2,2');
    const partitions = [0, 1].map((partition) => ({ partition, fetchOffset: 2n, partitionMaxBytes: 1 }));
    for (const partition of partitions) {
      // The previous response may still hold the memory for such a batch, and then this fetch must wait for it.
      const waits = { maxWaitMs: 20_000, minBytes: 1 };
      const request = { ...waits, maxBytes: maxInt, topics: [{ topic: 'large', topicId, partitions: [partition] }] };
      const { responses } = await client.call(apiKey.Fetch, request, { node: 1 });
      const { errorCode: code, highWatermark, records } = responses[0].partitions[0];
      assert.deepEqual([code, highWatermark, records?.length], [0, 3n, maxBytes]);
    }
  });
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeFetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { fetchFrame, produceFrame } from '../../../support/worlds/request-frames.ts';
import { ShardGroup } from '../../../support/worlds/shard-group.ts';

const fetchVersion = 12;
const produceVersion = 9;
const partitions = 90_000;

const topic = { name: 'many', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions };

function fetchAll(): Uint8Array {
  const asked = Array.from({ length: partitions }, (_, partition) => ({
    partition,
    fetchOffset: 0n,
    partitionMaxBytes: 1 << 20,
  }));
  const topics = [{ topic: topic.name, partitions: asked }];
  const request = { maxWaitMs: 500, minBytes: 1, maxBytes: 50 << 20, topics };
  return fetchFrame(request, fetchVersion);
}

function produceTo(partition: number, nowMs: number): Uint8Array {
  const records = new BatchBuilder({});
  records.append(nowMs, null, new Uint8Array(10), []);
  const partitionData = [{ index: partition, records: records.build(checksum) }];
  const request = { acks: -1, timeoutMs: 1000, topicData: [{ name: topic.name, partitionData }] };
  return produceFrame(request, produceVersion);
}

test('a fetch covers all partitions on other shards, even if they do not fit in one cross-shard list', async () => {
  const group = new ShardGroup(2, [topic]);
  const consumer = group.connect(0);
  consumer.send(fetchAll());
  await group.settle();
  assert.deepEqual(consumer.respondsTo(), []);
  const last = [partitions - 2, partitions - 1];
  const producer = group.connect(0);
  for (const partition of last) producer.send(produceTo(partition, group.clock.wallMs()));
  await group.settle();
  const [response] = consumer.respondsTo();
  assert.ok(response !== undefined, 'no response');
  const responded = decodeFetchResponse(new Reader(response, 5), fetchVersion).responses[0]!.partitions;
  assert.equal(responded.length, partitions);
  assert.ok(responded.every(({ errorCode }) => errorCode === 0));
  assert.ok(
    responded.some(({ partitionIndex, highWatermark }) => highWatermark === 1n && last.includes(partitionIndex)),
  );
  for (const shard of group.shards) {
    const { fetchCalls, fetchGuests } = shard.stats();
    assert.deepEqual([fetchCalls, fetchGuests], [0, 0]);
  }
});

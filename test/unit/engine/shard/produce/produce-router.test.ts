import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ringLimitsFor } from '#engine/base/limits.ts';
import { encodeFetchRequest } from '#engine/protocol/generated/fetch-request.js';
import { decodeFetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { encodeProduceRequest } from '#engine/protocol/generated/produce-request.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { fetchMessage, produceMessage, versions } from '../../../../support/clients/messages.ts';
import { requestFrame } from '../../../../support/clients/test-connection.ts';
import { holdingDisk } from '../../../../support/worlds/holding-disk.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { type FakeClient, ShardGroup } from '../../../../support/worlds/shard-group.ts';

/** Each of the two shards owns one partition. */
const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 2 };

function produceFrame(): Uint8Array {
  const records = testBatch();
  const writer = new Writer();
  const batches = [0, 1].map((partition) => ({ topic: topic.name, partition, records }));
  encodeProduceRequest(writer, produceMessage(batches), versions.produce);
  return requestFrame(0, versions.produce, 1, writer.toBytes());
}

function fetchFrame(): Uint8Array {
  const writer = new Writer();
  const offsets = new Map([0, 1].map((partition) => [partition, 0]));
  encodeFetchRequest(writer, fetchMessage(topic.name, offsets), versions.fetch);
  return requestFrame(1, versions.fetch, 1, writer.toBytes());
}

test('produce requests that wait for a disk leave credits for fetches', async () => {
  const { disk, kinds, held } = holdingDisk([]);
  const group = new ShardGroup(2, [topic], disk);
  const consumer = group.connect(0);
  const producers = Array.from({ length: ringLimitsFor(2).credits + 100 }, () => group.connect(0));
  const onResponse = () => producers.filter((producer) => producer.respondsTo().length === 1).length;
  producers[0]!.send(produceFrame());
  await group.settle();
  assert.equal(onResponse(), 1);

  kinds.add('write');
  for (const producer of producers) producer.send(produceFrame());
  await group.settle();
  assert.equal(onResponse(), 0);
  consumer.send(fetchFrame());
  await group.settle();
  const [response] = consumer.respondsTo();
  assert.ok(response !== undefined, 'the fetch completes');
  const { partitions } = decodeFetchResponse(new Reader(response, 5), versions.fetch).responses[0]!;
  assert.deepEqual(
    partitions.map(({ errorCode, records }) => [errorCode, records!.length > 0]),
    [
      [0, true],
      [0, true],
    ],
  );

  kinds.clear();
  for (const write of held) write();
  await group.settle();
  assert.equal(onResponse(), producers.length);
});

test('produce requests are appended even when they have used up all arena memory', async () => {
  const partitions = [0, 1, 2, 3];
  const group = new ShardGroup(2, [{ ...topic, partitions: partitions.length }]);
  const request = (valueBytes: number): Uint8Array => {
    const records = testBatch({ valueBytes });
    const writer = new Writer();
    const batches = partitions.map((partition) => ({ topic: topic.name, partition, records }));
    encodeProduceRequest(writer, produceMessage(batches), versions.produce);
    return requestFrame(0, versions.produce, 1, writer.toBytes());
  };
  const heapBytes = () => group.shards[0]!.stats().heapBytes;
  const unfinished: { readonly client: FakeClient; readonly last: Uint8Array }[] = [];
  for (const frame of [request(500_000), request(10_000)]) {
    // Requests that find no free chunk are stored on the heap.
    for (const before = heapBytes(); heapBytes() === before; ) {
      const client = group.connect(0);
      client.send(frame.subarray(0, -1));
      unfinished.push({ client, last: frame.subarray(-1) });
    }
  }
  for (const { client, last } of unfinished) client.send(last);
  await group.settle();
  const responded = unfinished.filter(({ client }) => client.respondsTo().length === 1);
  assert.equal(responded.length, unfinished.length);
});

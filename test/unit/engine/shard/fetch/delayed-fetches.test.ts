import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ringLimitsFor } from '#engine/base/limits.ts';
import { LogReader } from '#engine/log/read/reader.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { encodeFetchRequest } from '#engine/protocol/generated/fetch-request.js';
import { decodeFetchResponse, type PartitionData } from '#engine/protocol/generated/fetch-response.js';
import { encodeProduceRequest } from '#engine/protocol/generated/produce-request.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { type FetchOptions, fetchMessage, produceMessage, versions } from '../../../../support/clients/messages.ts';
import { requestFrame } from '../../../../support/clients/test-connection.ts';
import { holdingDisk } from '../../../../support/worlds/holding-disk.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { type FakeClient, ShardGroup } from '../../../../support/worlds/shard-group.ts';

/** As many partitions as there are shards: each owns one. */
const topicOf = (partitions: number) => ({ name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions });

function produceTo(partitions: readonly number[], records = testBatch()): Uint8Array {
  const batches = partitions.map((partition) => ({ topic: 'orders', partition, records }));
  const writer = new Writer();
  encodeProduceRequest(writer, produceMessage(batches, 1), versions.produce);
  return requestFrame(0, versions.produce, 1, writer.toBytes());
}

function fetchFrom(offsets: ReadonlyMap<number, number>, options: FetchOptions = {}): Uint8Array {
  const writer = new Writer();
  encodeFetchRequest(writer, fetchMessage('orders', offsets, options), versions.fetch);
  return requestFrame(1, versions.fetch, 1, writer.toBytes());
}

function fetched(client: FakeClient): PartitionData[] {
  const [response] = client.respondsTo();
  assert.ok(response !== undefined, 'no response');
  return decodeFetchResponse(new Reader(response, 5), versions.fetch).responses[0]!.partitions;
}

test('a delayed fetch completes if records arrive while another partition is still being probed', async () => {
  const pairs = [0, 1, 2].flatMap((moving) => [1, 2].map((step) => [moving, (moving + step) % 3] as const));
  for (const [moving, slow] of pairs) {
    const { disk, kinds, held } = holdingDisk([]);
    const group = new ShardGroup(3, [topicOf(3)], disk);
    const [producer, consumer] = [group.connect(0), group.connect(0)];
    producer.send(produceTo([moving]));
    await group.settle();
    kinds.add('list');
    const offsets = new Map([
      [moving, 1],
      [slow, 0],
    ]);
    consumer.send(fetchFrom(offsets, { maxWaitMs: 60_000 }));
    await group.settle();
    assert.ok(held.length > 0, 'its log is being opened');
    producer.send(produceTo([moving]));
    await group.settle();
    kinds.clear();
    for (const run of held.splice(0)) run();
    await group.settle();
    const [data] = fetched(consumer);
    assert.ok(data!.records!.length > 0, `${moving} moves while ${slow} is opened`);
  }
});

test('a readable size that overflows 32 bits still satisfies min_bytes', async (t) => {
  const group = new ShardGroup(2, [topicOf(8)]);
  const client = group.connect(0);
  const partitions = Array.from({ length: 8 }, (_, partition) => partition);
  client.send(produceTo(partitions));
  await group.settle();
  client.respondsTo();
  t.mock.method(LogReader.prototype, 'bytesBetween', () => 2 ** 29);
  const options = { maxWaitMs: 60_000, partitionMaxBytes: 2 ** 30 };
  client.send(fetchFrom(new Map(partitions.map((partition) => [partition, 0])), options));
  await group.settle();
  assert.ok(fetched(client).some(({ records }) => records!.length > 0));
});

test('a partition whose shard died reports only that error', async () => {
  const group = new ShardGroup(2, [topicOf(2)]);
  const client = group.connect(0);
  client.send(produceTo([0, 1]));
  await group.settle();
  client.respondsTo();
  client.send(fetchFrom(new Map([0, 1].map((partition) => [partition, 0]))));
  group.memory.renew(1);
  group.shards[0]!.renewLink(group.memory.link(0, 1));
  await group.settle();
  const responded = fetched(client);
  const lost = responded.filter((data) => data.errorCode !== 0);
  assert.equal(responded.length - lost.length, 1);
  for (const { errorCode: code, highWatermark, lastStableOffset, logStartOffset, divergingEpoch, records } of lost) {
    assert.equal(code, errorCode.NOT_LEADER_OR_FOLLOWER);
    assert.deepEqual([highWatermark, lastStableOffset, logStartOffset], [-1n, -1n, -1n]);
    assert.deepEqual([divergingEpoch.epoch, records?.length ?? 0], [-1, 0]);
  }
});

test('fetches that wait for a disk leave credits for produce requests', async () => {
  const { disk, kinds, held } = holdingDisk([]);
  const group = new ShardGroup(2, [topicOf(2)], disk);
  const producer = group.connect(0);
  producer.send(produceTo([0, 1]));
  await group.settle();
  assert.equal(producer.respondsTo().length, 1);

  kinds.add('read');
  const consumers = Array.from({ length: ringLimitsFor(2).credits + 100 }, () => group.connect(0));
  const offsets = new Map([0, 1].map((partition) => [partition, 0]));
  for (const consumer of consumers) consumer.send(fetchFrom(offsets));
  await group.settle();
  assert.ok(held.length > 0);
  producer.send(produceTo([0, 1]));
  await group.settle();
  assert.equal(producer.respondsTo().length, 1, 'the produce completes');

  kinds.clear();
  let left = consumers.length;
  while (left > 0) {
    for (const read of held.splice(0)) read();
    group.clock.advance(1);
    await group.settle();
    left -= consumers.filter((consumer) => consumer.respondsTo().length === 1).length;
  }
});

/** Writes two batches each to three shards: small in partition 0, medium in 1, large in 2. Returns their sizes. */
async function batchesOfThreeSizes(group: ShardGroup, client: FakeClient): Promise<readonly number[]> {
  const batches = [50, 450, 950].map((valueBytes) => testBatch({ valueBytes }));
  for (const _round of [1, 2]) {
    for (const [partition, records] of batches.entries()) client.send(produceTo([partition], records));
    await group.settle();
  }
  client.respondsTo();
  return batches.map(({ length }) => length);
}

test('an oversized first batch counts in full against max_bytes, and a skipped batch does not count', async () => {
  const group = new ShardGroup(3, [topicOf(3)]);
  const client = group.connect(0);
  const [small, middling, large] = (await batchesOfThreeSizes(group, client)) as [number, number, number];
  const read = async (order: readonly number[], partitionMaxBytes: number, maxBytes: number) => {
    client.send(fetchFrom(new Map(order.map((partition) => [partition, 0])), { partitionMaxBytes, maxBytes }));
    await group.settle();
    const found = fetched(client);
    return order.map((partition) => found.find((one) => one.partitionIndex === partition)!.records?.length ?? 0);
  };
  const all = 100_000;
  assert.deepEqual(await read([2, 1, 0], small, large + small - 1), [large, 0, 0]);
  assert.deepEqual(await read([2, 1, 0], small, large + small), [large, 0, small]);
  assert.deepEqual(await read([0, 2, 1], all, 2 * small + middling), [2 * small, 0, middling]);
  assert.deepEqual(await read([0, 1, 2], 2 * small, 4 * small), [2 * small, 0, 0]);
  assert.deepEqual(await read([1, 2, 0], all, all), [2 * middling, 2 * large, 2 * small]);
});

test('a first batch over the partition limit counts in full towards min_bytes', async () => {
  const group = new ShardGroup(3, [topicOf(3)]);
  const client = group.connect(0);
  const sizes = await batchesOfThreeSizes(group, client);
  for (const [partition, size] of sizes.entries()) {
    const ask = (minBytes: number) =>
      client.send(fetchFrom(new Map([[partition, 0]]), { partitionMaxBytes: 10, minBytes, maxWaitMs: 60_000 }));
    ask(size);
    await group.settle();
    assert.equal(fetched(client)[0]!.records!.length, size);
    ask(size + 1);
    await group.settle();
    assert.equal(client.respondsTo().length, 0, 'it waits');
    group.clock.advance(60_000);
    await group.settle();
    assert.equal(fetched(client)[0]!.records!.length, size);
  }
});

test('a shard failure or client disconnect during the batch size lookup does not delay other fetches', async () => {
  for (const event of ['the shard dies', 'the client goes'] as const) {
    const { disk, kinds, held } = holdingDisk([]);
    const group = new ShardGroup(3, [topicOf(3)], disk);
    const client = group.connect(0);
    const [small] = await batchesOfThreeSizes(group, client);
    group.evictTails();
    kinds.add('read');
    const offsets = new Map([0, 1, 2].map((partition) => [partition, 0]));
    client.send(fetchFrom(offsets, { partitionMaxBytes: small!, maxBytes: 2 * small! }));
    await group.settle();
    assert.equal(held.length, 3, 'each shard probes its partition');
    if (event === 'the shard dies') {
      group.memory.renew(1);
      group.shards[0]!.renewLink(group.memory.link(0, 1));
    } else {
      client.events.closed(undefined);
    }
    kinds.clear();
    for (const read of held.splice(0)) read();
    await group.settle();
    assert.equal(client.respondsTo().length, event === 'the shard dies' ? 1 : 0);
    const other = group.connect(0);
    other.send(fetchFrom(new Map([[0, 0]])));
    await group.settle();
    assert.equal(fetched(other)[0]!.records!.length, 2 * small!);
  }
});

/** Producers that go idle after large requests, or stall in the middle of one, must not starve others of memory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { encodeFetchRequest } from '#engine/protocol/generated/fetch-request.js';
import { decodeProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { fetchMessage, versions } from '../../../support/clients/messages.ts';
import { requestFrame } from '../../../support/clients/test-connection.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { produceFrame } from '../../../support/worlds/request-frames.ts';
import { FakeClient, ShardGroup } from '../../../support/worlds/shard-group.ts';

const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 2 };
const version = 9;
/** If each producer held a 1 MB chunk, they would exhaust a shard's arena. */
const producers = 50;

/** Produces to one partition on each shard, unless `partitions` is given. */
function produce(group: ShardGroup, valueBytes: number, partitions = [0, 1]): Uint8Array {
  const records = testBatch({ valueBytes, timestampMs: group.clock.wallMs() });
  const partitionData = partitions.map((index) => ({ index, records }));
  const topicData = [{ name: topic.name, partitionData }];
  return produceFrame({ acks: -1, timeoutMs: 1000, topicData }, version);
}

function connect(group: ShardGroup): FakeClient {
  const client = new FakeClient();
  client.isNative = true;
  return group.connect(0, client);
}

async function assertResponded(group: ShardGroup, client: FakeClient): Promise<void> {
  await group.settle();
  const [response] = client.respondsTo();
  assert.notEqual(response, undefined, 'the request has no response');
  const { responses } = decodeProduceResponse(new Reader(response!, 5), version);
  for (const one of responses[0]!.partitionResponses) assert.equal(one.errorCode, errorCode.NONE);
}

test('idle producers hold no memory', async () => {
  const group = new ShardGroup(2, [topic]);
  const before = group.shards[0]!.stats().arena.heldCounts;
  const request = produce(group, 100_000);
  for (let n = 0; n < producers; n++) {
    const client = connect(group);
    for (let sent = 0; sent < 5; sent++) {
      client.send(request);
      await assertResponded(group, client);
    }
  }
  assert.equal(group.shards[0]!.stats().arena.heldCounts, before);
});

test('idle producers whose last request was queued hold no memory', async () => {
  const group = new ShardGroup(2, [topic]);
  const before = group.shards[0]!.stats().arena.heldCounts;
  const writer = new Writer();
  encodeFetchRequest(writer, fetchMessage(topic.name, new Map([[0, 0]]), { maxWaitMs: 500 }), versions.fetch);
  const client = connect(group);
  client.send(requestFrame(1, versions.fetch, 1, writer.toBytes()));
  client.send(produce(group, 100_000));
  await group.settle();
  assert.equal(client.respondsTo().length, 0);
  group.clock.advance(500);
  await group.settle();
  assert.equal(client.respondsTo().length, 2);
  assert.equal(group.shards[0]!.stats().arena.heldCounts, before);
});

test("partial requests that exhaust a shard's memory do not block other producers", async () => {
  const group = new ShardGroup(2, [topic]);
  const half = produce(group, 900_000).subarray(0, 600_000);
  for (let n = 0; n < producers; n++) connect(group).send(half, 100_000);
  await group.settle();
  const { arena } = group.shards[0]!.stats();
  assert.ok(arena.usedBytesByClass[0]! > 20 << 20, `${arena.usedBytesByClass[0]} bytes are in use`);
  const client = connect(group);
  for (const partitions of [[0], [1], [0, 1]]) {
    client.send(produce(group, 100_000, partitions));
    await assertResponded(group, client);
  }
});

test("partial requests that exhaust a shard's memory do not block fetches", async () => {
  const group = new ShardGroup(2, [topic]);
  const fetch = (offsets: ReadonlyMap<number, number>, maxWaitMs: number): Uint8Array => {
    const writer = new Writer();
    encodeFetchRequest(writer, fetchMessage(topic.name, offsets, { maxWaitMs }), versions.fetch);
    return requestFrame(1, versions.fetch, 1, writer.toBytes());
  };
  const producer = connect(group);
  producer.send(produce(group, 100_000));
  await assertResponded(group, producer);
  // These fetches wait with partition lists in their own shard's memory.
  for (const partition of [0, 1]) connect(group).send(fetch(new Map([[partition, 1]]), 60_000));
  await group.settle();
  const half = produce(group, 900_000).subarray(0, 600_000);
  for (let n = 0; n < producers; n++) connect(group).send(half, 100_000);
  await group.settle();
  const consumer = connect(group);
  for (const partition of [0, 1]) {
    consumer.send(fetch(new Map([[partition, 0]]), 500));
    await group.settle();
    assert.equal(consumer.respondsTo().length, 1, `partition ${partition}`);
  }
});

test('a stalled oversize request blocks other oversize requests only until it times out', async () => {
  const configs = new Map([['max.message.bytes', String(16 << 20)]]);
  const group = new ShardGroup(2, [{ ...topic, configs }]);
  const stopped = connect(group);
  const claim = Buffer.alloc(5 << 20);
  claim.writeInt32BE(100 << 20);
  stopped.send(claim);
  await group.settle();
  const client = connect(group);
  const request = produce(group, 5 << 20, [1]);
  let sentBytes = client.sendWhileRead(request, 100_000);
  assert.ok(sentBytes < request.length, 'it waits for memory');
  for (let second = 0; second < 30 && sentBytes < request.length; second++) {
    group.clock.advance(1000);
    // An occasional byte does not extend the timeout.
    if (!stopped.isDestroyed) stopped.send(Buffer.alloc(1));
    for (const shard of group.shards) shard.tick();
    await group.settle();
    sentBytes += client.sendWhileRead(request.subarray(sentBytes), 100_000);
  }
  assert.equal(sentBytes, request.length);
  await assertResponded(group, client);
  assert.equal(stopped.isDestroyed, true);
});

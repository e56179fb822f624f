/** Consumers that read their responses slowly or not at all must not starve others of memory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { decodeFetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { fetchFrame, produceFrame } from '../../../support/worlds/request-frames.ts';
import { type FakeClient, ShardGroup } from '../../../support/worlds/shard-group.ts';

const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 40 };
const indexes = Array.from({ length: topic.partitions }, (_, index) => index);
const versions = { produce: 9, fetch: 12 };

function fetchOf(replicaId: number): Uint8Array {
  const partitions = indexes.map((partition) => ({ partition, fetchOffset: 0n, partitionMaxBytes: 1 << 20 }));
  const topics = [{ topic: topic.name, partitions }];
  const request = { replicaId, maxWaitMs: 500, minBytes: 1, maxBytes: 50 << 20, topics };
  return fetchFrame(request, versions.fetch);
}

const fetchAll = fetchOf(-1);

/** Two shards whose partitions have more records than there is memory for. */
async function filledGroup(): Promise<ShardGroup> {
  const group = new ShardGroup(2, [topic]);
  const producer = group.connect(0);
  for (const index of indexes) {
    const records = testBatch({ valueBytes: 900_000, timestampMs: group.clock.wallMs() });
    const topicData = [{ name: topic.name, partitionData: [{ index, records }] }];
    producer.send(produceFrame({ acks: -1, timeoutMs: 1000, topicData }, versions.produce));
    await group.settle();
  }
  assert.equal(producer.respondsTo().length, topic.partitions);
  producer.close();
  return group;
}

async function nonReadingConsumers(group: ShardGroup, count: number): Promise<FakeClient[]> {
  const clients: FakeClient[] = [];
  for (let n = 0; n < count; n++) {
    const client = group.connect(n % 2);
    client.holdsWrites = true;
    client.send(fetchAll);
    await group.settle();
    clients.push(client);
  }
  return clients;
}

function recordsBytes(client: FakeClient): number[] {
  return client.respondsTo().map((response) => {
    const { responses } = decodeFetchResponse(new Reader(response, 5), versions.fetch);
    const partitions = responses.flatMap((response) => response.partitions);
    assert.ok(partitions.every((partition) => partition.errorCode === errorCode.NONE));
    return partitions.reduce((sum, { records }) => sum + (records?.length ?? 0), 0);
  });
}

test('a dozen consumers that do not read leave memory for another one', async () => {
  const group = await filledGroup();
  const deaf = await nonReadingConsumers(group, 12);
  assert.ok(deaf.every((client) => client.heldWrites > 0));
  const consumer = group.connect(0);
  consumer.send(fetchAll);
  await group.settle();
  const [bytes] = recordsBytes(consumer);
  assert.ok(bytes !== undefined && bytes > 900_000, `${bytes} bytes`);
});

test('consumers that do not read are disconnected under memory pressure, and followers are unaffected', async () => {
  const group = await filledGroup();
  const deaf = await nonReadingConsumers(group, 30);
  const consumer = group.connect(0);
  consumer.send(fetchAll);
  await group.settle();
  assert.deepEqual(recordsBytes(consumer), [], 'there is no memory left');
  // This follower has no replica here. It gets that error immediately, because brokers do not wait behind consumers.
  const follower = group.connect(0);
  follower.send(fetchOf(7));
  await group.settle();
  assert.equal(follower.respondsTo().length, 1);
  let bytes: number | undefined;
  for (let second = 0; second < 60 && !bytes; second++) {
    group.clock.advance(1000);
    for (const shard of group.shards) shard.tick();
    await group.settle();
    [bytes] = recordsBytes(consumer);
    // The response is empty when `max_wait_ms` is over, and a consumer then fetches again.
    if (bytes === 0) consumer.send(fetchAll);
  }
  assert.ok(bytes !== undefined && bytes > 900_000, `${bytes} bytes`);
  assert.ok(deaf.some((client) => client.isDestroyed));
});

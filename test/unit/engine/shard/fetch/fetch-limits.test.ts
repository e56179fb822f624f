/** When a Fetch responds, and with how much, in the cases that a plain consumer at the end of a log never meets. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fetcherWriteLimits } from '#engine/base/io-limits.ts';
import { arenaLimitsFor, limits } from '#engine/base/limits.ts';
import { tailLimitsFor } from '#engine/log/tail/tail-cache.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { FetchPartition, FetchRequest } from '#engine/protocol/generated/fetch-request.js';
import { decodeFetchResponse, type PartitionData } from '#engine/protocol/generated/fetch-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import type { Init } from '#engine/protocol/types.ts';
import { holdingDisk } from '../../../../support/worlds/holding-disk.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { fetchFrame, produceFrame } from '../../../../support/worlds/request-frames.ts';
import { type FakeClient, ShardGroup } from '../../../../support/worlds/shard-group.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 4 };
const version = 12;

function fetchOf(wanted: readonly Init<FetchPartition>[], request: Init<FetchRequest> = {}): Uint8Array {
  const partitions = wanted.map((partition) => ({ partitionMaxBytes: 1 << 20, ...partition }));
  const topics = wanted.length === 0 ? [] : [{ topic: topic.name, partitions }];
  return fetchFrame({ maxWaitMs: 500, minBytes: 1, maxBytes: 50 << 20, topics, ...request }, version);
}

function produceTo(index: number, valueBytes = 10): Uint8Array {
  const topicData = [{ name: topic.name, partitionData: [{ index, records: testBatch({ valueBytes }) }] }];
  return produceFrame({ acks: -1, timeoutMs: 1000, topicData }, 9);
}

const responsesOf = (client: FakeClient) =>
  client.respondsTo().map((response) => decodeFetchResponse(new Reader(response, 5), version));

async function exchange(group: ShardGroup, client: FakeClient, frame?: Uint8Array): Promise<PartitionData[] | null> {
  if (frame !== undefined) client.send(frame);
  await group.settle();
  return responsesOf(client)[0]?.responses.flatMap(({ partitions }) => partitions) ?? null;
}

async function fill(group: ShardGroup, batchCount: number, valueBytes: number, partition = 0): Promise<void> {
  const producer = group.connect(0);
  for (let batch = 0; batch < batchCount; batch++) {
    producer.send(produceTo(partition, valueBytes));
    await group.settle();
  }
  assert.equal(producer.respondsTo().length, batchCount);
}

test('a fetch that finds no memory is answered when its max wait is over', async () => {
  const group = new ShardGroup(1, [topic]);
  await fill(group, 5, 900_000);
  const fetch = fetchOf([{ partition: 0, partitionMaxBytes: 3 << 20 }]);
  let client: FakeClient;
  do {
    client = group.connect(0);
    client.holdsWrites = true;
    client.send(fetch);
    await group.settle();
  } while (client.heldWrites > 0);
  client.holdsWrites = false;
  assert.equal(await exchange(group, client), null);
  group.clock.advance(500 + limits.starvedFetchMs);
  assert.equal((await exchange(group, client))?.[0].errorCode, errorCode.NONE);
});

test('1,000 readers that never read stay within the budget of the tail, and are closed when another needs memory', async () => {
  const group = new ShardGroup(1, [topic]);
  const { tailCache } = group.shards[0].logMemory;
  const { bytes } = tailLimitsFor(12 * arenaLimitsFor(1, 8 * 2 ** 30).largestBytes);
  for (let offset = 0; offset < 1000; offset++) {
    await fill(group, 1, 20_000);
    const client = group.connect(0);
    client.holdsWrites = true;
    client.send(fetchOf([{ partition: 0, fetchOffset: BigInt(offset) }]));
    await group.settle();
    assert.ok(tailCache.ring.allocatedBytes <= bytes);
  }
  assert.equal(tailCache.ring.allocatedBytes, bytes);
  await fill(group, 1, 10);
  const reader = group.connect(0);
  reader.send(fetchOf([{ partition: 0, fetchOffset: 1000n }], { maxWaitMs: 600_000 }));
  for (let waitedMs = 0; waitedMs < limits.heldWhileShortMs + 5000; waitedMs += 100) {
    await group.settle();
    group.clock.advance(100);
    if (waitedMs % 1000 === 0) group.shards[0].tick();
  }
  assert.ok((await exchange(group, reader))?.[0].records?.length);
});

test('the bytes below a bound far from the log end are never underestimated', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  const batchBytes = testBatch({ valueBytes: 10_000 }).length;
  for (let batch = 0; batch < 100; batch++) await appendTo(log, { valueBytes: 10_000 });
  for (let bound = 1; bound <= 100; bound++) {
    const bytes = log.reader.bytesBetween(0, bound);
    assert.ok(bytes >= bound * batchBytes && bytes <= (bound + 2) * batchBytes, `${bytes} bytes below ${bound}`);
  }
});

test('a fetch that names far more partitions than the cluster has closes its connection', async () => {
  const group = new ShardGroup(1, [topic]);
  const named = (count: number) => fetchOf(Array.from({ length: count }, (_, partition) => ({ partition })));
  const client = group.connect(0);
  assert.equal(await exchange(group, client, named(limits.partitionsPerFetch + 100)), null);
  assert.ok(client.isDestroyed);
});

test('a log that is idle while a fetch waits for another to open still wakes that fetch', async () => {
  const { disk, kinds, held } = holdingDisk([]);
  const group = new ShardGroup(1, [topic], disk, undefined, {}, { 'millrace.partition.idle.ms': '1000' });
  await fill(group, 1, 10);
  const client = group.connect(0);
  kinds.add('list');
  client.send(fetchOf([{ partition: 0, fetchOffset: 1n }, { partition: 1 }], { maxWaitMs: 600_000 }));
  for (let second = 0; second < 20; second++) {
    await group.settle();
    group.clock.advance(1000);
    group.shards[0].tick();
  }
  kinds.clear();
  assert.ok(held.length > 0, 'the second log is being opened');
  for (const run of held.splice(0)) run();
  assert.equal(await exchange(group, client), null);
  await fill(group, 1, 10);
  assert.ok((await exchange(group, client))?.[0].records?.length);
});

test('a fetch from an older segment does not wait for min_bytes', async () => {
  const group = new ShardGroup(1, [topic], undefined, undefined, {}, { 'log.segment.bytes': String(1 << 20) });
  await fill(group, 4, 400_000);
  const [client, request] = [group.connect(0), { minBytes: 10 << 20 }];
  const [data] = (await exchange(group, client, fetchOf([{ partition: 0 }], request)))!;
  assert.ok(data.records!.length > 800_000);
  assert.equal(await exchange(group, client, fetchOf([{ partition: 0, fetchOffset: 2n }], request)), null);
});

test('an unknown partition does not end the long poll of the others', async () => {
  const group = new ShardGroup(2, [topic]);
  const client = group.connect(0);
  assert.equal(await exchange(group, client, fetchOf([{ partition: 1 }, { partition: 99 }])), null);
  await fill(group, 1, 10, 1);
  const [known, unknown] = (await exchange(group, client))!;
  assert.deepEqual([known.records!.length > 0, unknown.errorCode], [true, errorCode.UNKNOWN_TOPIC_OR_PARTITION]);
});

test('a fetch that is sent after an acknowledgement gets the record, on whichever shards the two are', async () => {
  const group = new ShardGroup(4, [topic]);
  const all = [0, 1, 2, 3];
  for (const [partition, shard] of all.flatMap((partition) => all.map((shard) => [partition, shard]))) {
    const [producer, consumer] = [group.connect(partition), group.connect(shard)];
    consumer.send(fetchOf([{ partition, fetchOffset: BigInt(shard) }], { maxWaitMs: 0, sessionEpoch: 0 }));
    await group.settle();
    const [{ sessionId }] = responsesOf(consumer);
    producer.send(produceTo(partition));
    while (producer.respondsTo().length === 0) if (!group.turn()) await new Promise(setImmediate);
    const found = await exchange(group, consumer, fetchOf([], { maxWaitMs: 0, sessionId, sessionEpoch: 1 }));
    assert.ok(found?.[0]?.records?.length, `partition ${partition}, consumer on shard ${shard}`);
  }
});

test('a fetch below the log start is out of range, even if its last epoch diverges', async () => {
  const group = new ShardGroup(1, [topic]);
  await fill(group, 10, 10);
  const [{ log }] = group.shards[0].replicas.table.live();
  log.epochs.assign(2);
  log.retention.deleteRecordsBefore(5);
  const fetchFrom = async (fetchOffset: bigint) =>
    (await exchange(group, group.connect(0), fetchOf([{ partition: 0, fetchOffset, lastFetchedEpoch: 1 }])))![0];
  assert.equal((await fetchFrom(7n)).divergingEpoch.epoch, 0);
  const { errorCode: code, divergingEpoch } = await fetchFrom(2n);
  assert.deepEqual([code, divergingEpoch.epoch], [errorCode.OFFSET_OUT_OF_RANGE, -1]);
});

test('records from memory do not change while they are unsent', async () => {
  const group = new ShardGroup(1, [topic]);
  await fill(group, 1, 300_000);
  await exchange(group, group.connect(0), fetchOf([{ partition: 0 }]));
  await fill(group, 1, 300_000);
  const client = group.connect(0);
  const writes: { bytes: Uint8Array; copy: Buffer; done?: ((failed: boolean) => void) | undefined }[] = [];
  client.write = (bytes, done) => void writes.push({ bytes, copy: Buffer.from(bytes), done });
  client.unsentBytes = () => 1;
  client.send(fetchOf([{ partition: 0, fetchOffset: 1n }]));
  await group.settle();
  const pieces = writes.filter(({ done }) => done !== undefined);
  assert.ok(pieces[0].bytes.length > 300_000);
  for (let round = 0; round < 3; round++) {
    group.clock.advance(1000);
    await fill(group, 2, 400_000);
  }
  for (const { bytes, copy } of pieces) assert.ok(copy.equals(bytes));
});

test('a read from the tail is reduced like one from the file when slow readers hold the memory', async () => {
  const sizes: number[] = [];
  for (const isFromFile of [false, true]) {
    const group = new ShardGroup(1, [topic]);
    await fill(group, 1, 100_000);
    await exchange(group, group.connect(0), fetchOf([{ partition: 0 }]));
    await fill(group, 12, 100_000);
    if (isFromFile) group.evictTails();
    const fetch = fetchOf([{ partition: 0, fetchOffset: 1n, partitionMaxBytes: 3 << 20 }]);
    for (let reader = 0; reader < 12; reader++) {
      const client = group.connect(0);
      client.holdsWrites = true;
      client.send(fetch);
      await group.settle();
    }
    sizes.push((await exchange(group, group.connect(0), fetch))![0].records!.length);
  }
  assert.equal(sizes[0], sizes[1]);
  assert.ok(sizes[0] > 0 && sizes[0] < 1_200_000, `${sizes}`);
});

test("a log that does not open delays a follower's other partitions only once", async () => {
  const { disk, kinds, held } = holdingDisk([]);
  const group = new ShardGroup(1, [{ ...topic, replicas: [1, 2] }], disk);
  const follower = group.connect(0);
  const fetch = (...partitions: number[]) =>
    fetchOf(
      partitions.map((partition) => ({ partition })),
      { replicaId: 2, maxWaitMs: 0 },
    );
  const codes = async (frame?: Uint8Array) => (await exchange(group, follower, frame))?.map((each) => each.errorCode);
  assert.deepEqual(await codes(fetch(1)), [0]);
  kinds.add('list');
  assert.equal(await codes(fetch(0, 1)), undefined);
  group.clock.advance(fetcherWriteLimits.stalledOpenMs);
  assert.deepEqual(await codes(), [errorCode.NOT_LEADER_OR_FOLLOWER, 0]);
  assert.deepEqual(await codes(fetch(0, 1)), [errorCode.NOT_LEADER_OR_FOLLOWER, 0]);
  kinds.clear();
  for (const run of held.splice(0)) run();
  await group.settle();
  assert.deepEqual(await codes(fetch(0, 1)), [0, 0]);
});

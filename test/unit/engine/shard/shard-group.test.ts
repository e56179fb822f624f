import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limits } from '#engine/base/limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { decodeFetchResponse, type FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { decodeProduceResponse, type ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { fetchFrame, produceFrame } from '../../../support/worlds/request-frames.ts';
import { type FakeClient, ShardGroup } from '../../../support/worlds/shard-group.ts';

const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 8 };
const produceVersion = 9;
const fetchVersion = 12;

function batch(values: readonly string[], nowMs: number): Uint8Array {
  const builder = new BatchBuilder({});
  for (const value of values) builder.append(nowMs, null, new TextEncoder().encode(value), []);
  return builder.build(checksum);
}

function oneRecordEach(partitions: readonly number[], nowMs: number): Map<number, Uint8Array> {
  return new Map(partitions.map((partition) => [partition, batch(['a'], nowMs)]));
}

/** Returns fetch offset 0 for each partition, in the given order. */
function fromStart(...partitions: readonly number[]): Map<number, number> {
  return new Map(partitions.map((partition) => [partition, 0]));
}

function produce(correlationId: number, records: ReadonlyMap<number, Uint8Array>, acks = -1): Uint8Array {
  const partitionData = [...records].map(([index, bytes]) => ({ index, records: bytes }));
  const request = { acks, timeoutMs: 1000, topicData: [{ name: topic.name, partitionData }] };
  return produceFrame(request, produceVersion, correlationId);
}

interface FetchOptions {
  readonly minBytes?: number;
  readonly maxBytes?: number;
  readonly maxWaitMs?: number;
  readonly partitionMaxBytes?: number;
}

function fetch(correlationId: number, offsets: ReadonlyMap<number, number>, options: FetchOptions = {}): Uint8Array {
  const partitions = [...offsets].map(([partition, offset]) => ({
    partition,
    fetchOffset: BigInt(offset),
    partitionMaxBytes: options.partitionMaxBytes ?? 1 << 20,
  }));
  const request = {
    maxWaitMs: options.maxWaitMs ?? 500,
    minBytes: options.minBytes ?? 1,
    maxBytes: options.maxBytes ?? 50 << 20,
    topics: [{ topic: topic.name, partitions }],
  };
  return fetchFrame(request, fetchVersion, correlationId);
}

function produced(response: Uint8Array): ProduceResponse['responses'][number]['partitionResponses'] {
  return decodeProduceResponse(new Reader(response, 5), produceVersion).responses[0]!.partitionResponses;
}

function fetched(response: Uint8Array): FetchResponse['responses'][number]['partitions'] {
  return decodeFetchResponse(new Reader(response, 5), fetchVersion).responses[0]?.partitions ?? [];
}

function correlationIds(responses: readonly Uint8Array[]): number[] {
  return responses.map((response) => new DataView(response.buffer, response.byteOffset).getInt32(0));
}

async function fill(group: ShardGroup, client: FakeClient, counts: readonly number[]): Promise<void> {
  const nowMs = group.clock.wallMs();
  const records = new Map(
    counts.map((count, partition) => [partition, batch(new Array(count).fill('x'.repeat(50)), nowMs)]),
  );
  client.send(produce(0, records));
  await group.settle();
  assert.deepEqual(
    produced(client.respondsTo()[0]!).map((partition) => partition.errorCode),
    counts.map(() => 0),
  );
}

test('a produce to partitions of every shard is appended, and gets one response', async () => {
  const group = new ShardGroup(3, [topic]);
  const client = group.connect(0);
  const nowMs = group.clock.wallMs();
  const records = new Map(Array.from({ length: 8 }, (_, partition) => [partition, batch(['a', 'b'], nowMs)]));
  client.send(produce(1, records));
  client.send(produce(2, records));
  await group.settle();
  const responses = client.respondsTo();
  assert.deepEqual(correlationIds(responses), [1, 2]);
  for (const [index, response] of responses.entries()) {
    const partitions = produced(response);
    assert.deepEqual(
      partitions.map(({ index: partition, errorCode: code, baseOffset }) => [partition, code, baseOffset]),
      Array.from({ length: 8 }, (_, partition) => [partition, 0, BigInt(index * 2)]),
    );
  }
});

test('requests are reassembled when split at any byte', async () => {
  const group = new ShardGroup(2, [topic]);
  const client = group.connect(1);
  const nowMs = group.clock.wallMs();
  client.send(produce(1, oneRecordEach([0, 3], nowMs)), 1);
  client.send(fetch(2, fromStart(0, 3)), 1);
  await group.settle();
  const responses = client.respondsTo();
  assert.deepEqual(correlationIds(responses), [1, 2]);
  assert.ok(fetched(responses[1]!).every(({ records }) => records !== null && records.length > 61));
});

test('each partition has its own result: an error in one does not affect the others', async () => {
  const group = new ShardGroup(2, [topic]);
  const client = group.connect(0);
  const broken = batch(['a'], group.clock.wallMs());
  broken[30]! ^= 1;
  const records = new Map([
    [0, batch(['a'], group.clock.wallMs())],
    [1, broken],
    [2, batch(['c'], group.clock.wallMs())],
    [99, batch(['d'], group.clock.wallMs())],
  ]);
  client.send(produce(1, records));
  await group.settle();
  assert.deepEqual(
    produced(client.respondsTo()[0]!).map((partition) => partition.errorCode),
    [0, errorCode.CORRUPT_MESSAGE, 0, errorCode.UNKNOWN_TOPIC_OR_PARTITION],
  );
});

test('acks=0 gets no response, and an error closes the connection', async () => {
  const group = new ShardGroup(2, [topic]);
  const client = group.connect(0);
  const nowMs = group.clock.wallMs();
  client.send(produce(1, oneRecordEach([0, 1], nowMs), 0));
  client.send(fetch(2, fromStart(0, 1)));
  await group.settle();
  assert.deepEqual(correlationIds(client.respondsTo()), [2]);
  client.send(produce(3, oneRecordEach([77], nowMs), 0));
  await group.settle();
  assert.equal(client.isDestroyed, true);
});

test('a produce request gets REQUEST_TIMED_OUT if a shard dies while waiting for replication', async () => {
  const group = new ShardGroup(2, [{ ...topic, replicas: [1, 2] }]);
  const client = group.connect(0);
  const nowMs = group.clock.wallMs();
  // The other shard has reported some requests as waiting, and has not replied to the rest.
  const requests = 2 * limits.pendingWaitsPerPeer + 1;
  for (let id = 0; id < requests; id++) {
    client.send(produce(id, oneRecordEach([0, 1, 2, 3], nowMs)));
  }
  await group.settle();
  assert.deepEqual(client.respondsTo(), []);
  group.memory.renew(1);
  group.shards[0]!.renewLink(group.memory.link(0, 1));
  // The appends on the connection's own shard wait until they time out.
  group.clock.advance(1000);
  await group.settle();
  const responses = client.respondsTo();
  assert.equal(responses.length, requests);
  for (const response of responses) {
    for (const result of produced(response)) {
      assert.deepEqual([result.errorCode, result.baseOffset], [errorCode.REQUEST_TIMED_OUT, -1n]);
    }
  }
});

test('a fetch waits for min_bytes across shards, and completes when enough bytes arrive', async () => {
  const group = new ShardGroup(3, [topic]);
  const producer = group.connect(0);
  const consumer = group.connect(1);
  await fill(group, producer, [1, 1, 1, 1, 1, 1, 1, 1]);
  const offsets = new Map(Array.from({ length: 8 }, (_, partition) => [partition, 1]));
  consumer.send(fetch(5, offsets, { minBytes: 400, maxWaitMs: 10_000 }));
  await group.settle();
  assert.deepEqual(consumer.respondsTo(), []);
  await fill(group, producer, [1, 1]);
  assert.deepEqual(consumer.respondsTo(), [], 'not enough yet');
  await fill(group, producer, [1, 1, 1, 1, 1, 1]);
  const responses = consumer.respondsTo();
  assert.equal(responses.length, 1);
  const bytes = fetched(responses[0]!).reduce((sum, { records }) => sum + (records?.length ?? 0), 0);
  assert.ok(bytes >= 400, `${bytes} bytes`);
});

test('a fetch without records completes when its max wait expires', async () => {
  const group = new ShardGroup(2, [topic]);
  const consumer = group.connect(1);
  consumer.send(fetch(5, fromStart(0, 1, 2), { maxWaitMs: 300 }));
  await group.settle();
  group.clock.advance(299);
  await group.settle();
  assert.deepEqual(consumer.respondsTo(), []);
  group.clock.advance(1);
  await group.settle();
  const [response] = consumer.respondsTo();
  assert.deepEqual(
    fetched(response!).map((partition) => partition.errorCode),
    [0, 0, 0],
  );
});

test('an offset out of range fails at once', async () => {
  const group = new ShardGroup(2, [topic]);
  const consumer = group.connect(1);
  consumer.send(
    fetch(
      5,
      new Map([
        [0, 0],
        [1, 17],
      ]),
      { maxWaitMs: 10_000, minBytes: 100 },
    ),
  );
  await group.settle();
  const [response] = consumer.respondsTo();
  assert.deepEqual(
    fetched(response!).map((partition) => partition.errorCode),
    [0, errorCode.OFFSET_OUT_OF_RANGE],
  );
});

test('max_bytes is allocated in request order, and the first batch is always returned', async () => {
  const group = new ShardGroup(3, [topic]);
  const client = group.connect(2);
  await fill(group, client, [40, 40, 40, 40]);
  client.send(fetch(1, fromStart(0, 1, 2, 3), { maxBytes: 5000 }));
  await group.settle();
  const sizes = fetched(client.respondsTo()[0]!).map(({ records }) => records?.length ?? 0);
  assert.ok(sizes[0]! > 2000 && sizes[1]! > 2000, `${sizes}`);
  assert.deepEqual(sizes.slice(2), [0, 0]);
  client.send(fetch(2, fromStart(1, 0), { maxBytes: 10 }));
  await group.settle();
  const small = fetched(client.respondsTo()[0]!).map(({ records }) => records?.length ?? 0);
  assert.ok(small[0]! > 2000, 'one batch at least');
  assert.equal(small[1], 0);
});

test('a fetch with a partition limit of 0 bytes still gets the first batch', async () => {
  const group = new ShardGroup(2, [topic]);
  const filler = group.connect(0);
  await fill(group, filler, [3, 3]);
  for (const shard of [0, 1]) {
    const client = group.connect(shard);
    for (const partition of [0, 1]) {
      client.send(fetch(1, fromStart(partition), { partitionMaxBytes: 0 }));
      await group.settle();
      const [response] = client.respondsTo();
      assert.ok(response !== undefined, `partition ${partition} by shard ${shard}: no response`);
      assert.ok((fetched(response)[0]?.records?.length ?? 0) > 0);
    }
  }
});

test('a disconnect during a delayed fetch leaks nothing', async () => {
  const group = new ShardGroup(2, [topic]);
  const producer = group.connect(0);
  for (const shard of [0, 1]) {
    const consumer = group.connect(shard);
    consumer.send(fetch(1, fromStart(0, 1, 2, 3), { maxWaitMs: 60_000 }));
    await group.settle();
    consumer.close();
    await group.settle();
  }
  await fill(group, producer, [1, 1, 1, 1]);
  const consumer = group.connect(1);
  consumer.send(fetch(2, fromStart(0, 1, 2, 3)));
  await group.settle();
  assert.equal(fetched(consumer.respondsTo()[0]!).length, 4);
});

test('a peer that does not read stops being served, while other peers are unaffected', async () => {
  const group = new ShardGroup(2, [topic]);
  const deaf = group.connect(0);
  const other = group.connect(0);
  await fill(group, other, [4000, 4000, 4000, 4000]);
  deaf.holdsWrites = true;
  let sent = 0;
  const request = fetch(1, fromStart(0, 1, 2, 3));
  while (!deaf.isPaused && sent < 1000) {
    deaf.send(request);
    sent += 1;
    await group.settle();
  }
  assert.ok(sent < 1000, 'reading was paused');
  assert.ok(deaf.unsentBytes() < 32 << 20, `${deaf.unsentBytes()} bytes are queued`);
  other.send(fetch(9, fromStart(0)));
  await group.settle();
  assert.deepEqual(correlationIds(other.respondsTo()), [9]);
  deaf.release();
  await group.settle();
  assert.equal(deaf.isPaused, false);
});

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorCode } from '#engine/protocol/errors.ts';
import { createTopic, fetch, produce } from '../support/clients/calls.ts';
import { batchOf, recordsIn } from '../support/clients/messages.ts';
import { TestConnection } from '../support/clients/test-connection.ts';
import { EmbeddedNode, resourcesInUse } from '../support/nodes/embedded-node.ts';

const mib = 1024 * 1024;

const node = await EmbeddedNode.start({ after });

test('batches larger than any chunk are produced to and fetched from every shard', async () => {
  await createTopic(node.port, 'large', 2, { configs: { 'max.message.bytes': String(16 * mib) } });
  const before = resourcesInUse(await node.quietStats());
  const clients = await Promise.all(Array.from({ length: 4 }, () => TestConnection.connect(node.port)));
  const sent: [Buffer[], Buffer[]] = [[], []];
  for (const client of clients) {
    const values = [randomBytes(10 * mib), randomBytes(5 * mib)];
    // Send both at once so that one goes to another shard. A small batch that follows must not overtake it.
    const batches = values.map((value, partition) => ({ topic: 'large', partition, records: batchOf([value]) }));
    const small = [0, 1].map((partition) => ({ topic: 'large', partition, records: batchOf([Buffer.from('small')]) }));
    const results = await Promise.all([produce(client, batches), produce(client, small)]);
    for (const { responses } of results) {
      for (const { errorCode } of responses[0]!.partitionResponses) assert.equal(errorCode, 0);
    }
    for (const partition of [0, 1] as const) sent[partition].push(values[partition]!, Buffer.from('small'));
  }
  const found = await Promise.all(
    clients.flatMap((client) => [0, 1].map((partition) => valuesOf(client, partition, sent[0].length))),
  );
  found.forEach((values, index) => {
    const expected = sent[(index % 2) as 0 | 1];
    assert.deepEqual(
      values.map((value, at) => value.equals(expected[at]!)),
      expected.map(() => true),
    );
  });
  for (const client of clients) client.close();
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
  assert.equal(node.deaths(), 0);
});

test('a request larger than any chunk goes to the other shard in pieces', async () => {
  const partitions = 60;
  await createTopic(node.port, 'pieces', partitions);
  const before = resourcesInUse(await node.quietStats());
  const clients = await Promise.all(Array.from({ length: 4 }, () => TestConnection.connect(node.port)));
  await Promise.all(
    clients.map(async (client, index) => {
      const batches = Array.from({ length: partitions }, (_, partition) => ({
        topic: 'pieces',
        partition,
        records: batchOf([Buffer.alloc(300_000, index * partitions + partition)]),
      }));
      const response = await produce(client, batches);
      for (const { errorCode } of response.responses[0]!.partitionResponses) assert.equal(errorCode, 0);
    }),
  );
  for (const partition of [0, 1, 58, 59]) {
    const response = await fetch(clients[0]!, 'pieces', new Map([[partition, 0]]), { partitionMaxBytes: 4 * mib });
    const values = recordsIn(response.responses[0]!.partitions[0]!.records!).map(({ value }) => value);
    assert.equal(values.length, clients.length);
    const marks = clients.map((_, index) => (index * partitions + partition) & 0xff);
    assert.deepEqual(new Set(values.map((value) => value[0]!)), new Set(marks));
    assert.ok(values.every((value) => value.equals(Buffer.alloc(300_000, value[0]))));
  }
  for (const client of clients) client.close();
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
});

test('a request with many empty duplicate partitions completes and blocks no other request', async () => {
  await createTopic(node.port, 'empty', 2);
  const before = resourcesInUse(await node.quietStats());
  const [client, other] = await Promise.all([TestConnection.connect(node.port), TestConnection.connect(node.port)]);
  const nothing = new Uint8Array(0);
  // The first request fits in a chunk, and the second goes on the heap.
  for (const count of [300_000, 800_000]) {
    const batches = Array.from({ length: count }, (_, index) => ({
      topic: 'empty',
      partition: index % 2,
      records: nothing,
    }));
    const whole = [0, 1].map((partition) => ({ topic: 'empty', partition, records: batchOf([Buffer.from('whole')]) }));
    const [refused, taken] = await Promise.all([produce(client!, batches), produce(other!, whole)]);
    const codes = refused.responses[0]!.partitionResponses.map((partition) => partition.errorCode);
    assert.equal(codes.length, count);
    assert.deepEqual(new Set(codes), new Set([errorCode.INVALID_RECORD]));
    for (const partition of taken.responses[0]!.partitionResponses) assert.equal(partition.errorCode, 0);
  }
  for (const each of [client, other]) each!.close();
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
});

test('requests beyond queued.max.request.bytes are queued and all complete', async (t) => {
  const node = await EmbeddedNode.start(t, {
    properties: { 'queued.max.request.bytes': '9000000', 'socket.request.max.bytes': '9000000' },
  });
  await createTopic(node.port, 'budget', 2, { configs: { 'max.message.bytes': String(16 * mib) } });
  const before = resourcesInUse(await node.quietStats());
  const clients = await Promise.all(Array.from({ length: 6 }, () => TestConnection.connect(node.port)));
  let max = 0;
  let isDone = false;
  const responses = Promise.all(
    clients.map(async (client, index) => {
      const batch = { topic: 'budget', partition: index % 2, records: batchOf([randomBytes(8 * mib)]) };
      const response = await produce(client, [batch]);
      assert.equal(response.responses[0]!.partitionResponses[0]!.errorCode, 0);
    }),
  ).finally(() => {
    isDone = true;
  });
  while (!isDone) {
    max = Math.max(max, ...(await node.stats()).map(({ heapBytesOfAll }) => heapBytesOfAll));
    await sleep(5);
  }
  await responses;
  // One request may overshoot the limit if any budget remains, but a second may not.
  assert.ok(max <= 9_000_000 + 9 * mib, `${max} bytes were taken`);
  for (const client of clients) client.close();
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
});

async function valuesOf(client: TestConnection, partition: number, count: number): Promise<Buffer[]> {
  const values: Buffer[] = [];
  while (values.length < count) {
    const response = await fetch(client, 'large', new Map([[partition, values.length]]));
    const { errorCode, records } = response.responses[0]!.partitions[0]!;
    assert.equal(errorCode, 0);
    for (const { value } of recordsIn(records!)) values.push(value);
  }
  return values;
}

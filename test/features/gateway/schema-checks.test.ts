/** Broker-side validation of schema IDs and payloads, with an external registry and with the built-in one. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { after, before, test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import type { ProducerSettings } from '#client/producer.ts';
import { Gateway } from '#features/gateway/gateway.ts';
import { freePort } from '../../support/nodes/free-port.ts';
import { type Millrace, startMillrace } from '../../support/nodes/millrace.ts';
import { until } from '../../support/nodes/until.ts';
import { withSchema } from '../../support/samples/schema-records.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';

let node: Millrace;
let client: Client;
let registry: Gateway | undefined;
let port: number;
const ids: Record<string, number> = {};

before(async () => {
  port = await freePort();
  // The node cannot bind this port at first, but must still load schemas.
  const inTheWay = createServer().listen(port, '127.0.0.1');
  await once(inTheWay, 'listening');
  node = await startMillrace({
    properties: {
      'millrace.http.listeners': `http://127.0.0.1:${port}`,
      'transaction.state.log.replication.factor': '1',
      'offsets.topic.replication.factor': '1',
    },
  });
  await until(() => node.output().includes('the schema registry and the REST proxy are not served'));
  inTheWay.close();
  await once(inTheWay, 'close');
  registry = await Gateway.start({
    cluster: { bootstrap: node.bootstrap },
    callers: { bootstrap: node.bootstrap, mechanisms: [] },
    listeners: [{ host: '127.0.0.1', port }],
    schemas: { name: '_schemas', replicationFactor: 3 },
    version: '1.0.0',
    logger: new MemoryLogger(),
  });
  client = await connect({ bootstrap: node.bootstrap });
  const configs = { 'confluent.value.schema.validation': 'true' };
  await client.admin.createTopic({ name: 'orders', partitions: 2, configs });
  await client.admin.createTopic({ name: 'plain', partitions: 1 });
});

after(async () => {
  await client?.close();
  await registry?.[Symbol.asyncDispose]();
  await node?.[Symbol.asyncDispose]();
});

async function register(subject: string, field: string): Promise<number> {
  const schema = { type: 'record', name: 'R', fields: [{ name: field, type: 'string', default: '' }] };
  return registerAny(subject, { schema: JSON.stringify(schema) });
}

async function registerAny(subject: string, request: object): Promise<number> {
  const response = await fetch(`http://127.0.0.1:${port}/subjects/${subject}/versions`, {
    method: 'POST',
    body: JSON.stringify(request),
  });
  const body = (await response.json()) as { id: number };
  assert.equal(response.status, 200, JSON.stringify(body));
  return body.id;
}

/** Produces one record to each partition, and throws if it is rejected. */
async function produce(value: Uint8Array | string | null, settings: ProducerSettings = {}): Promise<void> {
  const producer = client.producer(settings);
  try {
    await Promise.all([0, 1].map((partition) => producer.send({ topic: 'orders', partition, value })));
  } finally {
    await producer.close();
  }
}

const errorOf = (id: number) => new RegExp(`subject orders-value has no schema with id ${id}`);

test("a record is accepted as soon as its schema is registered, even the cluster's first", async () => {
  ids.orders = await register('orders-value', 'a');
  await produce(withSchema(ids.orders));
  ids.newer = await register('orders-value', 'b');
  await produce(withSchema(ids.newer));
  await produce(null);
});

test('unknown ids, schemas of other subjects and plain values are refused', async () => {
  ids.others = await register('others-value', 'c');
  await assert.rejects(produce(withSchema(9999)), errorOf(9999));
  await assert.rejects(produce(withSchema(ids.others)), errorOf(ids.others));
  await assert.rejects(produce('{"a": "b"}'), /does not begin with the id of a schema of subject orders-value/);
  const producer = client.producer({});
  await producer.send({ topic: 'plain', value: '{"a": "b"}' });
  await producer.close();
});

test('small and large compressed batches are validated', async () => {
  // Large batches are validated on a background thread.
  for (const size of [10, 3_000_000]) {
    const text = Buffer.alloc(size, 'some text. ');
    for (const compression of ['gzip', 'zstd'] as const) {
      await produce(withSchema(ids.orders!, text), { compression });
      await assert.rejects(produce(withSchema(ids.others!, text), { compression }), errorOf(ids.others!));
    }
  }
});

/** Produces to a topic that validates payloads, and returns the broker's response for each value. */
async function responsesOf(values: readonly (Uint8Array | null)[], settings: ProducerSettings = {}): Promise<string[]> {
  const producer = client.producer(settings);
  const responses: string[] = [];
  for (const value of values) {
    const sent = producer.send({ topic: 'fitting', value });
    responses.push(
      await sent.then(
        ({ offset }) => `offset ${offset}`,
        (error: Error) => error.message,
      ),
    );
  }
  await producer.close();
  return responses;
}

test('a topic can also require values to match their schema', async () => {
  const configs = { 'confluent.value.schema.validation': 'true', 'millrace.schema.payload.validation': 'true' };
  await client.admin.createTopic({ name: 'fitting', partitions: 1, configs });
  await registerAny('part.json', { schemaType: 'JSON', schema: '{"type": "number"}' });
  await registerAny('fitting-value', {
    schemaType: 'JSON',
    schema: '{"type": "object", "properties": {"total": {"$ref": "part.json"}}}',
    references: [{ name: 'part.json', subject: 'part.json', version: 1 }],
  }).then((id) => (ids.fitting = id));
  const [good, bad] = [5, 'five'].map((total) => withSchema(ids.fitting!, JSON.stringify({ total })));
  const misfit = `its value does not match the schema with id ${ids.fitting} of subject fitting-value: /total must be number`;
  const [first, refused, ...rest] = await responsesOf([good!, bad!, null, good!], { isIdempotent: true });
  assert.match(refused!, new RegExp(`INVALID_RECORD.*record 0: ${misfit}`));
  assert.deepEqual([first, ...rest], ['offset 0', 'offset 1', 'offset 2']);
  assert.match((await responsesOf([bad!], { compression: 'zstd' }))[0]!, new RegExp(misfit));
});

test('a header may name the schema, and the console decodes the value by it', async () => {
  const response = await fetch(`http://127.0.0.1:${port}/subjects/fitting-value/versions/1`);
  const { guid } = (await response.json()) as { guid: string };
  const value = Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex');
  const producer = client.producer({});
  const record = { topic: 'fitting', headers: [{ key: '__value_schema_id', value }] };
  const { offset } = await producer.send({ ...record, value: '{"total": 7}' });
  await assert.rejects(producer.send({ ...record, value: '{"total": "7"}' }), /with GUID .* must be number/);
  await producer.close();
  const path = `/console/api/topics/fitting/messages?from=0:${offset}`;
  const read = await fetch(`http://127.0.0.1:${port}${path}`);
  const { records } = (await read.json()) as { records: { value: unknown; valueType: string }[] };
  assert.deepEqual(
    records.map((each) => [each.valueType, each.value]),
    [['json', { total: 7 }]],
  );
});

test('a schema that is deleted from its subject is refused', async () => {
  const response = await fetch(`http://127.0.0.1:${port}/subjects/orders-value/versions/1`, { method: 'DELETE' });
  assert.equal(response.status, 200);
  await until(async () => {
    const error = await produce(withSchema(ids.orders!)).catch((error: Error) => error);
    return error !== undefined && errorOf(ids.orders!).test(error.message);
  });
  await produce(withSchema(ids.newer!));
});

test('after a restart the node reloads the schemas, including those of its own registry', async () => {
  await client.close();
  await registry![Symbol.asyncDispose]();
  registry = undefined;
  await node.stop();
  await node.restart();
  client = await connect({ bootstrap: node.bootstrap });
  await produce(withSchema(ids.newer!));
  await assert.rejects(produce(withSchema(ids.others!)), errorOf(ids.others!));
  await until(() => node.output().includes('console, schema registry and REST proxy on'));
  await produce(withSchema(await register('orders-value', 'd')));
  await node.stop();
});

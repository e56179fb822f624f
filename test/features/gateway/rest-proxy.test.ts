/** Tests the REST proxy against a real broker, the way `curl` and client libraries use it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import { type Broker, startBroker } from '#features/embed/index.ts';
import { CallerClients } from '#features/gateway/caller-clients.ts';
import type { Gateway } from '#features/gateway/gateway.ts';
import { makeApplication } from '#features/gateway/http/application.ts';
import { Caller } from '#features/gateway/http/caller.ts';
import type { Route } from '#features/gateway/http/route.ts';
import { eventRoutes } from '#features/gateway/rest/events.ts';
import { consumerRoutes } from '#features/gateway/rest/v2/consumer-routes.ts';
import { Consumers } from '#features/gateway/rest/v2/consumers.ts';
import type { RestServices } from '#features/gateway/rest/v2/topics.ts';
import { groupRoutes } from '#features/gateway/rest/v3/groups.ts';
import { Payloads } from '#features/gateway/shared/payloads.ts';
import { RawProducer } from '../../support/clients/raw-producer.ts';
import { startGatewayBeside } from '../../support/nodes/gateway-beside.ts';
import { eventually } from '../../support/nodes/until.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import { type Response as HttpResponse, testBodies } from './rest-bodies.ts';

let broker: Broker;
let gateway: Gateway;
let root: string;
const logger = new MemoryLogger();

before(async () => {
  broker = await startBroker({ topics: { orders: { partitions: 2 } } });
  gateway = await startGatewayBeside(broker.address, logger);
  root = `http://127.0.0.1:${gateway.ports[0]}`;
});

after(async () => {
  await gateway?.[Symbol.asyncDispose]();
  await broker?.stop();
  assert.deepEqual(logger.lines, []);
});

async function ask(method: string, path: string, body?: unknown, format = 'json'): Promise<HttpResponse> {
  const type = `application/vnd.kafka.${format}.v2+json`;
  const response = await fetch(`${root}${path}`, {
    method,
    headers: body === undefined ? {} : { 'Content-Type': type },
    ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
  });
  const text = await response.text();
  return {
    status: response.status,
    type: response.headers.get('content-type'),
    body: text === '' ? null : JSON.parse(text),
  };
}

test('records are written and read by a consumer, in JSON', async () => {
  const written = await ask('POST', '/topics/orders', {
    records: [
      { key: 'a', value: { n: 1 }, partition: 1 },
      { value: [2], partition: 1 },
    ],
  });
  assert.equal(written.status, 200);
  assert.equal(written.type, 'application/vnd.kafka.v2+json');
  assert.deepEqual(
    written.body.offsets,
    [0, 1].map((offset) => ({ partition: 1, offset, error_code: null, error: null })),
  );
  const made = await ask('POST', '/consumers/readers', {
    name: 'one',
    format: 'json',
    'auto.offset.reset': 'earliest',
  });
  assert.deepEqual(made.body, { instance_id: 'one', base_uri: `${root}/consumers/readers/instances/one` });
  const consumer = '/consumers/readers/instances/one';
  assert.equal((await ask('GET', `${consumer}/records`)).body.error_code, 40903);
  assert.equal((await ask('POST', `${consumer}/subscription`, { topics: ['orders'] })).status, 204);
  const read = await ask('GET', `${consumer}/records?timeout=20000`);
  assert.equal(read.type, 'application/vnd.kafka.json.v2+json');
  assert.deepEqual(read.body, [
    { topic: 'orders', key: 'a', value: { n: 1 }, partition: 1, offset: 0 },
    { topic: 'orders', key: null, value: [2], partition: 1, offset: 1 },
  ]);
  assert.deepEqual((await ask('POST', `${consumer}/offsets`)).body, []);
  assert.deepEqual(await committed(consumer), [{ topic: 'orders', partition: 1, offset: 2, metadata: '' }]);
  assert.equal(
    (await ask('POST', `${consumer}/positions/beginning`, { partitions: [{ topic: 'orders', partition: 1 }] })).status,
    204,
  );
  assert.equal((await ask('GET', `${consumer}/records?timeout=20000`)).body.length, 2);
  assert.equal((await ask('DELETE', consumer)).status, 204);
  assert.equal((await ask('DELETE', consumer)).body.error_code, 40403);
});

/** This GET request names the partitions in its body. */
async function committed(consumer: string, topic = 'orders', partition = 1): Promise<unknown> {
  const body = JSON.stringify({ partitions: [{ topic, partition }] });
  const asked = httpRequest(`${root}${consumer}/offsets`, {
    method: 'GET',
    headers: { 'Content-Length': body.length },
  });
  asked.end(body);
  const [response] = await once(asked, 'response');
  let text = '';
  for await (const chunk of response) text += chunk;
  return JSON.parse(text).offsets;
}

test("values are encoded in their schema's format, and rejected if they do not match the schema", async () => {
  const schema = JSON.stringify({ type: 'record', name: 'User', fields: [{ name: 'name', type: 'string' }] });
  // The first record creates the topic.
  const written = await ask(
    'POST',
    '/topics/users',
    { value_schema: schema, records: [{ value: { name: 'Ada' } }] },
    'avro',
  );
  assert.deepEqual([written.status, written.body.value_schema_id, written.body.key_schema_id], [200, 1, null]);
  const [stored] = await broker.read('users', { as: 'bytes' });
  assert.deepEqual([...stored!.value!], [0, 0, 0, 0, 1, 6, 65, 100, 97]);
  const refused = await ask('POST', '/topics/users', { value_schema_id: 1, records: [{ value: { name: 5 } }] }, 'avro');
  assert.deepEqual([refused.status, refused.body.error_code], [400, 400]);
  assert.match(String(refused.body.message), /\/name is not a text/);
  await ask('POST', '/consumers/users', { name: 'u', format: 'avro', 'auto.offset.reset': 'earliest' });
  await ask('POST', '/consumers/users/instances/u/assignments', { partitions: [{ topic: 'users', partition: 0 }] });
  const read = await ask('GET', '/consumers/users/instances/u/records?timeout=20000');
  assert.deepEqual(read.body, [{ topic: 'users', key: null, value: { name: 'Ada' }, partition: 0, offset: 0 }]);
});

const clusterId = async (): Promise<string> => String((await ask('GET', '/v3/clusters')).body.data![0]!.cluster_id);

testBodies({ broker: () => broker, root: () => root, ask, clusterId, committed });

test('the v3 API manages topics, configs, brokers and groups', async () => {
  const cluster = `/v3/clusters/${await clusterId()}`;
  const made = await ask('POST', `${cluster}/topics`, {
    topic_name: 'made',
    partitions_count: 2,
    configs: [{ name: 'retention.ms', value: 5000 }],
  });
  assert.deepEqual([made.status, made.body.topic_name, made.body.partitions_count], [201, 'made', 2]);
  const config = `${cluster}/topics/made/configs/retention.ms`;
  assert.equal((await ask('GET', config)).body.value, '5000');
  assert.equal((await ask('PUT', config, { value: '6000' })).status, 204);
  assert.equal((await ask('GET', config)).body.value, '6000');
  const tried = { data: [{ name: 'retention.ms', value: '7' }], validate_only: true };
  assert.equal((await ask('POST', `${cluster}/topics/made/configs:alter`, tried)).status, 204);
  assert.equal((await ask('GET', config)).body.value, '6000');
  assert.equal(
    (
      await ask('POST', `${cluster}/topics/made/configs:alter`, {
        data: [{ name: 'retention.ms', operation: 'DELETE' }],
      })
    ).status,
    204,
  );
  assert.deepEqual(
    [(await ask('GET', config)).body.is_default, (await ask('GET', config)).body.source],
    [true, 'DEFAULT_CONFIG'],
  );
  assert.equal((await ask('PATCH', `${cluster}/topics/made`, { partitions_count: 3 })).body.partitions_count, 3);
  assert.deepEqual(
    [(await ask('GET', `${cluster}/topics/made/partitions/2/replicas`)).body.data![0]!.is_leader],
    [true],
  );
  assert.equal((await ask('GET', `${cluster}/brokers`)).body.data.length, 1);
  assert.equal(
    (await ask('GET', `/kafka${cluster}/topics/made`)).body.metadata.self,
    `${root}/kafka${cluster}/topics/made`,
  );
  assert.deepEqual((await ask('GET', `${cluster}/topics/-/partitions/-/reassignment`)).body.data, []);
  const summary = await ask('GET', `${cluster}/consumer-groups/readers/lag-summary`);
  assert.deepEqual([summary.body.total_lag, summary.body.max_lag_topic_name], [0, 'orders']);
  const ends = (await ask('GET', `${cluster}/topics/orders/partitions/1/offset`)).body;
  assert.deepEqual([ends.earliest_offset, ends.latest_offset], [0, 2]);
  const placed = { topic_name: 'placed', replicas_assignments: [{ partition_id: 0 }] };
  assert.equal((await ask('POST', `${cluster}/topics`, placed)).status, 400);
  assert.equal((await ask('DELETE', `${cluster}/topics/made`)).status, 204);
  assert.equal((await ask('GET', `${cluster}/topics/made`)).status, 404);
  assert.equal((await ask('GET', '/v3/clusters/other/topics')).status, 404);
});

test('a produce request with several records gets one result per record', async () => {
  const path = `/v3/clusters/${await clusterId()}/topics/orders/records`;
  const one = await ask('POST', path, {
    partition_id: 0,
    value: { type: 'STRING', data: '}{"' },
    headers: [{ name: 'h', value: 'aGk=' }],
  });
  assert.deepEqual([one.status, one.body.error_code, one.body.offset], [200, 200, 0]);
  const records = Array.from({ length: 50 }, (_, index) =>
    JSON.stringify({ partition_id: 0, value: { type: 'JSON', data: index } }),
  );
  const response = await fetch(`${root}${path}`, { method: 'POST', body: records.join('\n') });
  const lines = (await response.text())
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).offset);
  assert.deepEqual(
    lines,
    Array.from({ length: 50 }, (_, index) => index + 1),
  );
  assert.equal((await ask('POST', path, '{"value":')).status, 400);
  const bad = await ask('POST', path, { value: { type: 'BINARY', data: 5 } });
  assert.deepEqual([bad.status, bad.body.error_code], [200, 400]);
  const batch = await ask('POST', `${path}:batch`, {
    entries: [
      { id: 'a', value: { data: 'aGk=' } },
      { id: 'b', value: { type: 'NONE', data: 1 } },
    ],
  });
  assert.deepEqual([batch.status, batch.body.successes[0].id, batch.body.failures[0].id], [207, 'a', 'b']);
});

test('the response to a record is sent before the next record arrives', async () => {
  const path = `/v3/clusters/${await clusterId()}/topics/streamed/records`;
  await ask('POST', `/v3/clusters/${await clusterId()}/topics`, { topic_name: 'streamed', partitions_count: 1 });
  const sent = httpRequest(`${root}${path}`, { method: 'POST' });
  sent.write('{"value":{"type":"JSON","data":1}}');
  const [response] = await once(sent, 'response');
  const responses = response[Symbol.asyncIterator]();
  assert.equal(JSON.parse((await responses.next()).value).offset, 0);
  sent.end('{"value":{"type":"JSON","data":2}}');
  assert.equal(JSON.parse((await responses.next()).value).offset, 1);
  assert.equal((await responses.next()).done, true);
});

test('an invalid request writes nothing', async () => {
  const path = '/topics/mistaken';
  const cluster = `/v3/clusters/${await clusterId()}`;
  await ask('POST', `${cluster}/topics`, { topic_name: 'mistaken', partitions_count: 1 });
  const wrong: [string, unknown, string][] = [
    [path, { records: [{ value: 1 }, { value: 2, partition: 'x' }] }, 'json'],
    [path, { records: [{ value: 1 }], value_schema: { type: 'int' } }, 'avro'],
    [path, { records: [{ value: 1 }], value_schema_id: 'one' }, 'avro'],
    [`${cluster}${path}/records`, { value: { type: 'BINARY', data: '{}' } }, 'json'],
    [`${cluster}${path}/records`, { value: { data: 'aGk=' }, partition_id: 'zero' }, 'json'],
    [`${cluster}${path}/records`, { value: { type: 'AVRO', schema: { type: 'int' }, data: 1 } }, 'json'],
    [`${cluster}${path}/records:batch`, { entries: [{ id: 'a', value: { data: 'aGk=' } }, 5] }, 'json'],
  ];
  for (const [route, body, format] of wrong) {
    const response = await ask('POST', route, body, format);
    const code = Number(response.body.error_code);
    assert.ok(code === 400 || code === 422, `${code} ${JSON.stringify(body)}`);
    // The response to a stream of records begins before the first of them fails.
    assert.equal(response.status, route.endsWith('/records') ? 200 : code);
  }
  assert.deepEqual((await ask('GET', `${path}/partitions/0/offsets`)).body, { beginning_offset: 0, end_offset: 0 });
  assert.equal((await ask('POST', path, { records: [{ key: 1 }] }, 'avro')).body.error_code, 42201);
  assert.equal((await ask('POST', path, { records: [{ value: 1 }] }, 'avro')).body.error_code, 42202);
  const deleted = await ask('POST', path, { records: [{ value: null }] }, 'avro');
  assert.equal(deleted.body.offsets![0]!.offset, 0);
});

test('a consumer reports a record in the wrong format, and reads all others', async () => {
  await ask('POST', `/v3/clusters/${await clusterId()}/topics`, { topic_name: 'mixed', partitions_count: 1 });
  const path = '/consumers/mixed/instances/m';
  await ask('POST', '/consumers/mixed', { name: 'm', format: 'json', 'auto.offset.reset': 'earliest' });
  await ask('POST', `${path}/assignments`, { partitions: [{ topic: 'mixed', partition: 0 }] });
  await broker.produce('mixed', [{ value: '1' }, { value: '{' }, { value: '3' }]);
  const read = async () => (await ask('GET', `${path}/records?timeout=20000&max_bytes=-1`)).body;
  assert.deepEqual(await read(), [{ topic: 'mixed', key: null, value: 1, partition: 0, offset: 0 }]);
  assert.match(String((await read()).message), /mixed-0 at offset 1: a key or value is not JSON/);
  assert.deepEqual(await read(), [{ topic: 'mixed', key: null, value: 3, partition: 0, offset: 2 }]);
});

test('a subscription queued behind the deletion of its consumer is rejected', async () => {
  await ask('POST', '/consumers/removed', { name: 'r' });
  const path = '/consumers/removed/instances/r';
  await ask('POST', `${path}/subscription`, { topics: ['orders'] });
  const reading = ask('GET', `${path}/records?timeout=300`);
  const removing = ask('DELETE', path);
  const [, removed, again] = await Promise.all([
    reading,
    removing,
    ask('POST', `${path}/subscription`, { topics: ['orders'] }),
  ]);
  assert.deepEqual([removed.status, again.body.error_code], [204, 40403]);
});

test('the console shows binary values in hex, and too deeply nested JSON as text', async () => {
  await ask('POST', `/v3/clusters/${await clusterId()}/topics`, { topic_name: 'odd', partitions_count: 1 });
  const deep = '['.repeat(20_000) + ']'.repeat(20_000);
  const values = [Buffer.of(0, 0, 1, 44), Buffer.of(0xff, 0xfe), 'a\tb', deep, '{"n":9007199254740993}'];
  await broker.produce(
    'odd',
    values.map((value) => ({ value })),
  );
  const response = await fetch(`${root}/console/api/topics/odd/messages?from=earliest`);
  const text = await response.text();
  const { records } = JSON.parse(text) as { records: { value: unknown; valueType: string }[] };
  assert.deepEqual(
    records.map(({ valueType }) => valueType),
    ['hex', 'hex', 'text', 'text', 'json'],
  );
  assert.deepEqual([records[0]!.value, records[1]!.value], ['0000012c', 'fffe']);
  assert.match(text, /"n":9007199254740993/);
});

test('a browser gets records as they arrive, and continues after a lost connection', async () => {
  const started = await fetch(`${root}/topics/orders/events`);
  const first = started.body!.getReader();
  const { value } = await first.read();
  await first.cancel();
  // The resume position is sent before the first record.
  assert.match(new TextDecoder().decode(value), /^id: 0:\d+,1:\d+\n\n$/);
  const leaving = new AbortController();
  const headers = { 'Last-Event-ID': '0:49' };
  const response = await fetch(`${root}/topics/orders/events?partition=0`, { headers, signal: leaving.signal });
  assert.equal(response.headers.get('content-type'), 'text/event-stream');
  let text = '';
  for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (text.includes('"offset":50')) break;
  }
  leaving.abort();
  assert.match(
    text,
    /^id: 0:50\ndata: \{"topic":"orders","partition":0,"offset":49,.*"value":"48",.*"valueType":"text"\}$/m,
  );
});

test('the event stream hides an aborted record unless it is asked for uncommitted ones', async () => {
  await using client = await connect({ bootstrap: broker.address });
  await client.admin.createTopic({ name: 'payouts', partitions: 1 });
  const producer = new RawProducer(client, 'shop', 'payouts');
  const identity = await producer.init();
  await producer.write(identity, 0, 0);
  await producer.end(identity, false);
  await ask('POST', '/topics/payouts', { records: [{ value: 'last' }] });
  const streamed = async (query: string): Promise<string> => {
    const response = await fetch(`${root}/topics/payouts/events?from=earliest${query}`);
    let text = '';
    for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
      text += chunk;
      if (text.includes('last')) return text;
    }
    assert.fail(`the stream ended early: ${text}`);
  };
  assert.doesNotMatch(await streamed(''), /a value/);
  assert.match(await streamed('&uncommitted=true'), /a value/);
  await client.admin.deleteTopic('payouts');
});

test("a caller's client stays open until its response is sent, and is closed when idle", async () => {
  await using clients = new CallerClients({ bootstrap: broker.address, mechanisms: [] }, { idleMs: 10 });
  const caller = new Caller(null);
  const client = await caller.run(() => clients.client());
  // Wait for several idle-client checks.
  await sleep(50);
  await client.admin.nodes();
  caller.onResponse();
  await eventually(
    () =>
      client.admin.nodes().then(
        () => false,
        () => true,
      ),
    'the client is closed',
  );
});

/** Calls routes with test-specific limits or a custom client. */
function requesterFor(client: Client, routesOf: (services: RestServices) => Route[]) {
  const services: RestServices = {
    client: async () => client,
    lastingClient: async () => ({
      client: await connect({ bootstrap: broker.address }),
      address: null,
      renew: () => undefined,
    }),
    producer: () => assert.fail('nothing is written'),
    payloads: new Payloads(() => assert.fail('no value has a schema')),
  };
  const respond = makeApplication({
    groups: [{ contentType: 'application/json', routes: routesOf(services) }],
    maxBodyBytes: 1000,
    failed: (error) => assert.fail(String(error)),
  });
  return async (path: string, body?: object): Promise<Response> =>
    respond(
      new Request(`http://localhost${path}`, body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }),
    );
}

test('a consumer read stops at the byte and record limits, whatever the caller requests', async () => {
  await ask('POST', `/v3/clusters/${await clusterId()}/topics`, { topic_name: 'long', partitions_count: 1 });
  await broker.produce(
    'long',
    Array.from({ length: 6 }, () => ({ value: 'a'.repeat(100) })),
  );
  await using client = await connect({ bootstrap: broker.address });
  for (const limits of [
    { maxBytes: 150, maxRecords: 100 },
    { maxBytes: 1000, maxRecords: 2 },
  ]) {
    await using consumers = new Consumers();
    const own = requesterFor(client, (services) => consumerRoutes(services, consumers, limits));
    await own('/consumers/long', { name: 'c', 'auto.offset.reset': 'earliest', 'auto.commit.enable': 'false' });
    await own('/consumers/long/instances/c/assignments', { partitions: [{ topic: 'long', partition: 0 }] });
    const read = async () => {
      const records = await own('/consumers/long/instances/c/records?timeout=20000&max_bytes=1000000');
      return ((await records.json()) as { offset: number }[]).map(({ offset }) => offset);
    };
    assert.deepEqual(
      [await read(), await read()],
      [
        [0, 1],
        [2, 3],
      ],
    );
  }
});

test('the lags of a group leave out topics that were deleted a moment ago', async () => {
  await using client = await connect({ bootstrap: broker.address });
  // The group's offsets outlive a topic for a moment.
  const partitions = [{ partitionIndex: 0, committedOffset: 5n, committedLeaderEpoch: -1, metadata: '', errorCode: 0 }];
  const call: Client['call'] = async (key, request, options) => {
    const response = await client.call(key, request, options);
    if (key !== apiKey.OffsetFetch) return response;
    const [group] = (response as unknown as OffsetFetchResponse).groups;
    return { ...response, groups: [{ ...group!, topics: [...group!.topics, { name: 'deleted', partitions }] }] };
  };
  const late = new Proxy(client, { get: (_, name) => (name === 'call' ? call : client[name as 'admin']) });
  const own = requesterFor(late, groupRoutes);
  const group = `/clusters/${await clusterId()}/consumer-groups/readers`;
  const lags = (await (await own(`${group}/lags`)).json()) as { data: { topic_name: string }[] };
  assert.deepEqual([...new Set(lags.data.map(({ topic_name: topic }) => topic))], ['orders']);
  const summary = (await (await own(`${group}/lag-summary`)).json()) as { max_lag_topic_name: string };
  assert.equal(summary.max_lag_topic_name, 'orders');
  assert.equal((await own(`${group}/lags/deleted/partitions/0`)).status, 404);
});

test('an event stream must select a partition if the topic has more than 1,000 partitions', async () => {
  await using client = await connect({ bootstrap: broker.address });
  const { id, partitions } = await client.admin.topic('orders');
  const wide = Array.from({ length: 1001 }, (_, partition) => ({ ...partitions[0]!, partition }));
  const admin = { topic: async () => ({ name: 'orders', id, partitions: wide }) };
  const own = requesterFor(
    new Proxy(client, { get: (_, name) => (name === 'admin' ? admin : undefined) }),
    eventRoutes,
  );
  const refused = await own('/topics/orders/events?from=earliest');
  assert.equal(refused.status, 400);
  assert.match(await refused.text(), /more than 1000 partitions: choose one with partition=N/);
  const one = await fetch(`${root}/topics/orders/events?partition=1`);
  assert.equal(one.status, 200);
  await one.body!.cancel();
});

test('the console detects a cluster without an authorizer, and cross-site requests cannot change users', async () => {
  const { body } = await ask('GET', '/console/api/permissions');
  assert.deepEqual(body, { hasAuthorizer: false, isOpenWithoutRule: false, rules: [] });
  const user = JSON.stringify({ name: 'eve', password: 'x', mechanism: 'SCRAM-SHA-256' });
  const users = `${root}/console/api/users`;
  const foreign = await fetch(users, { method: 'PUT', headers: { Origin: 'http://example.com' }, body: user });
  assert.equal(foreign.status, 403);
  assert.deepEqual((await ask('GET', '/console/api/users')).body, []);
});

/** Checks details of Confluent REST Proxy compatibility, on a broker with topic auto-creation disabled. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type Broker, startBroker } from '#features/embed/index.ts';
import type { Gateway } from '#features/gateway/gateway.ts';
import { startGatewayBeside } from '../../support/nodes/gateway-beside.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import '../../support/nodes/no-cloud-credentials.ts';

let broker: Broker;
let gateway: Gateway;
let cluster: string;
let writeToMissing: ReturnType<typeof sendRequest>;
const logger = new MemoryLogger();
const megabyte = 1024 * 1024;

before(async () => {
  broker = await startBroker({
    topics: { orders: { partitions: 3 }, large: { partitions: 1 } },
    properties: { 'auto.create.topics.enable': 'false', 'message.max.bytes': `${21 * megabyte}` },
  });
  gateway = await startGatewayBeside(broker.address, logger);
  cluster = `/v3/clusters/${(await sendRequest('/v3/clusters')).body.data[0].cluster_id}`;
  // The producer waits some seconds for a missing topic, so the other tests run meanwhile.
  writeToMissing = sendRequest('/topics/missing', { records: [{ value: 1 }] });
});

after(async () => {
  await gateway?.[Symbol.asyncDispose]();
  await broker?.stop();
  assert.deepEqual(logger.lines, []);
});

async function sendRequest(path: string, body?: object, format = 'json') {
  const headers = { 'Content-Type': `application/vnd.kafka.${format}.v2+json` };
  const sent = body === undefined ? {} : { method: 'POST', headers, body: JSON.stringify(body) };
  const response = await fetch(`http://127.0.0.1:${gateway.ports[0]}${path}`, sent);
  return { status: response.status, body: JSON.parse((await response.text()) || 'null') };
}

test("a broker's partition replicas link to the broker, and an unknown broker ID returns 404", async () => {
  const [{ broker_id: id, metadata }] = (await sendRequest(`${cluster}/brokers`)).body.data;
  const { data } = (await sendRequest(`${cluster}/brokers/${id}/partition-replicas`)).body;
  assert.deepEqual([data[0].topic_name, data[0].broker], ['large', { related: metadata.self }]);
  assert.equal((await sendRequest(`${cluster}/brokers/100/partition-replicas`)).status, 404);
});

test('lags are sorted by size, largest first', async () => {
  await sendRequest('/topics/orders', { records: [0, 1, 1, 2].map((partition) => ({ partition, value: 1 })) });
  await sendRequest('/consumers/readers', { name: 'one' });
  const offsets = [2, 1, 0].map((partition) => ({ topic: 'orders', partition, offset: 0 }));
  await sendRequest('/consumers/readers/instances/one/assignments', {
    partitions: [{ topic: 'orders', partition: 0 }],
  });
  assert.deepEqual(await sendRequest('/consumers/readers/instances/one/offsets', { offsets }), {
    status: 200,
    body: [],
  });
  const { data } = (await sendRequest(`${cluster}/consumer-groups/readers/lags`)).body;
  assert.deepEqual(
    data.map((each: { partition_id: number }) => each.partition_id),
    [1, 0, 2],
  );
  const { metadata } = (await sendRequest(`${cluster}/topics/orders/partitions/0/offset`)).body;
  assert.match(metadata.resource_name, /topic=orders\/partition=0\/offset_type=earliest_and_latest$/);
});

test('a value that does not match its JSON Schema is not written', async () => {
  const schema = '{"type":"string"}';
  const v3 = await sendRequest(`${cluster}/topics/large/records`, { value: { type: 'JSONSCHEMA', schema, data: 2 } });
  const v2 = await sendRequest('/topics/large', { value_schema: schema, records: [{ value: 2 }] }, 'jsonschema');
  assert.deepEqual([v3.body.error_code, v2.status], [400, 400]);
  assert.equal((await sendRequest('/topics/large/partitions/0/offsets')).body.end_offset, 0);
});

test('a record of 20 MB is written', async () => {
  const data = Buffer.alloc(20 * megabyte, 'x').toString('base64');
  const value = { type: 'BINARY', data };
  const writes = [
    async () =>
      (await sendRequest(`${cluster}/topics/large/records:batch`, { entries: [{ id: 'a', value }] })).body.successes[0],
    async () => (await sendRequest(`${cluster}/topics/large/records`, { value })).body,
    async () => (await sendRequest('/topics/large', { records: [{ value: data }] }, 'binary')).body.offsets[0],
  ];
  for (const [offset, write] of writes.entries()) assert.equal((await write()).offset, offset);
});

test('the v2 API reports a missing topic as 40403, and per record when producing', async () => {
  for (const path of ['', '/partitions', '/partitions/0'])
    assert.equal((await sendRequest(`/topics/missing${path}`)).body.error_code, 40403);
  const { status, body } = await writeToMissing;
  assert.deepEqual([status, body.offsets[0].offset, body.offsets[0].error_code], [200, null, 50003]);
});

/** The console never shows missing data as 0 or as an empty topic. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { connect } from '#client/client.ts';
import { TransactionWriter } from '#client/transaction-writer.ts';
import { startBroker } from '#features/embed/index.ts';
import { size } from '#features/gateway/console-ui/texts.ts';
import { startGatewayBeside } from '../../support/nodes/gateway-beside.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { tieredAtOnce, tieringProperties } from '../../support/nodes/tiered-topic.ts';
import { eventually } from '../../support/nodes/until.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';

const broker = await startBroker({
  topics: { orders: { partitions: 1 }, wide: { partitions: 50 }, again: { partitions: 1 } },
  properties: tieringProperties(makeTempDir('millrace-tier-')),
});
const client = await connect({ bootstrap: broker.address });
const gateway = await startGatewayBeside(broker.address, new MemoryLogger());
after(async () => {
  await gateway[Symbol.asyncDispose]();
  await client.close();
  await broker.stop();
});

async function sendRequest(path: string, body?: object) {
  const sent = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) };
  return JSON.parse((await (await fetch(`http://127.0.0.1:${gateway.ports[0]}${path}`, sent)).text()) || 'null');
}

const v3 = `/v3/clusters/${(await sendRequest('/v3/clusters')).data[0].cluster_id}`;
const fieldOf = (name: string) => (each: Record<string, unknown>) => each[name];
await broker.produce(
  'orders',
  Array.from({ length: 2000 }, (_, index) => ({ key: `k${index}`, value: 'v' })),
);

test('groups that read the same partition each show their lag', async () => {
  for (const group of ['audit', 'billing'])
    await sendRequest(`/console/api/groups/${group}/offsets`, { topic: 'orders', to: '10' });
  for (const path of ['/console/api/groups', '/console/api/topics/orders/groups'])
    assert.deepEqual((await sendRequest(path)).map(fieldOf('behind')), [1990, 1990]);
  const { consumers } = await sendRequest(`${v3}/consumer-groups/audit`);
  assert.match(consumers.related, /consumer-groups\/audit\/consumers$/);
});

/** Follows `before` as the page does, because a slow machine may need several requests. */
async function lastRecords(topic: string, query: Record<string, string> = {}): Promise<Record<string, unknown>[]> {
  const { records, before } = await sendRequest(`/console/api/topics/${topic}/messages?${new URLSearchParams(query)}`);
  return before === undefined ? records : [...(await lastRecords(topic, { ...query, before })), ...records];
}

test('the last records are found even if transaction markers follow them', async () => {
  const writer = new TransactionWriter(client, 'wide');
  await writer.begin();
  const record = { topic: 'wide', key: null, value: Buffer.from('v'), headers: [] };
  await writer.commit(Array.from({ length: 1000 }, (_, index) => ({ ...record, partition: index % 50 })));
  await eventually(async () => (await sendRequest('/console/api/topic-contents')).wide.records === 1050, 'all markers');
  assert.ok((await lastRecords('wide')).length >= 50);
});

test('a filter searches back to the beginning, and finds each record once', async () => {
  assert.deepEqual((await lastRecords('orders', { filter: 'key == "k3"' })).map(fieldOf('offset')), [3]);
  const some = await lastRecords('orders', { filter: 'key ~ "k49"' });
  assert.deepEqual(some.map(fieldOf('offset')), [49, ...Array.from({ length: 10 }, (_, index) => 490 + index)]);
  assert.deepEqual((await lastRecords('orders', { before: '0:2' })).map(fieldOf('offset')), [0, 1]);
  assert.deepEqual(await lastRecords('orders', { filter: 'key == "none"' }), []);
});

test('a search of the last records finds the newest matches, and reports what is left', async () => {
  const newest = await lastRecords('orders', { filter: 'k1', limit: '3' });
  assert.deepEqual(newest.slice(-3).map(fieldOf('offset')), [1997, 1998, 1999]);
  const { isFull, remaining, next } = await sendRequest('/console/api/topics/orders/messages?from=earliest&limit=10');
  assert.deepEqual([isFull, remaining, next], [true, 1990, { 0: 10 }]);
});

test('a group whose lag is only transaction markers has no lag in time', async () => {
  await sendRequest('/console/api/groups/markers/offsets', { topic: 'wide', to: '20' });
  await sendRequest('/console/api/groups/markers/offsets', { topic: 'wide', partition: 49, to: '19' });
  const { partitions } = await sendRequest('/console/api/group/time-lag?name=markers');
  const lagging = partitions.filter(({ lagMs }: { lagMs: number | null }) => lagMs !== 0);
  assert.deepEqual([partitions.length, lagging.map(fieldOf('partition')), lagging[0].lagMs > 0], [50, [49], true]);
});

test('records with the same timestamp are found in the order of their offsets', async () => {
  await broker.createTopics({ burst: { partitions: 1 } });
  const timestampMs = Date.now();
  await broker.produce(
    'burst',
    Array.from({ length: 2000 }, (_, index) => ({ key: `k${index % 400}`, value: 'v', timestampMs })),
  );
  const found = await lastRecords('burst', { filter: 'key == "k7"' });
  assert.deepEqual(found.map(fieldOf('offset')), [7, 407, 807, 1207, 1607]);
});

test("the console returns a record's raw bytes and Protobuf message indexes on request", async () => {
  const schema = 'syntax = "proto3"; message A { string a = 1; } message B { int32 b = 1; }';
  const key = { type: 'STRING', data: '{"id": 2970}' };
  await sendRequest(`${v3}/topics/again/records`, {
    key,
    value: { type: 'PROTOBUF', schema, message_indexes: [1], data: { b: 7 } },
  });
  const [{ value, original }] = (await sendRequest('/console/api/topics/again/messages?original=true')).records;
  assert.deepEqual([value, atob(original.key.bytes), original.value.messageIndexes], [{ b: 7 }, key.data, [1]]);
  assert.equal(Buffer.from(original.value.bytes, 'base64').subarray(5).toString('hex'), '02020807');
});

test('the proxy rejects a value that does not match its JSON Schema', async () => {
  const write = (data: unknown) =>
    sendRequest(`${v3}/topics/again/records`, { key: { type: 'JSONSCHEMA', schema: '{"type":"string"}', data } });
  assert.equal((await write('two')).error_code, 200);
  assert.deepEqual(await write(2), {
    error_code: 400,
    message: 'Validation against the JSON Schema failed: it must be string',
  });
});

test('the console counts tiered records, and treats __remote_log_metadata and _schemas as internal', async () => {
  const configs = { ...tieredAtOnce, 'segment.ms': '1' };
  await client.admin.createTopic({ name: 'tiered', partitions: 1, configs });
  await eventually(async () => {
    await broker.produce('tiered', [{ value: 'v' }]);
    return (await sendRequest('/console/api/topic-contents')).tiered.tieredRecords > 0;
  }, 'records are only in the tier');
  assert.ok((await sendRequest('/console/api/topics/tiered')).partitions[0].tieredRecords > 0);
  assert.deepEqual(
    [size(0, 6000), size(10, 1), size(null)],
    ['6,000 records in tiered storage', '10 B and 1 record in tiered storage', '?'],
  );

  assert.deepEqual(await sendRequest('/console/api/topics/__millrace_mirror_state/kind'), { isInternal: true });
  await sendRequest('/subjects/any/versions', { schema: '"int"' });
  const topics: { name: string; isInternal: boolean }[] = await sendRequest('/console/api/topics');
  for (const name of ['__remote_log_metadata', '_schemas']) {
    assert.equal(topics.find((each) => each.name === name)?.isInternal, true);
    const error = await sendRequest(`/console/api/topics/${name}/deletion`, { offsets: [{ partition: 0, offset: 1 }] });
    assert.match(error.message, /is an internal topic/);
  }
});

test('the console lists reassignments', async () => {
  assert.deepEqual(await sendRequest('/console/api/reassignments'), []);
});

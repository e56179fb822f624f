/** Tests the schema registry's HTTP API against a real broker. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { type Broker, startBroker } from '#features/embed/index.ts';
import type { Gateway } from '#features/gateway/gateway.ts';
import { startGatewayBeside } from '../../support/nodes/gateway-beside.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import '../../support/nodes/no-cloud-credentials.ts';

const launcher = join(import.meta.dirname, '../../../bin/millrace.js');
let broker: Broker;
const gateways: Gateway[] = [];
const logger = new MemoryLogger();

const startGateway = async (): Promise<Gateway> => {
  const gateway = await startGatewayBeside(broker.address, logger);
  gateways.push(gateway);
  return gateway;
};

before(async () => {
  broker = await startBroker();
  await startGateway();
});

after(async () => {
  for (const gateway of gateways) await gateway[Symbol.asyncDispose]();
  await broker?.stop();
  assert.deepEqual(logger.lines, []);
});

async function sendRequest(method: string, path: string, body?: unknown, at = 0): Promise<[number, unknown]> {
  const headers = { 'Content-Type': 'application/vnd.schemaregistry.v1+json' };
  const sent = body === undefined ? {} : { body: JSON.stringify(body), headers };
  const response = await fetch(`http://127.0.0.1:${gateways[at]!.ports[0]}${path}`, { method, ...sent });
  assert.equal(response.headers.get('content-type'), 'application/vnd.schemaregistry.v1+json');
  return [response.status, await response.json()];
}

const record = (...fields: string[]) =>
  JSON.stringify({
    type: 'record',
    name: 'Order',
    fields: fields.map((name) => ({ name, type: 'string', default: '' })),
  });
const needy = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'new', type: 'string' }] });

test('an empty registry responds without creating its topic', async () => {
  assert.deepEqual(await sendRequest('GET', '/'), [200, {}]);
  assert.deepEqual(await sendRequest('GET', '/subjects'), [200, []]);
  assert.deepEqual(await sendRequest('GET', '/schemas/types'), [200, ['AVRO', 'JSON', 'PROTOBUF']]);
  assert.deepEqual(await sendRequest('GET', '/config'), [200, { compatibilityLevel: 'BACKWARD' }]);
  assert.deepEqual(await sendRequest('GET', '/mode'), [200, { mode: 'READWRITE' }]);
  const [status, error] = await sendRequest('GET', '/subjects/none/versions');
  assert.deepEqual([status, error], [404, { error_code: 40401, message: "Subject 'none' not found." }]);
});

test("schemas get IDs and versions, which the cluster's other registry also sees", async () => {
  const [, first] = await sendRequest('POST', '/subjects/orders-value/versions', { schema: record('a') });
  const [, same] = await sendRequest('POST', '/subjects/orders-value/versions', { schema: ` ${record('a')}\n` });
  const [, elsewhere] = await sendRequest('POST', '/subjects/copy-value/versions', { schema: record('a') });
  const [, second] = await sendRequest('POST', '/subjects/orders-value/versions', { schema: record('a', 'b') });
  const ids = [first, same, elsewhere, second].map((each) => (each as { id: number }).id);
  assert.deepEqual(ids, [1, 1, 1, 2]);
  await startGateway();
  for (const at of [0, 1]) {
    assert.deepEqual(await sendRequest('GET', '/subjects', undefined, at), [200, ['copy-value', 'orders-value']]);
    assert.deepEqual(await sendRequest('GET', '/subjects/orders-value/versions', undefined, at), [200, [1, 2]]);
    const [, latest] = await sendRequest('GET', '/subjects/orders-value/versions/latest', undefined, at);
    const { guid, ts, ...others } = latest as { guid: string; ts: number };
    assert.equal(ts, (await broker.read('_schemas')).findLast(({ key }) => key?.includes('SCHEMA'))!.timestampMs);
    assert.equal(ts, (second as { ts: number }).ts);
    assert.match(guid, /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
    assert.deepEqual(others, { subject: 'orders-value', version: 2, id: 2, schema: record('a', 'b'), deleted: false });
  }
});

test('concurrently writing registries give each schema a unique ID', async () => {
  const count = 20;
  const responses = await Promise.all(
    Array.from({ length: count }, (_, index) =>
      sendRequest('POST', `/subjects/race-${index}/versions`, { schema: record(`f${index}`) }, index % 2),
    ),
  );
  for (const [status, response] of responses) assert.equal(status, 200, JSON.stringify(response));
  const ids = new Set(responses.map(([, response]) => (response as { id: number }).id));
  assert.equal(ids.size, count);
  const [, [one]] = (await sendRequest('GET', '/schemas/ids/3/versions', undefined, 1)) as [
    number,
    { subject: string }[],
  ];
  assert.match(one!.subject, /^race-/);
});

test('an incompatible schema is rejected with the reason', async () => {
  const [status, error] = await sendRequest('POST', '/subjects/orders-value/versions', { schema: needy });
  assert.equal(status, 409);
  assert.match((error as { message: string }).message, /READER_FIELD_MISSING_DEFAULT_VALUE.*field new/);
  const check = '/compatibility/subjects/orders-value/versions/latest';
  assert.deepEqual(await sendRequest('POST', check, { schema: needy }), [200, { is_compatible: false }]);
  assert.deepEqual(await sendRequest('POST', check, { schema: record('b') }), [200, { is_compatible: true }]);
  await sendRequest('PUT', '/config/orders-value', { compatibility: 'NONE' });
  assert.deepEqual(await sendRequest('POST', check, { schema: needy }), [200, { is_compatible: true }]);
  assert.deepEqual(await sendRequest('DELETE', '/config/orders-value'), [200, { compatibilityLevel: 'NONE' }]);
});

test('a subject keeps its rules when producers register the schema without them', async () => {
  const ruleSet = { domainRules: [{ name: 'hide', type: 'ENCRYPT', mode: 'WRITEREAD', tags: ['PII'] }] };
  const versions = '/subjects/people-value/versions';
  const [, first] = await sendRequest('POST', versions, { schema: record('ssn'), ruleSet });
  assert.deepEqual(await sendRequest('POST', versions, { schema: record('ssn') }), [200, first]);
  await sendRequest('PUT', '/config/people-value', { overrideMetadata: { properties: { owner: 'hr' } } });
  const [, second] = await sendRequest('POST', versions, { schema: record('ssn', 'name') });
  const { version, metadata, ruleSet: kept } = second as Record<string, unknown>;
  assert.deepEqual([version, metadata, kept], [2, { properties: { owner: 'hr' } }, ruleSet]);
  const [, third] = await sendRequest('POST', versions, { ruleSet: {} });
  assert.equal((third as { schema: string }).schema, record('ssn', 'name'));
  const [status, error] = await sendRequest('PUT', '/config/people-value', { defaultRuleSet: [] });
  const message = 'defaultRuleSet must be an object, not []';
  assert.deepEqual([status, error], [400, { error_code: 400, message }]);
});

test('a subject is soft-deleted, then permanently deleted', async () => {
  await sendRequest('POST', '/subjects/gone/versions', { schema: record('g') });
  assert.equal((await sendRequest('DELETE', '/subjects/gone?permanent=true'))[0], 404);
  assert.deepEqual(await sendRequest('DELETE', '/subjects/gone'), [200, [1]]);
  assert.equal((await sendRequest('GET', '/subjects/gone/versions'))[0], 404);
  assert.deepEqual(await sendRequest('GET', '/subjects/gone/versions?deleted=true'), [200, [1]]);
  assert.deepEqual(await sendRequest('DELETE', '/subjects/gone?permanent=true'), [200, [1]]);
  assert.equal((await sendRequest('GET', '/subjects/gone/versions?deleted=true'))[0], 404);
});

test('a schema that others refer to cannot be deleted', async () => {
  await sendRequest('POST', '/subjects/part/versions', { schema: '{"type":"enum","name":"Kind","symbols":["A"]}' });
  const references = [{ name: 'Kind', subject: 'part', version: 1 }];
  const schema = '{"type":"record","name":"Whole","fields":[{"name":"kind","type":"Kind"}]}';
  const [status, whole] = await sendRequest('POST', '/subjects/whole/versions', { schema, references });
  assert.equal(status, 200);
  const { id } = whole as { id: number };
  assert.deepEqual(await sendRequest('GET', '/subjects/part/versions/1/referencedby'), [200, [id]]);
  assert.equal((await sendRequest('DELETE', '/subjects/part'))[0], 422);
});

test('invalid requests get clear errors', async () => {
  const codes = async (...call: Parameters<typeof sendRequest>) =>
    ((await sendRequest(...call))[1] as { error_code: number }).error_code;
  assert.equal(await codes('POST', '/subjects/x/versions', { schema: '{' }), 42201);
  assert.equal(await codes('GET', '/subjects/orders-value/versions/0'), 42202);
  assert.equal(await codes('GET', '/subjects/orders-value/versions/99'), 40402);
  assert.equal(await codes('PUT', '/config', { compatibility: 'SOME' }), 42203);
  assert.equal(await codes('PUT', '/mode', { mode: 'SOME' }), 42204);
  assert.equal(await codes('GET', '/schemas/ids/999'), 40403);
  assert.equal(await codes('POST', '/subjects/x/versions', []), 400);
  assert.equal(await codes('POST', '/subjects/x/versions', { schema: '"int"', schemaType: [1] }), 400);
  // As in Confluent's registry, the number is read as a text, which is no schema type.
  assert.equal(await codes('POST', '/subjects/x/versions', { schema: '"int"', schemaType: 1 }), 42201);
});

test('cross-site requests are rejected', async () => {
  const url = `http://127.0.0.1:${gateways[0]!.ports[0]}/subjects`;
  assert.equal((await fetch(url, { headers: { Origin: 'http://example.com' } })).status, 403);
  assert.equal((await fetch(url, { headers: { Origin: new URL(url).origin } })).status, 200);
});

/** Sends a request like a proxy that preserves the Host header. */
async function statusFor(url: string, host: string): Promise<number | undefined> {
  const [response] = (await once(get(url, { headers: { host } }), 'response')) as [IncomingMessage];
  response.resume();
  return response.statusCode;
}

test('`millrace gateway` serves schemas, and stays responsive during a slow compatibility check', async () => {
  const output: string[] = [];
  const child = spawn(process.execPath, [
    launcher,
    'gateway',
    '--bootstrap-server',
    broker.address,
    '--listen',
    'http://127.0.0.1:0',
    '--allowed-hosts',
    'schemas.example.com, ',
  ]);
  child.stderr.on('data', (chunk) => output.push(String(chunk)));
  const [line] = (await once(createInterface({ input: child.stdout }), 'line')) as [string];
  const [, address] = /on (http:\S+)$/.exec(line) ?? [];
  const response = await fetch(`${address}/subjects/orders-value/versions`);
  assert.deepEqual(await response.json(), [1, 2]);
  assert.equal(await statusFor(`${address}/subjects`, 'schemas.example.com'), 200);
  assert.equal(await statusFor(`${address}/subjects`, 'other.example.com'), 421);
  // The shortest string loses its match, so the matcher must try to reassign each of the others.
  const texts = Array.from({ length: 2000 }, (_, maxLength) => ({ type: 'string', maxLength }));
  const numbers = Array.from({ length: 2000 }, (_, maximum) => ({ type: 'number', maximum }));
  const register = (anyOf: readonly object[]) =>
    fetch(`${address}/subjects/wide/versions`, {
      method: 'POST',
      body: JSON.stringify({ schemaType: 'JSON', schema: JSON.stringify({ anyOf }) }),
    }).then(
      ({ status }) => status,
      () => 'no response',
    );
  assert.equal(await register(texts), 200);
  const long = register([...texts.slice(1), ...numbers]);
  const short = fetch(`${address}/subjects`).then(({ status }) => `first ${status}`);
  assert.equal(await Promise.race([long, short]), 'first 200');
  child.kill('SIGTERM');
  assert.deepEqual(await once(child, 'exit'), [0, null]);
  assert.equal(await long, 'no response');
  assert.deepEqual(output, []);
});

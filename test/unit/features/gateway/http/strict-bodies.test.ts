/**
 * Every route rejects unknown fields in its body, so that no input is silently dropped. Only the registry ignores them,
 * as Confluent's does.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HttpError } from '#features/common/http-error.ts';
import { backupSettings } from '#features/gateway/console/backups.ts';
import { TopicHistory } from '#features/gateway/console/history/topic-history.ts';
import { MaintenanceRuns } from '#features/gateway/console/maintenance/runs.ts';
import { consoleRoutes } from '#features/gateway/console/routes.ts';
import { makeApplication } from '#features/gateway/http/application.ts';
import { jsonSchemaOf } from '#features/gateway/http/openapi.ts';
import type { Route } from '#features/gateway/http/route.ts';
import { readValue } from '#features/gateway/http/shapes.ts';
import { registryRoutes } from '#features/gateway/registry/routes.ts';
import { routesV2, routesV3 } from '#features/gateway/rest/routes.ts';
import { Consumers } from '#features/gateway/rest/v2/consumers.ts';
import { Payloads } from '#features/gateway/shared/payloads.ts';
import '../../../../support/nodes/no-cloud-credentials.ts';

type Json = Readonly<Record<string, unknown>>;

const unused = async () => {
  throw new HttpError(500, 'the request went on');
};
const payloads = new Payloads(unused);
const rest = { client: unused, lastingClient: unused, producer: unused, payloads };
const ofRegistry = registryRoutes(unused);
const ofConfluent = [...routesV2(rest, new Consumers()), ...routesV3(rest), ...ofRegistry];
const routes: Route[] = [
  ...ofConfluent,
  ...consoleRoutes({
    client: unused,
    ownClient: unused,
    payloads,
    version: '',
    schemasTopic: '_schemas',
    traffic: [],
    history: new TopicHistory(),
    runs: new MaintenanceRuns(() => assert.fail('no run begins'), assert.ifError),
    backups: backupSettings(new Map()),
    caller: () => ({ user: null, mayChange: true, logsOut: null }),
  }),
];
const respond = makeApplication({
  groups: [{ contentType: 'application/json', routes }],
  maxBodyBytes: 10_000,
  failed: (error) => assert.fail(String(error)),
});

/** A value that a schema of `/openapi.json` allows, with every field. */
function sampleOf(schema: Json): unknown {
  const { anyOf, type, items, properties, additionalProperties: others } = schema as Readonly<Record<string, Json>>;
  if (Array.isArray(anyOf)) return sampleOf(anyOf[0]);
  if (Array.isArray(schema.enum)) return schema.enum[0];
  const kind = [type].flat()[0] as unknown;
  if (kind === 'object') {
    const known = Object.entries(properties ?? {}).map(([name, each]) => [name, sampleOf(each as Json)]);
    return others ? { 1: sampleOf(others) } : Object.fromEntries(known);
  }
  if (kind === 'array') return [sampleOf(items!)];
  if (kind === 'string') return schema.format === 'date-time' ? '2026-12-24T03:30:00Z' : 'Größe';
  if (kind === 'boolean') return true;
  return kind === 'integer' || kind === 'number' ? Math.max(1, Number(schema.minimum ?? 1)) : 'ü';
}

/** The same value with one field misspelt, for each field at any depth that `schema` names. */
function* misspelt(value: unknown, schema: Json): Generator<{ readonly name: string; readonly value: unknown }> {
  const { properties, items, additionalProperties: others, anyOf } = schema as Readonly<Record<string, Json>>;
  if (Array.isArray(anyOf)) yield* misspelt(value, anyOf[0]);
  if (Array.isArray(value)) for (const each of misspelt(value[0], items!)) yield { ...each, value: [each.value] };
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return;
  for (const [name, field] of Object.entries(value)) {
    const inner = properties?.[name] ?? others;
    if (inner)
      for (const each of misspelt(field, inner as Json)) yield { ...each, value: { ...value, [name]: each.value } };
    if (properties === undefined) continue;
    const { [name]: _, ...rest } = value as Json;
    yield { name: `${name}x`, value: { ...rest, [`${name}x`]: field } };
  }
}

/** The same value with a further field in each object whose fields `schema` names. */
function withComments(value: unknown, { properties, items }: Json): unknown {
  if (Array.isArray(value)) return value.map((each) => withComments(each, items as Json));
  if (properties === undefined) return value;
  const fields = Object.entries(value as Json).map(([name, each]) => [
    name,
    withComments(each, (properties as Json)[name] as Json),
  ]);
  return { ...Object.fromEntries(fields), comment: 'unknown' };
}

async function statusOf(route: Route, body: Uint8Array | string, contentType = 'application/json') {
  const path = route.path.replace(/(?<=\/):[a-z]+/g, '1');
  const headers = { 'Content-Type': contentType };
  const request = new Request(`http://gateway${path}`, { method: 'POST', headers, body });
  // A `Request` for GET cannot have a body, though clients send one.
  const sent = new Proxy(request, {
    get: (_, name) => (name === 'method' ? route.method : Reflect.get(request, name, request)),
  });
  const responded = await respond(sent);
  return { status: responded.status, text: await responded.text() };
}

const withBodies = routes.flatMap((route) => (route.body === undefined ? [] : [{ ...route, body: route.body }]));

test('mutating routes have a schema for their body', () => {
  assert.ok(withBodies.length > 30);
});

for (const route of withBodies) {
  const isOpen = ofRegistry.some(({ path }) => path === route.path);
  test(`${route.method} ${route.path} ${isOpen ? 'ignores' : 'refuses'} an unknown field, and refuses a body that is not in its charset`, async () => {
    const schema = jsonSchemaOf(route.body) as Json;
    const whole = sampleOf(schema);
    const read = readValue(route.body, whole, 'the body');
    if (isOpen) assert.deepEqual(readValue(route.body, withComments(whole, schema), 'the body'), read);
    for (const { name, value } of isOpen ? [] : misspelt(whole, schema)) {
      const wanted = `Unrecognized field: ${name}`;
      assert.throws(() => readValue(route.body, value, 'the body'), { code: 422, message: wanted });
      if (route.isStreamed === true) continue;
      const { status, text } = await statusOf(route, JSON.stringify(value));
      assert.deepEqual([status, JSON.parse(text)], [422, { error_code: 422, message: wanted }]);
    }
    if (route.isStreamed === true) return;
    const refused = await statusOf(route, Buffer.from('{"größe": 1}', 'latin1'));
    assert.equal(refused.status, 400);
    assert.match(refused.text, /not valid utf-8/);
  });
}

test("every route of Confluent's APIs accepts its numbers and booleans in quotes", () => {
  const quote = (_: string, value: unknown) => (['number', 'boolean'].includes(typeof value) ? String(value) : value);
  let quotedCount = 0;
  for (const { body, path } of ofConfluent) {
    if (body === undefined) continue;
    const whole = sampleOf(jsonSchemaOf(body) as Json);
    const quoted = JSON.stringify(whole, quote);
    if (quoted !== JSON.stringify(whole)) quotedCount++;
    assert.deepEqual(readValue(body, JSON.parse(quoted), 'the body'), readValue(body, whole, 'the body'), path);
  }
  assert.ok(quotedCount > 10);
});

test('a body is read in the charset that its header names', async () => {
  const route = withBodies.find(({ path }) => path === '/topics/:topic')!;
  const body = Buffer.from('{"größe": 1}', 'latin1');
  for (const charset of ['iso-8859-1', '"ISO-8859-1"', 'windows-1252']) {
    const { text } = await statusOf(route, body, `application/vnd.kafka.json.v2+json; charset=${charset}`);
    assert.match(text, /Unrecognized field: größe/);
  }
  const { status, text } = await statusOf(route, '{}', 'application/json; charset=utf-9');
  assert.deepEqual([status, JSON.parse(text).message], [400, 'the charset utf-9 in Content-Type is unknown']);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openApiOf } from '#features/gateway/http/openapi.ts';
import { type Route, withBody } from '#features/gateway/http/route.ts';
import { flag, int32, listOf, mapOf, object, oneOf, optional, text } from '#features/gateway/http/shapes.ts';

const handle = () => undefined;

test('paths keep action suffixes, and their parameters are described', () => {
  const routes: Route[] = [
    { method: 'GET', path: '/v3/topics/:topic/configs:alter', summary: '', query: { all: 'boolean' }, handle },
    { method: 'POST', path: '/v3/topics/:topic/configs:alter', summary: '', handle },
    { method: 'GET', path: '/subjects/:subject/versions/:version', summary: '', handle },
  ];
  const { paths } = openApiOf(routes, '1.0.0') as { paths: Record<string, Record<string, { parameters: object[] }>> };
  assert.deepEqual(Object.keys(paths), ['/v3/topics/{topic}/configs:alter', '/subjects/{subject}/versions/{version}']);
  const { get, post } = paths['/v3/topics/{topic}/configs:alter']!;
  const topic = { name: 'topic', in: 'path', required: true, schema: { type: 'string' } };
  assert.deepEqual(get!.parameters, [topic, { name: 'all', in: 'query', schema: { type: 'boolean' } }]);
  assert.deepEqual(post!.parameters, [topic]);
});

test('OpenAPI request schemas are derived from the body validators', () => {
  const body = object({
    name: text,
    places: optional(mapOf(listOf(int32))),
    kind: optional(oneOf('A', 'B')),
    entries: listOf(object({ on: flag }), 1),
  });
  const route = withBody(body, { method: 'PUT', path: '/', summary: '', handle });
  const { paths } = openApiOf([route], '1.0.0') as { paths: Record<string, Record<string, { requestBody: object }>> };
  const int = { type: 'integer', minimum: -2_147_483_648, maximum: 2_147_483_647 };
  const entry = {
    type: 'object',
    properties: { on: { type: 'boolean' } },
    required: ['on'],
    additionalProperties: false,
  };
  const schema = {
    type: 'object',
    properties: {
      name: { type: 'string' },
      places: { type: ['object', 'null'], additionalProperties: { type: 'array', items: int } },
      kind: { type: ['string', 'null'], enum: ['A', 'B', null] },
      entries: { type: 'array', items: entry, minItems: 1 },
    },
    required: ['name', 'entries'],
    additionalProperties: false,
  };
  assert.deepEqual(paths['/']!.put!.requestBody, { required: true, content: { 'application/json': { schema } } });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeApplication } from '#features/gateway/http/application.ts';
import { registryContentTypes } from '#features/gateway/registry/responses.ts';
import { registryRoutes } from '#features/gateway/registry/routes.ts';
import { registryWith } from '../registry/memory-registry.ts';

const vendor = 'application/vnd.schemaregistry.v1+json';
const json = 'application/json';

test("the registry's responses and errors have the content type that the caller prefers", async () => {
  const { registry, register } = registryWith();
  await register('s', 'AVRO', '"int"');
  const respond = makeApplication({
    groups: [{ ...registryContentTypes, routes: registryRoutes(async () => registry) }],
    maxBodyBytes: 1000,
    failed: (error) => assert.fail(String(error)),
  });
  const cases = [
    ['', vendor],
    ['*/*', vendor],
    ['text/html', vendor],
    ['text/html, image/gif, *; q=.2, */*; q=.2', vendor],
    [json, json],
    ['Application/JSON; charset=utf-8', json],
    [`${json}, text/plain, */*`, json],
    [`${vendor}, application/vnd.schemaregistry+json, ${json}`, vendor],
    [`${json}, ${vendor}`, json],
    [`${vendor};q=0.5, ${json}`, json],
    [`${json};q=0`, vendor],
    [`${vendor};q=0, application/*`, 'application/vnd.schemaregistry+json'],
  ];
  for (const path of ['/subjects', '/schemas', '/schemas/ids/1/schema', '/schemas/ids/2']) {
    for (const [accept, wanted] of cases) {
      const { headers } = await respond(new Request(`http://registry${path}`, { headers: { accept } }));
      assert.deepEqual([headers.get('content-type'), headers.get('vary')], [wanted, 'Accept'], `${path} ${accept}`);
    }
  }
});

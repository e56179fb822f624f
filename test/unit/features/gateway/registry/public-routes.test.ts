import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HttpError } from '#features/common/http-error.ts';
import { makeApplication, openAccess } from '#features/gateway/http/application.ts';
import { registryRoutes } from '#features/gateway/registry/routes.ts';
import { registryWith } from './memory-registry.ts';

test('listing schema types reveals nothing about the cluster, and needs no authentication', async () => {
  const respond = makeApplication({
    groups: [{ routes: registryRoutes(async () => registryWith().registry), contentType: 'application/json' }],
    maxBodyBytes: 1000,
    accessControl: {
      ...openAccess,
      admit: async (route) => {
        if (route.isPublic !== true) throw new HttpError(40101, 'no name');
      },
    },
    failed: (error) => assert.fail(String(error)),
  });
  const statusOf = async (path: string) => (await respond(new Request(`http://registry${path}`))).status;
  assert.equal(await statusOf('/schemas/types'), 200);
  assert.equal(await statusOf('/subjects'), 401);
});

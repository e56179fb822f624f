import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HttpError } from '#features/common/http-error.ts';
import { makeApplication } from '#features/gateway/http/application.ts';
import { openIdRoutes } from '#features/gateway/open-id/routes.ts';
import type { OpenIdSessions } from '#features/gateway/open-id/sessions.ts';

test("login redirects and cookies are limited to the path of the console's public URL", async () => {
  const begun: string[] = [];
  const refusals: string[] = [];
  const sessions: Pick<OpenIdSessions, 'begin' | 'finish'> = {
    begin: async (next, returnTo) => {
      begun.push(`${next} ${returnTo}`);
      return { state: 's', page: new URL('https://login.example') };
    },
    finish: () => Promise.reject(new HttpError(400, 'no login is under way')),
  };
  const routes = openIdRoutes({
    provider: { logOutPage: async () => null },
    sessions: sessions as OpenIdSessions,
    publicUrl: 'https://tools.example/kafka',
    checkToken: async () => undefined,
    refused: ({ message }) => refusals.push(message),
    notRevoked: assert.ifError,
  });
  const groups = [{ routes, contentType: 'application/json' }];
  const respond = makeApplication({ groups, maxBodyBytes: 1000, failed: assert.ifError });
  const get = (path: string) => respond(new Request(`http://127.0.0.1${path}`, { headers: { accept: 'text/html' } }));
  for (const next of ['/kafka/#/topics', '/wiki/', 'https://other.example/kafka/x']) {
    const { headers } = await get(`/log-in?${new URLSearchParams({ next })}`);
    assert.match(headers.get('set-cookie')!, /; Path=\/kafka\/;.*Secure/);
  }
  const returnTo = 'https://tools.example/kafka/log-in/done';
  assert.deepEqual(begun, [`/kafka/#/topics ${returnTo}`, `/kafka/ ${returnTo}`, `/kafka/ ${returnTo}`]);
  assert.match(await (await get('/log-in/done')).text(), /href="https:\/\/tools.example\/kafka\/"/);
  assert.deepEqual(refusals, ['no login is under way']);
});

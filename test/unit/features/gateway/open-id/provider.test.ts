import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { identityIn } from '#features/gateway/identity.ts';
import { OpenIdProvider } from '#features/gateway/open-id/provider.ts';

for (const [accepted, expected] of [
  ['basic', ['/token basic', '/revoke basic']],
  ['body', ['/token basic', '/token body', '/revoke body']],
] as const) {
  test(`tokens are renewed and revoked at a provider that wants the client secret by ${accepted}`, async (t) => {
    const requests: string[] = [];
    const server = createServer(async (request, response) => {
      response.setHeader('content-type', 'application/json');
      if (request.method === 'GET') {
        response.end(
          JSON.stringify({ issuer, token_endpoint: `${issuer}/token`, revocation_endpoint: `${issuer}/revoke` }),
        );
        return;
      }
      const isInBody = new URLSearchParams(await text(request)).get('client_secret') === 'secret';
      const method = request.headers.authorization === `Basic ${btoa('console:secret')}` ? 'basic' : isInBody && 'body';
      requests.push(`${request.url} ${method}`);
      if (method === accepted) response.end('{"access_token": "new", "token_type": "bearer"}');
      else response.writeHead(401).end('{"error": "invalid_client"}');
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    t.after(() => server.close().closeAllConnections());
    const issuer: string = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const provider = new OpenIdProvider({ issuer, clientId: 'console', clientSecret: 'secret', scope: 'openid' });
    assert.equal((await provider.renewed('old')).token, 'new');
    await provider.revoke('old');
    assert.deepEqual(requests, expected);
  });
}

test('groups are read from the configured claim, which may be nested', () => {
  const claims = { sub: 'ada', realm_access: { roles: ['operators'] }, 'https://example.com/groups': ['guests'] };
  const header = `Bearer e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.x`;
  const groupsIn = (groups: string) => identityIn(header, { name: 'sub', groups }).groups;
  assert.deepEqual(groupsIn('realm_access.roles'), ['operators']);
  assert.deepEqual(groupsIn('https://example.com/groups'), ['guests']);
  assert.deepEqual(groupsIn('sub.missing.more'), []);
});

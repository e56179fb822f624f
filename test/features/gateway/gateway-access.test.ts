/** Callers of the gateway have the same permissions as clients, and none can act as the node. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { CallerClients } from '#features/gateway/caller-clients.ts';
import { Caller } from '#features/gateway/http/caller.ts';
import { freePort } from '../../support/nodes/free-port.ts';
import { type Millrace, startMillrace } from '../../support/nodes/millrace.ts';
import { type OauthProvider, startOauthProvider } from '../../support/nodes/oauth-provider.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { TestCertificates } from '../../support/nodes/test-certificates.ts';
import { eventually, untilResponds } from '../../support/nodes/until.ts';

let node: Millrace;
let root: string;
let encrypted: URL;
let provider: OauthProvider;
let endProvider = (): void => undefined;
const certificates = new TestCertificates();
const audit = join(makeTempDir('millrace-audit-'), 'audit.log');

before(async () => {
  root = `http://127.0.0.1:${await freePort()}`;
  encrypted = new URL(`https://127.0.0.1:${await freePort()}`);
  provider = await startOauthProvider({ after: (end) => void (endProvider = end) });
  const users = 'user_admin="all" user_ada="a:b" user_bob="c"';
  node = await startMillrace({
    properties: {
      'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512,OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url': provider.keysUrl,
      'org.apache.kafka.sasl.oauthbearer.allowed.urls': provider.keysUrl,
      'sasl.oauthbearer.expected.issuer': provider.issuer,
      'sasl.oauthbearer.expected.audience': provider.audience,
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      'listener.name.plaintext.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="all" ${users};`,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:admin;User:ANONYMOUS',
      'transaction.state.log.replication.factor': '1',
      'millrace.http.listeners': `${root},${encrypted.origin}`,
      'millrace.http.editors': 'User:admin; User:ada;User:bob;Group:operators',
      'millrace.http.openid.issuer': provider.issuer,
      'millrace.http.openid.client.id': 'console',
      'listener.name.http.ssl.keystore.location': certificates.keyStore('gateway', ['127.0.0.1']),
      'millrace.audit.log': audit,
    },
  });
  await untilResponds(root);
});

after(async () => {
  await node[Symbol.asyncDispose]();
  endProvider();
});

async function sendRequest(
  who: string | null,
  path: string,
  method = 'GET',
  body?: unknown,
): Promise<[number, unknown]> {
  const headers: Record<string, string> = who === null ? {} : { Authorization: `Basic ${btoa(who)}` };
  const response = await fetch(`${root}${path}`, {
    method,
    headers,
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  return [response.status, text === '' ? null : JSON.parse(text)];
}

/** The console page, the API description, and the routes that clients call before they authenticate. */
const publicRoutes = [
  '/',
  '/assets/{file}',
  '/openapi.json',
  '/v1/metadata/version',
  '/schemas/types',
  '/log-in',
  '/log-in/done',
  '/log-out',
  '/contexts/{context}/schemas/types',
];

test('every route that reads or changes data rejects anonymous callers and wrong passwords', async () => {
  const page = (await (await fetch(`${root}/openapi.json`)).json()) as { paths: Record<string, object> };
  const routes = Object.entries(page.paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => [method.toUpperCase(), path] as const),
  );
  assert.ok(routes.length > 100);
  for (const [method, path] of routes) {
    const [status] = await sendRequest(null, path.replaceAll(/[{}]/g, ''), method, method === 'GET' ? undefined : {});
    const isPublic = publicRoutes.includes(path);
    assert.equal(status === 401, !isPublic, `${method} ${path} returns ${status}`);
  }
  for (const route of ['/subjects', '/topics', '/console/api/traffic']) {
    for (const who of [':', 'ada:', 'ada:wrong', 'nobody:a:b'])
      assert.equal((await sendRequest(who, route))[0], 401, `${route} ${who}`);
  }
  const response = await fetch(`${root}/subjects`);
  assert.match(response.headers.get('www-authenticate') ?? '', /^Basic/);
});

test('ACLs determine what a caller may do', async () => {
  const [, clusters] = await sendRequest('admin:all', '/v3/clusters');
  const cluster = `/v3/clusters/${(clusters as { data: { cluster_id: string }[] }).data[0]!.cluster_id}`;
  assert.equal((await sendRequest('admin:all', `${cluster}/topics`, 'POST', { topic_name: 'orders' }))[0], 201);
  assert.deepEqual(await sendRequest('ada:a:b', '/topics'), [200, []]);
  assert.equal(
    (await sendRequest('ada:a:b', '/subjects/orders-value/versions', 'POST', { schema: '"string"' }))[0],
    403,
  );
  assert.equal(
    (await sendRequest('admin:all', '/subjects/orders-value/versions', 'POST', { schema: '"string"' }))[0],
    200,
  );
  assert.equal((await sendRequest('ada:a:b', '/subjects'))[0], 403);
  const allow = (resource_name: string, operation: string) =>
    sendRequest('admin:all', `${cluster}/acls`, 'POST', {
      resource_type: 'TOPIC',
      resource_name,
      principal: 'User:ada',
      operation,
      permission: 'ALLOW',
    });
  assert.equal((await allow('orders', 'READ'))[0], 201);
  assert.equal((await allow('_schemas', 'READ'))[0], 201);
  await eventually(async () => (await sendRequest('ada:a:b', '/subjects'))[0] === 200, 'the permission holds');
  assert.deepEqual((await sendRequest('ada:a:b', '/topics'))[1], ['_schemas', 'orders']);
  assert.equal((await sendRequest('ada:a:b', '/subjects/other/versions', 'POST', { schema: '"int"' }))[0], 403);
  const [, acls] = await sendRequest('admin:all', `${cluster}/acls?principal=User:ada&resource_name=orders`);
  assert.equal((acls as { data: { operation: string }[] }).data[0]!.operation, 'READ');
  const { self } = (acls as { data: { metadata: { self: string } }[] }).data[0]!.metadata;
  const search = 'resource_type=TOPIC&resource_name=orders&pattern_type=LITERAL&principal=User%3Aada&host=*';
  assert.ok(self.endsWith(`${cluster}/acls?${search}&operation=READ&permission=ALLOW`), self);
  assert.deepEqual((await sendRequest('bob:c', '/topics'))[1], []);
});

test("the console's routes change users, ACLs and quotas for authorized callers", async () => {
  const users = '/console/api/users';
  const carol = { name: 'carol', password: ' first', mechanism: 'SCRAM-SHA-512' };
  const quota = { entity: { user: 'carol', 'client-id': null }, limits: { producer_byte_rate: 1000 } };
  assert.equal((await sendRequest('ada:a:b', users, 'PUT', carol))[0], 403);
  assert.equal((await sendRequest('ada:a:b', users))[0], 403);
  assert.equal((await sendRequest('ada:a:b', '/console/api/permissions'))[0], 403);
  assert.equal((await sendRequest('ada:a:b', '/console/api/quotas', 'PUT', quota))[0], 403);

  assert.equal((await sendRequest('admin:all', users, 'PUT', carol))[0], 204);
  assert.deepEqual(await sendRequest('admin:all', users), [200, [{ name: 'carol', mechanisms: ['SCRAM-SHA-512'] }]]);
  assert.equal((await sendRequest('admin:all', users, 'PUT', carol))[0], 409, 'a known user keeps the password');
  const changed = { name: 'carol', password: 'second: ' };
  assert.equal((await sendRequest('admin:all', `${users}/password`, 'PUT', changed))[0], 204);
  assert.equal((await sendRequest('admin:all', `${users}/password`, 'PUT', { ...changed, name: 'nobody' }))[0], 404);
  assert.equal((await sendRequest('carol: first', '/topics'))[0], 401);
  assert.equal((await sendRequest('carol:second: ', '/topics'))[0], 200);
  assert.equal((await sendRequest('admin:all', `${users}?name=carol`, 'DELETE'))[0], 204);
  assert.deepEqual(await sendRequest('admin:all', users), [200, []]);

  const [, permissions] = await sendRequest('admin:all', '/console/api/permissions');
  const { hasAuthorizer, isOpenWithoutRule } = permissions as Record<string, unknown>;
  assert.deepEqual({ hasAuthorizer, isOpenWithoutRule }, { hasAuthorizer: true, isOpenWithoutRule: false });

  assert.equal((await sendRequest('admin:all', '/console/api/quotas', 'PUT', quota))[0], 204);
  assert.deepEqual(await sendRequest('admin:all', '/console/api/quotas'), [200, [quota]]);
  const refused = await sendRequest('admin:all', '/console/api/quotas', 'PUT', {
    ...quota,
    limits: { producer_byte_rate: 0 },
  });
  assert.deepEqual(refused, [400, { error_code: 40002, message: 'Quota producer_byte_rate must be greater than 0' }]);
  const removed = { ...quota, limits: { producer_byte_rate: null } };
  assert.equal((await sendRequest('admin:all', '/console/api/quotas', 'PUT', removed))[0], 204);
  assert.deepEqual(await sendRequest('admin:all', '/console/api/quotas'), [200, []]);
});

/** Logs in as a browser would, and returns the session cookie. */
async function loginByProvider(): Promise<string> {
  const cookieOf = (response: Response): string => response.headers.get('set-cookie')?.split(';')[0] ?? '';
  const sent = await fetch(`${root}/log-in?next=/%23groups`, { redirect: 'manual' });
  const back = await fetch(sent.headers.get('location')!, { redirect: 'manual' });
  const address = back.headers.get('location')!;
  assert.equal((await fetch(address, { redirect: 'manual' })).status, 400, 'another browser');
  const done = await fetch(address, { redirect: 'manual', headers: { cookie: cookieOf(sent) } });
  assert.deepEqual([done.status, done.headers.get('location')], [302, '/#groups']);
  return cookieOf(done);
}

test('a browser logs in at the OpenID provider, and only editors can make changes', async () => {
  const asked = await fetch(`${root}/topics`, { headers: { 'sec-fetch-site': 'same-origin' } });
  assert.match(asked.headers.get('www-authenticate') ?? '', /^Bearer/, 'the console goes to the provider');
  const userOf = async (cookie: string) => (await fetch(`${root}/console/api/user`, { headers: { cookie } })).json();

  provider.person = { subject: 'vera', others: { groups: ['guests'] } };
  const vera = await loginByProvider();
  assert.deepEqual(await userOf(vera), { name: 'vera', mayChange: false, logsOut: 'open-id' });
  const change = { method: 'PUT', headers: { cookie: vera }, body: '{"compatibility": "NONE"}' };
  const refused = await fetch(`${root}/config/orders?x=1`, change);
  assert.equal(refused.status, 403);
  assert.match(await refused.text(), /you have read-only access/);
  for (const action of ['replays', 'purges']) {
    const path = `/console/api/dead-letters/dlq.orders/${action}`;
    const response = await fetch(`${root}${path}`, { method: 'POST', headers: { cookie: vera }, body: '{}' });
    assert.equal(response.status, 403);
    await eventually(async () => readFileSync(audit, 'utf8').includes(path), 'the attempt is written down');
  }

  provider.person = { subject: 'olga', others: { groups: ['guests', 'operators'] } };
  const olga = await loginByProvider();
  assert.deepEqual(await userOf(olga), { name: 'olga', mayChange: true, logsOut: 'open-id' });
  const ended = await fetch(`${root}/log-out`, { method: 'POST', headers: { cookie: olga } });
  assert.deepEqual(await ended.json(), { url: null });
  assert.equal((await fetch(`${root}/topics`, { headers: { cookie: olga } })).status, 401);

  await eventually(
    async () => readFileSync(audit, 'utf8').includes('/config/orders?x=1'),
    'the change is written down',
  );
  const line = readFileSync(audit, 'utf8')
    .split('\n')
    .find((each) => each.includes('/config/orders?x=1'));
  const { time: _, ...facts } = JSON.parse(line!);
  assert.deepEqual(facts, {
    principal: 'User:vera',
    host: '127.0.0.1',
    operation: 'PUT',
    resource: 'HTTP',
    name: '/config/orders?x=1',
    allowed: false,
    status: 403,
  });
});

test('the gateway also serves with TLS', async () => {
  const status = await new Promise((resolve, reject) => {
    const { hostname: host, port } = encrypted;
    const headers = { authorization: `Basic ${btoa('ada:a:b')}` };
    const options = { host, port, path: '/topics', headers, ca: certificates.authority.certificate, agent: false };
    request(options, (response) => resolve(response.resume().statusCode))
      .once('error', reject)
      .end();
  });
  assert.equal(status, 200);
});

test('changing a password ends the sessions that used the old one', async () => {
  const users = '/console/api/users';
  const dan = { name: 'dan', password: 'old', mechanism: 'SCRAM-SHA-512' };
  assert.equal((await sendRequest('admin:all', users, 'PUT', dan))[0], 204);
  const settings = { bootstrap: `127.0.0.1:${node.port}`, mechanisms: ['SCRAM-SHA-512'] };
  await using clients = new CallerClients(settings, { checkMs: 0 });
  const admit = () => new Caller(`Basic ${btoa('dan:old')}`).run(() => clients.admit());
  await eventually(
    () =>
      admit().then(
        () => true,
        () => false,
      ),
    'the broker knows the user',
  );
  await admit();
  assert.equal((await sendRequest('admin:all', `${users}/password`, 'PUT', { name: 'dan', password: 'new' }))[0], 204);
  await eventually(
    () =>
      admit().then(
        () => false,
        (error: Error) => /refuses this name and password/.test(error.message),
      ),
    'the old password ends',
  );
});

test('streams read and write schemas as the caller', async () => {
  const [, clusters] = await sendRequest('admin:all', '/v3/clusters');
  const cluster = `/v3/clusters/${(clusters as { data: { cluster_id: string }[] }).data[0]!.cluster_id}`;
  await sendRequest('admin:all', `${cluster}/topics`, 'POST', { topic_name: 'numbers', partitions_count: 1 });
  const headers = { Authorization: `Basic ${btoa('admin:all')}` };
  const record = (data: number) => JSON.stringify({ value: { type: 'AVRO', schema: '"int"', data } });
  const written = await fetch(`${root}${cluster}/topics/numbers/records`, {
    method: 'POST',
    headers,
    body: [1, 2, 3].map(record).join('\n'),
  });
  const lines = (await written.text()).trim().split('\n');
  assert.deepEqual(
    lines.map((line) => JSON.parse(line).offset),
    [0, 1, 2],
  );
  const events = await fetch(`${root}/topics/numbers/events?from=earliest`, { headers });
  let text = '';
  for await (const chunk of events.body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (text.includes('"offset":2')) break;
  }
  assert.equal(text.match(/"valueType":"avro"/g)?.length, 3);
});

test('only the caller that created a consumer can use it', async () => {
  assert.equal((await sendRequest('ada:a:b', '/consumers/own', 'POST', { name: 'c' }))[0], 200);
  assert.equal((await sendRequest('bob:c', '/consumers/own/instances/c/subscription'))[0], 404);
  assert.equal((await sendRequest('ada:a:b', '/consumers/own/instances/c/subscription'))[0], 200);
});

test("failed authentications do not evict other users' sessions", async () => {
  const settings = { bootstrap: `127.0.0.1:${node.port}`, mechanisms: ['PLAIN'] };
  await using clients = new CallerClients(settings, { maxSessions: 2 });
  const login = async (who: string) => {
    const caller = new Caller(`Basic ${btoa(who)}`);
    const client = await caller.run(() => clients.client());
    caller.onResponse();
    return client;
  };
  const [ada, bob] = [await login('ada:a:b'), await login('bob:c')];
  for (let index = 0; index < 4; index++) await assert.rejects(login(`ada:${index}`), /refuses this name and password/);
  assert.equal(await login('ada:a:b'), ada);
  assert.equal(await login('bob:c'), bob);
  // A login beyond the session limit closes the oldest session.
  await login('admin:all');
  assert.notEqual(await login('ada:a:b'), ada);
});

test('an externally reachable address requires authentication', async () => {
  await assert.rejects(
    startMillrace({ properties: { 'millrace.http.listeners': 'http://0.0.0.0:0' } }),
    /millrace\.http\.listeners has http:\/\/0\.0\.0\.0:0, which other machines can reach/,
  );
});

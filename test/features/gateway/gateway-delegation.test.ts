/** The gateway acts with each caller's current permissions and address. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { connect } from '#client/client.ts';
import { digests } from '#engine/io/digests.ts';
import { signForwardedAddress } from '#engine/security/forwarded-address.ts';
import { GatewayAccessControl } from '#features/gateway/access-control.ts';
import { accessSettings } from '#features/gateway/access-settings.ts';
import { CallerClients } from '#features/gateway/caller-clients.ts';
import { authenticateWith } from '#features/gateway/caller-connections.ts';
import { Gateway } from '#features/gateway/gateway.ts';
import { makeApplication } from '#features/gateway/http/application.ts';
import { eventRoutes } from '#features/gateway/rest/events.ts';
import { Payloads } from '#features/gateway/shared/payloads.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { startOauthProvider } from '../../support/nodes/oauth-provider.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { eventually } from '../../support/nodes/until.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';

const [httpPort, brokersPort, peoplePort, controllerPort, secondHttpPort] = (await freePorts(5)) as number[];
const root = `http://127.0.0.1:${httpPort}`;
const provider = await startOauthProvider({ after });
const audit = join(makeTempDir('millrace-audit-'), 'audit.log');
const authorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
const listeners = `BROKERS://127.0.0.1:${brokersPort},PEOPLE://127.0.0.1:${peoplePort}`;
const node = await startMillrace(
  {
    properties: {
      listeners: `${listeners},CONTROLLER://127.0.0.1:${controllerPort}`,
      'advertised.listeners': listeners,
      'controller.quorum.voters': `1@127.0.0.1:${controllerPort}`,
      'listener.security.protocol.map': 'BROKERS:SASL_PLAINTEXT,PEOPLE:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name': 'BROKERS',
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.brokers.plain.sasl.jaas.config':
        'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret" user_admin="secret";',
      'listener.name.people.sasl.enabled.mechanisms': 'SCRAM-SHA-512,OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url': provider.keysUrl,
      'org.apache.kafka.sasl.oauthbearer.allowed.urls': provider.keysUrl,
      'sasl.oauthbearer.expected.issuer': provider.issuer,
      'sasl.oauthbearer.expected.audience': provider.audience,
      'connection.failed.authentication.delay.ms': '0',
      'authorizer.class.name': authorizer,
      'super.users': 'User:admin;User:ANONYMOUS',
      'offsets.topic.num.partitions': '1',
      'offsets.topic.replication.factor': '1',
      'millrace.http.listeners': root,
      'millrace.http.openid.issuer': provider.issuer,
      'millrace.http.openid.client.id': 'console',
      'millrace.audit.log': audit,
    },
  },
  { after },
);

/** Only Linux has further loopback addresses without setup. */
const skip = process.platform !== 'linux';
const elsewhere = '127.0.0.5';
const basic = (name: string, password = 'secret'): string => `Basic ${btoa(`${name}:${password}`)}`;

interface RequestOptions {
  readonly body?: unknown;
  readonly method?: string;
  readonly from?: string;
  readonly port?: number;
}

function sendRequest(
  authorization: string,
  path: string,
  { body, method, from, port = httpPort }: RequestOptions = {},
) {
  const headers = { authorization, 'content-type': 'application/json' };
  const options = { host: '127.0.0.1', port, path, headers, localAddress: from, agent: false };
  return new Promise<{ status: number; text: string }>((resolve, reject) => {
    request({ ...options, method: method ?? (body === undefined ? 'GET' : 'POST') }, async (response) =>
      resolve({ status: response.statusCode!, text: await textOf(response) }),
    )
      .once('error', reject)
      .end(JSON.stringify(body));
  });
}

async function asAdmin(path: string, asked: RequestOptions = {}): Promise<string> {
  const { status, text } = await sendRequest(basic('admin'), path, asked);
  assert.ok(status < 300, text);
  return text;
}

// There is no need to wait for the HTTP port, which is open by the time the node reports that it is serving.
const v3 = `/v3/clusters/${JSON.parse(await asAdmin('/v3/clusters')).data[0].cluster_id}`;
const write = (topic: string, data: string) =>
  asAdmin(`${v3}/topics/${topic}/records`, { body: { value: { type: 'STRING', data } } });
const addUser = (name: string) =>
  asAdmin('/console/api/users', { method: 'PUT', body: { name, password: 'secret', mechanism: 'SCRAM-SHA-512' } });

/** `rule` has the form `ALLOW READ TOPIC orders`, optionally followed by a host. */
function aclOf(user: string, rule: string): object {
  const [permission, operation, resource_type, resource_name, host = '*'] = rule.split(' ');
  return {
    principal: `User:${user}`,
    permission,
    operation,
    resource_type,
    resource_name,
    host,
    pattern_type: 'LITERAL',
  };
}

async function addAcls(user: string, ...rules: string[]): Promise<void> {
  for (const rule of rules) await asAdmin(`${v3}/acls`, { body: aclOf(user, rule) });
}

for (const topic of ['open', 'denied', 'remote']) await write(topic, 'confidential');
await addUser('team');
await addAcls('team', 'ALLOW READ TOPIC open', 'ALLOW READ TOPIC denied', `DENY READ TOPIC denied ${elsewhere}`);
await addAcls(
  'team',
  `ALLOW READ TOPIC remote ${elsewhere}`,
  'ALLOW READ GROUP team',
  'ALLOW READ GROUP local 127.0.0.1',
);

test('callers authenticate at any of the SASL listeners', async () => {
  for (const who of [basic('admin'), basic('team'), `Bearer ${await provider.token()}`])
    assert.equal((await sendRequest(who, '/topics')).status, 200);
  assert.equal((await sendRequest(basic('team', 'wrong'), '/topics')).status, 401);
});

test('ACLs with a host apply to the address of the caller, and failed logins are logged under it', {
  skip,
}, async () => {
  const statusOf = async (topic: string, from: string) =>
    (await sendRequest(basic('team'), `/console/api/topics/${topic}/messages`, { from })).status;
  assert.deepEqual([await statusOf('denied', '127.0.0.1'), await statusOf('denied', elsewhere)], [200, 403]);
  assert.deepEqual([await statusOf('remote', '127.0.0.1'), await statusOf('remote', elsewhere)], [403, 200]);
  await sendRequest(basic('team', 'wrong'), '/topics', { from: '127.0.0.6' });
  const isLogged = () =>
    node.lines.some((line) => line.includes('authentication failed') && line.includes('127.0.0.6'));
  await eventually(isLogged, 'the log has the address');
});

test('another broker also applies ACLs to the address of the caller', { skip }, async (t) => {
  const properties = { 'authorizer.class.name': authorizer, 'allow.everyone.if.no.acl.found': 'true' };
  const withGateway = { ...properties, 'millrace.http.listeners': `http://127.0.0.1:${secondHttpPort}` };
  await TestCluster.start(
    [
      { id: 1, properties: withGateway },
      { id: 2, roles: 'broker', properties },
    ],
    t,
  );
  const there = (path: string, asked: RequestOptions = {}) =>
    sendRequest('', path, { ...asked, port: secondHttpPort! });
  const path = `/v3/clusters/${JSON.parse((await there('/v3/clusters')).text).data[0].cluster_id}`;
  const topic = { topic_name: 'far', replicas_assignments: [{ partition_id: 0, broker_ids: [2] }] };
  await eventually(async () => (await there(`${path}/topics`, { body: topic })).status === 201, 'broker 2 leads');
  for (const rule of ['ALLOW ALL TOPIC far', `DENY WRITE TOPIC far ${elsewhere}`])
    await there(`${path}/acls`, { body: aclOf('ANONYMOUS', rule) });
  const codeFrom = async (from: string) =>
    JSON.parse((await there(`${path}/topics/far/records`, { body: {}, from })).text).error_code;
  await eventually(async () => (await codeFrom(elsewhere)) === 40301, 'broker 2 denies the address');
  assert.equal(await codeFrom('127.0.0.1'), 200);
});

test('a broker disconnects a client that names an address without a valid signature', async () => {
  const settings = {
    bootstrap: `127.0.0.1:${peoplePort}`,
    authenticate: authenticateWith('SCRAM-SHA-512', basic('team')),
  };
  await (await connect(settings)).close();
  const forwardedAddress = signForwardedAddress(digests, { id: 1, incarnationId: 'a'.repeat(22) }, elsewhere);
  await assert.rejects(connect({ ...settings, forwardedAddress, callTimeoutMs: 500 }), { name: 'NoResponse' });
});

async function createConsumer(authorization: string, group: string, topic: string): Promise<string> {
  const body = { name: topic, 'auto.offset.reset': 'earliest', 'auto.commit.enable': 'false' };
  assert.equal((await sendRequest(authorization, `/consumers/${group}`, { body })).status, 200);
  const consumer = `/consumers/${group}/instances/${topic}`;
  await sendRequest(authorization, `${consumer}/assignments`, { body: { partitions: [{ topic, partition: 0 }] } });
  return consumer;
}

test('a REST consumer belongs to its user even after the first token has expired', async () => {
  const bearer = async (subject: string, lifetimeSeconds = 3600) =>
    `Bearer ${await provider.token({ subject, lifetimeSeconds })}`;
  const body = { name: 'renewed', 'auto.offset.reset': 'earliest' };
  const first = await eventually(async () => {
    const token = await bearer('team', 3);
    return (await sendRequest(token, '/consumers/team', { body })).status === 200 && token;
  }, 'a consumer is created before the token expires');
  const consumer = '/consumers/team/instances/renewed';
  const second = await bearer('team');
  const partitions = [{ topic: 'open', partition: 0 }];
  assert.equal((await sendRequest(second, `${consumer}/assignments`, { body: { partitions } })).status, 204);
  const settings = { bootstrap: `127.0.0.1:${peoplePort}`, authenticate: authenticateWith('OAUTHBEARER', first) };
  const isExpired = () =>
    connect(settings).then(
      (client) => client.close().then(() => false),
      () => true,
    );
  await eventually(isExpired, 'the first token has expired');
  assert.equal((await sendRequest(await bearer('other'), `${consumer}/records`)).status, 404);
  assert.match((await sendRequest(second, `${consumer}/records?timeout=60000`)).text, /"offset":0/);
});

test('a REST consumer does not carry host-based permissions over to another address', { skip }, async () => {
  const team = basic('team');
  const records = `${await createConsumer(team, 'team', 'denied')}/records?timeout=60000`;
  assert.equal((await sendRequest(team, records, { from: elsewhere })).status, 403);
  assert.match((await sendRequest(team, records)).text, /"offset":0/, 'the record is not skipped');
  const ofLocalGroup = await createConsumer(team, 'local', 'open');
  assert.equal((await sendRequest(team, `${ofLocalGroup}/records`, { from: elsewhere })).status, 403);
  const allowed = await createConsumer(basic('admin'), 'admins', 'open');
  assert.match(
    (await sendRequest(basic('admin'), `${allowed}/records?timeout=60000`, { from: elsewhere })).text,
    /"offset":0/,
  );
});

test('the event stream of a deleted user ends', async () => {
  await addUser('leaver');
  await write('news', 'first');
  await addAcls('leaver', 'ALLOW READ TOPIC news');
  const settings = { bootstrap: `127.0.0.1:${peoplePort}`, mechanisms: ['SCRAM-SHA-512'] };
  await using callers = new CallerClients(settings, { checkMs: 0 });
  const unused = () => assert.fail('an event stream only reads');
  const services = { client: () => callers.client(), producer: unused, lastingClient: unused };
  const respond = makeApplication({
    groups: [{ contentType: '', routes: eventRoutes({ ...services, payloads: new Payloads(unused) }) }],
    accessControl: new GatewayAccessControl({
      callers,
      access: accessSettings(() => null),
      logger: new MemoryLogger(),
    }),
    maxBodyBytes: 0,
    failed: (error) => assert.fail(String(error)),
  });
  const stream = await respond(
    new Request('http://gateway/topics/news/events', { headers: { authorization: basic('leaver') } }),
  );
  assert.equal(stream.status, 200);
  let received: string | undefined;
  void stream.text().then((text) => {
    received = text;
  });
  await asAdmin('/console/api/users?name=leaver', { method: 'DELETE' });
  await eventually(async () => (await write('news', 'more')) !== '' && received !== undefined, 'the stream ends');
});

test('console pages leave out what is denied, and say so', async (t) => {
  await addUser('viewer');
  await addAcls('viewer', 'ALLOW READ TOPIC open', 'ALLOW DESCRIBE TOPIC denied');
  const get = async (path: string, asked?: RequestOptions) =>
    JSON.parse((await sendRequest(basic('viewer'), `/console/api/${path}`, asked)).text);
  const overview = await get('overview');
  assert.deepEqual([overview.nodes.length, overview.quorum, overview.isQuorumDenied], [1, [], true]);
  assert.equal((await get('traffic')).error_code, 40301);
  assert.deepEqual((await get('topic-contents')).open, { records: 1, bytes: null });
  const followed = await get('follow', { body: { text: 'confidential' } });
  assert.deepEqual([followed.records.length, followed.deniedTopics], [1, ['denied']]);

  // The history is sampled with the gateway's own rights.
  await addAcls('viewer', 'ALLOW DESCRIBE CLUSTER kafka-cluster', 'ALLOW DESCRIBE GROUP shown');
  for (const group of ['shown', 'hidden'])
    await asAdmin(`/console/api/groups/${group}/offsets`, { body: { topic: 'open', to: 'earliest' } });
  const gateway = await Gateway.start({
    cluster: { bootstrap: `127.0.0.1:${brokersPort}`, authenticate: authenticateWith('PLAIN', basic('admin')) },
    callers: { bootstrap: `127.0.0.1:${peoplePort}`, mechanisms: ['SCRAM-SHA-512'] },
    listeners: [{ host: '127.0.0.1', port: 0 }],
    schemas: { name: '_schemas', replicationFactor: 1 },
    version: '',
    logger: new MemoryLogger(),
    historyEveryMs: 50,
  });
  t.after(() => gateway[Symbol.asyncDispose]());
  const historyOf = (topic: string) => get(`topics/${topic}/history`, { port: gateway.ports[0]! });
  await eventually(async () => (await historyOf('open')).atMs.length > 0, 'there is a sample');
  const { groups, deniedGroups } = await historyOf('open');
  assert.deepEqual([groups.map(({ name }: { name: string }) => name), deniedGroups], [['shown'], ['hidden']]);
  assert.equal((await historyOf('remote')).error_code, 40301);
});

test('the audit log shows a denied write as denied, and shortens long paths', async () => {
  const lineWith = (part: string) =>
    eventually(
      () =>
        readFileSync(audit, 'utf8')
          .split('\n')
          .find((line) => line.includes(part)) ?? false,
      part,
    );
  await sendRequest(basic('team'), `${v3}/topics/open/records?by=team`, { body: {} });
  const { allowed, status } = JSON.parse(await lineWith('by=team'));
  assert.deepEqual({ allowed, status }, { allowed: false, status: 200 });
  await sendRequest('', `/topics/long?${'x'.repeat(30_000)}`, { body: {} });
  assert.ok((await lineWith('/topics/long')).length < 1000);
});

/** Returns the gateway's last response in a login. Only redirects to the test's own provider are followed. */
async function login(next: string): Promise<Response> {
  const sent = await fetch(`${root}/log-in?${new URLSearchParams({ next })}`, { redirect: 'manual' });
  const back = await fetch(sent.headers.get('location')!, { redirect: 'manual' });
  const headers = { cookie: sent.headers.get('set-cookie')!.split(';')[0]!, accept: 'text/html' };
  return fetch(back.headers.get('location')!, { redirect: 'manual', headers });
}

test('a login redirects only to console pages', async () => {
  const paths = ['/.//other.example/x', '/a/..//other.example', '/./\\other.example', '//other.example'];
  for (const next of [...paths, `${root}//other.example`, `blob:${root}/x`, 'https://other.example'])
    assert.equal((await login(next)).headers.get('location'), '/', next);
  assert.equal((await login('/#/topics')).headers.get('location'), '/#/topics');
});

test('a login whose token the brokers reject ends on a page that explains why', async () => {
  provider.person = { audience: 'another' };
  const { status, headers, body } = await login('/');
  assert.deepEqual([status, headers.get('location'), headers.get('set-cookie')], [403, null, null]);
  assert.match(await textOf(body!), /<h1>Login failed.*brokers do not accept its token/s);
});

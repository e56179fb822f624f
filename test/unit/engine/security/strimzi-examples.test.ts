/** Configurations from the documentation of Strimzi's OAuth handlers. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { CompactSign, decodeJwt, exportJWK, generateKeyPair } from 'jose';
import type { PeerFailures } from '#engine/base/failure-log.ts';
import { configOf } from '#engine/coordinator/settings.ts';
import { tokenChecker } from '#engine/io/jwt.ts';
import { fetchToken } from '#engine/io/oauth-token.ts';
import { requestForClient } from '#engine/io/provider-request.ts';
import { builtInProperties } from '#engine/metadata/config/broker-config.ts';
import { strimziLogin, strimziOverPlain, strimziValidator } from '#engine/metadata/config/guard-classes.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { listenerValues } from '#engine/security/protocols.ts';
import { parseJaas } from '#engine/security/sasl/jaas.ts';
import { oauthClient } from '#engine/security/sasl/oauth-client.ts';
import { allowStrimziUrls, oauthSettings, type ValidatorSettings } from '#engine/security/sasl/oauth-settings.ts';
import { plainClient } from '#engine/security/sasl/plain.ts';
import { SaslListeners, type SaslListenersOptions } from '#engine/security/sasl/sasl-listeners.ts';
import { strimziOverrides, strimziOverridesKey } from '#engine/security/sasl/strimzi-options.ts';
import { TestCertificates } from '../../../support/nodes/test-certificates.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

const { publicKey, privateKey } = await generateKeyPair('ES256');
const key = await exportJWK(publicKey);
const inSeconds = (seconds: number): number => Math.floor(Date.now() / 1000) + seconds;
const token = (claims: object = {}): Promise<string> => {
  const all = { iss: 'sso', sub: 'id', aud: 'kafka', typ: 'Bearer', exp: inSeconds(86_400), ...claims };
  return new CompactSign(Buffer.from(JSON.stringify(all))).setProtectedHeader({ alg: 'ES256' }).sign(privateKey);
};

const provider = { isOut: false, paths: [] as string[], lastGrant: {} };
async function respond(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  const form = new URLSearchParams(await text(request));
  const { url = '', headers } = request;
  const basic = headers.authorization?.startsWith('Basic ') ? atob(headers.authorization.slice(6)) : '';
  const send = (isAllowed: boolean, body: object) =>
    response.writeHead(isAllowed ? 200 : 401).end(JSON.stringify(body));
  const moves: Record<string, string> = { '/moved': '/keys', '/loop': '/loop', '/away': `${secureHome}/elsewhere` };
  provider.paths.push(url);
  if (provider.isOut) return response.writeHead(503).end();
  if (url in moves) return response.writeHead(301, { location: moves[url] }).end();
  if (url === '/userinfo') return send(true, { username: 'from-info' });
  if (url === '/introspect') return send(basic === 'kafka:secret', { active: true, ...decodeJwt(form.get('token')!) });
  if (url === '/token') {
    provider.lastGrant = Object.fromEntries(form);
    const [id, secret = 'secret'] = basic.split(':');
    return send(secret === 'secret', { access_token: await token({ sub: `account-${id}` }) });
  }
  const demands: Record<string, boolean> = {
    '/basic': basic === 'kafka:secret',
    '/bearer': headers.authorization === 'Bearer of-pod',
  };
  return send(demands[url] ?? true, { keys: [{ ...key, ...(url === '/encryption' && { use: 'enc' }) }] });
}

const certificates = new TestCertificates();
const own = certificates.material('sso', ['another.example']);
const handle = (request: IncomingMessage, response: ServerResponse): void => void respond(request, response);
const servers = [createServer(handle), createHttpsServer({ key: own.key!, cert: own.chain! }, handle)];
await Promise.all(servers.map((server) => once(server.listen(0, '127.0.0.1').unref(), 'listening')));
after(() => {
  for (const server of servers) server.close();
});
const [home, secureHome] = servers.map((server, index) => {
  return `${index === 0 ? 'http' : 'https'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
const kafkaLogin = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler';
const issuer = 'oauth.valid.issuer.uri="sso"';
const client = 'oauth.client.id="kafka" oauth.client.secret="secret"';
const keysAt = (path = 'keys'): string => `oauth.jwks.endpoint.uri="${home}/${path}" ${issuer}`;

function configWith(options: string, more: Record<string, string> = {}) {
  const jaas = `a.OAuthBearerLoginModule required ${options};`;
  const listener = {
    'sasl.enabled.mechanisms': 'OAUTHBEARER,PLAIN',
    'oauthbearer.sasl.server.callback.handler.class': strimziValidator,
    'oauthbearer.sasl.login.callback.handler.class': strimziLogin,
    'oauthbearer.sasl.jaas.config': jaas,
    'plain.sasl.server.callback.handler.class': strimziOverPlain,
    'plain.sasl.jaas.config': jaas,
  };
  const properties = new Map([
    ...builtInProperties(),
    ['listener.security.protocol.map', 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT'],
    ['sasl.mechanism.inter.broker.protocol', 'OAUTHBEARER'],
    ...Object.entries(listener).map(([name, value]) => [`listener.name.plaintext.${name}`, value] as const),
    ...Object.entries(more),
  ]);
  allowStrimziUrls(properties);
  return resolveBroker(configOf(properties), noDynamicConfigs);
}

/** Each of the functions resolves to the user's name, or to `refused: ` and the reason. */
function listenerWith(options: string, more: Record<string, string> = {}) {
  const config = configWith(options, more);
  const logger = new MemoryLogger();
  // Without `prepare`, no checker goes on fetching keys after its test.
  const checker = (settings: ValidatorSettings) => ({ ...tokenChecker(settings, logger), prepare: () => {} });
  const sasl = new SaslListeners({ config: () => config, tokenChecker: checker } as unknown as SaslListenersOptions);
  const exchange = async (mechanism: string, message: Uint8Array): Promise<string> => {
    const server = sasl.of('PLAINTEXT').start(mechanism)!;
    const step = await server.next(message);
    if (step.kind === 'authenticated') return step.session.principal.name;
    return `refused: ${step.kind === 'refused' ? step.reason : server.rejection}`;
  };
  return {
    exchange,
    logged: () => JSON.stringify(logger.lines),
    bearer: async (claims?: object) => exchange('OAUTHBEARER', oauthClient(await token(claims), new Map()).first()),
    plain: (name: string, password: string) => exchange('PLAIN', plainClient(name, password).first()),
  };
}

test('a token may come from a clock that is ahead, but gets no time after its expiry', async () => {
  const { bearer } = listenerWith(keysAt());
  assert.equal(await bearer({ iat: inSeconds(600), nbf: inSeconds(600) }), 'id');
  assert.match(await bearer({ nbf: inSeconds(86_000) }), /nbf is more than 15 minutes ahead/);
  for (const exp of [inSeconds(-1), `${inSeconds(-1)}`]) assert.match(await bearer({ exp }), /has expired/);
  for (const exp of [undefined, 'never', null]) assert.match(await bearer({ exp }), /exp is missing/);
  assert.equal(await bearer({ exp: `${inSeconds(86_400)}` }), 'id');
});

test('audiences may be one string with spaces, and a custom check applies', async () => {
  const check = `oauth.custom.claim.check="!@.guest" oauth.check.audience="true" ${client}`;
  const { bearer } = listenerWith(`${keysAt()} ${check}`);
  for (const aud of ['web kafka', ['web', 'kafka']]) assert.equal(await bearer({ aud }), 'id');
  for (const aud of ['kafka2 web', ['web kafka'], undefined]) assert.match(await bearer({ aud }), /aud lacks/);
  assert.match(await bearer({ guest: true }), /custom.claim.check/);
});

test('keys expire during an outage only with oauth.jwks.expiry.seconds', async (t) => {
  const refresh = `${keysAt()} oauth.jwks.refresh.seconds="400"`;
  const [expiring, lasting] = [listenerWith(`${refresh} oauth.jwks.expiry.seconds="4000"`), listenerWith(refresh)];
  const outcomes = async () => [await expiring.bearer(), await lasting.bearer()];
  assert.deepEqual(await outcomes(), ['id', 'id']);
  let nowMs = Date.now() + 450_000;
  t.mock.method(Date, 'now', () => nowMs);
  t.after(() => (provider.isOut = false));
  provider.isOut = true;
  assert.deepEqual(await outcomes(), ['id', 'id']);
  nowMs += 4_000_000;
  assert.deepEqual(await outcomes(), ['refused: the keys of the provider cannot be read', 'id']);
  assert.match(expiring.logged(), /within oauth.jwks.expiry.seconds/);
  provider.isOut = false;
  nowMs += 60_000;
  assert.deepEqual(await outcomes(), ['id', 'id']);
});

test('keys are fetched with the credentials and the trust that the options give', async () => {
  const file = join(certificates.directory, 'token');
  writeFileSync(file, '\ufeffof-pod\r\n');
  const secure = `oauth.jwks.endpoint.uri="${secureHome}/keys" ${issuer} oauth.ssl.truststore.location="${certificates.trustStore}"`;
  for (const [without, option] of [
    [keysAt('basic'), client],
    [keysAt('bearer'), 'oauth.server.bearer.token="of-pod"'],
    [keysAt('bearer'), `oauth.server.bearer.token.location="${file}"`],
    [keysAt('encryption'), 'oauth.jwks.ignore.key.use="true"'],
    [secure, 'oauth.ssl.endpoint.identification.algorithm=""'],
  ]) {
    assert.match(await listenerWith(without).bearer(), /^refused/, option);
    assert.equal(await listenerWith(`${without} ${option}`).bearer(), 'id', option);
  }
});

test("a redirect of the keys' URL is followed only within its origin, and not for ever", async () => {
  assert.equal(await listenerWith(keysAt('moved')).bearer(), 'id');
  for (const [path, reason] of [
    ['away', /redirects to another origin, https:/],
    ['loop', /redirects more than 5 times/],
  ] as const) {
    const { bearer, logged } = listenerWith(keysAt(path));
    assert.match(await bearer(), /^refused/);
    assert.match(logged(), reason);
  }
  assert(!provider.paths.includes('/elsewhere'));
});

test('tokens are introspected, and the user info endpoint supplies a missing name', async () => {
  const endpoints = `oauth.introspection.endpoint.uri="${home}/introspect" oauth.userinfo.endpoint.uri="${home}/userinfo"`;
  const rules = `${issuer} oauth.username.claim="username" oauth.valid.token.type="access" oauth.access.token.is.jwt="false"`;
  const { bearer } = listenerWith(`${endpoints} ${rules} ${client}`);
  assert.equal(await bearer({ token_type: 'access', username: 'alice' }), 'alice');
  assert.equal(await bearer({ token_type: 'access' }), 'from-info');
  for (const claims of [{ active: false }, { active: 'true' }, { iss: 'other' }, { exp: 1 }, { token_type: 'refresh' }])
    assert.match(await bearer({ token_type: 'access', ...claims }), /^refused/, JSON.stringify(claims));
  assert.match(await listenerWith(`${endpoints} ${rules}`).bearer(), /cannot be introspected.*status 401/);
});

test('failed introspections count as failures of the provider, and a secret is not sent without its client ID', async () => {
  const config = configWith(
    `oauth.introspection.endpoint.uri="${home}/introspect" ${issuer} oauth.client.secret="secret"`,
  );
  const settings = oauthSettings(listenerValues(config, 'PLAINTEXT', 'OAUTHBEARER')) as ValidatorSettings;
  assert.equal(settings.credentials, undefined);
  const reasons: string[] = [];
  const failures = {
    ofProvider: () => ({ failed: (reason: string) => reasons.push(reason) }),
  } as unknown as PeerFailures;
  await tokenChecker(settings, new MemoryLogger(), { failures }).check(await token());
  assert.match(reasons.join(), /status 401/);
});

test('clients cannot make a thread open any number of connections to the provider', async () => {
  const get = () => requestForClient(`${home}/keys`, { ssl: {}, headers: {} });
  const all = Array.from({ length: 257 }, get);
  await assert.rejects(all.pop()!, /256 requests to the provider are in progress/);
  await Promise.allSettled(all);
  assert.match(await get(), /keys/);
});

test("over PLAIN, the password is a client's secret or a token", async () => {
  const { plain, exchange } = listenerWith(`${keysAt()} oauth.token.endpoint.uri="${home}/token" oauth.scope="kafka"`);
  assert.match(await exchange('PLAIN', Buffer.from('admin\0shop\0secret')), /authorization id/);
  assert.equal(await exchange('PLAIN', Buffer.from('shop\0shop\0secret')), 'account-shop');
  assert.equal(await plain('shop', 'secret'), 'account-shop');
  assert.deepEqual(provider.lastGrant, { grant_type: 'client_credentials', scope: 'kafka' });
  assert.match(await plain('shop', 'wrong'), /issued no token.*status 401/);
  assert.equal(await plain('id', `$accessToken:${await token()}`), 'id');
  assert.match(await plain('admin', `$accessToken:${await token()}`), /not the token's principal/);
  assert.match(await plain('id', `$accessToken:${await token({ exp: 1 })}`), /expired/);
  assert.equal(await listenerWith(keysAt()).plain('id', await token()), 'id');
});

test("a node gets its own token with the grants of Strimzi's login handler", async () => {
  const login = (options: string): Promise<string> => {
    const config = configWith(`${keysAt()} oauth.token.endpoint.uri="${home}/token" ${options}`);
    const values = listenerValues(config, 'PLAINTEXT', 'OAUTHBEARER');
    return fetchToken(values, parseJaas(values.text('sasl.jaas.config'))[0].options);
  };
  assert.equal(decodeJwt(await login(client)).sub, 'account-kafka');
  assert.equal(await login('oauth.access.token="a.b.c"'), 'a.b.c');
  for (const [options, grant] of [
    ['oauth.refresh.token="r"', /"refresh_token","client_id":"kafka","refresh_token":"r"/],
    [
      'oauth.password.grant.username="u" oauth.password.grant.password="p"',
      /"password".*"username":"u","password":"p"/,
    ],
    ['oauth.client.assertion="j"', /"client_credentials".*"client_assertion":"j".*jwt-bearer/],
  ] as const) {
    await login(`oauth.client.id="kafka" ${options}`);
    assert.match(JSON.stringify(provider.lastGrant), grant);
  }
  await assert.rejects(login('oauth.client.id="kafka"'), /needs oauth.client.secret/);
});

test('variables override the login module, and system properties override variables', async () => {
  const variables = {
    OAUTH_JWKS_ENDPOINT_URI: `${home}/keys`,
    OAUTH_USERNAME_CLAIM: 'a',
    OAUTH_VALID_ISSUER_URI: 'sso',
  };
  const overrides = (more: object, properties: Record<string, string> = {}) => ({
    [strimziOverridesKey]: strimziOverrides({ ...variables, ...more }, new Map(Object.entries(properties)))!,
  });
  const [options, claims] = ['oauth.username.claim="c"', { a: 'ann', b: 'bob', c: 'cy' }];
  assert.equal(await listenerWith(options, overrides({ OAUTH_OF_ANOTHER_PROGRAM: '1' })).bearer(claims), 'ann');
  assert.equal(await listenerWith(options, overrides({}, { 'oauth.username.claim': 'b' })).bearer(claims), 'bob');
  assert.throws(() => configWith(options, overrides({ OAUTH_CHECK_MOON: 'full' })), /enforced: oauth.check.moon/);
  const check = { OAUTH_CUSTOM_CLAIM_CHECK: "@.a && @.b == '%26=+'" };
  assert.equal(await listenerWith(options, overrides(check)).bearer({ ...claims, b: '%26=+' }), 'ann');
  assert.match(await listenerWith(options, overrides(check)).bearer(claims), /custom.claim.check/);
  assert.equal(strimziOverrides({ PATH: '/bin' }, new Map()), null);
});

test('variables also override a login module that names the keys', async () => {
  const { bearer } = listenerWith(`${keysAt()} oauth.check.audience="true" oauth.client.id="kafka"`, {
    'listener.name.plaintext.oauthbearer.sasl.login.callback.handler.class': kafkaLogin,
    [strimziOverridesKey]: strimziOverrides({ OAUTH_CLIENT_ID: 'web' }, new Map())!,
  });
  assert.equal(await bearer({ aud: 'web' }), 'id');
  assert.match(await bearer({ aud: 'kafka' }), /aud lacks/);
});

test('a truststore that cannot be read fails the request', async () => {
  const ssl = { 'ssl.truststore.location': '/absent' };
  await assert.rejects(requestForClient(`${secureHome}/keys`, { ssl, headers: {} }), {
    message: /^the ssl options of the login module cannot be used: .*absent/,
  });
});

test('a session whose host name was not verified is not resumed by a request that verifies it', async () => {
  const request = { ssl: { 'ssl.truststore.certificates': certificates.authority.certificate }, headers: {} };
  await requestForClient(`${secureHome}/keys`, { ...request, skipsHostName: true });
  await assert.rejects(requestForClient(`${secureHome}/keys`, request), /127\.0\.0\.1/);
});

test("a dynamic config cannot send tokens or secrets to a URL that the node's files do not name", () => {
  const { fixed } = configWith(keysAt());
  const other = `${home}/other`;
  for (const [mechanism, options] of [
    ['OAUTHBEARER', `oauth.introspection.endpoint.uri="${other}" ${issuer}`],
    ['OAUTHBEARER', `oauth.introspection.endpoint.uri="${home}/keys" oauth.userinfo.endpoint.uri="${other}" ${issuer}`],
    ['PLAIN', `${keysAt()} oauth.token.endpoint.uri="${other}"`],
  ]) {
    const name = `listener.name.plaintext.${mechanism.toLowerCase()}.sasl.jaas.config`;
    const config = resolveBroker(fixed, {
      ...noDynamicConfigs,
      ofBroker: new Map([[name, `a.B required ${options};`]]),
    });
    assert.match(String(oauthSettings(listenerValues(config, 'PLAINTEXT', mechanism))), /is a URL that is not in/);
  }
});

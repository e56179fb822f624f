import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { getCACertificates } from 'node:tls';
import { pathToFileURL } from 'node:url';
import { PeerFailures } from '#engine/base/failure-log.ts';
import { systemClock } from '#engine/io/clock.ts';
import { tokenChecker } from '#engine/io/jwt.ts';
import { tokenFetcher } from '#engine/io/oauth-token.ts';
import { requestFromProvider } from '#engine/io/provider-request.ts';
import { providerTls } from '#engine/io/provider-tls.ts';
import { loadMaterial } from '#engine/io/tls/load-material.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { oauthSettings } from '#engine/security/sasl/oauth-settings.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import { setJavaOptions } from '../../../support/nodes/java-options.ts';
import { type OauthProvider, startOauthProvider } from '../../../support/nodes/oauth-provider.ts';
import { makeTempDir } from '../../../support/nodes/temp-dir.ts';
import { TestCertificates } from '../../../support/nodes/test-certificates.ts';
import { until } from '../../../support/nodes/until.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

function configured(provider: OauthProvider, jaasOptions = '') {
  const { values } = parseBrokerConfig(
    new Map([
      ...builtInProperties(),
      ['sasl.jaas.config', `OAuthBearerLoginModule required ${jaasOptions};`],
      ['sasl.oauthbearer.jwks.endpoint.url', provider.keysUrl],
      ['sasl.oauthbearer.token.endpoint.url', provider.tokenUrl],
      ['sasl.oauthbearer.expected.issuer', provider.issuer],
      ['sasl.oauthbearer.expected.audience', provider.audience],
      ['org.apache.kafka.sasl.oauthbearer.allowed.urls', `${provider.keysUrl},${provider.tokenUrl}`],
    ]),
  );
  const settings = oauthSettings(values);
  assert(typeof settings === 'object');
  const logger = new MemoryLogger();
  const counted = { failures: 0 };
  const failures = new PeerFailures({ clock: systemClock, logger, count: () => counted.failures++ });
  return { values, settings, logger, counted, failures };
}

test('keys are fetched as soon as the provider is up, and serve a thread that starts during an outage', async (t) => {
  const provider = await startOauthProvider(t);
  const { settings, logger, counted, failures } = configured(provider);
  const known = new Map<string, string>();
  const first = tokenChecker(settings, new MemoryLogger(), { failures, fetched: (url, keys) => known.set(url, keys) });
  provider.isOut = true;
  first.prepare!();
  await until(() => counted.failures === 1);
  assert.match(JSON.stringify(logger.lines), /status 503/);
  provider.isOut = false;
  await until(() => known.size === 1);
  provider.isOut = true;
  const later = tokenChecker(settings, new MemoryLogger(), { known });
  later.prepare!();
  for (const checker of [first, later]) assert.equal(typeof (await checker.check(await provider.token())), 'object');
});

test('a failed refresh of a token is logged once and counted, although the old token is still used', async (t) => {
  const provider = await startOauthProvider(t);
  const { values, logger, counted, failures } = configured(provider);
  const login = new Map(Object.entries({ clientId: 'broker-7', clientSecret: 'any' }));
  const fetchToken = tokenFetcher(failures);
  const token = await fetchToken(values, login);
  provider.isOut = true;
  for (const count of [1, 2]) {
    assert.equal(await fetchToken(values, login, true), token);
    await until(() => counted.failures === count);
  }
  assert.equal(logger.lines.length, 1);
});

test('a provider is trusted through the options of the login module or of the JVM, and not otherwise', async (t) => {
  const certificates = new TestCertificates();
  const { key, chain } = certificates.material('login', ['127.0.0.1']);
  const server = createServer({ key: key!, cert: chain! }, (_, response) => response.end('keys'));
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const get = (ssl: Readonly<Record<string, string>>, host = '127.0.0.1') =>
    requestFromProvider(`https://${host}:${port}/`, { ssl, headers: {} });
  const { ssl } = configured(
    await startOauthProvider(t),
    `ssl.truststore.location="${certificates.trustStore}"`,
  ).settings;
  assert.equal(await get(ssl!), 'keys');
  await assert.rejects(get(ssl!, 'localhost'), /altnames|CN/);
  await assert.rejects(get({}), /unable to verify/);
  await assert.rejects(get({ 'ssl.truststore.location': '/absent' }), /cannot be used: cannot read \/absent/);
  setJavaOptions(t, `-Djavax.net.ssl.trustStore=${certificates.trustStore}`);
  assert.equal(await get({}), 'keys');
});

test('the trust store of the JVM applies only where none is configured, and may be missing', async (t) => {
  const [ofJvm, own] = [new TestCertificates(), new TestCertificates()];
  const trusts = async (properties: Record<string, string>) =>
    (await loadMaterial(tlsSettings((key) => properties[key] ?? null))).trusted?.includes(ofJvm.authority.certificate);
  setJavaOptions(t, `-Djavax.net.ssl.trustStore=${ofJvm.trustStore}`);
  assert.equal(await trusts({}), true);
  assert.deepEqual((await providerTls({})).material?.trusted, [ofJvm.authority.certificate]);
  assert.equal(await trusts(own.properties()), false);
  process.env.KAFKA_OPTS = '-Djavax.net.ssl.trustStore=/absent';
  assert.equal(await trusts({}), undefined);
});

test('a CA that the store of the JVM has twice is listed once, so that the list fits in a handshake with Java', async (t) => {
  const store = join(makeTempDir(), 'cacerts.pem');
  const ofNode = getCACertificates().map((text) => new X509Certificate(text).toString());
  writeFileSync(store, [...ofNode, ofNode[0]].join(''));
  setJavaOptions(t, `-Djavax.net.ssl.trustStore=${store}`);
  const { trusted } = await loadMaterial(tlsSettings(() => null));
  assert.equal(trusted?.length, new Set(ofNode).size);
});

test('keys may begin with a byte order mark', async (t) => {
  const provider = await startOauthProvider(t);
  const file = join(makeTempDir(), 'keys.json');
  writeFileSync(file, `\ufeff${await requestFromProvider(provider.keysUrl, { ssl: {}, headers: {} })}`);
  const settings = { ...configured(provider).settings, keysUrl: pathToFileURL(file).href };
  assert.equal(typeof (await tokenChecker(settings, new MemoryLogger()).check(await provider.token())), 'object');
});

test('a provider is reached through the proxy of the JVM, over HTTP and HTTPS', async (t) => {
  const certificates = new TestCertificates();
  const { key, chain } = certificates.material('login', ['127.0.0.1']);
  const provider = createServer({ key: key!, cert: chain! }, (_, response) => response.end('keys'));
  const tunnels: string[] = [];
  const proxy = createHttpServer((request, response) => response.end(`proxied ${request.url}`));
  for (const server of [provider, proxy]) {
    t.after(() => server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
  }
  const [port, proxyPort] = [provider, proxy].map((server) => (server.address() as AddressInfo).port);
  proxy.on('connect', ({ url }, near) => {
    tunnels.push(url!);
    const far = connect(port, '127.0.0.1', () => near.write('HTTP/1.1 200 OK\r\n\r\n'));
    near.pipe(far).pipe(near);
    // Either side may be reset at the end.
    for (const socket of [near, far]) socket.on('error', () => {});
  });
  const options = ['http', 'https'].map(
    (scheme) => `-D${scheme}.proxyHost=127.0.0.1 -D${scheme}.proxyPort=${proxyPort}`,
  );
  setJavaOptions(t, `${options.join(' ')} -Dhttp.nonProxyHosts=`);
  const get = (scheme: string, ssl = {}) =>
    requestFromProvider(`${scheme}://127.0.0.1:${port}/keys`, { ssl, headers: {} });
  assert.equal(await get('http'), `proxied http://127.0.0.1:${port}/keys`);
  assert.equal(await get('https', certificates.properties()), 'keys');
  assert.deepEqual(tunnels, [`127.0.0.1:${port}`]);
  await assert.rejects(get('https'), new RegExp(`unable to verify.*through the proxy 127.0.0.1:${proxyPort}`));
});

test('signing keys may have the optional members that Apache Kafka ignores, but must be for verification', async (t) => {
  const provider = await startOauthProvider(t);
  const [key] = JSON.parse(await requestFromProvider(provider.keysUrl, { ssl: {}, headers: {} })).keys;
  const isAccepted = async (members: object): Promise<boolean> => {
    const file = join(makeTempDir(), 'keys.json');
    writeFileSync(file, JSON.stringify({ keys: [null, { kty: 'unknown' }, { ...key, ...members }] }));
    const settings = { ...configured(provider).settings, keysUrl: pathToFileURL(file).href };
    return typeof (await tokenChecker(settings, new MemoryLogger()).check(await provider.token())) === 'object';
  };
  const padded = Buffer.concat([Buffer.of(0), Buffer.from(key.n, 'base64url')]).toString('base64');
  for (const members of [
    { use: null, alg: null, key_ops: null, x5c: null, d: null },
    { key_ops: ['sign', 'verify', 'verify'], ext: 'true' },
    { alg: 'RSA' },
    { alg: '' },
    { n: padded },
  ]) {
    assert.equal(await isAccepted(members), true, JSON.stringify(members));
  }
  for (const members of [{ use: 'enc' }, { key_ops: ['encrypt'] }, { alg: 'RSA-OAEP' }, { kid: 'other' }]) {
    assert.equal(await isAccepted(members), false, JSON.stringify(members));
  }
});

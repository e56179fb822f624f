import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { tokenChecker } from '#engine/io/jwt.ts';
import { fetchToken } from '#engine/io/oauth-token.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { OauthSettings } from '#engine/security/sasl/oauth-settings.ts';
import { freePorts } from '../../../support/nodes/free-port.ts';
import { type OauthProvider, startOauthProvider } from '../../../support/nodes/oauth-provider.ts';
import { makeTempDir, removeTempDir } from '../../../support/nodes/temp-dir.ts';
import { until } from '../../../support/nodes/until.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

function settingsFor(provider: OauthProvider, more: Partial<OauthSettings> = {}): OauthSettings {
  return {
    keysUrl: provider.keysUrl,
    issuer: provider.issuer,
    audiences: [provider.audience],
    nameClaim: 'sub',
    clockSkewSeconds: 30,
    refreshMs: 3_600_000,
    retryBackoffMs: 100,
    retryBackoffMaxMs: 10_000,
    ...more,
  };
}

test('a token from the provider is valid, and the keys are fetched once', async (t) => {
  const provider = await startOauthProvider(t);
  const checker = tokenChecker(settingsFor(provider), new MemoryLogger());
  for (const subject of ['alice', 'bob']) {
    const checked = await checker.check(await provider.token({ subject }));
    assert(typeof checked === 'object');
    assert.equal(checked.name, subject);
    assert(checked.expiresAtMs > Date.now());
  }
  assert.equal(provider.keyRequests(), 1);
});

test('CVE-2026-33557: the default OAUTHBEARER validator does not accept arbitrary JWTs', async (t) => {
  const provider = await startOauthProvider(t);
  const checker = tokenChecker(settingsFor(provider), new MemoryLogger());
  const good = await provider.token();
  const [header = '', payload = ''] = good.split('.');
  const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
  const keys = await (await fetch(provider.keysUrl)).text();
  const withHmac = `${encoded({ alg: 'HS256', kid: 'k1' })}.${payload}`;
  const bad: Readonly<Record<string, string>> = {
    'alg:none': `${encoded({ alg: 'none' })}.${payload}.`,
    'another signature': `${header}.${payload}.${Buffer.alloc(256).toString('base64url')}`,
    'a public key as secret': `${withHmac}.${createHmac('sha256', keys).update(withHmac).digest('base64url')}`,
    'another issuer': await provider.token({ issuer: 'https://other.example' }),
    'another audience': await provider.token({ audience: 'another-cluster' }),
    expired: await provider.token({ lifetimeSeconds: -60 }),
    'no name': await provider.token({ subject: ' ' }),
    nonsense: 'a.b.c',
  };
  for (const [what, token] of Object.entries(bad)) {
    const checked = await checker.check(token);
    assert(typeof checked === 'string', what);
    assert(!checked.includes(token));
  }
  const anyIssuer = tokenChecker(settingsFor(provider, { issuer: null, audiences: null }), new MemoryLogger());
  assert.equal(typeof (await anyIssuer.check(bad['another issuer']!)), 'object');
  assert.equal(typeof (await anyIssuer.check(bad['alg:none']!)), 'string');
});

test("a token without a key ID is valid if any of the provider's keys signed it", async (t) => {
  const provider = await startOauthProvider(t);
  const checker = tokenChecker(settingsFor(provider), new MemoryLogger());
  for (const key of [0, 1] as const) {
    assert.equal(typeof (await checker.check(await provider.token({ key, namesKey: false }))), 'object');
  }
  const other = await startOauthProvider(t);
  assert.equal(await checker.check(await other.token({ namesKey: false })), 'signature verification failed');
  const expired = await provider.token({ key: 1, namesKey: false, lifetimeSeconds: -60 });
  assert.match(String(await checker.check(expired)), /"exp" claim/);
});

test('during a provider outage, tokens are verified with the cached keys', async (t) => {
  const provider = await startOauthProvider(t);
  const logger = new MemoryLogger();
  const checker = tokenChecker(
    settingsFor(provider, { refreshMs: 1, retryBackoffMs: 1, retryBackoffMaxMs: 1 }),
    logger,
  );
  const isGood = async (): Promise<boolean> => typeof (await checker.check(await provider.token())) === 'object';
  assert(await isGood());
  provider.isOut = true;
  const before = provider.keyRequests();
  await until(async () => {
    assert(await isGood());
    return provider.keyRequests() >= before + 2;
  });
  assert(logger.lines.some(({ message }) => message.includes('the old ones stay in use')));
  provider.isOut = false;
  const during = provider.keyRequests();
  await until(async () => (await isGood()) && provider.keyRequests() > during);
  provider.isOut = true;
  assert.equal(
    await tokenChecker(settingsFor(provider), logger).check(await provider.token()),
    'the keys of the provider cannot be read',
  );
});

test('the log names the reason why a provider cannot be reached', async (t) => {
  const provider = await startOauthProvider(t);
  const logger = new MemoryLogger();
  const [port] = await freePorts(1);
  const checker = tokenChecker(settingsFor(provider, { keysUrl: `http://127.0.0.1:${port}/keys` }), logger);
  assert.equal(await checker.check(await provider.token()), 'the keys of the provider cannot be read');
  assert.match(JSON.stringify(logger.lines), /ECONNREFUSED/);
});

test('keys may come from a file, and no token is valid without keys', async (t) => {
  const provider = await startOauthProvider(t);
  const directory = makeTempDir('millrace-jwt-');
  t.after(() => removeTempDir(directory));
  const path = join(directory, 'keys.json');
  const logger = new MemoryLogger();
  const checker = tokenChecker(settingsFor(provider, { keysUrl: pathToFileURL(path).href }), logger);
  const token = await provider.token();
  assert.equal(await checker.check(token), 'the keys of the provider cannot be read');
  writeFileSync(path, await (await fetch(provider.keysUrl)).text());
  assert.equal(typeof (await checker.check(token)), 'object');
});

test('a node fetches its own token only from an allowed URL', async (t) => {
  const provider = await startOauthProvider(t);
  const valuesWith = (allowed: string) =>
    parseBrokerConfig(
      new Map([
        ...builtInProperties(),
        ['sasl.oauthbearer.token.endpoint.url', provider.tokenUrl],
        ['org.apache.kafka.sasl.oauthbearer.allowed.urls', allowed],
      ]),
    ).values;
  const login = new Map([
    ['clientId', 'broker-1'],
    ['clientSecret', 'any'],
  ]);
  const token = await fetchToken(valuesWith(provider.tokenUrl), login);
  const checked = await tokenChecker(settingsFor(provider), new MemoryLogger()).check(token);
  assert(typeof checked === 'object' && checked.name === 'broker-1');
  await assert.rejects(fetchToken(valuesWith(provider.keysUrl), login), /not in org.apache.kafka/);
  // The token is reused, even during a provider outage. Other credentials need their own token.
  assert.equal(provider.tokenRequests(), 1);
  provider.isOut = true;
  assert.equal(await fetchToken(valuesWith(provider.tokenUrl), login), token);
  const other = new Map([...login, ['clientId', 'broker-2']]);
  await assert.rejects(fetchToken(valuesWith(provider.tokenUrl), other), /status 503/);
  // After a rejection, later authentications get a new token as soon as possible, and the old one until then.
  assert.equal(await fetchToken(valuesWith(provider.tokenUrl), login, true), token);
  provider.isOut = false;
  const before = provider.tokenRequests();
  await until(async () => {
    await fetchToken(valuesWith(provider.tokenUrl), login, true);
    return provider.tokenRequests() > before;
  });
});

import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { configOf } from '#engine/coordinator/settings.ts';
import { tokenChecker } from '#engine/io/jwt.ts';
import { builtInProperties } from '#engine/metadata/config/broker-config.ts';
import { strimziValidator } from '#engine/metadata/config/guard-classes.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { listenerValues } from '#engine/security/protocols.ts';
import { allowStrimziUrls, type OauthSettings, oauthSettings } from '#engine/security/sasl/oauth-settings.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

function settingsOf(options: string, more: Record<string, string> = {}): OauthSettings {
  const own = {
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms': 'OAUTHBEARER,PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'principal.builder.class': 'io.strimzi.kafka.oauth.server.OAuthKafkaPrincipalBuilder',
    'listener.name.plaintext.plain.sasl.jaas.config': 'a.B required username="a" password="b";',
    'listener.name.plaintext.oauthbearer.sasl.server.callback.handler.class': strimziValidator,
    'listener.name.plaintext.oauthbearer.sasl.jaas.config': `a.OAuthBearerLoginModule required ${options};`,
  };
  const properties = new Map([...builtInProperties(), ...Object.entries({ ...own, ...more })]);
  allowStrimziUrls(properties);
  const config = resolveBroker(configOf(properties), noDynamicConfigs);
  return oauthSettings(listenerValues(config, 'PLAINTEXT', 'OAUTHBEARER')) as OauthSettings;
}

test("tokens are validated and named as Strimzi's options say", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'strimzi-oauth-'));
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  writeFileSync(join(folder.path, 'keys'), JSON.stringify({ keys: [await exportJWK(publicKey)] }));
  const settings = settingsOf(`oauth.jwks.endpoint.uri="file://${folder.path}/keys" oauth.valid.issuer.uri="us"
    oauth.check.audience="true" oauth.client.id="kafka" oauth.username.claim="['user'].['name']"
    oauth.fallback.username.claim="client" oauth.fallback.username.prefix="service-" oauth.config.id="a"`);
  const checker = tokenChecker(settings, new MemoryLogger());
  const outcome = async (claims: object): Promise<string> => {
    const token = new SignJWT({
      iss: 'us',
      aud: 'kafka',
      typ: 'Bearer',
      sub: 'id',
      client: 'shop',
      exp: 2 ** 33,
      ...claims,
    });
    const checked = await checker.check(await token.setProtectedHeader({ alg: 'ES256' }).sign(privateKey));
    return typeof checked === 'string' ? 'refused' : checked.name;
  };
  assert.equal(await outcome({ user: { name: 'alice' } }), 'alice');
  assert.equal(await outcome({ user: null }), 'service-shop');
  for (const claims of [{ iss: 'them' }, { aud: 'web' }, { typ: 'ID' }, { typ: undefined }, { client: '' }, { exp: 1 }])
    assert.equal(await outcome(claims), 'refused', JSON.stringify(claims));
});

test('all unsupported classes and options are refused at once, the classes with their replacements', () => {
  const classes = { 'client.quota.callback.class': 'a.Quota', 'ssl.engine.factory.class': 'a.Ssl' };
  assert.throws(
    () => settingsOf('oauth.custom.claim.check="@..a" oauth.check.audience="maybe"', classes),
    /a.Quota.*kafka-configs.sh\n.*a.Ssl.*ssl.keystore.location.*\n.*enforced: oauth.custom.claim.check \(its syntax near character 1 .*\), oauth.check.audience/,
  );
  assert.throws(() => settingsOf('oauth.jwks.endpoint.uri="file:/keys"'), /needs oauth.valid.issuer.uri/);
});
